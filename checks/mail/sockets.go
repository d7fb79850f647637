package mail

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// unixSocketDaemon is a daemon that listens on a Unix socket, whose path is in its configuration file.
type unixSocketDaemon struct {
	*programs.Program
	component     platform.Component
	configPath    string
	socketPattern *lazyregexp.Regexp
	handshake     handshakeFunc
}

var unixSocketDaemons = []unixSocketDaemon{
	{
		Program:       programs.ClamAV,
		component:     platform.ComponentMTA,
		configPath:    "/opt/zextras/conf/clamd.conf",
		socketPattern: lazyregexp.New(`(?m)^LocalSocket[ \t]+(/\S{1,107})`),
		handshake:     clamdHandshake,
	},
	{
		Program:       programs.MariaDB,
		component:     platform.ComponentMailstore,
		configPath:    "/opt/zextras/conf/my.cnf",
		socketPattern: lazyregexp.New(`(?m)^socket[ \t]*=[ \t]*(/\S{1,107})`),
		handshake:     mariaDBHandshake,
	},
}

// findUnixSocketDaemon returns the daemon with the given name. For an unknown name, only the name is set.
func findUnixSocketDaemon(name string) unixSocketDaemon {
	for _, server := range unixSocketDaemons {
		if server.Name == name {
			return server
		}
	}
	return unixSocketDaemon{Program: &programs.Program{Name: name}}
}

// unixSocketData is the outcome of a connection to a daemon's Unix socket.
type unixSocketData struct {
	// Path is the path of the Unix socket. It is empty if no socket is configured.
	Path string `json:"path,omitempty"`
	peer.Contact
	Starting bool `json:"starting,omitempty"`
	// PortAlsoDown is set if clamd responds neither on its Unix socket nor on its TCP port.
	// In that case clamd may have been disabled on purpose.
	PortAlsoDown bool `json:"away,omitempty"`
}

// unixSocketTargets returns the daemons whose Unix sockets are to be probed.
// These are the daemons of the Carbonio components on the local node.
func unixSocketTargets(scope checks.Scope, _ checks.Host) ([]targetWithoutParams, error) {
	self := scope.Node(scope.Self().Node)

	var targets []targetWithoutParams
	for _, server := range unixSocketDaemons {
		if self.Has(server.component) {
			targets = append(targets, targetWithoutParams{Name: server.Name, Node: self.Name})
		}
	}
	return targets, nil
}

// observeUnixSocket connects to the Unix socket that a daemon's configuration names, and returns the outcome.
func observeUnixSocket(ctx context.Context, host checks.Host, target targetWithoutParams) (unixSocketData, error) {
	server := findUnixSocketDaemon(target.Name)
	config, err := host.ReadFile(server.configPath)
	if errors.Is(err, fs.ErrNotExist) {
		return unixSocketData{}, nil
	}
	match := server.socketPattern.FindStringSubmatch(config)
	if match == nil {
		return unixSocketData{}, err
	}

	data := unixSocketData{Path: match[1]}
	data.Contact, err = dialAndHandshake(ctx, host.Network.Dial, "unix", data.Path, server.handshake)
	if err != nil {
		return unixSocketData{}, err
	}
	if data.State == peer.Open {
		return data, nil
	}

	data.Starting = isStarting(ctx, host, server.Program, data.Contact)
	if server.component == platform.ComponentMTA {
		tcpContact, err := dialAndHandshake(ctx, host.Network.Dial, "tcp", clamdAddress, clamdHandshake)
		if err != nil {
			return unixSocketData{}, err
		}
		data.PortAlsoDown = tcpContact.State != peer.Open
	}
	return data, nil
}

// clamdHandshake sends PING and expects PONG.
func clamdHandshake(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	if _, err := io.WriteString(conn, "nPING\n"); err != nil {
		return peer.ClassifyIOError(ctx, err)
	}
	return expectGreeting(ctx, conn, "PONG", "virus scanner")
}

// mariaDBHandshake reads the start of the server's first packet: three bytes of length, the sequence number 0, and
// the protocol version 10. A server that rejects the connection sends 0xff in place of the version, followed by two
// bytes of error number and the error text.
func mariaDBHandshake(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	reader := bufio.NewReader(conn)
	header, err := reader.Peek(5)
	if err != nil || header[3] == 0 && header[4] == 10 {
		return peer.ClassifyIOError(ctx, err)
	}

	packet, _ := reader.Peek(4 + int(binary.LittleEndian.Uint16(header)))
	if len(packet) < 7 || packet[4] != 0xff {
		return peer.Contact{State: peer.WrongProtocol, Words: "MariaDB server"}, nil
	}

	text := checks.TruncateErrorDetail(sqlStatePattern.ReplaceAllString(string(packet[7:]), ""))
	words := fmt.Sprintf("error %d (%s)", binary.LittleEndian.Uint16(packet[5:]), text)
	return peer.Contact{State: peer.ConnectionBroken, Words: words}, nil
}

// sqlStatePattern matches the SQL state that may precede the text of a MariaDB error.
var sqlStatePattern = lazyregexp.New(`^#\w{5}`)

// judgeUnixSocket returns a finding on whether a daemon responds on its Unix socket.
func judgeUnixSocket(scope checks.Scope, result checks.LocalResult[unixSocketData]) checks.Finding {
	server := findUnixSocketDaemon(result.Target.Name)
	node := result.Target.Node
	target := checks.ServiceTarget(server.Name, node)
	data, ok := result.Data()

	var finding checks.Finding
	switch {
	case !ok:
		finding = unixSocketsCheck.UnknownFromProbe(result, target)
	case data.Path == "":
		finding = unixSocketsCheck.Skip(result, target, "%s has no Unix socket configured", server.Name)
	case data.State == peer.Open:
		finding = unixSocketsCheck.Pass(result, target, "%s is responding on %s", server.Name, data.Path)
		finding.Marks.SetUsedUnit(server.Unit)
	case data.PortAlsoDown:
		finding = unixSocketsCheck.Skip(result, target,
			"%s does not respond on its TCP port either; see the check mail.antivirus", server.Name)
	case data.Starting:
		finding = unixSocketsCheck.Unknown(result, target, "%s is still starting", server.Name)
	case data.State == peer.Refused:
		finding = unixSocketsCheck.Fail(result, target, "%s is not listening on %s", target, data.Path).
			WithRemedy(server.RestartRemedy(scope.Vantage(node).OS))
	default:
		finding = unixSocketsCheck.Fail(result, target, "the %s socket %s on %s %s", server.Name, data.Path, node, data.Contact)
	}

	if finding.Status == checks.Fail {
		finding = headline.Unit(server.Unit).Mark(finding, "does not respond", "responds again")
	}

	finding = finding.CausedBy(server.Ref(node))
	if finding.Status == checks.Fail || finding.Status == checks.Unknown {
		finding.Units = []string{server.Unit}
	}
	if server.component == platform.ComponentMailstore {
		finding = finding.CausedBy(checks.DataDiskRef(checks.MariaDBData, node))
		if data.Starting {
			finding = finding.CausedBy(programs.Mailbox.Ref(node)) // Their starts are one entry.
		}
		if finding.Status == checks.Fail {
			readLog := checks.Fixf("Look for the cause in the MariaDB error log.").
				InspectHere("tail -n 50 " + programs.MariaDBLog)
			finding = finding.WithRemedy(readLog.Then(finding.Remedy))
		}
	}
	return finding
}
