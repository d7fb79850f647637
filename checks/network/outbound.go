package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

var outside = &checks.Probe[checks.NoParams, service]{
	Kind:    "outbound",
	Targets: serviceTargets,
	Observe: observeOutbound,
}

// serviceTargets are the services outside that this node needs.
func serviceTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	var out []checks.Target[checks.NoParams]
	for _, o := range needed(scope, scope.Self()) {
		out = append(out, checks.Target[checks.NoParams]{Name: o.String(), Address: o.String()})
	}
	return out, nil
}

// needed are the services outside that a node needs, each once.
func needed(scope checks.Scope, v checks.Vantage) []Outbound {
	self := scope.Node(v.Node)
	var out []Outbound
	for _, o := range services.Value(scope) {
		wanted := self.Has(o.Components...) && (o.OS == "" || o.OS == v.OS.Family()) &&
			(o.Until.IsZero() || v.Release.Before(o.Until))
		if wanted && !slices.ContainsFunc(out, func(other Outbound) bool { return other.String() == o.String() }) {
			out = append(out, o)
		}
	}
	return out
}

// A service is the result of connecting to a service outside.
type service struct {
	peer.Contact
	Unresolved string `json:"unresolved,omitempty"` // why its name has no address, according to a name server
	// Unanswered: no name server responded to the query for its name.
	Unanswered bool   `json:"unanswered,omitempty"`
	Proxy      string `json:"proxy,omitempty"` // that this node is configured with, if the service is unreachable

	// What the node uses in its place.
	Relay   string   `json:"relay,omitempty"` // the setting of Postfix that names one
	List    string   `json:"list,omitempty"`  // the file that names a mirror
	Mirrors []mirror `json:"mirrors,omitempty"`
}

func observeService(ctx context.Context, host checks.Host, t checks.Target[checks.NoParams]) (service, error) {
	name, port, err := net.SplitHostPort(t.Name)
	if err != nil {
		return service{}, err
	}
	looking, cancel := checks.WithTimeFraction(ctx, 0.9) // to report in time what did not respond
	defer cancel()
	var seen service
	switch _, err = host.Network.Lookup(looking, name); {
	case err == nil:
		var conn net.Conn
		if conn, err = host.Network.Dial(looking, tcp, t.Name); err == nil {
			conn.Close()
		}
		seen.Contact, err = peer.ClassifyDialError(looking, err)
	case errors.Is(ctx.Err(), context.Canceled):
		err = ctx.Err()
	case errors.Is(err, context.DeadlineExceeded):
		seen.Unanswered, err = true, nil
	case !checks.IsResourceExhausted(err):
		seen.Unresolved, err = err.Error(), nil
	}
	if err == nil && seen.State != peer.Open && port != strconv.Itoa(smtpPort) { // no proxy takes mail
		seen.Proxy = proxy(host)
	}
	return seen, err
}

// proxySetting is a line that sets a proxy: of the environment, apt or dnf. What it
// captures is without the password that may come before.
var proxySetting = regexp.MustCompile(`(?im)^[\t ]*(?:(?:export[\t ]+)?https?_proxy[\t ]*=|(?:Acquire::)?https?::Proxy[\t ]|proxy[\t ]*=)[\t ]*["']?(?:[a-z0-9]+://)?(?:[^"'\s;]*@)?([^"'\s;/]+)`)

// proxy is the first proxy that the node's files set, and the file. A file that
// cannot be read sets none.
func proxy(host checks.Host) string {
	files := []string{"etc/environment", "etc/apt/apt.conf", "etc/dnf/dnf.conf", "etc/yum.conf"}
	more, _ := host.Glob("etc/apt/apt.conf.d/*") // everybody may read it
	for _, file := range append(files, more...) {
		text, err := host.ReadFile(file)
		if err != nil {
			continue
		}
		for _, m := range proxySetting.FindAllStringSubmatch(text, -1) {
			if strings.EqualFold(m[1], "DIRECT") || m[1] == "_none_" {
				continue
			}
			return fmt.Sprintf("%s (%s)", m[1], path.Join("/", file))
		}
	}
	return ""
}

// judgeServices judges the services outside that the node needs, by today's list
// and not by the one they were observed with.
func judgeServices(scope checks.Scope, v checks.Vantage, seen checks.Observations) []checks.Finding {
	sights := map[string]checks.ProbeResult[checks.NoParams, service]{}
	for s := range outside.Results(seen) {
		sights[s.Target.Name] = s
	}
	if len(sights) == 0 {
		return nil
	}
	var out []checks.Finding
	for _, o := range needed(scope, v) {
		if s, looked := sights[o.String()]; looked {
			for _, f := range judgeOutbound(v, s, o) { // a mirror may be on the list itself
				if !slices.ContainsFunc(out, func(other checks.Finding) bool { return other.Target == f.Target }) {
					out = append(out, f)
				}
			}
		} else {
			out = append(out, external.Unknown(checks.Unobserved(v.Node), o.String(), "%s was not checked from this node (%s)", o, o.Why))
		}
	}
	return out
}

// judgeService judges whether a service outside is reachable.
func judgeService(v checks.Vantage, s checks.Origin, seen service, o Outbound) checks.Finding {
	name := o.String()
	what := seen.Contact.String()
	if seen.Unresolved != "" {
		what = "is unreachable: its name does not resolve"
	}
	switch {
	case seen.State == peer.Open:
		return external.Pass(s, name, "%s is reachable (%s)", name, o.Why)
	case seen.Unanswered:
		return external.Unknown(s, name, "could not check whether %s is reachable: no name server responds (%s)", name, o.Why).
			CausedBy(checks.ResolversRef(s.Vantage))
	case what == "":
		return external.Unknown(s, name, strangeState, seen.State)
	}
	verdict := external.Fail
	if o.Optional || seen.Proxy != "" {
		verdict = external.Warn
	}
	f := verdict(s, name, "%s %s (%s)", name, what, o.Why)
	setting := `Acquire::https::Proxy "http://HOST:PORT"; in /etc/apt/apt.conf.d/95proxy`
	if v.OS.Family() == "rhel" {
		setting = "proxy=http://HOST:PORT in /etc/dnf/dnf.conf"
	}
	fix := checks.Advise(fmt.Sprintf("open %d/tcp to %s in the outbound firewall, or set a proxy: %s", o.Port, o.Host, setting))
	switch {
	case seen.Proxy != "":
		f = verdict(s, name, "%s is not reachable directly; the proxy %s has to let it through (%s)", name, seen.Proxy, o.Why)
		fix = checks.RunHere(fmt.Sprintf("curl -sSI https://%s   # with HTTPS_PROXY set to that proxy", o))
		if o.Port == 80 {
			fix = checks.RunHere(fmt.Sprintf("curl -sSI http://%s   # with http_proxy set to that proxy", o))
		}
	case seen.Unresolved != "":
		f = f.CausedBy(checks.ResolversRef(s.Vantage))
		fix = checks.RunHere(fmt.Sprintf("getent ahosts %s; cat /etc/resolv.conf; resolvectl status   # the resolvers have to resolve public names too: netplan or nmcli", o.Host)).Repeatable()
	case o.Port == smtpPort:
		fix = checks.Advise("have outgoing port 25 opened, in the firewall and by the provider. If mail is to leave through a relay, waive this until zimbraMtaRelayHost is set")
	}
	return f.Got("%s", cmp.Or(seen.Unresolved, seen.Words, what)).Want("a TCP connection").WithSources(o.Sources...).WithRemedy(fix, o.Host)
}
