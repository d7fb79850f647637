package failover

import (
	"context"
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/platform"
)

// unneededPortTimeout limits the wait for a port that the probing node does not need, and that a firewall may therefore
// drop on a healthy platform. It allows for one lost packet.
const unneededPortTimeout = 1500 * time.Millisecond

// A StandbyPort is a TCP port that a cluster needs on a member only after a failover, such as the port on which a
// follower would lead. The cluster works without it until then, so the module's other probes do not notice if it is
// closed. Its probe lets the tolerance check notice, even in a run without the module network.
type StandbyPort struct {
	// Probe belongs in the probes of the module's tolerance check.
	Probe *checks.Probe[pathParams, peer.Contact]

	component platform.Component
	number    int
}

type pathParams struct {
	// Needed is set if the probing node must reach the port itself.
	Needed bool `json:"needed,omitempty"`
}

// NewStandbyPort returns the standby port with the given number on the nodes of a component.
func NewStandbyPort(component platform.Component, number int) *StandbyPort {
	port := &StandbyPort{component: component, number: number}
	port.Probe = &checks.Probe[pathParams, peer.Contact]{
		Kind:     "standby-port",
		Optional: true,
		Targets:  port.targets,
		Observe:  observePath,
	}
	return port
}

// targets lists the port on every other member, if this release's members use it among themselves. A remote run
// has no targets, because its paths say nothing about those between the members.
func (p *StandbyPort) targets(scope checks.Scope, _ checks.Host) ([]checks.Target[pathParams], error) {
	members := scope.Topology.NodesWith(p.component)
	if len(members) < 2 || scope.Self().IsRemote {
		return nil, nil
	}

	self := scope.Self()
	needsPort := func(from, to platform.Node) bool {
		return slices.ContainsFunc(platform.EdgesBetween(from, to, self.Release), func(edge platform.Edge) bool {
			return edge.Number == p.number
		})
	}

	var targets []checks.Target[pathParams]
	for _, member := range members {
		if member.Name != self.Node && member.Address.IsValid() && needsPort(member, member) {
			targets = append(targets, checks.Target[pathParams]{
				Name:    member.Name,
				Node:    member.Name,
				Address: member.AddressWithPort(p.number),
				Ask:     pathParams{Needed: needsPort(scope.Node(self.Node), member)},
			})
		}
	}
	return targets, nil
}

func observePath(ctx context.Context, host checks.Host, target checks.Target[pathParams]) (peer.Contact, error) {
	if !target.Ask.Needed {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, unneededPortTimeout)
		defer cancel()
	}

	return dial.Once(ctx, host.Network, "tcp", target.Address)
}

// Verify turns a promise among the findings into a warning if its node could not connect to the port of a counted
// member. It modifies the elements of both slices.
func (p *StandbyPort) Verify(observations checks.Observations, findings []checks.Finding, clusters []checks.Cluster) {
	resultsByVantage := groupResultsByVantage(p.Probe, observations)

	applyPathFaults(findings, clusters, func(report checks.Cluster) (pathFault, bool) {
		closed, ok := findClosedPort(resultsByVantage[report.Vantage], report)
		if !ok {
			return pathFault{}, false
		}
		return p.describeClosedPort(closed), true
	})
}

type pathResult = checks.ProbeResult[pathParams, peer.Contact]

// findClosedPort returns the first of one node's results in which a counted member's port is closed. A port that the
// node does not need counts only if it is open on another member, because a firewall may keep the node from all of them.
func findClosedPort(results []pathResult, report checks.Cluster) (pathResult, bool) {
	isOpenOnSomeMember := slices.ContainsFunc(results, func(result pathResult) bool {
		contact, _ := result.Data()
		return contact.State == peer.Open
	})

	for _, result := range results {
		contact, ok := result.Data()
		member := result.Target.Node
		isCounted := slices.Contains(report.Able, member) && (len(report.Voters) == 0 || slices.Contains(report.Voters, member))
		if ok && contact.State != peer.Open && isCounted && (result.Target.Ask.Needed || isOpenOnSomeMember) {
			return result, true
		}
	}
	return pathResult{}, false
}

func (p *StandbyPort) describeClosedPort(closed pathResult) pathFault {
	member := closed.Target.Node
	contact, _ := closed.Data()

	// The check network.port tests a port only from the nodes that need it.
	remedy := checks.Fixf("Before you stop any node, make sure that the other members reach this port. " +
		"To test it, run carbonio-check network.port on one of them.")
	if closed.Target.Ask.Needed {
		remedy = checks.Fixf("Find out why the port is closed, and open it before you stop any node.").
			InspectHere("carbonio-check network.port")
	}

	return pathFault{
		members: []string{member},
		ref:     checks.PortRef(member, p.number, "tcp"),
		basis:   closed,
		reason: checks.Textf("%s cannot connect to port %s on %s, which is needed for failover",
			closed.Vantage, strconv.Itoa(p.number), member),
		got:    checks.Textf("port %s %s", strconv.Itoa(p.number), contact),
		remedy: remedy,
	}
}
