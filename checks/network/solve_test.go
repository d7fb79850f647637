package network

import (
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A simulation is a platform on which faults are planted.
type simulation struct {
	*rand.Rand
	linkMatrix
	tried  [][]trafficSet
	spare  []int // These nodes have no fault yet.
	broken map[networkFault][]trafficEdge
}

// newSimulation returns a healthy platform of 5 to 50 nodes, which probe each other by the real port rules.
func newSimulation(random *rand.Rand) *simulation {
	nodeCount := 5 + random.IntN(46)

	sim := &simulation{
		Rand:       random,
		linkMatrix: newLinkMatrix(nodeCount),
		spare:      random.Perm(nodeCount),
		broken:     map[networkFault][]trafficEdge{},
	}

	between := trafficBetweenRoles()
	roles := make([]int, nodeCount)

	for i := range roles {
		roles[i] = random.IntN(len(between))
		sim.tried = append(sim.tried, make([]trafficSet, nodeCount))
	}

	for e, link := range sim.allLinks() {
		link.passed = between[roles[e.from]][roles[e.to]]
		sim.tried[e.from][e.to] = link.passed
	}

	return sim
}

var trafficBetweenRoles = sync.OnceValue(func() [][]trafficSet {
	roles := [][]platform.Component{
		{platform.ComponentMesh, platform.ComponentDirectory, platform.ComponentDatabase, platform.ComponentKafka},
		{platform.ComponentMesh, platform.ComponentMonitoring, platform.ComponentSyslog},
		{platform.ComponentMailstore, platform.ComponentDBConnector},
		{platform.ComponentMTA},
		{platform.ComponentProxy},
		{platform.ComponentVideo},
	}

	out := make([][]trafficSet, len(roles))
	for i, from := range roles {
		for _, to := range roles {
			set := trafficAnyPingAnswered | trafficAllPingsAnswered
			for _, e := range platform.EdgesBetween(platform.Node{Components: from}, platform.Node{Components: to},
				platform.Release26_6) {
				set |= transportPort{e.Number, e.Port.Protocol}.asTrafficSet()
			}
			out[i] = append(out[i], set)
		}
	}

	return out
})

// block makes the given traffic fail from each node in from to each node in to.
func (s *simulation) block(fault networkFault, from, to []int, probes trafficSet, blocker packetBlocker) {
	for _, source := range from {
		for _, destination := range to {
			if link, hit := &s.linkMatrix[source][destination], probes&s.tried[source][destination]; hit != 0 {
				link.passed &^= hit
				link.merge(linkState{failed: hit, blocker: blocker})
				s.broken[fault] = append(s.broken[fault], trafficEdge{source, destination, hit})
			}
		}
	}
}

// sever blocks all packets in one direction. The opposite direction then fails too, for lack of replies.
func (s *simulation) sever(f networkFault, from, to []int, by packetBlocker) {
	s.block(f, from, to, allTraffic, by)
	s.block(f, to, from, allTraffic, blockerUnknown)
}

// plant adds a fault of a random kind.
func (s *simulation) plant() {
	culprit := s.spare[:1]
	nodes := s.Perm(len(s.linkMatrix))
	s.spare = s.spare[1:]
	others := xslices.Filter(nodes, func(node int) bool { return node != culprit[0] })
	subset := others[:2+s.IntN(len(others)-2)]
	here := networkFault{faultAtNode, culprit[0]}

	common := []transportPort{{22, protocolTCP}, {8301, protocolTCP}, {8301, protocolUDP}, {20000, protocolTCP}}[s.IntN(
		4,
	)].asTrafficSet()

	ports := common | trafficSet(s.Uint64())&allPortTraffic

	switch s.IntN(11) {
	case 0:
		s.sever(networkFault{faultNodeDown, culprit[0]}, nodes, culprit, blockerUnknown)
	case 1: // A firewall blocks some ports for all nodes.
		s.block(here, nodes, culprit, ports, []packetBlocker{blockerUnknown, blockerTargetFirewall}[s.IntN(2)])
	case 2: // A firewall blocks some ports for some nodes.
		s.block(here, subset, culprit, ports, blockerUnknown)
	case 3: // Only one sender fails to reach some ports.
		s.block(here, culprit, nodes, ports, blockerUnknown)
	case 4:
		s.block(networkFault{kind: faultPlatformWide}, nodes, nodes, common, blockerUnknown)

	case 5:
		if s.broken[networkFault{kind: faultPartition}] == nil {
			at := 2 + s.IntN(len(nodes)-3)
			closed := []trafficSet{allTraffic, ports}[s.IntN(2)]
			s.block(networkFault{kind: faultPartition}, nodes[:at], nodes[at:], closed, blockerUnknown)
			s.block(networkFault{kind: faultPartition}, nodes[at:], nodes[:at], closed, blockerUnknown)
		}

	case 6:
		at := s.IntN(len(subset))
		s.block(here, culprit, subset[:at], trafficAllPingsAnswered, blockerUnknown)
		s.block(here, subset[at:], culprit, trafficAllPingsAnswered, blockerUnknown)

	case 7:
		s.block(networkFault{faultDuplicateAddress, culprit[0]}, culprit, subset, allTraffic, blockerUnknown)
		for _, misled := range subset {
			s.linkMatrix[misled][culprit[0]].reachesImpostor = true
		}

	case 8:
		s.sever(here, culprit, others[:1], blockerSenderRoute)
	case 9:
		s.sever(here, culprit, others[:1], blockerSenderFirewall)
	case 10:
		s.sever(here, others[:1], culprit, blockerTargetFirewall)
	}
}

// allFaultsAreVisible reports whether each fault breaks some traffic that no other fault breaks.
// For example, a firewall in front of a node that is down cannot be detected.
func (s *simulation) allFaultsAreVisible() bool {
	nodeCount := len(s.linkMatrix)
	once := make([]trafficSet, nodeCount*nodeCount)
	twice := make([]trafficSet, nodeCount*nodeCount)

	for _, edges := range s.broken {
		for _, e := range edges {
			twice[e.from*nodeCount+e.to] |= once[e.from*nodeCount+e.to] & e.traffic
			once[e.from*nodeCount+e.to] |= e.traffic
		}
	}

	for _, edges := range s.broken {
		if !slices.ContainsFunc(edges, func(e trafficEdge) bool {
			return e.traffic&^twice[e.from*nodeCount+e.to] != 0
		}) {
			return false
		}
	}

	return true
}

// simulate returns a random platform with the given number of visible faults.
func simulate(seed, faults int) *simulation {
	for r := rand.New(rand.NewPCG(uint64(seed), uint64(faults))); ; {
		sim := newSimulation(r)
		for range faults {
			sim.plant()
		}

		if len(sim.broken) == faults && sim.allFaultsAreVisible() {
			return sim
		}
	}
}

// explainsAll reports whether all failed traffic is attributed to exactly one fault that could have caused it.
func (s *simulation) explainsAll(assignment faultAssignment) bool {
	unexplained := newLinkMatrix(len(s.linkMatrix))
	passed := trafficSet(0)

	for e, l := range s.allLinks() {
		unexplained[e.from][e.to].failed = l.failed | l.passed.onlyIf(l.reachesImpostor)
		passed |= l.passed
	}

	for f, edges := range assignment.faults {
		for _, edge := range edges {
			canExplain := f.node == edge.from || f.node == edge.to
			switch f.kind {
			case faultPartition:
				canExplain = assignment.partitionOf[edge.from] != assignment.partitionOf[edge.to]
			case faultPlatformWide:
				canExplain = edge.traffic&passed == 0
			}

			if !canExplain || edge.traffic&^unexplained[edge.from][edge.to].failed != 0 {
				return false
			}

			unexplained[edge.from][edge.to].failed &^= edge.traffic
		}
	}

	return len(unexplained.failedEdges()) == 0
}

func (s *simulation) foundPlantedFaults(assignment faultAssignment) bool {
	return maps.EqualFunc(s.broken, assignment.faults, func(_, _ []trafficEdge) bool { return true })
}

func requirePlantedFaultsAreFound(t *testing.T, seeds int) {
	t.Helper()

	var same, asMany, fewer int
	for seed := range seeds {
		sim := simulate(seed, 1)
		assignment := sim.findExplainingFaults()
		require.True(t, sim.foundPlantedFaults(assignment) && sim.explainsAll(assignment),
			"seed %d: planted %v, found %v", seed, slices.Collect(maps.Keys(sim.broken)),
			slices.Collect(maps.Keys(assignment.faults)))

		sim = simulate(seed, 2+seed%2)
		assignment = sim.findExplainingFaults()
		require.True(t, sim.explainsAll(assignment), "seed %d", seed)

		switch {
		case sim.foundPlantedFaults(assignment):
			same++
		case len(assignment.faults) == len(sim.broken):
			asMany++
		case len(assignment.faults) < len(sim.broken):
			fewer++
		}
	}

	t.Logf("of %d sets of two or three faults: %d named, %d explained by as many others, %d by fewer", seeds, same,
		asMany, fewer)
	require.GreaterOrEqual(t, 100*(same+asMany), 99*seeds)
}

func TestPlantedFaultsAreNamed(t *testing.T) { requirePlantedFaultsAreFound(t, 200) }

func TestEachPortHasABitAndARule(t *testing.T) {
	for _, s := range requiredPorts {
		require.NotZero(t, s.asTrafficSet(), "%s: the rules have more ports than a probeSet has bits", s)
		require.NotEmpty(t, s.asTrafficSet().portsToOpen(), s)
	}
}

// linksByPair describes a matrix by its links, keyed by {from, to}. All other links are empty.
type linksByPair map[[2]int]linkState

func (links linksByPair) matrix(nodeCount int) linkMatrix {
	matrix := newLinkMatrix(nodeCount)
	for pair, link := range links {
		matrix[pair[0]][pair[1]] = link
	}
	return matrix
}

func TestFaultOfOneLink(t *testing.T) {
	failed := linkState{passed: trafficAnyPingAnswered, failed: sshTraffic}
	rejected := linkState{passed: trafficAnyPingAnswered, failed: sshTraffic, blocker: blockerTargetFirewall}
	gossipFailed := linkState{passed: trafficAnyPingAnswered | sshTraffic, failed: gossipTCPTraffic}
	impostor := linkState{passed: trafficAnyPingAnswered, reachesImpostor: true}

	// want is the fault to which the failure from node 0 to node 1 must be attributed.
	tests := map[string]struct {
		links linksByPair
		want  networkFault
	}{
		"only the sender has an impostor": {
			links: linksByPair{{0, 1}: failed, {2, 0}: impostor},
			want:  networkFault{faultDuplicateAddress, 0},
		},
		"both ends have an impostor that a third node reaches": {
			links: linksByPair{{0, 1}: failed, {2, 0}: impostor, {2, 1}: impostor},
			want:  networkFault{faultDuplicateAddress, 1},
		},
		"each end reaches the impostor of the other": {
			links: linksByPair{{0, 1}: impostor, {1, 0}: impostor},
			want:  networkFault{faultDuplicateAddress, 1},
		},
		"the replies go to the impostor of the sender": {
			links: linksByPair{{0, 1}: failed, {1, 0}: impostor, {2, 1}: impostor},
			want:  networkFault{faultDuplicateAddress, 0},
		},
		"the rejection may come from the impostor": {
			links: linksByPair{{0, 1}: rejected, {2, 1}: impostor},
			want:  networkFault{faultDuplicateAddress, 1},
		},
		"one rejection among the failures of a sender": {
			links: linksByPair{{0, 1}: rejected, {0, 2}: failed, {0, 3}: failed, {2, 3}: {passed: sshTraffic}},
			want:  networkFault{faultAtNode, 0},
		},
		"both ends are faulty, and others reach the port": {
			links: linksByPair{
				{0, 1}: failed,
				{0, 2}: failed,
				{0, 3}: failed,
				{2, 1}: gossipFailed,
				{3, 1}: gossipFailed,
			},
			want: networkFault{faultAtNode, 0},
		},
	}

	for name, test := range tests {
		var got []networkFault
		for fault, edges := range test.links.matrix(4).findExplainingFaults().faults {
			if slices.ContainsFunc(edges, func(edge trafficEdge) bool { return edge.from == 0 && edge.to == 1 }) {
				got = append(got, fault)
			}
		}

		require.Equal(t, []networkFault{test.want}, got, name)
	}
}

func TestPartitionNeedsAFailureBetweenItsGroups(t *testing.T) {
	// SSH was only tried within two pairs of nodes, so those pairs are not the groups of a partition.
	links := linksByPair{
		{0, 1}: {failed: sshTraffic},
		{1, 0}: {passed: sshTraffic},
		{2, 3}: {passed: sshTraffic},
		{0, 2}: {failed: gossipTCPTraffic},
	}

	require.Empty(t, links.matrix(4).findExplainingFaults().partitionOf)
}

func TestOfTwoEqualPartitionsThatOfTheLowerPortWins(t *testing.T) {
	links := linksByPair{
		{0, 1}: {passed: sshTraffic, failed: gossipTCPTraffic},
		{2, 3}: {passed: sshTraffic},
		{0, 2}: {passed: gossipTCPTraffic, failed: sshTraffic},
		{1, 3}: {passed: gossipTCPTraffic},
	}

	require.Equal(t, []int{1, 1, 2, 2}, links.matrix(4).findExplainingFaults().partitionOf)
}

func TestVertexCoverKeepsNodesThatAreCertainlyAtFault(t *testing.T) {
	silent := linkState{failed: sshTraffic}
	rejected := linkState{failed: sshTraffic, blocker: blockerTargetFirewall}

	tests := map[string]struct {
		links linksByPair
		want  []bool
	}{
		"a sender that blocks": {
			links: linksByPair{{0, 1}: {failed: sshTraffic, blocker: blockerSenderRoute}},
			want:  []bool{true, false, false, false, false},
		},
		"two targets that reject even replies": {
			links: linksByPair{{0, 1}: rejected, {1, 0}: silent, {0, 2}: rejected, {2, 0}: silent},
			want:  []bool{false, true, true, false, false},
		},
		"a rejecting target whose links other faulty nodes would cover": {
			links: linksByPair{
				{0, 1}: rejected,
				{1, 0}: silent,
				{2, 1}: silent,
				{0, 3}: silent,
				{0, 4}: silent,
				{3, 0}: silent,
				{4, 0}: silent,
				{2, 3}: silent,
				{2, 4}: silent,
				{3, 2}: silent,
			},
			want: []bool{true, true, true, false, false},
		},
	}

	for name, test := range tests {
		matrix := test.links.matrix(5)
		require.Equal(t, test.want, matrix.greedyVertexCover(matrix.failedEdges()), name)
	}
}
