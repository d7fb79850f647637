package inventory

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// judgeHosts judges the names of the hosts.
func (l *lint) judgeHosts() {
	spelled := map[string]string{} // the name in lower case: as it was first written
	judged := map[string]bool{}
	domains := map[string][]string{}
	for _, g := range l.inv.Groups {
		first := map[string]platform.Host{}
		for _, h := range g.Hosts {
			// Ansible takes it once. Another file may well list it again, for its variables.
			switch before, again := first[h.Name]; {
			case !again:
				first[h.Name] = h
			case before.File == h.File && before.Line > 0:
				l.listedTwice(h.Name, g.Name, before.Line, h.Line)
				first[h.Name] = platform.Host{} // said once
			}
			if judged[h.Name] {
				continue
			}
			judged[h.Name] = true
			low := strings.ToLower(h.Name)
			if problem, want := l.misnamed(h.Name, spelled[low]); problem != "" {
				l.add(hosts.Fail(l, h.Name, "%s %s", h.Name, problem).
					Got("%s:%d: %s", l.file(h.File), h.Line, h.Name).Want("%s", want))
			} else {
				_, domain, _ := strings.Cut(low, ".")
				domains[domain] = append(domains[domain], h.Name)
			}
			spelled[low] = cmp.Or(spelled[low], h.Name)
		}
	}
	l.judgeDoubled(hosts, platform.HostKey)
	l.oddDomains(domains)
	l.sharedAddresses()
}

// sharedAddresses finds hosts that Ansible reaches at the same place, as after copying a line.
// Behind one address several machines may have a port each.
func (l *lint) sharedAddresses() {
	addresses, ports := l.inv.HostVars("ansible_host"), l.inv.HostVars("ansible_port")
	first := map[string]string{}
	for _, n := range l.scope.Topology.Nodes {
		if addresses[n.Name] == "" {
			continue
		}
		at := strings.ToLower(addresses[n.Name]) + " " + cmp.Or(ports[n.Name], "22")
		if other := first[at]; other != "" {
			l.add(hosts.Fail(l, n.Name, "%s has the ansible_host of %s: the playbooks install both on one machine", n.Name, other).
				Got("%s", addresses[n.Name]).Want("an address for each host").
				WithRemedy(checks.Advise("in the inventory, correct the ansible_host of whichever of the two has another address")))
			continue
		}
		first[at] = n.Name
	}
}

// misnamed says what is wrong with one name; spelled is how it was written
// earlier, if it was.
func (l *lint) misnamed(name, spelled string) (problem, want string) {
	strange := strings.TrimLeftFunc(name, func(r rune) bool {
		return r == '.' || r == '-' || r <= 'z' && (unicode.IsLetter(r) || unicode.IsDigit(r))
	})
	switch _, err := netip.ParseAddr(name); {
	case spelled != "":
		return fmt.Sprintf("is also spelled %s: Ansible treats them as two hosts", spelled), spelled
	case err == nil:
		problem = "is an address, and would become the name of the node everywhere"
	case platform.ValidFQDN(name):
		return l.refused(name)
	case strange != "":
		r, _ := utf8.DecodeRuneInString(strange)
		problem = fmt.Sprintf("contains %c (%U), which is not allowed in a host name", r, r)
	case !strings.Contains(name, "."):
		problem = "is a short name"
	default:
		problem = "is not a valid host name"
	}
	return problem, "a fully qualified name, such as host.example.com"
}

// oddDomains finds a host that is alone in its domain, which but for a typo is
// the domain of many: proxy2.example.con, as in an example of the manual.
func (l *lint) oddDomains(domains map[string][]string) {
	names := slices.SortedStableFunc(maps.Keys(domains), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(domains[b]), len(domains[a])), cmp.Compare(a, b))
	})
	lone := slices.IndexFunc(names, func(d string) bool { return len(domains[d]) == 1 })
	if lone < 0 {
		return
	}
	common := names[:min(lone, maxDomains)]
	for _, d := range names[lone:] {
		i := slices.IndexFunc(common, func(m string) bool { return typo(d, m) })
		if i < 0 {
			continue
		}
		host := domains[d][0]
		short, _, _ := strings.Cut(host, ".")
		l.add(hosts.Warn(l, host, "only %s is in %s, %s are in %s: is it misspelled?", host, d, count(len(domains[common[i]])), common[i]).
			Got("%s", host).Want("%s.%s", short, common[i]))
	}
}

// maxDomains is how many domains such a one is compared with.
const maxDomains = 100

var digits = regexp.MustCompile(`[0-9]+`)

// typo says whether two domains differ only in a few letters of one label. A
// different number is no typo: dc1 and dc2.
func typo(a, b string) bool {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	if len(as) != len(bs) {
		return false
	}
	differ := 0
	for i := range as {
		if as[i] == bs[i] {
			continue
		}
		numbered := digits.ReplaceAllString(as[i], "") == digits.ReplaceAllString(bs[i], "")
		if numbered || platform.Nearest(as[i], bs[i:i+1]) == "" {
			return false
		}
		differ++
	}
	return differ == 1
}

// placeholders are the values that the manual's examples ask to replace. Its
// address 1.2.3.4 is not among them: there it is used as a value.
var placeholders = []string{
	"YourWebmailPublicHostname", "webmailPublicHostname", "x.y.z.t", "w.u.v.s", "domain.com",
}

// judgeValues judges the variables.
func (l *lint) judgeValues() {
	l.judgeDoubled(values, platform.VarKey)
	seen := map[string]bool{} // a range gives its variables to all its hosts
	for _, g := range l.inv.Groups {
		for _, v := range g.Vars {
			l.value(v, seen, !l.yaml(v))
		}
		for _, h := range g.Hosts {
			for _, v := range h.Vars {
				l.value(v, seen, false)
			}
		}
	}
	for _, f := range l.inv.Beside {
		for _, v := range f.Vars {
			l.value(v, seen, false)
		}
	}
	if l.install || l.scope.Upgrade.Requires(platform.LowerCaseNames) {
		l.mustHave(platform.Video, "public_ip_address", "the playbook writes it to the video server, and stops without it", platform.Installer.On("configure-videoserver"), valuesChecks)
	}
	if l.redundant != "" {
		l.mustHave(platform.Database, "postgres_version", "the Patroni playbook finds PostgreSQL by it, and stops without it", platform.Cluster.On("configure_postgres"))
	}
}

// mustHave finds hosts without a variable that a playbook needs.
func (l *lint) mustHave(group platform.Component, key, why string, sources ...platform.Source) {
	has := l.inv.Values(key)
	for _, h := range l.members(group) {
		if _, ok := has[h]; !ok {
			l.add(values.Fail(l, h+" "+key, "%s has no %s: %s", h, key, why).WithSources(sources...))
		}
	}
}

var comment = regexp.MustCompile(`^(.*?)\s+[#;]`)

// yaml says whether a variable is written in YAML, where a comment is one.
func (l *lint) yaml(v platform.Var) bool { return l.inv.YAML && v.File == "" }

// file is where something of the inventory is written; its own File is empty for the first.
func (l *lint) file(own string) string { return cmp.Or(own, l.inv.File) }

// known is the value of a variable on the hosts that take it from where it is written;
// false where only Ansible knows it.
func (l *lint) known(v platform.Var) (string, bool) {
	if v.Opaque == "" {
		return v.Value, true
	}
	if l.evaluated[v.Key] == nil { // once: each host may have a template of its own
		l.evaluated[v.Key] = map[place]string{}
		all := l.inv.Values(v.Key)
		for _, host := range slices.Sorted(maps.Keys(all)) {
			if of := all[host]; of.Opaque == "" {
				l.evaluated[v.Key][place{of.File, of.Line}] = of.Value
			}
		}
	}
	value, ok := l.evaluated[v.Key][place{v.File, v.Line}]
	return value, ok
}

// A place is where a variable is written.
type place struct {
	file string
	line int
}

// value judges one variable where it is written. In the INI form a comment after the
// value of a group's variable is a part of it.
func (l *lint) value(v platform.Var, seen map[string]bool, ofGroup bool) {
	where := fmt.Sprintf("%s:%d %s", l.file(v.File), v.Line, v.Key)
	if seen[where] {
		return
	}
	seen[where] = true
	if l.flawed(where, v) {
		return
	}
	if !slices.Contains(platform.PlaybookVars, v.Key) {
		l.foreignKey(where, v, ofGroup)
		return
	}
	after := comment.FindStringSubmatch(v.Value)
	text, known := l.known(v)
	report, problem := l.problem(v.Key, text)
	switch {
	case !known:
		l.add(values.Unknown(l, where, "the value of %s is %s, which only Ansible can read", v.Key, v.Opaque))
	case after != nil && ofGroup:
		l.add(values.Fail(l, where, "the comment after %s becomes part of its value", v.Key).
			Got("%s", v.Value).Want("%s", after[1]).WithSources(commentsInVars).
			WithRemedy(checks.Advise("in " + l.file(v.File) + ", move the comment after " + v.Key + " to a line of its own")))
	case slices.Contains(placeholders, text):
		l.add(values.Fail(l, where, "%s is still the manual's placeholder, %s", v.Key, text).Got("%s", text))
	case problem != "":
		l.add(report(l, where, "%s %s", v.Key, problem).Got("%s", text))
	}
}

// flawed judges a variable that is not what it looks like, and says whether it is one.
func (l *lint) flawed(where string, v platform.Var) bool {
	value, _, _ := strings.Cut(v.Value, " #")
	part, say := "value", values.Fail
	flaw, found := text.InLine(v.Line, value)
	if !found {
		part, say = "name", values.Warn
		flaw, found = text.InLine(v.Line, v.Key)
	}
	if found {
		l.add(say(l, where, "%s is part of the %s of %s", flaw.Name(), part, text.Trim(text.Clean(v.Key))).WithRemedy(checks.Run(flaw.MendAt(l.file(v.File), v.Key))))
	}
	return found
}

// foreignKey judges a variable that the playbooks do not read; most are
// Ansible's, or the administrator's own.
func (l *lint) foreignKey(where string, v platform.Var, ofGroup bool) {
	near := ""
	if !strings.HasPrefix(v.Key, "ansible_") {
		near = platform.Nearest(v.Key, platform.PlaybookVars)
	}
	switch {
	case ofGroup && strings.Contains(v.Value, " #"):
		l.add(values.Warn(l, where, "the comment after %s becomes part of its value", v.Key))
	case near != "":
		l.add(values.Warn(l, where, "the playbooks do not read %s: did you mean %s?", v.Key, near).WithRemedy(checks.Advise("rename it to " + near)))
	}
}

// A verdict is Fail or Warn of a check.
type verdict func(b checks.Basis, target, format string, args ...any) checks.Finding

// problem says what is wrong with a value by itself. Roles and IDs are judged
// together with those of their group.
func (l *lint) problem(key, value string) (verdict, string) {
	switch key {
	case "webmailHostname", "default_domain":
		if !platform.ValidFQDN(value) {
			return values.Fail, "is not a valid name such as webmail.example.com"
		}
		if problem, _ := l.refused(value); problem != "" {
			return values.Fail, problem
		}
		if key == "default_domain" && l.scope.Release.Before(platform.R26_3) {
			return values.Warn, "is not read before 26.3: the domain will be that of the directory server"
		}
	case "public_ip_address":
		a, err := netip.ParseAddr(value)
		switch {
		case err != nil:
			return values.Fail, "is not an IP address"
		case a.IsLoopback() || a.IsUnspecified() || a.IsMulticast() || a.IsLinkLocalUnicast():
			return values.Fail, "is an address that clients cannot reach"
		case a.IsPrivate():
			return values.Warn, "is a private address: video calls will work only inside the network"
		}
	case "postgres_version":
		if value != "16" {
			return values.Warn, "is not 16, the PostgreSQL version that Carbonio installs"
		}
	}
	return nil, ""
}
