package services

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	agentAddress = "127.0.0.1:8500"
	maxCatalog   = 4 << 20 // bytes of an answer of the agent
)

// meshTargets is the agent of this node, with what it should have registered.
func meshTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]definition], error) {
	defined, err := readDefinitions(host)
	if len(defined) == 0 || err != nil {
		return nil, err
	}
	self := scope.Self().Node
	return []checks.Target[[]definition]{{Name: self, Node: self, Address: agentAddress, Ask: defined}}, nil
}

// A catalog is what the agent of the node has registered.
type catalog struct {
	peer.Contact
	Services []string `json:"services,omitempty"`
	Sidecars []string `json:"sidecars,omitempty"` // the services that have one
	// Hidden: what is missing may only be hidden from the agent's own token.
	Hidden bool `json:"hidden,omitempty"`
}

// observeCatalog asks the agent what it has registered. Its own token may read all of
// it, as a rule; where not, it says that it leaves something out. Without any token it does not, and only
// that nothing else can be read either tells it from a node that registers nothing.
func observeCatalog(ctx context.Context, host checks.Host, t checks.Target[[]definition]) (catalog, error) {
	client := peer.NewHTTPClient(host.Network, maxCatalog, 0)
	defer client.Close()
	var own map[string]struct {
		Service string
		Proxy   struct{ DestinationServiceName string }
	}
	filtered, err := get(ctx, client, "/v1/agent/services", &own)
	if err != nil {
		if c, dialled := peer.ClassifyDialError(ctx, err); dialled == nil && c.State == peer.Refused {
			return catalog{Contact: c}, nil
		}
		return catalog{}, err
	}
	out := catalog{Contact: peer.Contact{State: peer.Open}}
	for _, s := range own {
		if s.Proxy.DestinationServiceName != "" {
			out.Sidecars = append(out.Sidecars, s.Proxy.DestinationServiceName)
		} else {
			out.Services = append(out.Services, s.Service)
		}
	}
	slices.Sort(out.Services)
	slices.Sort(out.Sidecars)
	out.Hidden = filtered && slices.ContainsFunc(t.Ask, func(d definition) bool {
		return !slices.Contains(out.Services, d.Name) || d.Sidecar && !slices.Contains(out.Sidecars, d.Name)
	})
	if len(own) > 0 || out.Hidden {
		return out, nil
	}
	var all map[string][]string
	_, err = get(ctx, client, "/v1/catalog/services", &all)
	delete(all, "consul") // anybody may read that
	out.Hidden = len(all) == 0
	return out, err
}

func get(ctx context.Context, client *peer.HTTPClient, path string, into any) (filtered bool, err error) {
	got, err := client.Get(ctx, "http://"+agentAddress+path, nil)
	switch {
	case err != nil:
		return false, err
	case got.Status != http.StatusOK:
		return false, fmt.Errorf("%s: HTTP %d: %s", path, got.Status, got.ErrorText())
	}
	if err := got.DecodeJSON(into); err != nil {
		return false, fmt.Errorf("%s: %w", path, err)
	}
	return got.Header.Get("X-Consul-Results-Filtered-By-Acls") == "true", nil
}
