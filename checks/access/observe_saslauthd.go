package access

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	// saslConfigPath configures the SASL library of Postfix.
	saslConfigPath = "/opt/zextras/conf/sasl2/smtpd.conf"
	// defaultSASLSocket is built into that library (cyrus-sasl/PKGBUILD in carbonio-thirds).
	defaultSASLSocket = "/run/carbonio/mux"

	postfixUser = "postfix"
	// saslauthdTimeout leaves time for the logins that occupy saslauthd's few processes.
	saslauthdTimeout = 10 * time.Second
)

var (
	saslMethodPattern = lazyregexp.New(`(?m)^pwcheck_method:[ \t]*saslauthd\b`)
	saslSocketPattern = lazyregexp.New(`(?m)^saslauthd_path:[ \t]*(/\S{1,107})`)
)

type saslauthdData struct {
	// Socket is empty if Postfix is not configured for saslauthd.
	Socket string `json:",omitempty"`
	peer.Contact
	// IsForbidden is set if the user postfix may not use the socket.
	IsForbidden bool `json:",omitempty"`
}

func (d saslauthdData) isCertain() bool { return !d.Contact.HasTimedOut() }

// observeSaslauthd sends a request without a user name to the socket that Postfix uses.
func observeSaslauthd(ctx context.Context, host checks.Host, _ localTarget) (saslauthdData, error) {
	socket, err := findSASLSocket(host)
	if socket == "" {
		return saslauthdData{}, err
	}
	data := saslauthdData{Socket: socket}

	ctx, cancel := context.WithTimeout(ctx, saslauthdTimeout)
	defer cancel()

	var conn net.Conn
	if host.DialAsUser != nil {
		conn, err = host.DialAsUser(ctx, postfixUser, data.Socket)
	} else {
		conn, err = host.Network.Dial(ctx, "unix", data.Socket)
	}

	switch {
	case err == nil:
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { conn.Close() })()

		result, err := dial.ClassifyDialogueError(ctx, sendEmptyLogin(conn))
		data.Contact = result.Contact
		return data, err
	case errors.Is(err, syscall.EACCES) && host.DialAsUser != nil:
		data.IsForbidden = true
	case errors.Is(err, syscall.ENOENT), errors.Is(err, syscall.ECONNREFUSED):
		data.State = peer.Refused
	case errors.Is(err, syscall.EAGAIN):
		// The queue of connections is full, because saslauthd accepts none.
		data.State = peer.NoResponse
	default:
		return saslauthdData{}, err
	}
	return data, nil
}

// findSASLSocket returns the path of the socket, or "" if Postfix does not use saslauthd.
func findSASLSocket(host checks.Host) (string, error) {
	config, err := host.ReadFile(saslConfigPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if !saslMethodPattern.MatchString(config) {
		return "", nil
	}
	if match := saslSocketPattern.FindStringSubmatch(config); match != nil {
		return match[1], nil
	}
	return defaultSASLSocket, nil
}

// sendEmptyLogin sends an empty user, password, service and realm, each as its length in two bytes. saslauthd refuses
// that itself, so no mailbox sees a failed login (do_request in Cyrus SASL's ipc_unix.c).
func sendEmptyLogin(conn io.ReadWriter) error {
	if _, err := conn.Write(make([]byte, 4*2)); err != nil {
		return err
	}

	start := make([]byte, 2+len("NO"))
	if _, err := io.ReadFull(conn, start); err != nil {
		return err
	}
	if verdict := string(start[2:]); verdict != "NO" && verdict != "OK" {
		return dial.UnexpectedReplyError("saslauthd")
	}
	return nil
}
