package cli

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A stockPlatform is a largePlatform of freshly installed Ubuntu machines. The /etc/hosts of each node lacks the other
// nodes, and gives its own name the address 127.0.1.1. systemd-resolved answers from that file, so no two nodes record
// the same DNS answers.
type stockPlatform struct {
	largePlatform
	// hasDNSRecords is set if the nodes are in DNS. Otherwise their addresses come from ansible_host.
	hasDNSRecords bool
}

const resolvedStub = "127.0.0.53"

func newStockPlatform(template runner.Node, n int, hasDNSRecords bool) stockPlatform {
	s := stockPlatform{newLargePlatform(template, n), hasDNSRecords}

	group := platform.InventoryGroup{Name: "applicationServers"}
	for i := range s.nodes {
		group.Hosts = append(group.Hosts, platform.InventoryHost{Name: s.nodes[i].Name})
		s.nodes[i].AddressFrom = "ansible_host"
		if hasDNSRecords {
			s.nodes[i].AddressFrom = "DNS"
		}
	}

	inventory := *template.Scope.Topology.Inventory
	inventory.Groups = append(slices.Clip(inventory.Groups), group)
	s.template.Scope.Topology.Inventory = &inventory
	return s
}

// nodeObservations returns the observations of the simulated node with index i.
func (s stockPlatform) nodeObservations(i int) runner.Node {
	run := s.largePlatform.nodeObservations(i)
	name := s.nodes[i].Name
	if s.hasDNSRecords { // The node's own name resolves to a loopback address, which is no address for the topology.
		run.Scope.Topology.Nodes = slices.Clone(s.nodes)
		run.Scope.Topology.Nodes[i].Address = netip.Addr{}
		run.Scope.Topology.Nodes[i].AddressFrom = ""
	}

	var stub checks.Observation
	for k := range run.Observations {
		o := &run.Observations[k]
		switch o.Subject + "." + o.Kind {
		case "hosts.file":
			o.Data = fmt.Appendf(nil, `{"text":"127.0.0.1 localhost\n127.0.1.1 %s %s\n"}`, name, platform.ShortHostname(name))
		case "dns.hosts":
			o.Target.Ask, _ = json.Marshal(platform.NodeNames(s.nodes))
			o.Data = fmt.Appendf(nil, `{%q:["127.0.1.1"]}`, name)
		case "dns.resolver":
			o.Target.Ask, o.Data = s.queryResolver("")
			stub = *o
		}
	}

	stub.Target.Name, stub.Target.Address = resolvedStub, resolvedStub+":53"
	stub.Target.Ask, stub.Data = s.queryResolver(name)
	run.Observations = append(run.Observations, stub)
	run.Planned["dns.resolver"] = append(run.Planned["dns.resolver"], runner.PlannedTarget{Name: stub.Target.Name, Address: stub.Target.Address})
	return run
}

// queryResolver returns the questions about all nodes, and the data of a resolver that has answered them. The resolver
// answers for localName from /etc/hosts.
func (s stockPlatform) queryResolver(localName string) (questions, data json.RawMessage) {
	var asked, records, missing []string
	ask := func(recordType, name, value string) {
		question := `{"type":"` + recordType + `","name":"` + name + `"`
		asked = append(asked, question+"}")
		switch {
		case name == localName:
			records = append(records, `"A `+name+` 127.0.1.1 local"`)
		case s.hasDNSRecords:
			records = append(records, `"`+recordType+" "+name+" "+value+`"`)
		default:
			missing = append(missing, question+`,"rcode":"NXDOMAIN"}`)
		}
	}

	for _, node := range s.nodes {
		ask("A", node.Name, node.Address.String())
		ask("PTR", node.Address.String(), node.Name)
	}
	return fmt.Appendf(nil, "[%s]", strings.Join(asked, ",")),
		fmt.Appendf(nil, `{"median":300000,"records":[%s],"answers":[%s]}`, strings.Join(records, ","), strings.Join(missing, ","))
}
