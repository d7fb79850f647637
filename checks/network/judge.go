package network

import (
	"cmp"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judge diagnoses the faults of the whole network first, and then judges the results of each probing node.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	index := newPlatformIndex(scope, observations)
	diagnosis := diagnose(index, observations)
	tally := scope.NewTally()

	// There is a result for every pair of nodes, so only those of one probing node are held in memory at a time.
	vantage := &probingNode{networkDiagnosis: diagnosis, tally: tally}
	isolated := map[string]bool{}
	responses := newResponseLog()
	hasTriedPorts := false
	for name, vantageObservations := range observations.ByVantage() {
		vantage.loadProbeResults(name, vantageObservations)
		vantage.judgePeersAndPorts()
		responses.add(vantage)
		hasTriedPorts = hasTriedPorts || len(vantage.portsProbes) > 0

		outbound := judgeOutboundServices(scope, vantage.Vantage, vantageObservations)
		gateway := vantage.judgeGateway(vantageObservations, outbound)
		tally.Add(gateway...)
		if xslices.All(gateway, func(route checks.Finding) bool { return route.Status == checks.Pass }) {
			tally.Add(vantage.groupBlockedServices(vantageObservations, outbound)...)
		}
		tally.Add(outbound...)
		isolated[name] = vantage.isIsolated
	}

	for _, node := range slices.Sorted(maps.Keys(index.listenersByNode)) {
		tally.Add(index.listenersByNode[node].judgeAddressTranslation(scope, node))
	}
	for result := range interfacesProbe.Results(observations) {
		node := index.nodeNamedIgnoringCase(result.Vantage)
		finding := judgeInterface(scope, result, node.Node)
		if cause := diagnosis.addressCauseByNode[node.index]; cause != nil && finding.Status == checks.Warn {
			finding = finding.InGroup(cause.finding)
		}
		if finding.Status == checks.Fail && scope.Identity(result.Vantage).MayBeOtherMachine {
			finding = finding.WithRemedy(fix.IdentityConflictRemedy(scope, result.Vantage)).
				CausedBy(checks.HostsSelfRef(result.Vantage))
		}
		tally.Add(finding)
	}
	openedServices := findOpenedServices(scope, observations)
	for result := range clientPortsProbe.Results(observations) {
		moved, _ := index.nodeNamedIgnoringCase(result.Vantage).movedPorts.Data()
		tally.Add(judgeClientPorts(scope, result, moved, openedServices))
	}

	findings := tally.Findings()
	addIsolationCauses(findings, isolated)
	findings = append(findings, diagnosis.rootCauseFindings()...)
	explainAssumedNodes(scope, findings)
	responses.markOutages(scope, findings)
	if index.hasUnknownRoles() && hasTriedPorts {
		findings = addRolePorts(findings, index.judgeRolePorts(observations))
	}
	addExampleInventory(scope, findings)
	return findings, nil
}

// addIsolationCauses modifies the ping findings in place. If the source or the destination of a ping reaches no other
// node at all, the finding about that isolated node is added as a possible cause.
func addIsolationCauses(findings []checks.Finding, isolated map[string]bool) {
	for i, finding := range findings {
		if finding.Check != pingCheck || finding.Vantage == finding.Target {
			continue
		}
		for _, node := range []string{finding.Vantage, finding.Target} {
			if isolated[node] {
				findings[i] = findings[i].CausedBy(pingCheck.Ref(node))
			}
		}
	}
}

// A probingNode holds the results of one node while they are judged.
type probingNode struct {
	checks.Vantage
	*networkDiagnosis
	tally *checks.Tally
	self  *indexedNode

	peers []measuredPeer
	// peerIndex maps a node name to its position in peers.
	peerIndex   map[string]int
	portsProbes []portsProbeResult
	// portsIndex maps a node name to its position in portsProbes.
	portsIndex map[string]int

	// cachedEdges are the ports that must be reachable on the most recently judged destination node.
	// They are reused if the next destination has the same components.
	cachedEdges []platform.Edge
	// isIsolated is set if this node gets no response from any other.
	isIsolated bool
	// smallInterfaceMTU is the MTU of the probing node's interface, if that MTU limits the packet size to several other
	// nodes. Otherwise it is 0.
	smallInterfaceMTU int
}

// loadProbeResults replaces the state with the results of another probing node. It reuses the memory of the slices.
func (v *probingNode) loadProbeResults(name string, observations checks.Observations) {
	*v = probingNode{
		Vantage:          v.scope.Vantage(name),
		networkDiagnosis: v.networkDiagnosis,
		tally:            v.tally,
		self:             v.nodeNamedIgnoringCase(name),
		peers:            v.peers[:0],
		peerIndex:        make(map[string]int, len(v.peers)),
		portsProbes:      v.portsProbes[:0],
		portsIndex:       make(map[string]int, len(v.portsProbes)),
	}

	for result := range pingTraceMTUProbe.Results(observations) {
		data, _ := result.Data()
		v.peerIndex[result.Target.Node] = len(v.peers)
		v.peers = append(v.peers, measuredPeer{
			pingTraceMTUResult: result,
			pingTraceMTUData:   data,
			from:               v,
			name:               result.Target.Name,
		})
	}
	for result := range portsProbe.Results(observations) {
		v.portsIndex[result.Target.Node] = len(v.portsProbes)
		v.portsProbes = append(v.portsProbes, result)
	}
}

// judgePeersAndPorts adds the probing node's findings about the other nodes to the report.
func (v *probingNode) judgePeersAndPorts() {
	v.tally.Add(v.judgeIsolation()...)
	v.tally.Add(v.judgeInterfaceMTU()...)
	for i := range v.peers {
		v.judgePeer(&v.peers[i])
	}
	v.tally.Add(v.skipPathsIfUntraced()...)

	for _, result := range v.portsProbes {
		v.judgePorts(result)
	}
}

// reportTrafficFinding records a finding about traffic to a node, linked to the causes that may explain it.
// A problem gets the status unknown if the node was probed at an address on its management network.
func (v *probingNode) reportTrafficFinding(finding checks.Finding, node, triedAddress string, traffic trafficSet) {
	to := v.nodeNamed(node)
	if to.isManagementAddress(triedAddress) && finding.Status != checks.Pass && finding.Status != checks.Skip {
		v.tally.Add(finding.Check.Unknown(checks.Unobserved(v.Node), finding.Target,
			"%s was tested only at its ansible_host address, which is not the address that the other nodes use",
			finding.Target).
			CausedBy(checks.AddressRefs(node)...).
			CausedBy(checks.HostsAgreementRef(node)))
		return
	}

	finding = v.withWrongAddressCause(finding, node, triedAddress)
	v.tally.Add(v.groupUnderCause(finding, v.self, to, traffic))
}

// lifeSigns is the evidence that one probing node has of whether another node is running.
type lifeSigns struct {
	answeredPingOrTrace bool
	// respondingPort is the first port that responded, or the zero value if none did.
	respondingPort transportPort
	// silentPorts is the number of the node's ports that were tried without any response. It is 0 if the node responded
	// to anything, or if a probe error or a firewall's rejection leaves open whether the node is running.
	silentPorts int
	basis       checks.Provenance
}

func (s lifeSigns) hasRespondingPort() bool { return s.respondingPort != transportPort{} }

func (s lifeSigns) isAlive() bool { return s.answeredPingOrTrace || s.hasRespondingPort() }

// lifeSignsOf returns the evidence that this probing node has of whether node is running.
func (v *probingNode) lifeSignsOf(node string) lifeSigns {
	var signs lifeSigns
	if i, ok := v.peerIndex[node]; ok {
		signs.answeredPingOrTrace = v.peers[i].answeredPingOrTrace()
		signs.addPorts(v.peers[i].Ports, v.peers[i].Proof())
	}
	if i, ok := v.portsIndex[node]; ok {
		groups, _ := v.portsProbes[i].Data()
		signs.addPorts(groups, v.portsProbes[i].Proof())
	}
	return signs
}

// addPorts records what the connection attempts to a node's ports show about whether the node is running.
func (s *lifeSigns) addPorts(groups []portsWithSameOutcome, basis checks.Provenance) {
	s.basis = basis

	conclusive := true
	for _, group := range groups {
		ports := group.Ports.flatten()
		switch {
		case group.ReachedHost() && len(ports) > 0:
			s.respondingPort = cmp.Or(s.respondingPort, ports[0])
		case group.ProbeError == checks.ProbeError{} && (group.State == peer.NoResponse || group.hasNoRoute()):
			s.silentPorts += len(ports)
		default:
			conclusive = false // A probe error or a firewall's rejection does not show whether the node is running.
		}
	}

	if !conclusive || s.isAlive() {
		s.silentPorts = 0
	}
}
