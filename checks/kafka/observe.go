package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// A broker is what one broker says of itself and of its cluster.
type broker struct {
	// Contact is how the conversation ended where the broker did not describe
	// itself; the rest is empty then, but for what its port requires.
	Contact peer.Contact `json:"contact,omitzero"`
	// Requires is "TLS"; or "SASL", and then the mechanisms.
	Requires []string `json:"requires,omitempty"`
	Cluster  string   `json:"cluster,omitempty"` // empty where it did not describe itself
	ID       int32    `json:"id,omitempty"`      // -1: unknown
	Roles    string   `json:"roles,omitempty"`   // process.roles; only with KRaft
	Brokers  []listed `json:"brokers,omitempty"`
	// Controller is the one of a cluster with ZooKeeper. With KRaft it is a random
	// broker (KRaftMetadataCache), and the quorum has the controller.
	Controller int32   `json:"controller,omitempty"`
	Topics     []topic `json:"topics,omitempty"`
	// Authorizer: the broker has one (authorizer.class.name), and leaves out of its
	// lists, without an error, the topics that a client may not see.
	Authorizer bool `json:"authorizer,omitempty"`
	// Hidden counts the partitions in its log directories whose topics it did not list.
	Hidden int `json:"hidden,omitempty"`
	// Offline are the log directories that it can no longer use.
	Offline    []string           `json:"offline,omitempty"`
	DirsUnseen *checks.ProbeError `json:"dirs_unseen,omitempty"`
	// Defaults are the broker's settings for new topics, as it prints them.
	Defaults map[string]string `json:"defaults,omitempty"`
	// ConfigUnseen is why the settings and the broker's own id are unknown.
	ConfigUnseen *checks.ProbeError `json:"config_unseen,omitempty"`
	Quorum       *metadataQuorum    `json:"quorum,omitempty"`
	QuorumUnseen *checks.ProbeError `json:"quorum_unseen,omitempty"`
	// Lost: the broker asked the controller on our behalf, and got no response.
	Lost bool `json:"lost,omitempty"`
	// Resolved is what the broker's advertised name resolves to here.
	Resolved   []string           `json:"resolved,omitempty"`
	Unresolved *checks.ProbeError `json:"unresolved,omitempty"`
}

func (b broker) kraft() bool { return b.Roles != "" }

// A listed broker is one that is alive, as the cluster advertises it.
type listed struct {
	ID   int32  `json:"id"`
	Host string `json:"host"`
	Port int32  `json:"port"`
}

type topic struct {
	Name       string      `json:"name"`
	MinISR     int         `json:"min_isr,omitempty"` // 0: unknown
	Partitions []partition `json:"partitions"`
}

type partition struct {
	ID       int32   `json:"id"`
	Leader   int32   `json:"leader"` // -1: none
	Replicas []int32 `json:"replicas"`
	ISR      []int32 `json:"isr"`
}

// A metadataQuorum is what the active controller says of the voters.
type metadataQuorum struct {
	Leader int32   `json:"leader"` // -1: none
	Epoch  int32   `json:"epoch"`
	Voters []voter `json:"voters"`
}

// A voter keeps a copy of the metadata. Times are in ms, of the leader's clock;
// -1: unknown.
type voter struct {
	ID       int32 `json:"id"`
	End      int64 `json:"end"`       // the offset of its log's end
	Fetched  int64 `json:"fetched"`   // when it last fetched
	CaughtUp int64 `json:"caught_up"` // when it last had everything
}

// observe looks at one broker, over one connection.
func observe(ctx context.Context, host checks.Host, t checks.Target[expected]) (broker, error) {
	if t.Address == "" {
		return broker{}, checks.ErrNoAddress
	}
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9) // to say in time that it did not respond
	defer cancel()
	conn, err := host.Network.Dial(ctx, "tcp", t.Address)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return broker{Contact: c}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	var seen broker
	w, err := negotiate(conn)
	if err == nil {
		seen, err = settled(ctx, w, t)
	}
	if err != nil {
		return undescribed(ctx, host.Network, t.Address, err)
	}
	seen.askAll(ctx, w, t.Ask.ID)
	seen.resolve(ctx, host.Network, t)
	if errors.Is(ctx.Err(), context.Canceled) {
		return seen, ctx.Err()
	}
	return seen, nil
}

// askAll asks for all else at once. Only with KRaft does a broker support DescribeQuorum, and
// may it be asked for the settings of topics.
func (b *broker) askAll(ctx context.Context, w *wire, expected string) {
	identify, store := b.askSelf(w, expected), b.askDirs(w)
	configure, elect := func() {}, func(context.Context) {}
	if w.supports(kmsg.DescribeQuorum) {
		configure, elect = b.askTopics(w), b.askQuorum(w)
	}
	identify()
	store()
	configure()
	elect(ctx)
	if b.kraft() && b.Quorum == nil && b.QuorumUnseen == nil {
		b.QuorumUnseen = unseen(unsupported(kmsg.DescribeQuorum))
	}
}

// undescribed is a broker that accepted the connection and did not describe itself.
func undescribed(ctx context.Context, network checks.Network, address string, err error) (broker, error) {
	_, failed := errors.AsType[*kerr.Error](err)
	_, refused := errors.AsType[refusal](err)
	if failed || refused {
		return broker{Contact: peer.Contact{State: peer.Open, Words: err.Error()}}, nil
	}
	c := peer.Contact{State: peer.WrongProtocol, Words: "Kafka broker: " + err.Error()}
	if !errors.Is(err, errStranger) {
		if c, err = peer.ClassifyIOError(ctx, err); err != nil || c.State == peer.AcceptsButSilent {
			return broker{Contact: c}, err
		}
	}
	return broker{Contact: c, Requires: requires(ctx, network, address)}, nil
}

// settled lets the broker describe its cluster again while it does not list itself yet,
// and while replicas that are alive catch up, for a good half of the time: after a
// restart they are out of sync for about two seconds, and all else takes milliseconds.
func settled(ctx context.Context, w *wire, t checks.Target[expected]) (broker, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.6)
	defer cancel()
	seen, err := metadata(w)
	for err == nil && (seen.self(t) == nil || seen.moves()) && checks.WaitBeforeRetry(ctx) {
		seen, err = metadata(w)
	}
	return seen, err
}

// moves says whether a replica of a broker that is alive is out of sync, or may
// still become the leader.
func (b broker) moves() bool {
	var alive []int32
	for _, l := range b.Brokers {
		alive = append(alive, l.ID)
	}
	for _, t := range b.Topics {
		for _, p := range t.Partitions {
			if slices.ContainsFunc(p.Replicas, func(id int32) bool {
				return slices.Contains(alive, id) && (p.Leader < 0) == slices.Contains(p.ISR, id)
			}) {
				return true
			}
		}
	}
	return false
}

// unseen is why one request of several got no answer; nil when it did.
func unseen(err error) *checks.ProbeError {
	if err == nil {
		return nil
	}
	why := checks.ClassifyError(err)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed) {
		why.Code = checks.CodePermissionDenied
	}
	return &why
}

func metadata(w *wire) (broker, error) {
	answer := kmsg.NewPtrMetadataResponse()
	if err := w.ask(kmsg.NewPtrMetadataRequest(), answer)(); err != nil { // of all topics
		return broker{}, err
	}
	if n := listings(answer); n > mostListings {
		return broker{}, refusal(fmt.Sprintf("it lists %d brokers, partitions and replicas, more than %d", n, mostListings))
	}
	if answer.ClusterID == nil || *answer.ClusterID == "" {
		return broker{}, refusal("it does not report a cluster ID")
	}
	seen := broker{Cluster: *answer.ClusterID, ID: -1, Controller: answer.ControllerID}
	for _, l := range answer.Brokers {
		seen.Brokers = append(seen.Brokers, listed{l.NodeID, l.Host, l.Port})
	}
	slices.SortStableFunc(seen.Brokers, func(a, b listed) int { return cmp.Compare(a.ID, b.ID) })
	for _, t := range answer.Topics {
		one := topic{Name: *t.Topic} // never null in this version
		for _, p := range t.Partitions {
			one.Partitions = append(one.Partitions, partition{p.Partition, p.Leader, p.Replicas, p.ISR})
		}
		slices.SortStableFunc(one.Partitions, func(a, b partition) int { return cmp.Compare(a.ID, b.ID) })
		seen.Topics = append(seen.Topics, one)
	}
	slices.SortStableFunc(seen.Topics, func(a, b topic) int { return cmp.Compare(a.Name, b.Name) })
	return seen, nil
}

// mostListings bounds what is kept and judged of a description, whose bytes may
// hold more than ten times as many; Carbonio has some hundred.
const mostListings = 100_000

func listings(answer *kmsg.MetadataResponse) int {
	n := len(answer.Brokers) + len(answer.Topics)
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			n += 1 + len(p.Replicas) + len(p.ISR)
		}
	}
	return n
}

// askSelf asks for the settings of every broker that may be this one. It rejects
// those of others, and so reveals its own id.
func (b *broker) askSelf(w *wire, expected string) (take func()) {
	var ids []string
	for _, l := range b.Brokers {
		ids = append(ids, strconv.Itoa(int(l.ID)))
	}
	if expected != "" && !slices.Contains(ids, expected) {
		ids = append(ids, expected)
	}
	wait := ask(w, kmsg.ConfigResourceTypeBroker, ids, []string{defaultRF, minISR, txnRF, txnMinISR, processRoles, authorizer})
	return func() { b.takeSelf(wait()) }
}

func (b *broker) takeSelf(found map[string]map[string]string, err error) {
	b.ConfigUnseen = unseen(err)
	for id, settings := range found {
		if n, err := strconv.ParseInt(id, 10, 32); err == nil {
			b.ID = int32(n)
		}
		b.Roles, b.Authorizer = settings[processRoles], settings[authorizer] != ""
		delete(settings, processRoles)
		delete(settings, authorizer)
		b.Defaults = settings
	}
	if b.ID < 0 {
		b.ConfigUnseen = cmp.Or(b.ConfigUnseen, unseen(refusal("the cluster does not list its ID")))
	}
	if b.kraft() {
		return
	}
	for i, t := range b.Topics { // unless they were changed
		setting := minISR
		if t.Name == transactionLog {
			setting = txnMinISR
		}
		b.Topics[i].MinISR, _ = strconv.Atoi(b.Defaults[setting]) // 0: unknown
	}
}

// askTopics asks for the settings of all topics. Not without KRaft: a broker that has lost
// ZooKeeper blocks one of its eight threads on each such request, until it responds to nobody
// (seen with 3.1.1).
func (b *broker) askTopics(w *wire) (take func()) {
	var names []string
	for _, t := range b.Topics {
		names = append(names, t.Name)
	}
	wait := ask(w, kmsg.ConfigResourceTypeTopic, names, []string{minISR})
	return func() {
		found, err := wait()
		b.ConfigUnseen = cmp.Or(unseen(err), b.ConfigUnseen)
		for i, t := range b.Topics {
			b.Topics[i].MinISR, _ = strconv.Atoi(found[t.Name][minISR]) // 0: unknown
		}
	}
}

// askDirs asks what is in the broker's log directories: it reports all of that,
// whichever topics a client may see (KafkaApis.handleDescribeLogDirsRequest).
func (b *broker) askDirs(w *wire) (take func()) {
	answer := kmsg.NewPtrDescribeLogDirsResponse()
	wait := w.ask(kmsg.NewPtrDescribeLogDirsRequest(), answer) // of all topics
	return func() {
		err := cmp.Or(wait(), kerr.ErrorForCode(answer.ErrorCode))
		for _, d := range answer.Dirs {
			switch refused := kerr.ErrorForCode(d.ErrorCode); {
			case errors.Is(refused, kerr.KafkaStorageError):
				b.Offline = append(b.Offline, checks.TruncateDetail(d.Dir))
			case refused != nil:
				err = cmp.Or(err, refused)
			}
			for _, t := range d.Topics {
				if _, listed := slices.BinarySearchFunc(b.Topics, t.Topic, func(l topic, name string) int { return cmp.Compare(l.Name, name) }); !listed {
					b.Hidden += len(t.Partitions)
				}
			}
		}
		if err == nil && len(answer.Dirs) == 0 { // who may not ask is told nothing before version 3
			err = kerr.ClusterAuthorizationFailed
		}
		b.DirsUnseen = unseen(err)
	}
}

// ask requests settings of brokers or topics, and returns a function that waits
// for them.
func ask(w *wire, kind kmsg.ConfigResourceType, names, settings []string) (wait func() (map[string]map[string]string, error)) {
	request, answer := kmsg.NewPtrDescribeConfigsRequest(), kmsg.NewPtrDescribeConfigsResponse()
	for _, name := range names {
		r := kmsg.NewDescribeConfigsRequestResource()
		r.ResourceType, r.ResourceName, r.ConfigNames = kind, name, settings
		request.Resources = append(request.Resources, r)
	}
	answered := w.ask(request, answer)
	return func() (map[string]map[string]string, error) {
		found, err := map[string]map[string]string{}, answered()
		for _, r := range answer.Resources {
			refused := kerr.ErrorForCode(r.ErrorCode)
			switch {
			case errors.Is(refused, kerr.InvalidRequest): // another broker's
				continue
			case refused != nil:
				err = refused
				continue
			}
			found[r.ResourceName] = map[string]string{}
			for _, c := range r.Configs {
				if c.Value != nil {
					found[r.ResourceName][c.Name] = *c.Value
				}
			}
		}
		return found, err
	}
}

// askQuorum asks the active controller through the broker, which waits while
// there is none. So it is asked last, and given half of the time that is left: to
// respond, to be elected, and to hear from the voters.
func (b *broker) askQuorum(w *wire) (take func(context.Context)) {
	request, answer := kmsg.NewPtrDescribeQuorumRequest(), kmsg.NewPtrDescribeQuorumResponse()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{
		Topic: metadataLog, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}},
	}}
	wait := w.ask(request, answer)
	return func(ctx context.Context) {
		half, cancel := checks.WithTimeFraction(ctx, 0.5)
		defer cancel()
		defer context.AfterFunc(half, func() { w.conn.Close() })()
		read := func(wait func() error) (err error) {
			if err = wait(); err == nil {
				b.Quorum, err = described(answer)
			}
			return err
		}
		err := read(wait)
		for (kerr.IsRetriable(err) || b.elected()) && checks.WaitBeforeRetry(half) {
			*answer = kmsg.NewDescribeQuorumResponse()
			if again := read(w.ask(request, answer)); half.Err() == nil {
				err = again
			}
		}
		b.Lost = kerr.IsRetriable(err) || err != nil && half.Err() != nil && ctx.Err() == nil
		b.QuorumUnseen = unseen(err)
	}
}

// elected says whether the leader is so new that voters which are alive have fetched
// nothing from it yet.
func (b broker) elected() bool {
	return b.Quorum != nil && slices.ContainsFunc(b.Quorum.Voters, func(v voter) bool {
		return v.End < 0 && v.ID != b.Quorum.Leader && slices.ContainsFunc(b.Brokers, func(l listed) bool { return l.ID == v.ID })
	})
}

// described reads an answer, which holds one partition unless it is an error.
func described(answer *kmsg.DescribeQuorumResponse) (q *metadataQuorum, err error) {
	err = kerr.ErrorForCode(answer.ErrorCode)
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
			q = &metadataQuorum{Leader: p.LeaderID, Epoch: p.LeaderEpoch}
			if len(p.CurrentVoters) > mostListings {
				return nil, refusal(fmt.Sprintf("it lists more than %d voters", mostListings))
			}
			for _, v := range p.CurrentVoters {
				q.Voters = append(q.Voters, voter{v.ReplicaID, v.LogEndOffset, v.LastFetchTimestamp, v.LastCaughtUpTimestamp})
			}
			slices.SortStableFunc(q.Voters, func(a, b voter) int { return cmp.Compare(a.ID, b.ID) })
		}
	}
	switch {
	case err != nil:
		return nil, err
	case q == nil:
		return nil, refusal("the response is empty")
	}
	return q, nil
}

// resolve looks up the name that clients are told to connect to.
func (b *broker) resolve(ctx context.Context, network checks.Network, t checks.Target[expected]) {
	self := b.self(t)
	if self == nil {
		return
	}
	addresses, err := network.Lookup(ctx, self.Host)
	b.Unresolved = unseen(err)
	for _, a := range addresses {
		b.Resolved = append(b.Resolved, a.Unmap().String())
	}
}

// self is the broker's own entry: the one with its id, where that is known, else
// with its id in the inventory, else with its name; nil without one.
func (b broker) self(t checks.Target[expected]) *listed {
	i := slices.IndexFunc(b.Brokers, func(l listed) bool {
		switch {
		case b.ID >= 0:
			return l.ID == b.ID
		case t.Ask.ID != "":
			return strconv.Itoa(int(l.ID)) == t.Ask.ID
		}
		return strings.EqualFold(l.Host, t.Node)
	})
	if i < 0 {
		return nil
	}
	return &b.Brokers[i]
}
