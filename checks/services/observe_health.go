package services

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	maxHealthReplyBytes   = 64 << 10
	maxHealthDependencies = 50
)

// These are the URL paths at which Carbonio's Auth module reports its health.
// Consul requests authLivePath, which succeeds as soon as the port is open. Only authReadyPath queries the database
// (_helpers.tpl in carbonio-dockerization-tools).
// The probe recognizes the Auth module by the path authLivePath in its Consul health check. The probe cannot use the
// module's Consul service name, because that name is defined in a closed-source package.
const (
	authLivePath  = "/zx/auth/health/live"
	authReadyPath = "/zx/auth/health/ready"
)

// These are the health paths of the Quarkus framework, the only ones that newer releases of Carbonio Tasks have.
// Consul requests quarkusLivePath, which does not test the database.
const (
	quarkusLivePath  = "/q/health/live"
	quarkusReadyPath = "/q/health/ready"
)

// detailedHealthPaths maps a Consul service to the URL path at which the service tests and lists its dependencies.
var detailedHealthPaths = map[string]string{
	"carbonio-mailbox":          "/service/health",
	"carbonio-files":            "/health/",
	"carbonio-tasks":            "/rest/health/",
	"carbonio-preview":          "/health/",
	"carbonio-ws-collaboration": "/health",
}

// chatsRequiredDependencies are the dependencies without which Chats does not work (DependencyType.java).
var chatsRequiredDependencies = []string{"database", "authentication_service", "profiling_service", "xmpp_server"}

// healthEndpoint is where a service reports its health over HTTP.
type healthEndpoint struct {
	// URL is the address of the service's health check in Consul.
	URL string `json:"url"`
	// Details is a path on the same server that also tests the service's dependencies. It may be empty.
	Details string `json:"details,omitempty"`
}

// healthReply is a service's response to a health request.
type healthReply struct {
	peer.Contact
	Status       int                 `json:"status,omitempty"`
	Dependencies []serviceDependency `json:"dependencies,omitempty"`
	// ErrorText is the start of the response body if the HTTP status is an error. It stays empty if the body is a
	// health report that lists the services or databases on which this service depends.
	ErrorText string `json:"said,omitempty"`
	// NoDetails is set if this Carbonio release lacks the health path that lists dependencies, so the probe requested
	// the URL of Consul's health check instead.
	NoDetails bool `json:"no_details,omitempty"`
}

// serviceDependency is another service or a database that a service lists in its health reply.
type serviceDependency struct {
	Name     string `json:"name"`
	Optional bool   `json:"optional,omitempty"`
	Down     bool   `json:"down,omitempty"`
}

// healthTargets returns the local services that Consul checks over plain HTTP. The services that Consul checks over
// HTTPS are left out, because they are parts of the mailbox service, which is probed anyway.
func healthTargets(scope checks.Scope, host checks.Host) ([]checks.Target[healthEndpoint], error) {
	definitions, err := readMeshDefinitions(host)
	if err != nil {
		return nil, err
	}

	var targets []checks.Target[healthEndpoint]
	for _, service := range definitions {
		checkURL, err := url.Parse(service.HTTP)
		if err != nil || checkURL.Scheme != "http" || checkURL.Port() == "" {
			continue
		}

		targets = append(targets, checks.Target[healthEndpoint]{
			Name:    service.Name,
			Node:    scope.Self().Node,
			Address: checkURL.Host,
			Ask:     healthEndpoint{URL: service.HTTP, Details: findDetailedHealthPath(service.Name, checkURL.Path)},
		})
	}
	return targets, nil
}

// findDetailedHealthPath returns the path at which a service tests its dependencies, or "" if none is known.
func findDetailedHealthPath(service, consulPath string) string {
	consulPath = strings.TrimSuffix(consulPath, "/")
	switch {
	case consulPath == authLivePath:
		return authReadyPath
	case consulPath == quarkusLivePath && service == "carbonio-tasks":
		return quarkusReadyPath
	}
	return detailedHealthPaths[service]
}

// observeHealth requests a service's health and returns the reply. It uses the path that lists the service's
// dependencies or, if there is no such path, the URL of Consul's health check.
func observeHealth(ctx context.Context, host checks.Host, target checks.Target[healthEndpoint]) (healthReply, error) {
	// End the request before the probe's own deadline. The report then says that the service hangs, and not merely that
	// the probe timed out.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	client := peer.NewHTTPClient(host.Network, maxHealthReplyBytes, 0)
	defer client.Close()

	endpoint := target.Ask
	if endpoint.Details != "" {
		reply, err := fetchHealth(ctx, client, "http://"+target.Address+endpoint.Details)
		if err != nil || reply.Status != http.StatusNotFound {
			return reply, err
		}
	}

	reply, err := fetchHealth(ctx, client, endpoint.URL)
	reply.NoDetails = endpoint.Details != ""
	return reply, err
}

// fetchHealth requests a health URL and returns the parsed reply.
func fetchHealth(ctx context.Context, client *peer.HTTPClient, healthURL string) (healthReply, error) {
	response, err := client.Get(ctx, healthURL, nil)
	if err != nil {
		contact, err := classifyRequestError(ctx, err)
		return healthReply{Contact: contact}, err
	}

	reply := healthReply{
		Contact:      peer.Contact{State: peer.Open},
		Status:       response.Status,
		Dependencies: append(parseCarbonioDependencies(response), parseQuarkusDependencies(response)...),
	}
	if len(reply.Dependencies) == 0 && response.Status >= http.StatusMultipleChoices {
		reply.ErrorText = response.ErrorText()
	}
	return reply, nil
}

// classifyRequestError returns the outcome of an HTTP request that got no response.
// A reset does not count as a refusal, because the service had already accepted the connection.
func classifyRequestError(ctx context.Context, err error) (peer.Contact, error) {
	contact, probeErr := peer.ClassifyDialError(ctx, err)
	if probeErr == nil && contact.State == peer.Refused && !errors.Is(err, syscall.ECONNRESET) {
		return contact, nil
	}
	return peer.ClassifyIOError(ctx, err)
}

// parseCarbonioDependencies returns the dependencies in a health response, sorted by name, or nil if it lists none.
//
// Carbonio has two formats. Most services give each dependency a "type" and a "ready" flag. Chats gives only an
// "isHealthy" flag, and sets the overall status to "error" if a required dependency is down.
func parseCarbonioDependencies(response peer.HTTPResponse) []serviceDependency {
	var report struct {
		Status       string `json:"status"`
		Dependencies []struct {
			Name    string `json:"name"`
			Type    string `json:"type"`
			Ready   *bool  `json:"ready"`
			Healthy *bool  `json:"isHealthy"`
		} `json:"dependencies"`
	}
	if response.DecodeJSON(&report) != nil {
		return nil
	}

	var dependencies []serviceDependency
	for _, entry := range report.Dependencies[:min(len(report.Dependencies), maxHealthDependencies)] {
		isUp := cmp.Or(entry.Ready, entry.Healthy)
		if entry.Name == "" || isUp == nil {
			continue
		}

		isOptionalForChats := entry.Type == "" && !slices.Contains(chatsRequiredDependencies, entry.Name)
		dependencies = append(dependencies, serviceDependency{
			Name:     checks.TruncateErrorDetail(entry.Name),
			Optional: strings.EqualFold(entry.Type, "OPTIONAL") || isOptionalForChats,
			Down:     !*isUp,
		})
	}

	// If Chats reports an error although no required dependency is down, then chatsRequiredDependencies is incomplete
	// for this Carbonio release.
	isRequiredDown := slices.ContainsFunc(dependencies, func(d serviceDependency) bool { return d.Down && !d.Optional })
	if strings.EqualFold(report.Status, "error") && !isRequiredDown {
		for i := range dependencies {
			dependencies[i].Optional = false
		}
	}

	slices.SortStableFunc(dependencies, func(a, b serviceDependency) int { return strings.Compare(a.Name, b.Name) })
	return dependencies
}

// parseQuarkusDependencies returns the database as a dependency if a Quarkus health response reports it as down.
// Any other failing Quarkus check shows only in the HTTP status.
func parseQuarkusDependencies(response peer.HTTPResponse) []serviceDependency {
	var report struct {
		Checks []struct{ Name, Status string }
	}
	if response.DecodeJSON(&report) != nil {
		return nil
	}

	for _, check := range report.Checks {
		if check.Name == "Database connections health check" && check.Status == "DOWN" {
			return []serviceDependency{{Name: "database", Down: true}}
		}
	}
	return nil
}
