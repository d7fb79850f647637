package postgres

// This file finds out which databases have ever been created. A connector's bootstrap script stores the database's name
// and login in Consul before it creates the database, and nothing removes them. The source is
// package/CONNECTOR-bootstrap in the repository of each connector.

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

const maxConsulValueBytes = 4 << 10

// A bootstrappedService is a service whose database is created by a bootstrap script.
type bootstrappedService struct {
	// name is the service's name without "carbonio-".
	name      string
	component platform.Component
}

// bootstrappedServices lists the services whose bootstrap scripts are public.
var bootstrappedServices = []bootstrappedService{
	{"files", platform.ComponentFiles},
	{"tasks", platform.ComponentTasks},
	{"ws-collaboration", platform.ComponentChats},
	{"message-dispatcher", platform.ComponentChats},
}

// connector returns the name of the service's database connector, which is also the default name of its database.
func (s bootstrappedService) connector() string { return "carbonio-" + s.name + "-db" }

func (s bootstrappedService) tokenPath() string {
	return "/etc/carbonio/" + s.name + "-db/service-discover/token"
}

// A bootstrapRecord is what Consul knows about the database of one connector. If both fields are empty, Consul could
// not be asked.
type bootstrapRecord struct {
	// Database is the name that the bootstrap has stored.
	Database string `json:"database,omitempty"`
	// IsAbsent is set if Consul has confirmed that it holds no name.
	IsAbsent bool `json:"is_absent,omitempty"`
}

// bootstrapsData maps each connector that is set up on the local node to its record.
type bootstrapsData map[string]bootstrapRecord

// bootstrapsTargets lists the local node, if that may have database connectors and its files are accessible.
func bootstrapsTargets(scope checks.Scope, host checks.Host) ([]parameterlessTarget, error) {
	if host.Files == nil || !scope.Node(scope.Self().Node).Has(clientComponents...) {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

// observeBootstraps queries the local Consul agent as each bootstrap script does, with the connector's own token.
func observeBootstraps(ctx context.Context, host checks.Host, _ parameterlessTarget) (bootstrapsData, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	client := peer.NewHTTPClient(peer.OwnerVerifyingLocalDialer(host, "service-discover"), maxConsulValueBytes, 0)
	defer client.Close()

	data := bootstrapsData{}
	for _, service := range bootstrappedServices {
		token, err := host.ReadFile(service.tokenPath())
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return data, err
		}

		token = strings.TrimSpace(token)
		host.RegisterSecret(token)
		data[service.connector()] = readBootstrapRecord(ctx, client, token, service)
	}
	return data, nil
}

// readBootstrapRecord returns the record of one service. Some scripts store it under the service's name and others
// under the connector's. A script cannot have written where its token is refused.
func readBootstrapRecord(ctx context.Context, client *peer.HTTPClient, token string, service bootstrappedService) bootstrapRecord {
	var record bootstrapRecord
	for _, prefix := range []string{service.connector(), "carbonio-" + service.name} {
		response, err := client.Get(ctx, "http://127.0.0.1:8500/v1/kv/"+prefix+"/db-name?raw", http.Header{"X-Consul-Token": {token}})
		switch {
		case err != nil:
			return bootstrapRecord{}
		case response.Status == http.StatusOK && len(response.Body) <= maxIdentifierBytes:
			return bootstrapRecord{Database: strings.TrimSpace(string(response.Body))}
		case response.Status == http.StatusNotFound:
			record.IsAbsent = true
		case response.Status != http.StatusForbidden:
			return bootstrapRecord{}
		}
	}
	return record
}
