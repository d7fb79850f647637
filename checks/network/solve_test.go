package network

import (
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A simulation is a platform on which faults are planted.
type simulation struct {
	*rand.Rand
	matrix
	tried  [][]probeSet
	spare  []int // nodes without a fault
	broken map[fault][]edge
}

// newSimulation is a healthy platform of 5 to 50 nodes, which probe each other by the real rules.
func newSimulation(r *rand.Rand) *simulation {
	n := 5 + r.IntN(46)
	s := &simulation{Rand: r, matrix: newMatrix(n), spare: r.Perm(n), broken: map[fault][]edge{}}
	between, roles := probesBetweenRoles(), make([]int, n)
	for i := range roles {
		roles[i], s.tried = r.IntN(len(between)), append(s.tried, make([]probeSet, n))
	}
	for e, l := range s.links() {
		l.passed = between[roles[e.from]][roles[e.to]]
		s.tried[e.from][e.to] = l.passed
	}
	return s
}

var probesBetweenRoles = sync.OnceValue(func() [][]probeSet {
	roles := [][]platform.Component{
		{platform.Mesh, platform.Directory, platform.Database, platform.Kafka},
		{platform.Mesh, platform.Monitoring, platform.Syslog},
		{platform.Mailstore, platform.DBConnector},
		{platform.MTA},
		{platform.Proxy},
		{platform.Video},
	}
	out := make([][]probeSet, len(roles))
	for i, from := range roles {
		for _, to := range roles {
			set := anyPing | everyPing
			for _, e := range platform.Between(platform.Node{Components: from}, platform.Node{Components: to}, platform.R26_6) {
				set |= socket{e.Number, e.Port.Protocol}.probe()
			}
			out[i] = append(out[i], set)
		}
	}
	return out
})

// block makes probes fail, from some nodes to some.
func (s *simulation) block(f fault, from, to []int, probes probeSet, by stop) {
	for _, a := range from {
		for _, b := range to {
			if l, hit := &s.matrix[a][b], probes&s.tried[a][b]; hit != 0 {
				l.passed &^= hit
				l.add(link{failed: hit, stop: by})
				s.broken[f] = append(s.broken[f], edge{a, b, hit})
			}
		}
	}
}

// sever stops all packets one way, and with them the answers to what goes the other.
func (s *simulation) sever(f fault, from, to []int, by stop) {
	s.block(f, from, to, allProbes, by)
	s.block(f, to, from, allProbes, nobody)
}

// plant adds a fault of any kind.
func (s *simulation) plant() {
	x, all := s.spare[:1], s.Perm(len(s.matrix))
	s.spare = s.spare[1:]
	others := xslices.Filter(all, func(node int) bool { return node != x[0] })
	some, here := others[:2+s.IntN(len(others)-2)], fault{atNode, x[0]}
	common := []socket{{22, tcp}, {8301, tcp}, {8301, udp}, {20000, tcp}}[s.IntN(4)].probe()
	ports := common | probeSet(s.Uint64())&allPorts
	switch s.IntN(11) {
	case 0:
		s.sever(fault{down, x[0]}, all, x, nobody)
	case 1: // a firewall that lacks ports
		s.block(here, all, x, ports, []stop{nobody, targetFirewall}[s.IntN(2)])
	case 2: // or nodes
		s.block(here, some, x, ports, nobody)
	case 3: // a sender that alone fails
		s.block(here, x, all, ports, nobody)
	case 4:
		s.block(fault{kind: everywhere}, all, all, common, nobody)
	case 5:
		if s.broken[fault{kind: split}] == nil {
			at, closed := 2+s.IntN(len(all)-3), []probeSet{allProbes, ports}[s.IntN(2)]
			s.block(fault{kind: split}, all[:at], all[at:], closed, nobody)
			s.block(fault{kind: split}, all[at:], all[:at], closed, nobody)
		}
	case 6:
		at := s.IntN(len(some))
		s.block(here, x, some[:at], everyPing, nobody)
		s.block(here, some[at:], x, everyPing, nobody)
	case 7:
		s.block(fault{duplicate, x[0]}, x, some, allProbes, nobody)
		for _, misled := range some {
			s.matrix[misled][x[0]].stranger = true
		}
	case 8:
		s.sever(here, x, others[:1], ownRoute)
	case 9:
		s.sever(here, x, others[:1], ownFirewall)
	case 10:
		s.sever(here, others[:1], x, targetFirewall)
	}
}

// visible says whether each fault breaks something that no other one does: nobody can find a
// firewall in front of a node that is down.
func (s *simulation) visible() bool {
	n := len(s.matrix)
	once, twice := make([]probeSet, n*n), make([]probeSet, n*n)
	for _, edges := range s.broken {
		for _, e := range edges {
			twice[e.from*n+e.to] |= once[e.from*n+e.to] & e.probes
			once[e.from*n+e.to] |= e.probes
		}
	}
	for _, edges := range s.broken {
		if !slices.ContainsFunc(edges, func(e edge) bool { return e.probes&^twice[e.from*n+e.to] != 0 }) {
			return false
		}
	}
	return true
}

// simulate is a platform with that many faults.
func simulate(seed, faults int) *simulation {
	for r := rand.New(rand.NewPCG(uint64(seed), uint64(faults))); ; {
		s := newSimulation(r)
		for range faults {
			s.plant()
		}
		if len(s.broken) == faults && s.visible() {
			return s
		}
	}
}

// explainsAll says whether each failed probe is under exactly one fault, which can be its cause.
func (s *simulation) explainsAll(found solution) bool {
	left, passed := newMatrix(len(s.matrix)), probeSet(0)
	for e, l := range s.links() {
		left[e.from][e.to].failed = l.failed | l.passed.when(l.stranger)
		passed |= l.passed
	}
	for f, edges := range found.faults {
		for _, e := range edges {
			can := f.node == e.from || f.node == e.to
			switch f.kind {
			case split:
				can = found.groups[e.from] != found.groups[e.to]
			case everywhere:
				can = e.probes&passed == 0
			}
			if !can || e.probes&^left[e.from][e.to].failed != 0 {
				return false
			}
			left[e.from][e.to].failed &^= e.probes
		}
	}
	return len(left.failures()) == 0
}

func (s *simulation) named(found solution) bool {
	return maps.EqualFunc(s.broken, found.faults, func(_, _ []edge) bool { return true })
}

func plantedFaultsAreNamed(t *testing.T, seeds int) {
	t.Helper()
	var same, asMany, fewer int
	for seed := range seeds {
		s := simulate(seed, 1)
		found := s.solve()
		require.True(t, s.named(found) && s.explainsAll(found), "seed %d: planted %v, found %v", seed, slices.Collect(maps.Keys(s.broken)), slices.Collect(maps.Keys(found.faults)))

		s = simulate(seed, 2+seed%2)
		found = s.solve()
		require.True(t, s.explainsAll(found), "seed %d", seed)
		switch {
		case s.named(found):
			same++
		case len(found.faults) == len(s.broken):
			asMany++
		case len(found.faults) < len(s.broken):
			fewer++
		}
	}
	t.Logf("of %d sets of two or three faults: %d named, %d explained by as many others, %d by fewer", seeds, same, asMany, fewer)
	require.GreaterOrEqual(t, 100*(same+asMany), 99*seeds)
}

func TestPlantedFaultsAreNamed(t *testing.T) { plantedFaultsAreNamed(t, 200) }

func TestEachPortHasABitAndARule(t *testing.T) {
	for _, s := range ruleSockets {
		require.NotZero(t, s.probe(), "%s: the rules have more ports than a probeSet has bits", s)
		require.Len(t, s.probe().ranges(s.protocol), 1, s)
	}
}
