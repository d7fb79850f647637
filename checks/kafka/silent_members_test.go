package kafka

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakekafka"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A timedCluster has the brokers 0 to 2, of which the last cannot be reached. Its times are counted from the start of a run.
type timedCluster struct {
	// voters is empty with ZooKeeper. The first one leads, and those from 10 on are separate controllers.
	voters []int32
	// dead holds the servers that have died just before the run.
	dead []int32
	// lastFetchAfter delays the last fetch of those servers.
	lastFetchAfter time.Duration
	// dropsAfter is how long the cluster lists a dead broker.
	dropsAfter time.Duration
	// sessionTimeout is the configured timeout in milliseconds, if any.
	sessionTimeout string
	// contact is the fate of a connection to the last broker: "refused", "dropped", "hangs", or "" if it responds.
	contact string
}

func (c timedCluster) stateSince(start time.Time) fakekafka.Cluster {
	state := fakekafka.Cluster{
		ID: "timed",
		Config: map[string]string{
			minISRConfigKey:                  "1",
			zooKeeperSessionTimeoutConfigKey: c.sessionTimeout,
		},
	}

	var inSync []int32
	for id := range int32(3) {
		if !slices.Contains(c.dead, id) || time.Since(start) < c.dropsAfter {
			state.Brokers = append(state.Brokers, fakekafka.Broker{ID: id, Host: fmt.Sprintf("svc%d.example.com", id+1), Port: brokerPort})
			inSync = append(inSync, id)
		}
	}
	state.Topics = map[string][]fakekafka.Partition{"mail": {{Replicas: []int32{0, 1, 2}, ISR: inSync}}}
	if len(c.voters) == 0 {
		return state
	}

	// Like Kafka, the leader dates the last fetch of a dead server half a second after its death.
	describe := func(id int32) fakekafka.Voter {
		fetched := time.Now()
		if last := start.Add(c.lastFetchAfter + 500*time.Millisecond); slices.Contains(c.dead, id) && fetched.After(last) {
			fetched = last
		}
		return fakekafka.Voter{ID: id, Fetched: fetched, CaughtUp: fetched}
	}
	observers := xslices.Filter([]int32{0, 1, 2}, func(id int32) bool { return !slices.Contains(c.voters, id) })

	state.Quorum = &fakekafka.Quorum{Leader: c.voters[0], Voters: xslices.Map(c.voters, describe), Observers: xslices.Map(observers, describe)}
	state.Config[processRolesConfigKey] = "broker,controller"
	if len(observers) == 3 {
		state.Config[processRolesConfigKey] = "broker"
	}
	return state
}

// check runs the checks with their second look. It must be called in a synctest bubble.
func (c timedCluster) check(t *testing.T, scope checks.Scope) (judgement runner.Judgement, took time.Duration) {
	t.Helper()
	start := time.Now()

	host := newPipeHost(nil)
	network := host.Network.(checkstest.FakeNetwork)
	network.DialFunc = func(ctx context.Context, protocol, address string) (net.Conn, error) {
		id := int32(netip.MustParseAddrPort(address).Addr().As4()[3] - 11)
		serve := fakekafka.ChangingBrokerHandler(id, func() fakekafka.Cluster { return c.stateSince(start) })

		switch {
		case id < 2, c.contact == "":
		case c.contact == "refused":
			return nil, syscall.ECONNREFUSED
		case c.contact == "dropped":
			<-ctx.Done()
			return nil, ctx.Err()
		default:
			serve = drain
		}
		return pipe.Dialer(serve)(ctx, protocol, address)
	}
	host.Network = network

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)
	asked, err := runner.Select(suite, []string{"kafka"})
	require.NoError(t, err)

	run := runner.ObserveNode(t.Context(), suite, asked, scope, host, runner.Options{}, start)
	return judgeRun(t, run, "kafka"), time.Since(start)
}

// scopeWithTypedBrokers returns the scope of a remote run in which the user has typed the first brokers of three.
func scopeWithTypedBrokers(count int) checks.Scope {
	scope := asRemoteRun(checkstest.Case{Scope: threeBrokerScope()}).Scope
	for i := count; i < 3; i++ {
		scope.Topology.Nodes[i].ListedIn = []platform.DiscoverySource{platform.DiscoveredInKafka}
	}
	return scope
}

func findingOn(t *testing.T, judgement runner.Judgement, check *checks.Check, target string) checks.Finding {
	t.Helper()
	i := slices.IndexFunc(judgement.Findings, func(f checks.Finding) bool { return f.Check == check && f.Target == target })
	require.GreaterOrEqual(t, i, 0, "%s %s", check.ID, target)
	return judgement.Findings[i]
}

func TestSecondLookAtSilentBroker(t *testing.T) {
	combined, led, separate := []int32{0, 1, 2}, []int32{2, 0, 1}, []int32{10, 11, 12}
	dead := []int32{2}

	for name, test := range map[string]struct {
		timedCluster
		wantSeconds int
	}{
		"a voter is killed":       {timedCluster{voters: combined, dead: dead, dropsAfter: time.Minute, contact: "refused"}, 3},
		"a voter hangs":           {timedCluster{voters: combined, dead: dead, dropsAfter: time.Minute, contact: "hangs"}, 7},
		"an observer loses power": {timedCluster{voters: separate, dead: dead, dropsAfter: time.Minute, contact: "dropped"}, 6},
		"a hidden voter dies meanwhile": {
			timedCluster{voters: combined, dead: dead, lastFetchAfter: 2 * time.Second, dropsAfter: 9 * time.Second, contact: "dropped"}, 9,
		},
		"ZooKeeper drops a broker":      {timedCluster{dead: dead, dropsAfter: 20 * time.Second, contact: "refused"}, 20},
		"ZooKeeper has a long timeout":  {timedCluster{dead: dead, dropsAfter: time.Minute, sessionTimeout: "60000", contact: "refused"}, 60},
		"a voter is hidden":             {timedCluster{voters: combined, contact: "refused"}, 2},
		"the leader is hidden":          {timedCluster{voters: led, contact: "dropped"}, 5},
		"an observer is hidden":         {timedCluster{voters: separate, contact: "dropped"}, 6},
		"ZooKeeper keeps a broker":      {timedCluster{contact: "refused"}, 25},
		"ZooKeeper has a short timeout": {timedCluster{sessionTimeout: "6000", contact: "refused"}, 13},
	} {
		for typed, ifAlive := range map[int]runner.Verdict{1: runner.VerdictPassed, 3: runner.VerdictUndetermined} {
			t.Run(fmt.Sprintf("%s, %d typed", name, typed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					judgement, took := test.check(t, scopeWithTypedBrokers(typed))

					want, wantAble := ifAlive, 3
					if len(test.dead) > 0 {
						want, wantAble = runner.VerdictFailed, 2
					}
					assert.Equal(t, want, judgement.Verdict, checkstest.RenderFindings(judgement.Findings))
					assert.Len(t, judgement.Clusters[0].Able, wantAble)
					assert.LessOrEqual(t, len(judgement.Incidents.Open), 1)
					assert.Equal(t, test.wantSeconds, int(took.Seconds()))
				})
			})
		}
	}
}

func TestBrokersThatRespondAreNotAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		judgement, took := timedCluster{voters: []int32{0, 1, 2}}.check(t, scopeWithTypedBrokers(1))
		assert.Equal(t, runner.VerdictPassed, judgement.Verdict)
		assert.Less(t, took, 100*time.Millisecond)
	})
}

func TestSeparateControllerNeedsANewFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kafka := timedCluster{voters: []int32{10, 11, 12}}
		judgement, took := kafka.check(t, scopeWithTypedBrokers(1))
		assert.Equal(t, runner.VerdictPassed, judgement.Verdict)
		assert.Less(t, took, 1500*time.Millisecond)

		kafka.dead = []int32{12}
		judgement, _ = kafka.check(t, scopeWithTypedBrokers(1))
		assert.Equal(t, checks.Fail, findingOn(t, judgement, quorumCheck, clusterTarget).Status)
	})
}

func TestNodeAwaitsOnlyAHostThatDoesNotRespond(t *testing.T) {
	const alive = "although the other brokers list it as alive"
	kafka := timedCluster{voters: []int32{0, 1, 2}, dropsAfter: time.Minute}

	synctest.Test(t, func(t *testing.T) {
		describeLastBroker := func() (string, time.Duration) {
			judgement, took := kafka.check(t, threeBrokerScope())
			finding := findingOn(t, judgement, brokersCheck, "svc3.example.com")
			assert.Equal(t, checks.Fail, finding.Status)
			return checkstest.RenderFindings([]checks.Finding{finding}), took
		}

		kafka.contact = "dropped"
		text, _ := describeLastBroker()
		assert.Contains(t, text, alive)

		kafka.dead = []int32{2}
		text, _ = describeLastBroker()
		assert.NotContains(t, text, alive)

		kafka.contact = "refused"
		_, took := describeLastBroker()
		assert.Less(t, took, time.Second)
	})
}

func TestNothingIsAwaitedWithoutAQuorum(t *testing.T) {
	for name, want := range map[string][]string{
		"quorum_lost":      nil,
		"hosts_off":        nil,
		"all_silent":       nil,
		"broker_just_down": {"svc3.example.com"},
	} {
		run := asRemoteRun(checkstest.ReadCase(t, Module, name))
		_, awaited := findSilentMembers(run.Scope, checks.NewObservations(run.Observations))
		assert.ElementsMatch(t, want, awaited, name)
	}
}

// If the broker that the server may stand for is down, that is the only entry.
func TestTypedServerThatMayBeAnAliasIsUnknown(t *testing.T) {
	for name, want := range map[string]runner.Verdict{
		"healthy":     runner.VerdictUndetermined,
		"broker_down": runner.VerdictFailed,
		"quorum_lost": runner.VerdictFailed,
	} {
		run := asRemoteRun(checkstest.ReadCase(t, Module, name))
		nodes := run.Scope.Topology.Nodes
		nodes[2].ListedIn = []platform.DiscoverySource{platform.DiscoveredInKafka}
		run.Observations[2].Data = []byte(`{"contact": {"state": "refused"}}`)
		run.Observations[2].At = run.Observations[2].At.Add(-2 * time.Second)

		alias, attempt := nodes[0], run.Observations[2]
		alias.Name = "kafka.example.com"
		attempt.Target.Name, attempt.Target.Node, attempt.Target.Ask = alias.Name, alias.Name, nil
		run.Scope.Topology.Nodes = append(nodes, alias)
		run.Observations = append(run.Observations, attempt)

		judgement := judgeRun(t, run, "kafka")
		assert.Equal(t, want, judgement.Verdict, name)
		assert.Len(t, judgement.Incidents.Open, 1, name)
		if name == "healthy" {
			assert.Contains(t, findingOn(t, judgement, brokersCheck, alias.Name).Message.String(), "under another name")
		}
	}
}

func TestUnseenDiskIsNamed(t *testing.T) {
	for want, kafka := range map[string]timedCluster{
		"the disk of svc3.example.com": {voters: []int32{0, 1, 2}, contact: "refused"},
		"the brokers' disks":           {},
	} {
		synctest.Test(t, func(t *testing.T) {
			judgement, _ := kafka.check(t, scopeWithTypedBrokers(1))

			finding := findingOn(t, judgement, spaceCheck, "svc3.example.com")
			require.NotNil(t, finding.Marks.Reminder())
			assert.Equal(t, want, finding.Marks.Reminder().Name)
		})
	}
}
