package dns

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// judge decides for each vantage, and about what the vantages see differently.
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	out := scope.NewTally()
	for s := range configuration.Results(seen) {
		out.Add(judgeConfiguration(s))
	}
	all := views(scope, seen)
	names, usual := newCensus(out, all), usualTimes(all)
	for _, v := range all {
		for _, r := range v.Members {
			out.Add(v.judgeResolver(r, time.Duration(resolverTime.Value(scope)), usual[v.way(r)]))
		}
		out.Add(v.judgeResolvers())
		names.judgeNames(v)
		out.Add(v.judgeExchangers()...)
		out.Add(v.judgeWebmail())
		out.Add(v.judgeMailDomain()...)
	}
	for s := range signatures.Results(seen) {
		i := slices.IndexFunc(all, func(v view) bool { return v.Vantage == s.Vantage })
		out.Add(judgeSigning(s, i >= 0 && all[i].strictDKIM(s.Target.Ask.Domain)))
	}
	for s := range sendings.Results(seen) {
		out.Add(judgeSending(s)...)
	}
	names.judgeGaps(scope.Topology)
	out.Add(judgeAcross(scope.Topology, all)...)
	return out.Findings(), nil
}

// A view is all that one vantage saw of the name service.
type view struct {
	cluster.View[resolver]
	conf     resolvConf
	hosts    checks.ProbeResult[[]string, hostsLines]
	platform platform.Topology
	own      map[string][]string // the addresses of the interfaces of each node that looked, by name in lower case
}

// A resolver is one server as a vantage saw it.
type resolver struct {
	checks.ProbeResult[[]question, lookup]
	lookup
	*responses
	// responds: it gave a useful answer to something that it does not know by itself.
	responds cluster.Tristate
	local    localNames
}

// responses are what a server answered.
type responses struct {
	answers []answer
	useful  int                 // of them; without any, no more is said of the server
	asked   map[question]answer // names in lower case
}

// Node is the resolver's name.
func (r resolver) Node() string { return r.Target.Name }

func newResponses(l lookup) *responses {
	r := &responses{answers: l.all(), asked: map[question]answer{}}
	for _, a := range r.answers {
		if a.useful() {
			r.useful++
		}
		r.asked[question{a.Type, strings.ToLower(a.Name)}] = a
	}
	return r
}

// whole says whether the look was not broken off: only then does silence count.
func (r resolver) whole() bool { return r.ProbeError() == checks.ProbeError{} }

// ownWord says whether a server on this machine answered from /etc/hosts, or from what
// else it knows of the machine: that says nothing about DNS. Before version 248
// systemd-resolved did not mark such answers.
func (r resolver) ownWord(a answer) bool {
	return a.Local && parse(r.Target.Name).IsLoopback() ||
		stub(r.Target.Name) && (a.Type == "A" || a.Type == "PTR") && r.local.has(a.Name)
}

func views(scope checks.Scope, seen checks.Observations) []view {
	var out []view
	own := map[string][]string{}
	confs := map[string]resolvConf{}
	for s := range configuration.Results(seen) {
		confs[s.Vantage], _ = s.Data()
		own[strings.ToLower(s.Vantage)] = confs[s.Vantage].Own
	}
	files := map[string]checks.ProbeResult[[]string, hostsLines]{}
	local := map[string]localNames{}
	names, responses := checks.MemoizeByData(hosts, hostsLines.names), checks.MemoizeByData(lookups, newResponses)
	for s := range hosts.Results(seen) {
		files[s.Vantage] = s
		local[s.Vantage] = localNames{names(s), append([]string{strings.ToLower(s.Vantage)}, own[strings.ToLower(s.Vantage)]...)}
	}
	member := func(s checks.ProbeResult[[]question, lookup]) resolver {
		r := resolver{ProbeResult: s, local: local[s.Vantage]}
		r.lookup, _ = s.Data()
		r.responses = responses(s)
		r.responds = r.response()
		return r
	}
	for _, v := range cluster.ViewsByVantage(seen, lookups, member) {
		out = append(out, view{v, confs[v.Vantage], files[v.Vantage], scope.Topology, own})
	}
	return out
}

// localNames are what a server on a node may know by itself: the names and addresses in
// /etc/hosts, and the node's own.
type localNames struct {
	listed map[string]bool
	own    []string
}

func (l localNames) has(name string) bool {
	name = strings.ToLower(name)
	return l.listed[name] || slices.Contains(l.own, name)
}

func (h hostsLines) names() map[string]bool {
	out := map[string]bool{}
	for name, addresses := range h {
		out[name] = true
		for _, a := range addresses {
			out[a] = true
		}
	}
	return out
}

func judgeConfiguration(s checks.ProbeResult[checks.NoParams, resolvConf]) checks.Finding {
	conf, got := s.Data()
	switch {
	case !got:
		return resolvers.UnknownFromProbe(s, resolvFile)
	case conf.Flaw != text.Flaw{}:
		return conf.judgeFlaw(s)
	case len(conf.Bad) > 0:
		return resolvers.Warn(s, resolvFile, "%s has a nameserver line that the system ignores", resolvFile).
			Got("%s", strings.Join(conf.Bad, "\n")).Want("nameserver and an address, with nothing before or glued to them").
			WithRemedy(checks.RunHere("grep -ni nameserver " + resolvFile + "   # correct the line, with netplan or nmcli where the file is generated").Repeatable())
	case conf.Alone:
		return resolvers.Fail(s, resolvFile, "systemd-resolved has no DNS server to ask: it only knows what is in /etc/hosts").
			Got("%s: %s", resolvedFile, noServers).Want("nameserver ADDRESS").
			WithRemedy(checks.RunHere("resolvectl status   # then add the DNS servers of the network, with netplan or nmcli").Repeatable())
	case conf.Default:
		return resolvers.Warn(s, resolvFile, "%s lists no nameserver, so the system asks %s", resolvFile, defaultServer).
			Want("nameserver ADDRESS")
	case len(conf.Beside) > 0:
		return judgeBeside(s, conf.Beside)
	case len(conf.Ignored) > 0:
		return resolvers.Warn(s, resolvFile, "%s lists more than %d nameservers: the system never asks %s", resolvFile, maxServers, strings.Join(conf.Ignored, ", ")).
			Got("%d nameservers", len(conf.Servers)+len(conf.Ignored)).Want("at most %d", maxServers).
			WithRemedy(checks.RunHere(fmt.Sprintf("grep -n nameserver %s   # keep at most %d, with netplan or nmcli where the file is generated", resolvFile, maxServers)).Repeatable())
	case len(conf.Upstream) > 0:
		return resolvers.Pass(s, resolvFile, "systemd-resolved asks %s", strings.Join(conf.Upstream, ", "))
	}
	return resolvers.Pass(s, resolvFile, "the system asks %s", strings.Join(conf.Servers, ", "))
}

func (v view) judgeResolver(r resolver, limit, usual time.Duration) checks.Finding {
	name := r.Target.Name
	switch {
	case r.responds == cluster.No:
		f := resolvers.Fail(r, name, "%s %s", name, r.complaint()).Got("%s", checks.JoinTexts(r.failures(), ", ")).Want("an answer").
			WithRemedy(checks.RunHere(fmt.Sprintf("dig %s @%s   # if this fails too, repair %[2]s or replace it with a resolver that answers (netplan or nmcli)", r.sample(), name)).Repeatable(), r.sample(), name)
		if stub(name) { // it asks those behind it
			f = f.WithRemedy(checks.RunHere("resolvectl status   # the DNS servers that systemd-resolved asks have to respond").Repeatable())
			f = v.alone(cluster.CausedByMembers(f, resolvers, v.behind()))
		}
		if v.conf.allHidden() {
			f = f.CausedBy(resolvers.Ref(resolvFile))
		}
		return f
	case r.responds == cluster.Unknown && !r.whole():
		return resolvers.UnknownFromProbe(r, name)
	case r.useful == 0:
		return resolvers.Unknown(r, name, "no query was sent to %s", name)
	case r.responds == cluster.Unknown && len(v.behind()) == 0:
		return v.alone(resolvers.Unknown(r, name, "%s answered from /etc/hosts only: could not check whether it can ask DNS", name))
	}
	text := checks.Textf("%s (median of %d)", r.Median, r.useful)
	if failures := r.failures(); len(failures) > 0 {
		text = checks.Textf("%s; %s", text, checks.JoinTexts(failures, ", "))
	}
	if r.Median > limit && r.Median < firstWait && usual <= limit { // all queries leave at once: one busy moment delays them all
		return resolvers.Pass(r.Proof().AcceptPartial(), name, "%s responds to most nodes in %s", name, usual).Got("here %s", text)
	}
	if r.Median > limit {
		return resolvers.Warn(r, name, "%s responds slowly", name).
			Got("%s", text).Want("at most %s", limit).
			WithRemedy(checks.RunHere(fmt.Sprintf("ping -c 3 %s; dig %s @%[1]s   # where it is far away, put a nearer resolver first, with netplan or nmcli", name, r.sample())).Repeatable())
	}
	return resolvers.Pass(r.Proof().AcceptPartial(), name, "%s responds in %s", name, r.Median).Got("%s", text)
}

// way tells a resolver from others: one on loopback is another on each node, unless it only passes
// the queries on to the same servers.
func (v view) way(r resolver) string {
	switch name := r.Target.Name; {
	case stub(name) && len(v.conf.Upstream) > 0:
		return name + " to " + strings.Join(v.conf.Upstream, " ")
	case parse(name).IsLoopback():
		return name + " on " + v.Vantage
	}
	return r.Target.Name
}

// usualTimes are the times within which each resolver responds to more than half of its nodes.
func usualTimes(all []view) map[string]time.Duration {
	times := map[string][]time.Duration{}
	for _, v := range all {
		for _, r := range v.Members {
			if r.useful > 0 {
				times[v.way(r)] = append(times[v.way(r)], r.Median)
			}
		}
	}
	out := map[string]time.Duration{}
	for way, measured := range times {
		slices.Sort(measured)
		out[way] = measured[len(measured)/2]
	}
	return out
}

// behind are the servers that systemd-resolved asks, where the system asks it.
func (v view) behind() []resolver {
	return xslices.Filter(v.Members, func(r resolver) bool { return slices.Contains(v.conf.Upstream, r.Target.Name) })
}

func (r resolver) response() cluster.Tristate {
	others := func(a answer) bool { return !r.ownWord(a) }
	switch {
	case slices.ContainsFunc(r.answers, func(a answer) bool { return others(a) && a.useful() }):
		return cluster.Yes
	case r.whole() && slices.ContainsFunc(r.answers, others):
		return cluster.No
	}
	return cluster.Unknown
}

// judgeResolvers judges whether the node can look up names at all: others need
// that. Where it cannot, each of its resolvers has a failure that explains it.
func (v view) judgeResolvers() checks.Finding {
	members := v.behind()
	if len(members) == 0 {
		members = v.Members
	}
	count := cluster.Poll(members, func(r resolver) cluster.Tristate { return r.responds })
	proof := checks.Combine(members...).AcceptPartial()
	switch count.AtLeast(1) {
	case cluster.Yes:
		return resolvers.Pass(proof, v.Vantage, "%d of %d resolvers respond", len(count.Yes), len(members))
	case cluster.No:
		f := resolvers.Fail(proof, v.Vantage, "no resolver responds, so %s cannot look up names", v.Vantage)
		return v.alone(cluster.CausedByMembers(f, resolvers, members))
	}
	return v.alone(resolvers.Unknown(proof, v.Vantage, "could not check whether a resolver responds"))
}

// alone names what explains that systemd-resolved cannot ask anybody.
func (v view) alone(f checks.Finding) checks.Finding {
	if !v.conf.Alone {
		return f
	}
	return f.CausedBy(resolvers.Ref(resolvFile))
}

// useful says whether the server knew, which includes that a name does not exist.
func (a answer) useful() bool { return a.Rcode == "NOERROR" || a.Rcode == "NXDOMAIN" }

// sample is a name that the server was asked for, if possible one with a domain.
func (r resolver) sample() string {
	return r.answers[max(slices.IndexFunc(r.answers, answer.qualified), 0)].Name
}

// complaint says what a server does that has no useful answer.
func (r resolver) complaint() checks.Text {
	first := r.answers[0]
	switch {
	case slices.ContainsFunc(r.answers, func(a answer) bool { return a.text() != first.text() }):
		return checks.Textf("answers no query")
	case first.silent():
		return checks.Textf("%s (waited %s)", first.Contact, r.Waited)
	case first.Rcode == "":
		return checks.Textf("cannot be queried: %s", first.text())
	case first.Rcode == "REFUSED":
		return checks.Textf("refuses every query, including the one for %s", r.sample())
	}
	return checks.Textf("answers every query with %s", first.Rcode)
}

// failures counts what came back instead of an answer: "3 of 36: timeout".
func (r resolver) failures() []checks.Text {
	counts := map[string]int{}
	for _, a := range r.answers {
		if !a.useful() && (a.Rcode != "" || r.whole()) {
			counts[a.failure()]++
		}
	}
	var out []checks.Text
	for _, failure := range slices.Sorted(maps.Keys(counts)) {
		out = append(out, checks.Textf("%d of %d: %s", counts[failure], len(r.answers), failure))
	}
	return out
}

// A reply is what one live resolver said to a question.
type reply struct {
	server string
	answer
}

// replies are those of DNS: of the live resolvers, without what a server on this
// machine knows by itself. The proof is whole when no look was broken off before the
// answer.
func (v view) replies(recordType, name string) ([]reply, checks.Provenance) {
	var out []reply
	proofs := make([]checks.Provenance, len(v.Members))
	for i, r := range v.Members {
		proofs[i] = r.Proof()
		a, asked := r.asked[question{recordType, strings.ToLower(name)}]
		if r.responds != cluster.No && r.useful > 0 && asked && (a.Rcode != "" || r.whole() && a.waitedFor()) {
			proofs[i] = proofs[i].AcceptPartial()
			if !r.ownWord(a) {
				out = append(out, reply{r.Target.Name, a})
			}
		}
	}
	return out, checks.Combine(proofs...)
}

// ownWords says whether a server on this machine has the name from /etc/hosts.
func (v view) ownWords(recordType, name string) bool {
	return slices.ContainsFunc(v.Members, func(r resolver) bool {
		a, asked := r.asked[question{recordType, strings.ToLower(name)}]
		return asked && r.ownWord(a) && len(a.Values) > 0
	})
}

// unanswered is the finding for a question to which no resolver had an answer.
func (v view) unanswered(c *checks.Check, target, recordType, name, what string) checks.Finding {
	f := c.Unknown(checks.Combine(v.Members...), target, "no resolver answers the query for %s", what)
	if v.ownWords(recordType, name) {
		f.Message = checks.Textf("could not check %s in DNS: the answer is from /etc/hosts", what)
	}
	f = v.alone(f)
	for _, r := range v.Members {
		f = f.CausedBy(resolvers.Ref(r.Target.Name))
		if !r.whole() {
			f.Message = checks.Textf("%s could not be looked up: %s", what, r.ProbeError())
		}
	}
	return f
}

// differing is the first reply with other values than the one before all; -1: none.
func differing(replies []reply) int {
	return slices.IndexFunc(replies, func(r reply) bool { return !slices.Equal(r.Values, replies[0].Values) })
}

// list says which resolver replied what.
func list(replies []reply) string {
	var out []string
	for _, r := range replies {
		out = append(out, r.server+": "+r.text())
	}
	return strings.Join(out, "\n")
}

// waitedFor says whether a reply had its time.
func (a answer) waitedFor() bool {
	return a.Rcode != "" || a.Invalid || a.Contact != peer.Contact{}
}

// silent says whether nothing came back at all.
func (a answer) silent() bool { return a.Contact.State == peer.NoResponse && !a.Truncated }

// text is what came back, or why nothing did, in a few words.
func (a answer) text() string {
	text := cmp.Or(strings.Join(a.Values, ", "), "an empty answer")
	if a.More > 0 {
		text += fmt.Sprintf(" and %d more", a.More)
	}
	if len(a.Aliases) > 0 {
		text += " (alias of " + strings.Join(a.Aliases, ", ") + ")"
	}
	switch {
	case a.Invalid:
		return "the name is not valid in DNS"
	case a.Rcode == "NOERROR":
		return text
	case a.Rcode != "":
		return a.Rcode
	case !a.waitedFor():
		return "not waited for"
	}
	failure := "the server " + a.Contact.String()
	if a.Contact.State == peer.NoResponse {
		failure = "timeout"
	}
	if a.Truncated {
		return "the reply is truncated, and over TCP: " + failure
	}
	return failure
}
