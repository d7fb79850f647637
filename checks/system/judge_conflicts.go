package system

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A software is a program that conflicts with Carbonio.
type software struct {
	name      string
	packages  []string // patterns of path.Match
	processes []string // as the kernel names them
	listener  string   // the process that has its ports, if it is none of those
}

// conflicting lists what takes ports of Carbonio or brings the same service.
// HAProxy and PostgreSQL are not among them: the playbooks install those of the
// distribution.
var conflicting = []software{
	{"Postfix", []string{"postfix"}, []string{"qmgr", "pickup"}, "master"},
	{"Exim", []string{"exim4-daemon-*", "exim"}, []string{"exim4", "exim"}, ""},
	{"Sendmail", []string{"sendmail", "sendmail-bin"}, []string{"sendmail", "sendmail-mta"}, ""},
	{"Dovecot", []string{"dovecot-core", "dovecot"}, []string{"dovecot"}, ""},
	{"Apache", []string{"apache2", "httpd"}, []string{"apache2", "httpd"}, ""},
	{"nginx", []string{"nginx", "nginx-core", "nginx-full", "nginx-light", "nginx-extras"}, []string{"nginx"}, ""},
	{"Cockpit", []string{"cockpit", "cockpit-ws"}, []string{"cockpit-ws", "cockpit-tls"}, ""},
	{"Webmin", []string{"webmin"}, []string{"miniserv.pl"}, ""},
	{"Pgpool", []string{"pgpool2", "pgpool-II*"}, []string{"pgpool"}, ""},
	{"MariaDB or MySQL", []string{"mariadb-server*", "mysql-server*", "mysql-community-server"}, []string{"mariadbd", "mysqld"}, ""},
	{"BIND", []string{"bind9", "bind"}, []string{"named"}, ""},
}

// owns says whether the package belongs to the software. Its name ends up in a
// command to paste: only what may be one counts.
func (s software) owns(name string) bool {
	return strings.Trim(name, nameCharacters) == "" &&
		slices.ContainsFunc(s.packages, func(pattern string) bool {
			match, _ := path.Match(pattern, name)
			return match
		})
}

// nameCharacters are those of a package's name (Debian policy 5.6.1; rpm adds capitals and _).
const nameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-._"

func (s software) runs(process string) bool { return slices.Contains(s.processes, process) }

// judgeConflicts brings the packages and the processes of each node together.
// Once Carbonio is installed its own Postfix and nginx run there, from
// /opt/zextras, and the processes say nothing.
func (v view) judgeConflicts() []checks.Finding {
	running := map[string]checks.ProbeResult[checks.NoParams, []string]{}
	for s := range processLook.Results(v.seen) {
		running[s.Vantage] = s
	}
	var out []checks.Finding
	for packages := range packageLook.Results(v.seen) {
		processes, looked := running[packages.Vantage]
		node := v.scope.Vantage(packages.Vantage)
		switch {
		case node.Phase == checks.Health:
			out = append(out, nodeConflicts(node, packages)...)
		case looked:
			out = append(out, nodeConflicts(node, packages, processes)...)
		default:
			out = append(out, conflicts.Unknown(packages, packages.Vantage, "the processes were not checked"))
		}
	}
	return out
}

// nodeConflicts judges the packages and, where they are given, the processes.
func nodeConflicts(node checks.Vantage, seen ...checks.ProbeResult[checks.NoParams, []string]) []checks.Finding {
	basis := checks.Combine(seen...)
	var names [2][]string // of packages, of processes
	for i, s := range seen {
		names[i], _ = s.Data()
	}
	var out []checks.Finding
	for _, s := range conflicting {
		packages, processes := xslices.Filter(names[0], s.owns), xslices.Filter(names[1], s.runs)
		var saw []string
		verdict, message := conflicts.Warn, "%s is installed"
		if len(packages) > 0 {
			saw = append(saw, "packages "+strings.Join(packages, ", "))
		}
		if len(processes) > 0 {
			saw = append(saw, "processes "+strings.Join(processes, ", "))
			verdict, message = conflicts.Fail, "%s is running on this node"
		}
		if len(saw) > 0 {
			out = append(out, verdict(basis, s.name, message, s.name).Got("%s", strings.Join(saw, "; ")).Want("only Carbonio").WithRemedy(removal(node.OS, packages, processes)))
		}
	}
	switch {
	case !basis.IsComplete():
		out = append(out, conflicts.UnknownFromProbe(basis, node.Node))
	case len(out) == 0:
		out = append(out, conflicts.Pass(basis, node.Node, "no conflicting software is installed"))
	}
	return out
}

// disable ends a pipeline that prints units, or none.
const disable = " | xargs -r systemctl disable --now"

// removal removes software by its packages; without any, it stops the units of its processes.
func removal(os checks.OS, packages, processes []string) checks.Remedy {
	if len(packages) > 0 {
		return checks.RunHere(pick(os, "apt-get purge ", "dnf remove ") + strings.Join(packages, " "))
	}
	return unlessInstalled(os, "ps -o unit= -C "+strings.Join(processes, ",")+disable)
}

// A taken port is one that another program listens on.
type taken struct {
	need    platform.Port
	port    string // "25/tcp"
	holders []checks.Listener
}

func judgePorts(s sight[[]checks.Listener]) []checks.Finding {
	var out []checks.Finding
	for _, t := range takenPorts(s.scope.Node(s.Vantage).Listens(s.node.Release), s.saw) {
		who, fix := t.holder(s.node.OS)
		out = append(out, freePorts.Fail(s, t.port, "%s (%s, %s) is in use by %s", t.port, t.need.Purpose, owner(t.need), who).
			Got("%s", t.addresses()).Want("free").WithRemedy(fix).CausedBy(t.conflict()...))
	}
	if len(out) == 0 || !s.Proof().IsComplete() {
		out = append(out, freePorts.Pass(s, s.Vantage, "every port that the node's components need is free"))
	}
	return out
}

func owner(p platform.Port) string {
	if p.Component == platform.Every {
		return "every node"
	}
	return p.Component.Title()
}

// ownProcess holds ports only while a run lasts: for fleet --listen, or to ask a server over UDP.
const ownProcess = "carbonio-check"

func takenPorts(needs []platform.Port, sockets []checks.Listener) []taken {
	slices.SortStableFunc(sockets, func(a, b checks.Listener) int {
		return cmp.Or(cmp.Compare(a.Port, b.Port), cmp.Compare(a.Protocol, b.Protocol), a.Address.Compare(b.Address), cmp.Compare(a.PID, b.PID))
	})
	var out []taken
	for _, s := range sockets {
		i := slices.IndexFunc(needs, func(p platform.Port) bool { return collides(p, s) })
		if i < 0 || s.Process == ownProcess {
			continue
		}
		port := fmt.Sprintf("%d/%s", s.Port, s.Protocol)
		if len(out) == 0 || out[len(out)-1].port != port {
			out = append(out, taken{need: needs[i], port: port})
		}
		last := &out[len(out)-1]
		last.holders = append(last.holders, s)
	}
	return out
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// collides says whether Carbonio could not bind the port beside the socket.
// What Carbonio binds on all addresses collides with a socket on any; what it
// binds on 127.0.0.1 does not with one on 127.0.0.53 or on the LAN.
func collides(p platform.Port, s checks.Listener) bool {
	ssh := p.Number == 22 // is expected
	// The video server takes free ports of its range; so does every program
	// that asks the kernel for one, since the ranges overlap.
	media := p.Protocol == "udp" && p.Last != 0
	if ssh || media || !p.Covers(s.Port, s.Protocol) {
		return false
	}
	return !p.Local || s.Address.IsUnspecified() || s.Address == loopback
}

// conflict is the software that holds the port, if it has to go anyway.
func (t taken) conflict() []checks.FindingRef {
	for _, s := range conflicting {
		if name := t.holders[0].Process; name != "" && (s.runs(name) || s.listener == name) {
			return []checks.FindingRef{conflicts.Ref(s.name)}
		}
	}
	return nil
}

// holder is who holds the port, and how to stop that program for as long as it does.
func (t taken) holder(os checks.OS) (who checks.Text, fix checks.Remedy) {
	h := t.holders[0]
	sockets := fmt.Sprintf("ss -Hlntup 'sport = :%d'", h.Port)
	find := checks.RunHere(sockets + "     # as root; then disable the service of that process").Repeatable()
	who = checks.Textf("%s (pid %d)", cmp.Or(h.Process, "a process"), h.PID)
	switch {
	case h.PID == 0:
		return checks.Textf("a process that only root can see"), find
	case !checks.IsShellSafe(h.Process):
		return who, find
	case h.Process == "systemd":
		return checks.Textf("systemd, for a socket unit"),
			unlessInstalled(os, fmt.Sprintf("systemctl list-sockets --full --no-legend | awk '$1 ~ /:%d$/ {print $2}'", h.Port)+disable)
	}
	units := sockets + ` | grep -oP '"` + regexp.QuoteMeta(h.Process) + `",pid=\K\d+' | xargs -r ps -o unit=`
	if h.Process == "postgres" { // on Ubuntu postgresql.service starts postgresql@16-main, which cannot be disabled
		units += " | sed 's/@.*//'"
	}
	return who, unlessInstalled(os, units+disable)
}

func (t taken) addresses() string {
	var out []string
	for _, h := range t.holders {
		out = append(out, netip.AddrPortFrom(h.Address, uint16(h.Port)).String())
	}
	return strings.Join(slices.Compact(out), ", ")
}
