package dns

// This file finds the nodes to which the MX records and the public name lead, so that only those count as spares.

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// withMailEntrance returns the finding, marked with the nodes that the MX records name.
func (v probingNode) withMailEntrance(finding checks.Finding, domain string, records dnsAnswer) checks.Finding {
	entrance := mark.Entrance{Service: userservice.IncomingMail}
	best := slices.Min(xslices.Map(records.Values, preferenceOfMXValue))

	for _, record := range records.Values {
		addresses, _, _ := v.unanimousAnswer(mxCheck, domain, "A", hostnameOfMXValue(record))
		nodes := v.nodesAt(addresses.Values)

		switch {
		case len(nodes) == 0:
			return v.withEntrance(finding, mark.Entrance{Service: userservice.IncomingMail})
		case preferenceOfMXValue(record) == best:
			entrance.Preferred = append(entrance.Preferred, nodes...)
		default:
			entrance.Standbys = append(entrance.Standbys, nodes...)
		}
	}
	return v.withEntrance(finding, entrance)
}

// withWebEntrance returns the finding, marked with the nodes whose own addresses the webmail name has.
func (v probingNode) withWebEntrance(finding checks.Finding, name string) checks.Finding {
	addresses, _, noAnswer := v.unanimousAnswer(webmailNameCheck, name, "A", name)
	if noAnswer != nil {
		return finding
	}
	return v.withEntrance(finding, mark.Entrance{Service: userservice.Webmail, Preferred: v.nodesAt(addresses.Values)})
}

func (v probingNode) withEntrance(finding checks.Finding, entrance mark.Entrance) checks.Finding {
	if len(v.topology.Nodes) > 1 {
		finding.Marks.SetLayout(mark.Layout{Entrance: &entrance})
	}
	return finding
}

// nodesAt returns the nodes that have the addresses, or nil if any address is not that of a node.
func (v probingNode) nodesAt(addresses []string) []string {
	var nodes []string
	for _, address := range addresses {
		i := slices.IndexFunc(v.topology.Nodes, func(node platform.Node) bool { return node.Address.String() == address })
		if i < 0 {
			return nil
		}
		nodes = append(nodes, v.topology.Nodes[i].Name)
	}
	return nodes
}

// preferenceOfMXValue returns 10 for "10 mail.example.com". Senders try the lowest number first.
func preferenceOfMXValue(mxValue string) int {
	number, _, _ := strings.Cut(mxValue, " ")
	preference, _ := strconv.Atoi(number) // The probe has formatted the number.
	return preference
}
