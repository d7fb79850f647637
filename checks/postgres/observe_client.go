// This file connects to PostgreSQL as Carbonio's services do. They reach a database connector through the mesh, whose
// sidecar passes their bytes on to 127.0.0.1:5432. PostgreSQL therefore sees the connector's address, on whichever node
// the service runs.

package postgres

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/netip"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A databaseClient is a Carbonio service that uses PostgreSQL.
type databaseClient struct {
	// connector is the Consul service through which the client reaches PostgreSQL.
	connector string
	// role is the name of both the client's user and its database.
	role string
	// component is the component that always has this client. It is empty if that depends on the release.
	component platform.Component
}

// databaseClients lists the clients whose role is known, from the script package/CONNECTOR-bootstrap in the connector's
// repository, or else from the list of databases in the manual's troubleshooting chapter.
var databaseClients = []databaseClient{
	{"carbonio-mailbox-db", "core", platform.ComponentMailstore},
	{"carbonio-files-db", "carbonio-files-db", platform.ComponentFiles},
	{"carbonio-tasks-db", "carbonio-tasks-db", platform.ComponentTasks},
	{"carbonio-ws-collaboration-db", "carbonio-ws-collaboration-db", platform.ComponentChats},
	{"carbonio-message-dispatcher-db", "carbonio-message-dispatcher-db", ""},
	{"carbonio-docs-connector-db", "carbonio-docs-connector-db", ""},
}

// installedClientRoles returns the roles of the clients whose connectors are installed on the local node. If it finds
// none, for example because only root may read their definitions, it goes by the platform's components.
func installedClientRoles(scope checks.Scope, host checks.Host) []string {
	isDefined := map[string]bool{}
	if host.Files != nil {
		services, _ := meshdef.Read(host)
		for _, service := range services {
			isDefined[service.Name] = true
		}
	}

	clients := xslices.Filter(databaseClients, func(client databaseClient) bool { return isDefined[client.connector] })
	if len(clients) == 0 {
		clients = xslices.Filter(databaseClients, func(client databaseClient) bool {
			return client.component != "" && len(scope.Topology.NodesWith(client.component)) > 0
		})
	}
	return xslices.Map(clients, func(client databaseClient) string { return client.role })
}

// A startupReply is PostgreSQL's first reply to a client. It is empty if the server goes on with the login.
type startupReply struct {
	// Contact is the connection failure, such as a refusal or a timeout, if there was one.
	Contact peer.Contact `json:"contact,omitzero"`
	// Refusal is the error with which the server turned the client away.
	Refusal loginRefusal `json:"refusal,omitzero"`
}

func (r startupReply) isAdmitted() bool { return r == startupReply{} }

// isRefusedByHBA reports whether pg_hba.conf keeps the client out. Before the request for a password, nothing else
// causes this code. That includes a line with the method reject, and one whose method ident or cert fails.
func (r startupReply) isRefusedByHBA() bool { return r.Refusal.Code == sqlStateInvalidAuthorization }

// clientAddress returns the address that PostgreSQL names in the refusal, and whether it names one.
// The message may be translated, and the quotation marks differ between the languages.
func (r loginRefusal) clientAddress() (netip.Addr, bool) {
	isSeparator := func(c rune) bool { return !strings.ContainsRune("0123456789abcdef.:", c) }
	for word := range strings.FieldsFuncSeq(r.Message, isSeparator) {
		if address, err := netip.ParseAddr(word); err == nil {
			return address.Unmap(), true
		}
	}
	return netip.Addr{}, false
}

// admissionData records whether a server lets Carbonio's clients begin their logins.
type admissionData struct {
	// startupReply is the reply to the first of Roles.
	startupReply
	// Roles holds the roles that were turned away, or all roles if none was.
	Roles []string `json:"roles"`
}

// tryClients begins a login for each role, one at a time so that it needs only one free connection.
// It stops at a failure that concerns every role.
func tryClients(ctx context.Context, network checks.Network, address string, roles []string) (admissionData, error) {
	var refused admissionData
	for _, role := range roles {
		reply, err := startClientLogin(ctx, network, address, role)
		switch {
		case err != nil:
			return admissionData{}, err
		case reply.isAdmitted():
		case len(refused.Roles) == 0 && !reply.isRefusedByHBA():
			return admissionData{startupReply: reply, Roles: roles}, nil
		case len(refused.Roles) == 0:
			refused = admissionData{startupReply: reply, Roles: []string{role}}
		case reply.isRefusedByHBA():
			refused.Roles = append(refused.Roles, role)
		}
	}

	if len(refused.Roles) > 0 {
		return refused, nil
	}
	return admissionData{Roles: roles}, nil
}

// startClientLogin begins a login as the JDBC driver does by default (sslmode=prefer). It asks for TLS first. If the
// encrypted attempt is refused or breaks, it tries again without TLS, because pg_hba.conf may have a hostnossl line.
func startClientLogin(ctx context.Context, network checks.Network, address, role string) (startupReply, error) {
	message := startupMessage{user: role, database: role}

	reply, triedTLS, err := message.send(ctx, network, address, true)
	if err != nil || !triedTLS || ctx.Err() != nil || !reply.isRefusedByHBA() && reply.Contact.State == "" {
		return reply, err
	}

	plainReply, _, err := message.send(ctx, network, address, false)
	if reply.Contact.State != "" && plainReply.isRefusedByHBA() {
		// A hostssl line may admit the client, so the fault is that TLS does not work.
		return reply, err
	}
	return plainReply, err
}

// sslRequest asks PostgreSQL for TLS (https://www.postgresql.org/docs/16/protocol-flow.html#PROTOCOL-FLOW-SSL).
// The reply is S if the server supports TLS, N if it does not, and E for an error.
const sslRequest = "\x00\x00\x00\x08\x04\xd2\x16\x2f"

// A startupMessage begins a login. It holds no secret.
type startupMessage struct{ user, database string }

// send sends the message over a new connection, and returns the meaning of the first reply. It never answers the
// request for a password. It also reports whether the server offered TLS.
func (m startupMessage) send(
	ctx context.Context, network checks.Network, address string, asksForTLS bool,
) (reply startupReply, offersTLS bool, err error) {
	socket, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		reply.Contact, err = peer.ClassifyDialError(ctx, err)
		return reply, false, err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()

	conn := socket
	if asksForTLS {
		switch answer, err := requestTLS(socket); {
		case err != nil:
			reply.Contact, err = peer.ClassifyIOError(ctx, err)
			return reply, false, err
		case answer == 'S':
			offersTLS = true
			encrypted := tls.Client(socket, &tls.Config{InsecureSkipVerify: true}) // No secret is sent.
			// Without the closing alert, PostgreSQL would log a broken connection.
			defer encrypted.Close()
			conn = encrypted
		case answer != 'N':
			// The server reports an error, such as a failed fork. A plain connection shows which.
			return m.send(ctx, network, address, false)
		}
	}

	reply, err = m.exchange(ctx, conn)
	return reply, offersTLS, err
}

// requestTLS sends sslRequest, and returns the one byte of the reply.
func requestTLS(conn net.Conn) (byte, error) {
	if _, err := io.WriteString(conn, sslRequest); err != nil {
		return 0, err
	}

	var answer [1]byte
	_, err := io.ReadFull(conn, answer[:])
	return answer[0], err
}

// exchange writes the message to conn, and returns the meaning of the first reply.
func (m startupMessage) exchange(ctx context.Context, conn net.Conn) (startupReply, error) {
	reader := bufio.NewReader(conn)
	frontend := pgproto3.NewFrontend(reader, conn)
	frontend.SetMaxBodyLen(maxServerMessageBytes)
	frontend.Send(&pgproto3.StartupMessage{
		ProtocolVersion: pgproto3.ProtocolVersion30,
		Parameters:      map[string]string{"user": m.user, "database": m.database},
	})

	err := frontend.Flush()
	if err == nil {
		_, err = reader.Peek(1)
	}
	if err != nil {
		contact, err := peer.ClassifyIOError(ctx, err)
		return startupReply{Contact: contact}, err
	}

	// The error is ignored, because a reply that cannot be decoded is no valid message either.
	reply, _ := frontend.Receive()
	switch reply := reply.(type) {
	case *pgproto3.AuthenticationOk:
		// The method trust has let the probe in. The error is ignored, because the connection is closed anyway.
		frontend.Send(&pgproto3.Terminate{})
		_ = frontend.Flush()
		return startupReply{}, nil
	case pgproto3.AuthenticationResponseMessage:
		return startupReply{}, nil
	case *pgproto3.ErrorResponse:
		if reply.Code != "" {
			return startupReply{Refusal: loginRefusal{Code: reply.Code, Message: checks.TruncateErrorDetail(reply.Message)}}, nil
		}
	}
	return startupReply{Contact: peer.Contact{State: peer.WrongProtocol, Words: "PostgreSQL server"}}, ctx.Err()
}
