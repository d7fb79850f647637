package network

// While the roles are unknown, only the ports of the service mesh are required between the nodes. This file covers the
// ports of the roles: it fails those that no node could serve, and leaves the rest to a run with an inventory.

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/exampleinventory"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	rolePortsTarget      = "ports of the roles"
	rolePortsLeftMessage = "the roles' ports remain to be checked, because only an inventory (-i) names the roles"
)

// A requiredRole is a role that every platform has, and to which other roles connect.
type requiredRole struct {
	component platform.Component
	name      string
	// clients are the roles that connect to it. If there are none, every node does.
	clients []platform.Component
}

var requiredRoles = []requiredRole{
	{platform.ComponentDirectory, "LDAP", nil},
	{platform.ComponentDatabase, "PostgreSQL", []platform.Component{platform.ComponentDBConnector}},
	{platform.ComponentMesh, "the Consul server", nil},
	{platform.ComponentMailstore, "the mailstore", []platform.Component{platform.ComponentMTA, platform.ComponentProxy}},
}

// lifeSignPorts, those of SSH and Consul's gossip, tell a closed port from a node that cannot be reached at all.
var lifeSignPorts = []int{22, 8301}

// ports returns the role's TCP ports, without those that only HA or the Advanced edition needs.
func (r requiredRole) ports(release platform.Release) []int { return r.portsFor(release, r.clients...) }

// portsFor is like ports, for only some of the clients.
func (r requiredRole) portsFor(release platform.Release, clients ...platform.Component) []int {
	const patroniPort = 8008
	client, server := platform.Node{Components: clients}, platform.Node{Components: []platform.Component{r.component}}

	var numbers []int
	for _, edge := range platform.EdgesBetween(client, server, release) {
		isOptional := edge.Number == patroniPort || slices.Contains(advancedEditionPorts, edge.Number)
		if edge.Port.Component == r.component && edge.Port.Protocol == protocolTCP && !isOptional {
			numbers = append(numbers, edge.Number)
		}
	}
	return xslices.SortedUnique(numbers)
}

// mayHaveLocalClients reports whether the ports are closed just as if some or all of the role's clients were on its own node,
// where they need no open port. PostgreSQL has no other clients without HA, and the MTA may share the mailstore's node.
func (r requiredRole) mayHaveLocalClients(release platform.Release, closed []int) bool {
	open := xslices.Filter(r.ports(release), func(port int) bool { return !slices.Contains(closed, port) })

	return slices.ContainsFunc(r.clients, func(remoteClient platform.Component) bool {
		return len(open) == 0 || slices.Equal(open, r.portsFor(release, remoteClient))
	})
}

// possibleRolePorts returns the TCP ports of all required roles, or nil if this node's roles are known.
func possibleRolePorts(scope checks.Scope) []int {
	if !soleserver.MayBe(scope, scope.Self().Node) {
		return nil
	}
	return slices.Concat(xslices.Map(requiredRoles, func(role requiredRole) []int { return role.ports(scope.Release) })...)
}

// rolePortTargets returns the other nodes, if they listen on the ports of the required roles.
func rolePortTargets(scope checks.Scope, host checks.Host) ([]checks.Target[portsByProtocol], error) {
	ports := possibleRolePorts(scope)
	if areListening, _ := soleserver.NodesListen.Value(scope); !areListening || ports == nil {
		return nil, nil
	}

	targets, err := portTargets(scope, host)
	for i := range targets {
		targets[i].Ask = portsByProtocol{protocolTCP: slices.Concat(lifeSignPorts, ports)}
	}
	return targets, err
}

// hasUnknownRoles reports whether the platform has several nodes, and nothing says what some of them will run.
func (p *platformIndex) hasUnknownRoles() bool {
	hasNoRoles := func(node *indexedNode) bool { return soleserver.MayBe(p.scope, node.Name) }
	return len(p.nodes) > 1 && !p.anyInstalled && slices.ContainsFunc(p.nodes, hasNoRoles) && !p.scope.IsSingleServer()
}

var openRolePortsRemedy = checks.Fixf("In the firewalls, open each component's ports on the node that will have that component, " +
	"only to the other nodes.")

// nameRolesRemedy is the last step of every fix that needs the roles.
var nameRolesRemedy = checks.Fixf("To get the commands for those ports, name the components in an inventory (-i).")

// withRolePortsLeft returns the remedy for a firewall, followed by what it leaves closed while the roles are unknown.
func (p *platformIndex) withRolePortsLeft(remedy checks.Remedy) checks.Remedy {
	if !p.hasUnknownRoles() {
		return remedy
	}
	return remedy.Then(checks.Fixf("This does not open the components' ports, such as LDAP's."), nameRolesRemedy)
}

// addExampleInventory modifies the findings in place. Those whose remedy asks for an inventory get one to start from.
func addExampleInventory(scope checks.Scope, findings []checks.Finding) {
	inventory := exampleinventory.Format(scope)
	for finding := range xslices.Pointers(findings) {
		if inventory != "" && slices.Contains(finding.Remedy, nameRolesRemedy[0]) {
			finding.Marks.SetExampleInventory(inventory)
		}
	}
}

// countBlockedClients returns, by node and port, how many nodes reach that node but not that port.
func (p *platformIndex) countBlockedClients(observations checks.Observations) map[*indexedNode]map[int]int {
	counts := map[*indexedNode]map[int]int{}
	for result := range rolePortsProbe.Results(observations) {
		groups, _ := result.Data()
		to := p.nodeNamed(result.Target.Node)
		if to.listener == nil || !slices.ContainsFunc(groups, portsWithSameOutcome.ReachedHost) {
			continue
		}

		for _, port := range newPortResults(groups) {
			isBlocked := !port.ReachedHost() || port.State == peer.Refused && to.listener.listenedOn(port.transportPort)
			if !isBlocked || port.ProbeError.Code != "" || slices.Contains(lifeSignPorts, port.number) {
				continue
			}
			if counts[to] == nil {
				counts[to] = map[int]int{}
			}
			counts[to][port.number]++
		}
	}
	return counts
}

// judgeRolePorts returns the one finding on the ports of unknown roles. It never passes, because the optional roles and
// UDP are not tested. A node that was not seen may still take a role, so it prevents a failure.
func (p *platformIndex) judgeRolePorts(observations checks.Observations) checks.Finding {
	blockedClients := p.countBlockedClients(observations)

	var roles, evidence []string
	for _, role := range requiredRoles {
		// A firewall may rightly admit only one node to a role, unless every node is its client.
		tooMany := len(p.nodes) - 1
		if role.clients == nil {
			tooMany = 1
		}

		closed := xslices.Filter(role.ports(p.scope.Release), func(port int) bool {
			return xslices.All(p.nodes, func(node *indexedNode) bool { return blockedClients[node][port] >= tooMany })
		})
		if len(closed) > 0 && !role.mayHaveLocalClients(p.scope.Release, closed) {
			roles = append(roles, role.name)
			evidence = append(evidence, fmt.Sprintf("%s (%s)", english.Named("TCP port", xslices.Map(closed, strconv.Itoa)), role.name))
		}
	}
	if len(roles) == 0 {
		return p.judgeUndecidedRolePorts(blockedClients)
	}

	failure := portCheck.Fail(inferredFromAllNodes, rolePortsTarget,
		"no node accepts the other nodes' connections for %s", english.List(roles)).
		Got("blocked on every node: %s", english.List(evidence)).
		WithRemedy(openRolePortsRemedy.Then(nameRolesRemedy))
	return markFirewall(failure)
}

// judgeUndecidedRolePorts returns the finding for a platform that has room for every role. A closed port then matters only
// if its node gets the port's role.
func (p *platformIndex) judgeUndecidedRolePorts(blockedClients map[*indexedNode]map[int]int) checks.Finding {
	if len(blockedClients) == 0 {
		skip := portCheck.Skip(inferredFromAllNodes, rolePortsTarget, rolePortsLeftMessage)
		skip.Marks.SetReminder(soleserver.InventoryReminder("the components' ports"))
		return skip
	}

	var nodes []string
	var ports []int
	for node, counts := range blockedClients {
		nodes = append(nodes, node.Name)
		ports = slices.AppendSeq(ports, maps.Keys(counts))
	}
	ports = xslices.SortedUnique(ports)

	var guess mark.Guess
	for _, role := range requiredRoles {
		if slices.ContainsFunc(role.ports(p.scope.Release), func(port int) bool { return slices.Contains(ports, port) }) {
			guess.Roles = append(guess.Roles, role.component)
		}
	}

	failure := portCheck.Fail(inferredFromAllNodes, rolePortsTarget, "other nodes cannot connect to TCP %s %s on %s",
		english.ByCount(len(ports), "port", "ports"),
		english.ListUpTo(xslices.Map(ports, strconv.Itoa), maxNamesPerMessage),
		english.ListUpTo(xslices.SortedUnique(nodes), maxNamesPerMessage)).
		WithRemedy(openRolePortsRemedy)
	return soleserver.AsGuess(failure, guess, nameRolesRemedy)
}

// addRolePorts returns the findings with that on the roles' ports. If all nodes block their common ports too, that is one
// fault, so its finding names the roles' ports, and becomes their cause.
func addRolePorts(findings []checks.Finding, rolePorts checks.Finding) []checks.Finding {
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == portCheck && f.Target == allNodesTarget })
	if i >= 0 && rolePorts.Status == checks.Fail && rolePorts.Marks.Guess() == nil {
		findings[i] = findings[i].WithEvidence("also", "%s", rolePorts.Evidence["seen"])
		rolePorts = rolePorts.CausedBy(portCheck.Ref(allNodesTarget))
	}
	return append(findings, rolePorts)
}
