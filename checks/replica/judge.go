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
	licenceSight = checks.ProbeResult[checks.NoParams, licence]
	brokersSight = checks.ProbeResult[checks.NoParams, setting]
	moduleSight  = checks.ProbeResult[namespace, state]
)

// judge decides.
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	unused := map[string]bool{} // nodes that know no inventory and no broker
	unsure := map[string]bool{} // nodes that know no inventory, and whose brokers were not seen
	for s := range endpoints.Results(seen) {
		unsure[s.Vantage] = !s.Proof().IsComplete() && scope.Topology.Inventory == nil
		in, got := s.Data()
		if unused[s.Vantage] = got && s.Proof().IsComplete() && len(in.Brokers) == 0 && scope.Topology.Inventory == nil; unused[s.Vantage] {
			out = append(out, withoutReplicas(s)...)
			continue
		}
		out = append(out, judgeBrokers(scope, s)...)
	}
	for s := range licences.Results(seen) {
		if !unused[s.Vantage] {
			out = append(out, ifWanted(judgeLicence(scope, s), s, unsure))
		}
	}
	for s := range modules.Results(seen) {
		if !unused[s.Vantage] {
			out = append(out, ifWanted(judgeModule(s), s, unsure))
		}
	}
	for s := range mailboxes.Results(seen) {
		if !unused[s.Vantage] {
			out = append(out, counted{s}.judgeAccounts(), counted{s}.judgeOrphans())
		}
	}
	for s := range administrators.Results(seen) {
		if !unused[s.Vantage] {
			out = append(out, judgeAdministrators(s))
		}
	}
	for s := range watchers.Results(seen) {
		out = append(out, judgeWatcher(scope, s)...)
	}
	for s := range scripts.Results(seen) {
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
		if slices.Contains(c.Probes, checks.AnyProbe(endpoints)) {
			out = append(out, c.Skip(s, "", "mailboxes are not replicated: Carbonio has no brokers"))
		}
	}
	return out
}

func judgeLicence(scope checks.Scope, s licenceSight) checks.Finding {
	at := s.Target.Name
	in, got := s.Data()
	days := int(in.Ends.Sub(s.At) / (24 * time.Hour))
	switch {
	case !got:
		return licensed.UnknownFromProbe(s, at)
	case in.Expired, !in.Ends.IsZero() && in.Ends.Before(s.At):
		return licensed.Fail(s, at, "the licence has expired").Got("%s", in.until())
	case in.Early:
		return licensed.Fail(s, at, "the licence is not valid yet")
	case in.Included == nil || !*in.Included:
		return licensed.Fail(s, at, "the licence does not include the replication of mailboxes").
			Got("a licence of type %q without %s", in.Type, featureName).Want("%s enabled", featureName)
	case in.Seats > 0 && in.Accounts > in.Seats:
		return licensed.Warn(s, at, "there are %d accounts, and the licence is for %d", in.Accounts, in.Seats)
	case !in.Ends.IsZero() && days < licenceDays.Value(scope):
		return licensed.Warn(s, at, "the licence expires in %d days", days).Got("%s", in.until())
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
	in, got := s.Data()
	nodes := scope.Topology.With(platform.Kafka)
	want := make([]string, len(nodes))
	for i, n := range nodes {
		want[i] = fmt.Sprintf("%s:%d", n.Name, kafkaPort)
	}
	fix := carbonio.CommandRemedy(s.Vantage, "config", "set", "global", "brokers", strings.Join(want, ","))
	switch {
	case !got || !s.Proof().IsComplete():
		return []checks.Finding{brokers.UnknownFromProbe(s, at)}
	case len(in.Brokers) == 0:
		return []checks.Finding{brokers.Fail(s, at, "Carbonio has no brokers: no mailbox is replicated").Want("%s", strings.Join(want, "\n")).WithRemedy(fix)}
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
			out = append(out, f.CausedBy(checks.PortRef(nodes[i].Name, kafkaPort, "tcp"), checks.KafkaBrokerRef(nodes[i].Name)))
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
		f = brokers.Warn(s, at, "Carbonio does not know the broker %s: if the others are lost, replication stops", strings.Join(missing, ", ")).WithRemedy(fix)
	case len(strangers) > 0:
		f = brokers.Warn(s, at, "Carbonio has a broker that is not in the inventory: %s", strings.Join(strangers, ", ")).WithRemedy(fix)
	}
	return append(out, f.Got("%s", strings.Join(has, "\n")).Want("%s", strings.Join(want, "\n")))
}

// judgeEndpoint is what is wrong with the way to a broker.
func judgeEndpoint(s brokersSight, e endpoint) (checks.Finding, bool) {
	switch {
	case e.Unseen != "":
		return brokers.Unknown(s, e.Address, "could not try to connect: %s", e.Unseen), true
	case e.Contact.State != peer.Open:
		return brokers.Fail(s, e.Address, "the broker %s %s", e.Address, e.Contact).
			WithRemedy(checks.RunHere("carbonio-check network.port kafka     # shows where the connection fails").Repeatable()), true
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
	in, got := s.Data()
	switch {
	case !got:
		return service.UnknownFromProbe(s, at)
	case in.Running:
		return service.Pass(s, at, "the service that replicates mailboxes is running")
	}
	f := service.Fail(s, at, "the service that replicates mailboxes is not running").CausedBy(licensed.Ref("licence"), brokers.Ref("brokers")).
		WithRemedy(carbonio.CommandRemedy(at, s.Target.Ask.Command, "doStartService", "module"))
	if in.Because != "" {
		f = f.Got("could_not_start_because %s", in.Because)
	}
	return f
}

func judgeAdministrators(s checks.ProbeResult[checks.NoParams, int]) checks.Finding {
	at := s.Target.Name
	switch n, got := s.Data(); {
	case !got:
		return notifications.UnknownFromProbe(s, at)
	case n == 0:
		return notifications.Warn(s, at, "no global administrator is active: nobody is notified when a replication or a promotion finishes")
	default:
		return notifications.Pass(s, at, "%d global administrators receive notifications", n)
	}
}
