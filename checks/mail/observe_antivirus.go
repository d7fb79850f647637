package mail

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
)

// clamd is the virus scanner of an MTA.
type clamd struct {
	peer.Contact
	Version string `json:"version,omitempty"` // "ClamAV 1.4.3"
	// Signatures is when the daily ones were made; zero where it has none.
	Signatures time.Time `json:"signatures,omitzero"`

	// Where it does not listen: whether it runs, and whether the node is to have one.
	Running  bool              `json:"running,omitempty"`
	Disabled bool              `json:"disabled,omitempty"`
	Unasked  checks.ProbeError `json:"unasked,omitzero"` // why it is not known whether it is to
}

// observeScanner asks for a sign of life, and for the version, each over a connection
// of its own, as clamd wants it.
func observeScanner(ctx context.Context, host checks.Host, t checks.Target[checks.NoParams]) (clamd, error) {
	pong, contact, err := tell(ctx, host.Network, t.Address, "PING")
	seen := clamd{Contact: contact}
	switch {
	case err != nil:
		return seen, err
	case contact.State == peer.Refused:
		return seen.absent(ctx, host), nil
	case contact.State != peer.Open:
		return seen, nil
	case pong != "PONG":
		seen.Contact = peer.Contact{State: peer.WrongProtocol, Words: "virus scanner"}
		return seen, nil
	}
	version, _, err := tell(ctx, host.Network, t.Address, "VERSION")
	seen.Version, seen.Signatures = parseVersion(version, time.Local)
	return seen, err
}

// parseVersion reads "ClamAV 1.4.3/27434/Mon Oct 21 08:55:12 2024": the version, and of
// the daily signatures, if there are any, the number and the date, in the system's time zone.
func parseVersion(text string, zone *time.Location) (string, time.Time) {
	version, rest, _ := strings.Cut(text, "/")
	_, date, _ := strings.Cut(rest, "/")
	made, _ := time.ParseInLocation(time.ANSIC, date, zone) // without one it is the zero value
	return version, made.UTC()
}

const (
	// answerTime is enough for a scanner on the same machine that is busy.
	answerTime = 10 * time.Second
	maxAnswer  = 1 << 10
)

// tell sends a command to clamd and reads a line.
func tell(ctx context.Context, network checks.Network, address, command string) (string, peer.Contact, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return "", c, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	line := ""
	if _, err = io.WriteString(conn, "n"+command+"\n"); err == nil {
		line, err = bufio.NewReader(io.LimitReader(conn, maxAnswer)).ReadString('\n')
	}
	c, err := peer.ClassifyIOError(ctx, err)
	return strings.TrimSpace(line), c, err
}

// absent finds out why nobody listens: clamd loads its signatures first, for up to a
// minute, and on some nodes it is switched off.
func (c clamd) absent(ctx context.Context, host checks.Host) clamd {
	if processes, err := host.Machine.Processes(ctx); err == nil {
		c.Running = slices.ContainsFunc(processes, func(p checks.Process) bool { return p.Name == "clamd" })
	}
	if c.Running {
		return c
	}
	enabled, err := carbonio.EnabledServices(ctx, host)
	c.Unasked = checks.ClassifyError(err)
	c.Disabled = err == nil && !slices.Contains(enabled, "antivirus")
	return c
}
