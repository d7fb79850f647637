package replica

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

const kafkaPort = 9092

type (
	licenceSight = checks.Sight[checks.Nothing, licence]
	brokersSight = checks.Sight[checks.Nothing, setting]
	moduleSight  = checks.Sight[namespace, state]
)

// judge decides.
func judge(scope checks.Scope, seen checks.Record) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	unused := map[string]bool{} // nodes that know no inventory and no broker
	unsure := map[string]bool{} // nodes that know no inventory, and whose brokers were not seen
	for s := range endpoints.In(seen) {
		unsure[s.Vantage] = !s.Proof().Whole() && scope.Topology.Inventory == nil
		in, got := s.Got()
		if unused[s.Vantage] = got && s.Proof().Whole() && len(in.Brokers) == 0 && scope.Topology.Inventory == nil; unused[s.Vantage] {
			out = append(out, withoutReplicas(s)...)
			continue
		}
		out = append(out, judgeBrokers(scope, s)...)
	}
	for s := range licences.In(seen) {
		if !unused[s.Vantage] {
			out = append(out, ifWanted(judgeLicence(scope, s), s, unsure))
		}
	}
	for s := range modules.In(seen) {
		if !unused[s.Vantage] {
			out = append(out, ifWanted(judgeModule(s), s, unsure))
		}
	}
	for s := range mailboxes.In(seen) {
		if !unused[s.Vantage] {
			out = append(out, counted{s}.judgeAccounts(), counted{s}.judgeOrphans())
		}
	}
	for s := range administrators.In(seen) {
		if !unused[s.Vantage] {
			out = append(out, judgeAdministrators(s))
		}
	}
	for s := range watchers.In(seen) {
		out = append(out, judgeWatcher(scope, s)...)
	}
	for s := range scripts.In(seen) {
		out = append(out, judgeScript(scope, s)...)
	}
	return out, nil
}

// ifWanted is a finding that is a failure only on a platform that should replicate.
func ifWanted(f checks.Finding, b checks.Basis, unsure map[string]bool) checks.Finding {
	if f.Status != checks.Fail || !unsure[f.Vantage] {
		return f
	}
	return f.Check.Unknown(b, f.Target, "%s; no inventory (-i) says whether mailboxes should be replicated", f.Message)
}

// withoutReplicas is said of a node on which nobody has set replication up.
func withoutReplicas(s brokersSight) []checks.Finding {
	var out []checks.Finding
	for _, c := range catalogue {
		if slices.Contains(c.Looks, checks.AnyLook(endpoints)) {
			out = append(out, c.Skip(s, "", "mailboxes are not replicated: Carbonio has no brokers"))
		}
	}
	return out
}

func judgeLicence(scope checks.Scope, s licenceSight) checks.Finding {
	at := s.Target.Name
	in, got := s.Got()
	days := int(in.Ends.Sub(s.At) / (24 * time.Hour))
	switch {
	case !got:
		return licensed.Unseen(s, at)
	case in.Expired, !in.Ends.IsZero() && in.Ends.Before(s.At):
		return licensed.Fail(s, at, "the licence has expired").Saw("%s", in.until())
	case in.Early:
		return licensed.Fail(s, at, "the licence is not valid yet")
	case in.Included == nil || !*in.Included:
		return licensed.Fail(s, at, "the licence does not include the replication of mailboxes").
			Saw("a licence of type %q without %s", in.Type, featureName).Wanted("%s enabled", featureName)
	case in.Seats > 0 && in.Accounts > in.Seats:
		return licensed.Warn(s, at, "there are %d accounts, and the licence is for %d", in.Accounts, in.Seats)
	case !in.Ends.IsZero() && days < licenceDays.In(scope):
		return licensed.Warn(s, at, "the licence expires in %d days", days).Saw("%s", in.until())
	case in.Quantity <= 0:
		return licensed.Pass(s, at, "the licence includes the replication of mailboxes, and ends %s", in.until())
	}
	return licensed.Pass(s, at, "the licence includes the replication of %d accounts, and ends %s", in.Quantity, in.until())
}

func (l licence) until() checks.Amount {
	if l.Ends.IsZero() {
		return "never"
	}
	return checks.Amount("on " + l.Ends.Format(time.DateOnly))
}

// judgeBrokers compares the setting with the inventory, and says which broker this
// mailstore does not reach.
func judgeBrokers(scope checks.Scope, s brokersSight) []checks.Finding {
	at := s.Target.Name
	in, got := s.Got()
	nodes := scope.Topology.With(platform.Kafka)
	want := make([]string, len(nodes))
	for i, n := range nodes {
		want[i] = fmt.Sprintf("%s:%d", n.Name, kafkaPort)
	}
	fix := carbonio.Remedy(s.Vantage, "config", "set", "global", "brokers", strings.Join(want, ","))
	switch {
	case !got || !s.Proof().Whole():
		return []checks.Finding{brokers.Unseen(s, at)}
	case len(in.Brokers) == 0:
		return []checks.Finding{brokers.Fail(s, at, "Carbonio has no brokers: no mailbox is replicated").Wanted("%s", strings.Join(want, "\n")).Fix(fix)}
	}
	var out []checks.Finding
	var has, missing, strangers []string
	for _, e := range in.Brokers {
		has = append(has, e.Address)
		i := slices.IndexFunc(nodes, e.isOf)
		if i < 0 && scope.Topology.Inventory != nil {
			strangers = append(strangers, e.Address)
		}
		if f, bad := judgeEndpoint(s, e); bad && i >= 0 {
			out = append(out, f.Needing(checks.PortOf(nodes[i].Name, kafkaPort, "tcp"), checks.BrokerOf(nodes[i].Name)))
		} else if bad {
			out = append(out, f)
		}
	}
	for i, n := range nodes {
		if !slices.ContainsFunc(in.Brokers, func(e endpoint) bool { return e.isOf(n) }) {
			missing = append(missing, want[i])
		}
	}
	f := brokers.Pass(s, at, "Carbonio knows %d brokers", len(has))
	switch {
	case len(missing) > 0:
		f = brokers.Warn(s, at, "Carbonio does not know the broker %s: if the others are lost, replication stops", strings.Join(missing, ", ")).Fix(fix)
	case len(strangers) > 0:
		f = brokers.Warn(s, at, "Carbonio has a broker that is not in the inventory: %s", strings.Join(strangers, ", ")).Fix(fix)
	}
	return append(out, f.Saw("%s", strings.Join(has, "\n")).Wanted("%s", strings.Join(want, "\n")))
}

// judgeEndpoint is what is wrong with the way to a broker.
func judgeEndpoint(s brokersSight, e endpoint) (checks.Finding, bool) {
	switch {
	case e.Unseen != "":
		return brokers.Unknown(s, e.Address, "could not try to connect: %s", e.Unseen), true
	case e.Contact.State != peer.Open:
		return brokers.Fail(s, e.Address, "the broker %s %s", e.Address, e.Contact).
			Fix(checks.RunHere("carbonio-check network.port kafka     # shows where the connection fails").Repeatable()), true
	}
	return checks.Finding{}, false
}

// isOf says whether an address is that of a node's broker: by its name, its short name or its IP address.
func (e endpoint) isOf(n platform.Node) bool {
	host, _, err := net.SplitHostPort(e.Address)
	return err == nil && (same(host, n.Name) || n.Address.IsValid() && host == n.Address.String())
}

func judgeModule(s moduleSight) checks.Finding {
	at := s.Target.Name
	in, got := s.Got()
	switch {
	case !got:
		return service.Unseen(s, at)
	case in.Running:
		return service.Pass(s, at, "the service that replicates mailboxes is running")
	}
	f := service.Fail(s, at, "the service that replicates mailboxes is not running").Needing(licensed.On("licence"), brokers.On("brokers")).
		Fix(carbonio.Remedy(at, s.Target.Ask.Command, "doStartService", "module"))
	if in.Because != "" {
		f = f.Saw("could_not_start_because %s", in.Because)
	}
	return f
}

func judgeAdministrators(s checks.Sight[checks.Nothing, int]) checks.Finding {
	at := s.Target.Name
	switch n, got := s.Got(); {
	case !got:
		return notifications.Unseen(s, at)
	case n == 0:
		return notifications.Warn(s, at, "no global administrator is active: nobody is notified when a replication or a promotion finishes")
	default:
		return notifications.Pass(s, at, "%d global administrators receive notifications", n)
	}
}
