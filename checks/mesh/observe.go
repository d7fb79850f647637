package mesh

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// A report is what the agent of a node reports.
type report struct {
	// Contact is set when nothing listens or responds; the rest is empty then.
	Contact   peer.Contact             `json:"contact,omitzero"`
	Leader    answer[string]           `json:"leader,omitzero"` // "172.16.0.12:8300"; "" means none
	Peers     answer[[]string]         `json:"peers,omitzero"`
	Members   answer[[]member]         `json:"members,omitzero"`
	Services  answer[serviceHealth]    `json:"services,omitzero"`
	Autopilot answer[*autopilotHealth] `json:"autopilot,omitzero"` // nil: not asked, for want of a token or a leader
	Token     credential               `json:"token,omitzero"`
	// Disowned: the mesh does not know the agent's own token.
	Disowned bool `json:"disowned,omitempty"`
}

// An answer is the value asked for, or why there is none.
type answer[T any] struct {
	Value  T                 `json:"value,omitempty"`
	Unseen checks.ProbeError `json:"unseen,omitzero"`
}

func (a answer[T]) seen() bool { return a.Unseen == checks.ProbeError{} }

// A member is a node in the gossip pool.
type member struct {
	Name   string `json:"Name"` // "server-svc1-example-com"
	Addr   string `json:"Addr"`
	Status int    `json:"Status"`
	Tags   tags   `json:"Tags"`
}

type tags struct {
	Role string `json:"role"` // "consul" of a server, "node" of an agent
}

// Status of a member.
const (
	alive   = 1
	leaving = 2
	left    = 3
	failed  = 4
)

// autopilotHealth is the mesh's own view of its servers.
type autopilotHealth struct {
	Healthy          bool         `json:"Healthy"`
	FailureTolerance int          `json:"FailureTolerance"`
	Servers          []raftServer `json:"Servers"`
}

type raftServer struct {
	Address    string `json:"Address"`
	SerfStatus string `json:"SerfStatus,omitempty"` // "alive"
	Voter      bool   `json:"Voter"`
	Healthy    bool   `json:"Healthy"`
	// StableSince is when it last became healthy, or stopped being so; Joining that
	// this was less than [joining] before the look, by the clock of this node.
	StableSince time.Time `json:"StableSince,omitzero"`
	Joining     bool      `json:"joining,omitempty"`
}

// joining is how long a server may be without a vote after it came back: autopilot
// gives it one when it has been stable for ten seconds (ServerStabilizationTime), and
// looks every two.
const joining = 30 * time.Second

// moves says whether what autopilot reports is about to change: it knows no health for
// about two seconds after a change of leader, and a server that has come back has no
// vote yet.
func (a *autopilotHealth) moves() bool {
	return a != nil && (len(a.Servers) == 0 || slices.ContainsFunc(a.Servers, func(s raftServer) bool {
		return s.SerfStatus == serfAlive && !s.Healthy || s.Joining && !s.Voter
	}))
}

const serfAlive = "alive"

type serviceHealth struct {
	Count int           `json:"count"` // of all checks
	Bad   []healthCheck `json:"bad,omitempty"`
	// Runs lists the nodes of each service.
	Runs map[string][]string `json:"runs,omitempty"`
}

type healthCheck struct {
	Node        string `json:"Node"`
	CheckID     string `json:"CheckID"`
	Name        string `json:"Name"`
	Status      string `json:"Status"`
	Output      string `json:"Output,omitempty"`
	ServiceName string `json:"ServiceName,omitempty"` // empty: a check on the node itself
	Notes       string `json:"Notes,omitempty"`       // of maintenance: its reason
}

// observeAgent asks for the leader, and for what an agent knows by itself. Without a leader,
// requests that need it take seconds to fail, and are not made. What is in motion is looked
// at again.
func observeAgent(ctx context.Context, host checks.Host, t checks.Target[ask]) (report, error) {
	c := client{HTTPClient: peer.NewHTTPClient(peer.LocalServiceNetwork(host, "service-discover"), maxBody, requestTimeout)}
	defer c.Close()
	var out report
	c.token, out.Token = findToken(ctx, host, t.Ask)
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() {
		if out.Peers = question[[]string](ctx, c.status, "/v1/status/peers"); len(out.Peers.Value) > mostServers {
			out.Peers = answer[[]string]{Unseen: tooMany(len(out.Peers.Value), mostServers)}
		}
	})
	all.Go(func() { out.Members = list[member](ctx, c, "/v1/agent/members?segment=_all", mostMembers) })
	var err error
	out.Leader, err = askLeader(ctx, c)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return report{Contact: peer.Contact{State: peer.Refused}}, nil
	case errors.Is(err, errMute):
		return report{Contact: peer.Contact{State: peer.AcceptsButSilent}}, nil
	case err != nil:
		return report{}, err
	}
	if out.Leader.Value != "" {
		all.Go(func() { out.Services = askServices(ctx, c) })
		all.Go(func() { out.Disowned = disowned(ctx, c) })
		if c.token != "" {
			all.Go(func() { out.Autopilot = askAutopilot(ctx, c) })
		}
	}
	all.Wait()
	if out.Services.Unseen.Code == checks.CodeTimeout { // as when the leader was lost meanwhile
		if now := question[string](ctx, c.status, leaderPath); now.seen() {
			out.Leader = now
		}
	}
	return out, nil
}

// errMute means that the agent does not even answer what needs no server.
var errMute = errors.New("the agent does not respond")

// askLeader waits a while for an election. A request that hangs is made once more: the agent
// may have passed it to a server that has just been lost.
func askLeader(ctx context.Context, c client) (out answer[string], err error) {
	ask := func() error {
		half, cancel := checks.WithTimeFraction(ctx, 0.5)
		defer cancel()
		return c.status(half, leaderPath, &out.Value)
	}
	hangs := func(err error) bool { return errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil }
	electing, cancel := checks.WithTimeFraction(ctx, 0.3)
	defer cancel()
	for err = ask(); err == nil && out.Value == "" && checks.WaitBeforeRetry(electing); {
		err = ask()
	}
	if hangs(err) {
		err = ask()
	}
	if no, refused := errors.AsType[*refusal](err); refused {
		return answer[string]{Unseen: no.Unseen}, nil
	} else if !hangs(err) {
		return out, err
	}
	half, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	if _, err = c.Get(half, "http://"+address+"/", nil); hangs(err) {
		return out, errMute
	}
	return answer[string]{Unseen: checks.ProbeError{Code: checks.CodeTimeout}}, err
}

// disowned says whether the leader does not know the token that the agent uses for who shows none.
func disowned(ctx context.Context, c client) bool {
	no := why(c.once(ctx, "/v1/catalog/services", "", new(struct{})))
	return no.Code == forbidden && strings.Contains(no.Words, "ACL not found")
}

// askAutopilot asks again while what it reports is about to change, for half of the
// time.
func askAutopilot(ctx context.Context, c client) answer[*autopilotHealth] {
	half, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	for {
		out := question[*autopilotHealth](ctx, c.operator, autopilotPath)
		if a := out.Value; a != nil && len(a.Servers) > mostServers {
			return answer[*autopilotHealth]{Unseen: tooMany(len(a.Servers), mostServers)}
		} else if a != nil {
			for i, s := range a.Servers {
				a.Servers[i].Joining = time.Since(s.StableSince).Abs() < joining
			}
		}
		if !out.Value.moves() || !checks.WaitBeforeRetry(half) {
			return out
		}
	}
}

func question[T any](ctx context.Context, get func(context.Context, string, any) error, path string) (out answer[T]) {
	if err := get(ctx, path, &out.Value); err != nil {
		return answer[T]{Unseen: why(err)}
	}
	return out
}

// What a report may hold, and a judge has to read: more than a thousand nodes have.
const (
	mostMembers = 5_000
	mostChecks  = 50_000
	mostServers = 100
)

func tooMany(n, most int) checks.ProbeError {
	return checks.ProbeError{Code: checks.CodeTooLarge, Words: fmt.Sprintf("%d entries, more than %d", n, most)}
}

// list asks for a list that cannot be empty, since every agent is a member and has
// a health check. Where neither we nor the agent have a token, things are left out without a word.
func list[T any](ctx context.Context, c client, path string, most int) answer[[]T] {
	var out answer[[]T]
	err := c.read(ctx, path, &out.Value, func() bool { return len(out.Value) > 0 })
	if err == nil && len(out.Value) > most {
		return answer[[]T]{Unseen: tooMany(len(out.Value), most)}
	}
	if err != nil {
		return answer[[]T]{Unseen: why(err)}
	}
	return out
}

// self is the service whose check runs us (packaging/monitoring/consul.hcl). It repeats what we found, so
// that to find it critical would keep it critical for ever.
const self = "carbonio-check"

// askServices reads the state of all checks: a list of the critical ones would be
// empty both when all is well and when nothing may be read.
func askServices(ctx context.Context, c client) answer[serviceHealth] {
	wide := *c.HTTPClient
	wide.Max, c.HTTPClient = maxHealth, &wide
	all := list[healthCheck](ctx, c, healthPath, mostChecks)
	if !all.seen() {
		return answer[serviceHealth]{Unseen: all.Unseen}
	}
	out := serviceHealth{Count: len(all.Value), Runs: map[string][]string{}}
	for _, k := range all.Value {
		if k.ServiceName != "" && !slices.Contains(out.Runs[k.ServiceName], k.Node) {
			out.Runs[k.ServiceName] = append(out.Runs[k.ServiceName], k.Node)
		}
		if k.Status != "passing" && k.ServiceName != self {
			k.Output = peer.HTTPResponse{Body: []byte(k.Output)}.ErrorText()
			k.Notes = peer.HTTPResponse{Body: []byte(k.Notes)}.ErrorText()
			if _, maintained := k.maintenance(); !maintained {
				k.Notes = ""
			}
			out.Bad = append(out.Bad, k)
		}
	}
	if len(out.Runs) == 0 && c.restricted(ctx) {
		return answer[serviceHealth]{Unseen: why(errHidden)}
	}
	return answer[serviceHealth]{Value: out}
}

// maintenance says whether the check is the one that Consul adds in maintenance mode,
// and for which service; empty for a whole node.
func (k healthCheck) maintenance() (service string, is bool) {
	if k.CheckID == "_node_maintenance" {
		return "", true
	}
	return strings.CutPrefix(k.CheckID, "_service_maintenance:")
}
