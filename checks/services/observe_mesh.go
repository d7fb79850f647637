package services

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/internal/x/xslices"
)

const (
	meshAgentAddress   = "127.0.0.1:8500"
	maxAgentReplyBytes = 4 << 20
)

// consulPassing is the status of a Consul health check that succeeds.
const consulPassing = "passing"

// meshServiceDefinition is the part of a service's definition that observations store.
type meshServiceDefinition struct {
	Name string `json:"name"`
	// Sidecar is set if the service has a sidecar proxy. Prometheus exporters have none.
	Sidecar bool `json:"sidecar,omitempty"`
	// HTTP is the URL of the service's health check, without any login and query, if Consul checks it over HTTP.
	HTTP string `json:"http,omitempty"`
	// TCP is the address of the service's health check, if Consul only opens a connection.
	TCP string `json:"tcp,omitempty"`
}

func newMeshServiceDefinition(service meshdef.Service) meshServiceDefinition {
	return meshServiceDefinition{
		Name:    service.Name,
		Sidecar: service.HasSidecar,
		HTTP:    service.HTTPCheck.PublicURL(),
		TCP:     service.TCPAddress,
	}
}

// meshRegistrationData lists the services that are registered with the local Consul agent.
type meshRegistrationData struct {
	peer.Contact
	Services []string `json:"services,omitempty"`
	// Sidecars names the services that have a registered sidecar proxy.
	Sidecars []string `json:"sidecars,omitempty"`
	// Hidden is set if the list of services may be incomplete, because the Consul agent's token may not read them all.
	Hidden bool `json:"hidden,omitempty"`
}

// isRegistered reports whether the service is registered, together with its sidecar if it should have one.
func (d meshRegistrationData) isRegistered(service meshServiceDefinition) bool {
	return slices.Contains(d.Services, service.Name) && (!service.Sidecar || slices.Contains(d.Sidecars, service.Name))
}

// meshRegistrationTargets returns the local Consul agent, with the services that it should have registered.
// It returns no target if the node defines no service.
func meshRegistrationTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]meshServiceDefinition], error) {
	definitions, err := meshdef.Read(host)
	if len(definitions) == 0 || err != nil {
		return nil, err
	}

	self := scope.Self().Node
	return []checks.Target[[]meshServiceDefinition]{
		{Name: self, Node: self, Address: meshAgentAddress, Ask: xslices.Map(definitions, newMeshServiceDefinition)},
	}, nil
}

// observeMeshRegistration returns the services that the local Consul agent has registered. The agent's own token
// usually has permission to read all of them. Otherwise the agent marks the reply as filtered.
func observeMeshRegistration(
	ctx context.Context, host checks.Host, target checks.Target[[]meshServiceDefinition],
) (meshRegistrationData, error) {
	client := peer.NewHTTPClient(host.Network, maxAgentReplyBytes, 0)
	defer client.Close()

	var registered map[string]struct {
		Service string
		Proxy   struct{ DestinationServiceName string }
	}
	filtered, err := queryMeshAgent(ctx, client, "/v1/agent/services", &registered)
	if err != nil {
		if contact, probeErr := peer.ClassifyDialError(ctx, err); probeErr == nil && contact.State == peer.Refused {
			return meshRegistrationData{Contact: contact}, nil
		}
		return meshRegistrationData{}, err
	}

	data := meshRegistrationData{State: peer.Open}
	for _, entry := range registered {
		if entry.Proxy.DestinationServiceName != "" {
			data.Sidecars = append(data.Sidecars, entry.Proxy.DestinationServiceName)
		} else {
			data.Services = append(data.Services, entry.Service)
		}
	}
	slices.Sort(data.Services)
	slices.Sort(data.Sidecars)

	data.Hidden = filtered && !xslices.All(target.Ask, data.isRegistered)
	if len(registered) > 0 || data.Hidden {
		return data, nil
	}

	// The agent's list of services is empty. Either nothing is registered on this node, or the agent has no token and
	// Consul silently hides all services. To tell the cases apart, read Consul's catalog of the services on all nodes.
	// That catalog looks empty only if the token is missing.
	var catalog map[string][]string
	_, err = queryMeshAgent(ctx, client, "/v1/catalog/services", &catalog)
	delete(catalog, "consul") // Ignore the service "consul", because it is visible even without a token.
	data.Hidden = len(catalog) == 0
	return data, err
}

// findConsulStatus returns the status of a service's HTTP check in the local Consul agent. It returns "" if the agent
// does not show the check, or has loaded another URL for it.
func findConsulStatus(ctx context.Context, host checks.Host, service meshdef.Service) string {
	// An agent that hangs must leave the probe time to report what it has seen itself.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	client := peer.NewHTTPClient(host.Network, maxAgentReplyBytes, 0)
	defer client.Close()

	var agentChecks map[string]struct{ ServiceName, Type, Status, Output string }
	if _, err := queryMeshAgent(ctx, client, "/v1/agent/checks", &agentChecks); err != nil {
		return ""
	}

	var status string
	for _, check := range agentChecks {
		// The output starts with "HTTP GET URL: ", unless the agent has the setting discard_check_output.
		hasURL := check.Output == "" || strings.Contains(check.Output, " "+service.HTTPCheck.URL+": ")
		isOurs := check.ServiceName == service.Name && check.Type == "http" && hasURL
		if isOurs && (status == "" || status == consulPassing) {
			status = check.Status
		}
	}
	return status
}

// queryMeshAgent decodes a reply of the local Consul agent, and returns whether Consul marked it as filtered by ACLs.
func queryMeshAgent(ctx context.Context, client *peer.HTTPClient, path string, into any) (filtered bool, err error) {
	response, err := client.Get(ctx, "http://"+meshAgentAddress+path, nil)
	if err != nil {
		return false, err
	}
	if response.Status != http.StatusOK {
		return false, fmt.Errorf("%s: HTTP %d %s", path, response.Status, http.StatusText(response.Status))
	}

	if err := response.DecodeJSON(into); err != nil {
		return false, fmt.Errorf("%s: %w", path, err)
	}
	return response.Header.Get("X-Consul-Results-Filtered-By-Acls") == "true", nil
}
