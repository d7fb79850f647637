package hosts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform/text"
)

const orderFile = "/etc/nsswitch.conf"

// An order is where the C library looks up host names, and in which order
// (nsswitch.conf(5), glibc nss/nss_database.c and nss/nss_action_parse.c).
type order struct {
	Services []service `json:"services"`
	// Default: nothing is set, so that the C library takes its own default.
	Default bool `json:"default,omitempty"`
	// Malformed is the first line that cannot be read, counted from 1. Because of it
	// the library looks up nothing at all, whichever database the line is about.
	Malformed int `json:"malformed,omitempty"`
	// Stopped: systemd-resolved does not run, so that resolve is unavailable.
	Stopped bool      `json:"stopped,omitempty"`
	Flaw    text.Flaw `json:"flaw,omitzero"`
}

// A service is one place to look in, and the outcomes after which no other is asked.
type service struct {
	Name    string   `json:"name"`
	Returns []string `json:"returns,omitempty"` // "success", "notfound", "unavail", "tryagain"
}

// outcomes are how a lookup in one service may end.
var outcomes = []string{"success", "notfound", "unavail", "tryagain"}

// The default of glibc 2.36 and later; the older "dns [!UNAVAIL=return] files" is that
// of systems that always have the file.
var defaultOrder = []service{{"files", []string{"success"}}, {"dns", []string{"success"}}}

// databases are those that the library knows: a line about any other is no error.
var databases = []string{
	"aliases", "ethers", "group", "group_compat", "gshadow", "hosts", "initgroups", "netgroup", "networks", "passwd",
	"passwd_compat", "protocols", "publickey", "rpc", "services", "shadow", "shadow_compat",
}

// maxServices are kept of a line.
const maxServices = 32

func orderTargets(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: orderFile}}, nil
}

func observeOrder(_ context.Context, host checks.Host, t checks.Target[checks.NoParams]) (order, error) {
	content, err := host.ReadFile(t.Name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return order{}, err
	}
	o := parseOrder(content)
	o.Flaw, _ = text.Misread(content, func(content string) any { return parseOrder(content) })
	booted, _ := host.Exists("/run/systemd/system") // sd_booted(3); in an image nothing runs
	running, err := host.Exists("/run/systemd/resolve/io.systemd.Resolve")
	o.Stopped = booted && !running && err == nil && slices.ContainsFunc(o.Services, func(s service) bool { return s.Name == "resolve" })
	return o, nil
}

// parseOrder reads the line of hosts; the last one counts. The library ignores a last
// line without a newline, and takes "#" within a line for a service.
func parseOrder(text string) order {
	o := order{Services: defaultOrder, Default: true}
	lines := strings.Split(text, "\n")
	for i, line := range lines[:len(lines)-1] {
		line, _, _ = strings.Cut(line, "\x00")
		line = strings.TrimLeft(line, spaces)
		end := strings.IndexAny(line, spaces+":")
		if end <= 0 || !slices.Contains(databases, line[:end]) {
			continue
		}
		services, ok := parseServices(line[end+1:])
		if !ok {
			return order{Malformed: i + 1}
		}
		if line[:end] == "hosts" {
			o = order{Services: services[:min(len(services), maxServices)]}
		}
	}
	return o
}

// spaces are what isspace(3) takes for one.
const spaces = " \t\v\f\r\n"

// parseServices reads "files [NOTFOUND=return] dns"; false when the library refuses it.
func parseServices(s string) (out []service, ok bool) {
	for {
		if s = strings.TrimLeft(s, spaces); s == "" {
			return out, true
		}
		end := strings.IndexAny(s+" ", spaces+"[")
		if end == 0 { // the library takes what it has read so far
			return out, true
		}
		one := service{Name: clip(s[:end]), Returns: []string{"success"}}
		s = strings.TrimLeft(s[end:], spaces)
		if actions, isList := strings.CutPrefix(s, "["); isList {
			var list string
			if list, s, ok = strings.Cut(actions, "]"); !ok || !one.read(list) {
				return nil, false
			}
		}
		out = append(out, one)
	}
}

// read reads what is in the brackets after a service: "!UNAVAIL=return NOTFOUND=continue".
func (s *service) read(list string) bool {
	list = strings.Trim(list, spaces)
	if list == "" {
		return false
	}
	for list != "" {
		status, rest, assigned := strings.Cut(list, "=")
		status, others := strings.CutPrefix(strings.ToLower(strings.TrimRight(status, spaces)), "!")
		rest = strings.TrimLeft(rest, spaces)
		end := strings.IndexAny(rest+" ", spaces)
		action := strings.ToLower(rest[:end])
		if !assigned || !slices.Contains(outcomes, status) || !slices.Contains([]string{"return", "continue", "merge"}, action) {
			return false
		}
		list = strings.TrimLeft(rest[end:], spaces)
		for _, o := range outcomes {
			if (o == status) != others {
				s.Returns = slices.DeleteFunc(s.Returns, func(r string) bool { return r == o })
				if action == "return" {
					s.Returns = append(s.Returns, o)
				}
			}
		}
	}
	return true
}

// A kind of name, by who knows it.
type named struct{ inFile, inDNS, own, dotLocal bool }

// says is how the lookup of a name in the service ends. What is not known here, or not
// installed, is unavailable.
func (o order) says(s service, n named) string {
	knows := false
	switch {
	case s.Name == "resolve" && o.Stopped:
		return "unavail"
	case s.Name == "files":
		knows = n.inFile
	case s.Name == "dns":
		knows = n.inDNS
	case s.Name == "resolve": // systemd-resolved reads /etc/hosts itself
		knows = n.inFile || n.inDNS
	case s.Name == "myhostname":
		knows = n.own
	case strings.HasPrefix(s.Name, "mdns") && n.dotLocal, s.Name == "mymachines":
	default:
		return "unavail"
	}
	if knows {
		return "success"
	}
	return "notfound"
}

// answers is the service that a name is found by; empty when none is asked that knows it.
func (o order) answers(n named) string {
	found := ""
	for _, s := range o.Services {
		outcome := o.says(s, n)
		found = ""
		if outcome == "success" {
			found = s.Name
		}
		if slices.Contains(s.Returns, outcome) {
			break
		}
	}
	return found
}

// judgeOrder judges whether /etc/hosts goes first, and DNS is asked for the rest.
func judgeOrder(s checks.ProbeResult[checks.NoParams, order], domain string) checks.Finding {
	o, got := s.Data()
	dotLocal := strings.HasSuffix("."+strings.ToLower(domain), ".local")
	fromFile := func(own, inDNS bool) bool {
		return slices.Contains([]string{"files", "resolve"}, o.answers(named{inFile: true, inDNS: inDNS, own: own, dotLocal: dotLocal}))
	}
	serious := true
	var fault string
	switch {
	case !got:
		return precedence.UnknownFromProbe(s, orderFile)
	case o.Flaw != text.Flaw{}:
		works := fromFile(false, true) && o.answers(named{inDNS: true, dotLocal: dotLocal}) != ""
		return say(precedence, !works)(s, orderFile, "%s", o.Flaw.Misleads(orderFile, "the system")).WithRemedy(unflaw(orderFile, o.Flaw))
	case o.Malformed > 0:
		return precedence.Fail(s, orderFile, "line %s of %s is malformed: because of it the system looks up nothing at all", strconv.Itoa(o.Malformed), orderFile).
			WithRemedy(checks.Advise("correct the brackets on that line of " + orderFile + ": they hold STATUS=ACTION, as in [NOTFOUND=return]"))
	case !fromFile(false, false):
		fault = "the system does not find names in " + hostsFile
	case o.answers(named{inDNS: true, dotLocal: dotLocal}) == "":
		fault = "the system does not ask DNS for names that are not in " + hostsFile
	case !fromFile(false, true):
		fault = "the system asks DNS before it reads " + hostsFile
	case !fromFile(true, true):
		serious, fault = false, "myhostname answers for the node's own name before "+hostsFile+" is read"
	default:
		return precedence.Pass(s, orderFile, "the system reads %s first, and then asks DNS", hostsFile).Got("%s", o.text())
	}
	return say(precedence, serious)(s, orderFile, "%s", fault).Got("%s", o.text()).Want("hosts: files dns").WithRemedy(o.fix())
}

// text is the line without its actions.
func (o order) text() string {
	if o.Default {
		return "no hosts: line"
	}
	var names []string
	for _, s := range o.Services {
		names = append(names, s.Name)
		if !slices.Equal(s.Returns, []string{"success"}) {
			names = append(names, "["+strings.Join(s.Returns, ", ")+": return]")
		}
	}
	return clip("hosts: " + strings.Join(names, " "))
}

// fix puts /etc/hosts first, and keeps what else is asked before and after DNS.
func (o order) fix() checks.Remedy {
	names := []string{"files"}
	keep := []string{"mymachines", "mdns4_minimal", "mdns_minimal", "resolve", "dns", "myhostname"}
	dns := false
	for _, s := range xslices.Filter(o.Services, func(s service) bool { return slices.Contains(keep, s.Name) }) {
		dns = dns || s.Name == "dns"
		if s.Name == "myhostname" && !dns {
			continue
		}
		names = append(names, s.Name)
	}
	if !dns {
		names = append(names, "dns")
	}
	fix := changing(orderFile, fmt.Sprintf(`sed -i --follow-symlinks -E 's/^\s*hosts(:|\s).*/hosts: %s/' %s   # where authselect manages the file, change its profile too`, strings.Join(names, " "), orderFile))
	if slices.ContainsFunc(o.Services, func(s service) bool { return s.Name != "files" && !slices.Contains(keep, s.Name) }) {
		return undecided(fix) // it drops a service that somebody may need
	}
	return fix
}
