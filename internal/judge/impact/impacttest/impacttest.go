// Package impacttest builds the findings of a small platform, for the tests of everything that uses the package impact.
package impacttest

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Platform has the LDAP masters ldap1 and ldap2, the mailstores mbox1 and mbox2, and edge1 and edge2, which are both
// MTAs and proxies.
type Platform struct {
	Scope    checks.Scope
	Findings []checks.Finding
}

// New returns a platform whose nodes have all found themselves in order, with traffic through edge1.
func New() *Platform {
	p := &Platform{Scope: checks.Scope{Topology: platform.Topology{Inventory: &platform.Inventory{}}}}
	for _, node := range []platform.Node{
		{Name: "ldap1", Components: []platform.Component{platform.ComponentDirectory}},
		{Name: "ldap2", Components: []platform.Component{platform.ComponentDirectory}},
		{Name: "mbox1", Components: []platform.Component{platform.ComponentMailstore}},
		{Name: "mbox2", Components: []platform.Component{platform.ComponentMailstore}},
		{Name: "edge1", Components: []platform.Component{platform.ComponentMTA, platform.ComponentProxy}},
		{Name: "edge2", Components: []platform.Component{platform.ComponentMTA, platform.ComponentProxy}},
	} {
		p.Scope.Topology.Nodes = append(p.Scope.Topology.Nodes, node)
		p.Scope.Vantages = append(p.Scope.Vantages, checks.Vantage{Node: node.Name, Phase: checks.Health, Edition: checks.EditionCommunity})
		p.Add(Finding(checks.Pass, fault.Ref(checks.ServicesUnitsID, node.Name), node.Name))
	}

	traffic := Finding(checks.Pass, fault.Ref("a.traffic", "edge1"), "edge1")
	for _, service := range userservice.All {
		traffic = traffic.Shows(service.Works(time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC), "seen"))
	}
	return p.Add(traffic)
}

// Finding returns a finding with nothing but a status, a name and a probing node.
func Finding(status checks.Status, ref checks.FindingRef, vantage string) checks.Finding {
	return checks.Finding{Check: &checks.Check{ID: ref.Check()}, Target: ref.Target(), Vantage: vantage, Status: status}
}

// Add adds findings.
func (p *Platform) Add(findings ...checks.Finding) *Platform {
	p.Findings = append(p.Findings, findings...)
	return p
}

// Model returns the model of the platform, which refers to its findings.
func (p *Platform) Model() impact.Model {
	return impact.New(p.Scope, xslices.Pointers(p.Findings), nil)
}

// Stop adds the node's own finding that a unit has stopped.
func (p *Platform) Stop(unit, node string) *Platform {
	return p.Add(Finding(checks.Fail, checks.UnitRef(unit, node), node))
}

// Mark adds a failure on the node that shows the fault.
func (p *Platform) Mark(shown fault.Fault) *Platform {
	return p.Add(shown.Mark(Finding(checks.Fail, fault.Ref("a.fault", shown.Node), shown.Node)))
}

// Hide removes all that the nodes have found, as if they had not taken part in the run.
func (p *Platform) Hide(nodes ...string) *Platform {
	p.Scope.Vantages = slices.DeleteFunc(p.Scope.Vantages, func(v checks.Vantage) bool { return slices.Contains(nodes, v.Node) })
	p.Findings = slices.DeleteFunc(p.Findings, func(f checks.Finding) bool { return slices.Contains(nodes, f.Vantage) })
	return p
}

// SwitchOff hides the node, and adds that the control node gets no response from it.
func (p *Platform) SwitchOff(node string) *Platform {
	return p.Hide(node).Add(Finding(checks.Fail, checks.PingRef(node), "control").Between(node, "control"))
}

// Block adds that a firewall drops the packets from the client to the server's ports.
func (p *Platform) Block(client, server string, ports ...int) *Platform {
	for _, port := range ports {
		p.Add(Finding(checks.Fail, checks.PortRef(server, port, "tcp"), client).Between(server, client))
	}
	return p
}

// SetMX adds MX records that name the preferred node, and perhaps standbys.
func (p *Platform) SetMX(preferred string, standbys ...string) *Platform {
	records := Finding(checks.Pass, fault.Ref(checkid.DNSMX, "example.com"), "")
	records.Marks.SetLayout(mark.Layout{
		Entrance: &mark.Entrance{Service: userservice.IncomingMail, Preferred: []string{preferred}, Standbys: standbys},
	})
	return p.Add(records)
}

// SetLDAPURL sets the ldap_url of a probing node.
func (p *Platform) SetLDAPURL(node, urls string) *Platform {
	p.Scope.Vantages[slices.IndexFunc(p.Scope.Vantages, func(v checks.Vantage) bool { return v.Node == node })].LDAPURL = urls
	return p
}

// MakeLDAPReplica turns ldap2 into a replica.
func (p *Platform) MakeLDAPReplica() *Platform {
	p.Scope.Topology.Nodes[1].Components = []platform.Component{platform.ComponentDirectoryReplica}
	return p
}

// SetAccounts adds a trait of a mailstore.
func (p *Platform) SetAccounts(node string, trait mark.Trait) *Platform {
	accounts := Finding(checks.Pass, fault.Ref(checkid.ReplicaAccounts, node), "")
	accounts.Marks.Add(trait)
	return p.Add(accounts)
}
