package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

// judgeBroker judges whether a broker responds, and with the right id.
func (v view) judgeBroker(m member) checks.Finding {
	name, want := m.Node(), m.Target.Ask.ID
	id := strconv.Itoa(int(m.ID))
	twins := xslices.Filter(v.responding, func(o member) bool { return o.ID == m.ID && o.Node() != name })
	switch {
	case m.Target.Address == "":
		return brokers.UnknownAddress(m, name, name)
	case m.down():
		return v.judgeDown(m)
	case !m.responded():
		return brokers.UnknownFromProbe(m, name)
	case m.ID < 0:
		return brokers.Unknown(m, name, "%s responds, but does not report its ID: %s", name, m.ConfigUnseen)
	case v.isApart(m):
		return v.judgeApart(m)
	case want != "" && id != want:
		return brokers.Fail(m, name, "%s responds as broker %s", name, id).Got("%s", id).Want("%s (broker_id in the inventory)", want).
			WithRemedy(checks.RunOn(name, "grep -E '^(node|broker).id' "+properties+"   # must be "+want).Repeatable(), want)
	case len(twins) > 0:
		f := brokers.Fail(m, name, "%s responds as broker %s, and so does %s", name, id, twins[0].Node()).Got("%s", id).
			WithRemedy(cluster.RunOnEach(append(twins, m), "grep -E '^(node|broker).id' "+properties+"   # each its own, broker_id in the inventory").Repeatable())
		return cluster.CausedByMembers(f, brokers, xslices.Filter(twins, func(o member) bool { return want != "" && o.Target.Ask.ID != id }))
	case v.present(m) == cluster.No:
		return brokers.Fail(m, name, "%s responds, but the other brokers do not list it as alive", name).
			Got("not listed by the others").Want("listed by every broker").WithRemedy(v.between([]member{m}))
	}
	return brokers.Pass(m, name, "%s responds as broker %s", name, id)
}

// judgeDown judges a broker that did not describe itself.
func (v view) judgeDown(m member) checks.Finding {
	name := m.Node()
	f := brokers.Fail(m, name, "the broker on %s %s", name, m.problem()).Want("a response on port 9092, without TLS or a login").
		CausedBy(checks.PingRef(name), checks.PortRef(name, port, "tcp"))
	switch {
	case !m.Contact.ReachedHost() && v.latest != nil && v.present(m) == cluster.Unknown:
		return f.Got("not reached at %s, while the other brokers list it as alive", m.Target.Address).
			WithRemedy(resolves(name).Then(checks.RunOn(name, "ip -br address; systemctl status carbonio-kafka.service").Repeatable()), name)
	case !m.Contact.ReachedHost(): // it may be at work, and unreachable from here
		return f.WithRemedy(checks.RunOn(name, "systemctl status carbonio-kafka.service; "+journal).Repeatable())
	case m.Contact.State == peer.Refused: // so does a firewall that rejects: a broker at work is left alone
		return f.WithRemedy(checks.RunOn(name, start+"; "+journal))
	case len(m.Requires) > 0:
		return f.WithRemedy(checks.RunOn(name, "grep -E '^(listeners|listener.security.protocol.map|advertised.listeners)=' "+properties+"   # port 9092 must be PLAINTEXT").Repeatable())
	}
	return f.WithRemedy(checks.RunOn(name, restart+"; "+journal))
}

// judgeApart judges a broker of another cluster: who is wrong is said by the majority.
func (v view) judgeApart(m member) checks.Finding {
	name, home := m.Node(), v.responding[0].Cluster
	f := brokers.Fail(m, name, "%s responds as a broker of a different cluster from %s", name, strings.Join(cluster.NodeNames(v.responding), ", ")).
		Got("cluster %s", m.Cluster).Want("cluster %s", home)
	switch {
	case len(v.responding) <= len(v.apart) || !checks.IsShellSafe(home):
		return f.WithRemedy(checks.RunOn(name, "grep cluster.id "+logs+"/meta.properties   # compare with the other brokers").Repeatable())
	case v.mode != withKRaft:
		return f.WithRemedy(checks.RunOn(name, "grep zookeeper.connect= "+properties+"   # must name the ensemble of the other brokers").Repeatable())
	}
	return f.WithRemedy(checks.RunOn(name, fmt.Sprintf(`systemctl stop carbonio-kafka.service
mv %[1]s %[1]s.other && mkdir %[1]s && chown --reference=%[1]s.other %[1]s   # what it holds is not in the cluster of the others
su -s /bin/sh carbonio-queue -c '/opt/kafka/bin/kafka-storage.sh format -t %[2]s -c %[3]s'
systemctl start carbonio-kafka.service`, logs, home, properties)))
}

// problem is why a broker did not describe itself, in words.
func (m member) problem() string {
	switch {
	case len(m.Requires) > 1:
		return "requires a login on port 9092: SASL (" + checks.TruncateDetail(strings.Join(m.Requires[1:], ", ")) + ")"
	case len(m.Requires) == 1:
		return "requires " + m.Requires[0] + " on port 9092"
	}
	return cmp.Or(m.Contact.String(), "responds, but does not describe its cluster: "+m.Contact.Words)
}

// judgeUnexpected finds brokers that the cluster lists and the inventory does not.
func (v view) judgeUnexpected() []checks.Finding {
	if !v.inventory() {
		return nil
	}
	var names []string
	for id, node := range v.names {
		if !slices.ContainsFunc(v.Members, func(m member) bool { return strings.EqualFold(m.Node(), node) }) {
			names = append(names, fmt.Sprintf("broker %d at %s", id, node))
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return []checks.Finding{brokers.Warn(v, all, "the cluster contains brokers that the inventory does not name").
		Got("%s", strings.Join(names, ", ")).Want("the hosts of [kafka]").
		WithRemedy(checks.Advise("add them to [kafka] in the inventory, or stop them"))}
}
