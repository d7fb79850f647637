package platform

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"

	"carbonio-check/internal/words/hostlist"
	"carbonio-check/internal/x/xslices"
)

// This file reads a list of host names that is given in place of an inventory, as in -i a.example.com,b.example.com.

// rejectNamesWithoutComma returns an error for the first source that is neither a file nor a list, and may be meant as a list.
func rejectNamesWithoutComma(sources []string) error {
	for _, source := range sources {
		isPath := strings.Contains(source, "/") && !strings.Contains(source, "://")
		if _, err := os.Stat(source); err != nil && !isPath && !hostlist.Is(source) {
			return fmt.Errorf("%w; if you have no inventory, %s", err, hostlist.Advice(source))
		}
	}
	return nil
}

// readHostLists returns an inventory without Carbonio's groups that has the hosts of all lists.
func readHostLists(lists []string) (*Inventory, error) {
	if !xslices.All(lists, hostlist.Is) {
		return nil, errors.New("a list of names cannot be combined with an inventory file; add the hosts to that file")
	}

	joined := strings.Join(lists, ",")
	items := hostlist.Split(joined)
	if len(items) == 0 {
		return nil, fmt.Errorf("the list %q names no host", joined)
	}

	// Reports repeat the list in commands.
	parser := newInventoryParser(hostlist.Join(items))
	parser.inventory.IsHostList = true
	for _, item := range items {
		// Carbonio knows a node by its full name, which a list cannot state beside an address.
		if name, _ := cutPortSuffix(item); !IsValidFQDN(name) {
			return nil, explainInvalidListItem(item, name)
		}

		names, vars, err := parser.expandAndCountHosts(item)
		if err != nil {
			return nil, err
		}
		parser.addHosts(names, vars, 0)
	}
	return parser.inventory, nil
}

// explainInvalidListItem returns the error for an item whose name, which is the part before any port, is no full host name.
func explainInvalidListItem(item, name string) error {
	advice := hostlist.Advice(item)
	if _, err := netip.ParseAddr(name); err == nil {
		return fmt.Errorf("%q is not a full hostname, and /etc/hosts has none for it; add its line there, or %s", item, advice)
	}

	if isValidDNSLabel(name) {
		advice += "; if a node's name does not resolve yet, give its address in /etc/hosts or ~/.ssh/config"
	}
	return fmt.Errorf("%q is not a full hostname; %s", item, advice)
}

// asHostList returns the topology of an inventory that is only a list of names. Its nodes have no components, except that
// the only node of a platform has them all.
func (t Topology) asHostList() Topology {
	if len(t.Nodes) == 1 {
		t.Nodes[0].Components = singleServerComponents()
	}
	return Topology{Nodes: t.Nodes, HostList: t.Inventory}
}
