package mail

import (
	"bufio"
	"context"
	"errors"
	"io/fs"
	"net"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
)

// A program is a server that mail depends on, with what starts it on newer and on older systems.
// One that the administrator has added has only a name.
type program struct{ name, unit, script string }

// starting says whether systemd waits for it to become ready.
func (p program) starting(ctx context.Context, host checks.Host) bool {
	if p.unit == "" {
		return false
	}
	units, err := systemd.Show(ctx, host, p.unit+".service")
	return err == nil && units[0].Active == "activating" && units[0].Sub != "auto-restart"
}

func (p program) restart() checks.Remedy {
	if p.unit == "" {
		return nil
	}
	return checks.RunHere("systemctl restart " + p.unit + "     # Ubuntu 22.04, RHEL 8: " + asZextras(p.script+" restart"))
}

// converse connects to a program for a few words.
func converse(ctx context.Context, network checks.Network, kind, address string, talk func(context.Context, net.Conn) (peer.Contact, error)) (peer.Contact, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	conn, err := network.Dial(ctx, kind, address)
	if errors.Is(err, fs.ErrNotExist) {
		return peer.Contact{State: peer.Refused}, nil
	} else if err != nil {
		return peer.ClassifyDialError(ctx, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	return talk(ctx, conn)
}

// expect reads the line with which a server of some kind begins.
func expect(ctx context.Context, conn net.Conn, begins, kind string) (peer.Contact, error) {
	_, contact, err := peer.ReadGreeting(ctx, bufio.NewReader(conn), begins)
	if contact.State == peer.WrongProtocol {
		contact.Words = kind
	}
	return contact, err
}
