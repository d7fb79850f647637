package mail

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/provisioning"
)

const maxClamdReplyBytes = 1 << 10

// clamdData is the state of clamd, the virus scanner of an MTA.
type clamdData struct {
	peer.Contact
	Version string `json:"version,omitempty"` // Version is a text such as "ClamAV 1.4.3".
	// Signatures is the build time of the daily virus signatures, or zero if clamd has none.
	Signatures time.Time `json:"signatures,omitzero"`

	// Running is set if a clamd process exists although its port refuses connections.
	Running bool `json:"running,omitempty"`
	// Disabled is set if clamd does not run and the antivirus service is not enabled on the node.
	Disabled bool `json:"disabled,omitempty"`
	// EnabledErr is the error from reading which Carbonio services are enabled on the node.
	EnabledErr checks.ProbeError `json:"unasked,omitzero"`
}

// observeAntivirus sends PING and VERSION to clamd and returns its state. clamd needs a new connection for each
// command.
func observeAntivirus(ctx context.Context, host checks.Host, target targetWithoutParams) (clamdData, error) {
	pong, contact, err := sendClamdCommand(ctx, host.Network, target.Address, "PING")
	data := clamdData{Contact: contact}
	switch {
	case err != nil:
		return data, err
	case contact.State == peer.Refused:
		data.diagnoseClosedPort(ctx, host)
		return data, nil
	case contact.State != peer.Open:
		return data, nil
	case pong != "PONG":
		data.Contact = peer.Contact{State: peer.WrongProtocol, Words: "virus scanner"}
		return data, nil
	}

	version, _, err := sendClamdCommand(ctx, host.Network, target.Address, "VERSION")
	data.Version, data.Signatures = parseClamdVersion(version, time.Local)
	return data, err
}

// parseClamdVersion returns the version and the signature date in "ClamAV 1.4.3/27434/Mon Oct 21 08:55:12 2024".
// clamd prints the date in the system's time zone. The date is zero if clamd has no daily signatures.
func parseClamdVersion(reply string, zone *time.Location) (string, time.Time) {
	version, signatures, _ := strings.Cut(reply, "/")
	_, date, _ := strings.Cut(signatures, "/")
	built, _ := time.ParseInLocation(time.ANSIC, date, zone)
	return version, built.UTC()
}

// sendClamdCommand sends one command to clamd and returns the first line of the reply.
func sendClamdCommand(
	ctx context.Context, network checks.Network, address, command string,
) (string, peer.Contact, error) {
	ctx, cancel := context.WithTimeout(ctx, daemonReplyTimeout)
	defer cancel()

	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return "", contact, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	var reply string
	if _, err = io.WriteString(conn, "n"+command+"\n"); err == nil {
		reply, err = bufio.NewReader(io.LimitReader(conn, maxClamdReplyBytes)).ReadString('\n')
	}
	contact, err := peer.ClassifyIOError(ctx, err)
	return strings.TrimSpace(reply), contact, err
}

// diagnoseClosedPort records why clamd does not listen. It may still be loading its signatures, which takes up to a
// minute, or it may be disabled on this node.
func (c *clamdData) diagnoseClosedPort(ctx context.Context, host checks.Host) {
	if processes, err := host.Machine.Processes(ctx); err == nil {
		c.Running = slices.ContainsFunc(processes, func(p checks.Process) bool { return p.Name == "clamd" })
	}
	if c.Running {
		return
	}

	settings, err := provisioning.Read(ctx, host)
	c.EnabledErr = checks.ClassifyError(err)
	c.Disabled = err == nil && !settings.Server.Has(provisioning.ServiceEnabled, "antivirus")
}
