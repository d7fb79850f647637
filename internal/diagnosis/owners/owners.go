// Package owners replaces the addresses that failed probes have named with the findings on whatever owns or blocks them.
//
// Suppose that Postfix on edge1 cannot query LDAP. Its judge names only "LDAP of edge1". The node's ldap_url leads to
// localhost:389, which belongs to HAProxy, and HAProxy leads to port 389 on both masters, which belongs to slapd. So the
// possible causes are edge1's HAProxy and its password, and for each master its unit, its port and its node.
//
// The causes of an address are in the order of the fix: the program first, then the way to it, then what it needs.
package owners

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	ldapPort        = 389
	postgresPort    = 5432
	kafkaPort       = 9092
	consulAgentPort = 8500
)

// serverRefs holds, by port, the finding of the module that speaks the server's own protocol.
var serverRefs = map[int]func(node string) checks.FindingRef{
	ldapPort:        checks.LDAPReachableRef,
	postgresPort:    checks.PostgresServerRef,
	kafkaPort:       checks.KafkaBrokerRef,
	consulAgentPort: checks.MeshAgentRef,
}

// A resolver finds the possible causes behind the addresses of one run.
type resolver struct {
	scope   checks.Scope
	outputs []judged.Output
	// problems is nil until it is needed.
	problems *causes.Findings
	// defaultOfPort maps the finding on a port that LDAP has moved to the name that it would have on its default port.
	defaultOfPort map[checks.FindingRef]checks.FindingRef
}

// Resolve modifies the findings of the outputs, so that none has an address among its possible causes.
func Resolve(scope checks.Scope, outputs []judged.Output) {
	r := &resolver{scope: scope, outputs: outputs, defaultOfPort: map[checks.FindingRef]checks.FindingRef{}}
	for finding := range judged.Findings(outputs) {
		if finding.Check.ID == checks.ServicesPortsID && len(finding.Aliases) > 0 {
			r.defaultOfPort[fault.RefOf(finding)] = finding.Aliases[0]
		}
	}

	isAddress := func(ref checks.FindingRef) bool {
		_, ok := address.Parse(ref)
		return ok
	}

	for _, output := range outputs {
		for i := range output.Findings {
			finding := &output.Findings[i]
			if slices.ContainsFunc(finding.Needs, isAddress) {
				finding.Needs = r.resolve(finding)
			}
			if r.lacksOwnAddress(finding) {
				*finding = finding.CausedBy(checks.HostsSelfRef(finding.Vantage))
			}
		}
	}
}

// lacksOwnAddress reports whether a check has no result for want of an address, on a node that does not even know its own.
func (r *resolver) lacksOwnAddress(finding *checks.Finding) bool {
	if finding.Status != checks.Unknown || r.scope.Node(finding.Vantage).Address.IsValid() {
		return false
	}
	return finding.ErrorCode == checks.CodeNoAddress || causes.IsNamedBy(finding, checks.HostsEntryRef(finding.Vantage))
}

// resolve returns the finding's possible causes, with each address replaced.
func (r *resolver) resolve(finding *checks.Finding) []checks.FindingRef {
	var resolved, healthChecks []checks.FindingRef
	for _, cause := range finding.Needs {
		switch to, _ := address.Parse(cause); to.Kind {
		case address.OfPort:
			resolved = slices.Concat(resolved, r.connection(finding.Vantage, to.Node, to.Port), r.needsOfProgram(to.Node, to.Port))
			healthChecks = append(healthChecks, r.healthChecks(to.Node, to.Port)...)
		case address.OfProgram:
			resolved = slices.Concat(resolved, r.program(to.Node, to.Port), r.needsOfProgram(to.Node, to.Port))
			healthChecks = append(healthChecks, r.healthChecks(to.Node, to.Port)...)
		case address.OfLDAP:
			resolved = append(resolved, r.ldap(to.Node)...)
		case address.OfPostgreSQL:
			resolved = append(resolved, r.postgres(to.Node)...)
		case address.OfDiscovery:
			resolved = append(resolved, r.discovery(to.Node)...)
		default:
			resolved = append(resolved, cause)
		}
	}

	// Consul's health checks come last, because they give no reason. Those of one unit must not explain each other.
	if fault.Unhealthy.IsShownBy(finding) {
		return resolved
	}
	return append(resolved, healthChecks...)
}

// healthChecks returns Consul's verdict on the unit that owns a port. It is all that other nodes see of that unit.
func (r *resolver) healthChecks(node string, port int) []checks.FindingRef {
	refs := xslices.Map(r.unitRefs(node, port), func(unit checks.FindingRef) checks.FindingRef {
		return fault.Unhealthy.Of(checks.ParseTargetName(unit.Target()).Service, node).Ref()
	})

	// This check fails with the HAProxy through which the mailbox also reaches LDAP.
	if r.isMailbox(node, port) && r.scope.Scenario() == checks.HA {
		refs = append(refs, fault.Unhealthy.Of(programs.MailboxDatabaseService, node).Ref())
	}
	return refs
}

// connection returns what can keep a client from a port of a node.
func (r *resolver) connection(client, node string, port int) []checks.FindingRef {
	if client == node {
		return r.program(node, port)
	}
	return append(r.program(node, port), checks.PortRef(node, port, "tcp"), checks.PingRef(node))
}

// program returns the findings on the program that should serve a port.
func (r *resolver) program(node string, port int) []checks.FindingRef {
	refs := r.unitRefs(node, port)
	if serverRef := serverRefs[port]; serverRef != nil {
		refs = append(refs, serverRef(node))
	}
	if r.isMailbox(node, port) {
		refs = append(refs, fault.OwnHealthRef(programs.Mailbox.ConsulService(), node))
	}
	return append(refs, fault.Stopped.OnPort(node, port).Ref(), fault.NotForwarded.OnPort(node, port).Ref(), checks.LocalPortRef(node, port))
}

// unitRefs returns the finding on the unit that owns a TCP port of the node, if that is one of Carbonio's.
func (r *resolver) unitRefs(node string, number int) []checks.FindingRef {
	ports := r.scope.Node(node).ListeningPorts(r.scope.Vantage(node).Release)
	original, isMoved := r.defaultOfPort[checks.LocalPortRef(node, number)]
	i := slices.IndexFunc(ports, func(port platform.Port) bool {
		if isMoved {
			return checks.LocalPortRef(node, port.Number) == original
		}
		return port.Number == number && port.Protocol == "tcp"
	})
	if i < 0 {
		return nil
	}
	return programs.PortOwnerRefs(node, ports[i])
}

func (r *resolver) isMailbox(node string, port int) bool {
	return slices.Contains(r.unitRefs(node, port), programs.Mailbox.Ref(node))
}

// needsOfProgram returns what makes a program fail its clients although it listens. Only the mailbox does so in a way
// that its clients cannot tell from a fault of its own.
func (r *resolver) needsOfProgram(node string, port int) []checks.FindingRef {
	if !r.isMailbox(node, port) {
		return nil
	}

	refs := []checks.FindingRef{
		programs.MariaDB.Ref(node),
		checks.DataDiskRef(checks.MariaDBData, node),
		checks.DataDiskRef(checks.MailboxData, node),
	}
	return append(refs, r.ldap(node)...)
}
