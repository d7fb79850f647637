package mail

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"regexp"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// A local is a server with a Unix socket, whose path is in its configuration.
type local struct {
	program
	component platform.Component
	file      string
	path      *regexp.Regexp
	greet     func(context.Context, net.Conn) (peer.Contact, error)
}

var locals = []local{
	{program{"ClamAV", "carbonio-antivirus", "zmclamdctl"}, platform.MTA, "/opt/zextras/conf/clamd.conf", regexp.MustCompile(`(?m)^LocalSocket[ \t]+(/\S{1,107})`), pingClamd},
	{program{"MariaDB", "carbonio-appserver-db", "mysql.server"}, platform.Mailstore, "/opt/zextras/conf/my.cnf", regexp.MustCompile(`(?m)^socket[ \t]*=[ \t]*(/\S{1,107})`), greetMariaDB},
}

func localNamed(name string) local {
	for _, l := range locals {
		if l.name == name {
			return l
		}
	}
	return local{program: program{name: name}}
}

// A socket is how such a server answered.
type socket struct {
	Path string `json:"path,omitempty"` // empty: none is configured
	peer.Contact
	Starting bool `json:"starting,omitempty"`
	// Away: the virus scanner does not answer on its port either, and may be switched off.
	Away bool `json:"away,omitempty"`
}

func socketTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	var out []checks.Target[checks.NoParams]
	for _, l := range locals {
		if self := scope.Node(scope.Self().Node); self.Has(l.component) {
			out = append(out, checks.Target[checks.NoParams]{Name: l.name, Node: self.Name})
		}
	}
	return out, nil
}

func observeSocket(ctx context.Context, host checks.Host, t checks.Target[checks.NoParams]) (socket, error) {
	l := localNamed(t.Name)
	text, err := host.ReadFile(l.file)
	if errors.Is(err, fs.ErrNotExist) {
		return socket{}, nil
	}
	named := l.path.FindStringSubmatch(text)
	if named == nil {
		return socket{}, err
	}
	seen := socket{Path: named[1]}
	if seen.Contact, err = converse(ctx, host.Network, "unix", seen.Path, l.greet); err != nil {
		return socket{}, err
	}
	if seen.State == peer.Open {
		return seen, nil
	}
	seen.Starting = l.starting(ctx, host)
	if l.component == platform.MTA {
		onPort, err := converse(ctx, host.Network, "tcp", clamdAddress, pingClamd)
		if err != nil {
			return socket{}, err
		}
		seen.Away = onPort.State != peer.Open
	}
	return seen, nil
}

func pingClamd(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	if _, err := io.WriteString(conn, "nPING\n"); err != nil {
		return peer.ClassifyIOError(ctx, err)
	}
	return expect(ctx, conn, "PONG", "virus scanner")
}

// greetMariaDB reads the first packet: three bytes of length, its number, and protocol
// version 10, or 0xff for an error.
func greetMariaDB(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	head, err := bufio.NewReader(conn).Peek(5)
	if err == nil && (head[3] != 0 || head[4] != 10) {
		return peer.Contact{State: peer.WrongProtocol, Words: "database that takes connections"}, nil
	}
	return peer.ClassifyIOError(ctx, err)
}

func judgeSocket(s checks.ProbeResult[checks.NoParams, socket]) checks.Finding {
	l, node := localNamed(s.Target.Name), s.Target.Node
	at := checks.ServiceTarget(l.name, node)
	var f checks.Finding
	switch seen, got := s.Data(); {
	case !got:
		f = sockets.UnknownFromProbe(s, at)
	case seen.Path == "":
		f = sockets.Skip(s, at, "no socket of %s is configured", l.name)
	case seen.State == peer.Open:
		f = sockets.Pass(s, at, "%s answers on %s", l.name, seen.Path)
	case seen.Away:
		f = sockets.Skip(s, at, "%s does not answer on its port either: see mail.antivirus", l.name)
	case seen.Starting:
		f = sockets.Unknown(s, at, "%s is still starting", l.name)
	case seen.State == peer.Refused:
		f = sockets.Fail(s, at, "%s does not listen on %s", l.name, seen.Path).WithRemedy(l.restart())
	default:
		f = sockets.Fail(s, at, "%s on %s %s", l.name, seen.Path, seen.Contact)
	}
	f = f.CausedBy(checks.UnitRef(l.unit, node))
	if l.component == platform.Mailstore { // for zmcontrol the database is a part of the mailbox
		f = f.CausedBy(checks.UnitRef("carbonio-appserver", node))
	}
	return f
}
