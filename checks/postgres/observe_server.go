package postgres

import (
	"bufio"
	"context"

	"github.com/jackc/pgx/v5/pgproto3"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
)

// serverData records how the local PostgreSQL responded to a new connection. It is empty if the server accepts logins.
type serverData struct {
	// Contact is the connection failure, such as a refusal or a timeout, if there was one.
	Contact peer.Contact `json:"contact,omitzero"`
	// Refusal is the error with which the server turns every client away.
	Refusal loginRefusal `json:"refusal,omitzero"`
	// Units holds the units that could start PostgreSQL. They are read only if the server does not accept logins.
	Units []systemd.Unit `json:"units,omitempty"`
}

func (d serverData) acceptsLogins() bool { return d.Contact.State == "" && d.Refusal.Code == "" }

// observeServer tests whether PostgreSQL accepts connections, in the same way as pg_isready. It starts a login, and
// leaves when the server asks for the password.
func observeServer(ctx context.Context, host checks.Host, target parameterlessTarget) (serverData, error) {
	// The rest of the time is for reading the units.
	loginCtx, cancel := checks.WithTimeFraction(ctx, 0.8)
	defer cancel()

	data, err := startLogin(loginCtx, host.Network, target.Address)
	if err == nil && !data.acceptsLogins() {
		// The error is ignored, because the units only make the fix more specific.
		data.Units, _ = observeUnits(ctx, host, target)
	}
	return data, err
}

// startLogin sends a startup message, and returns the meaning of the first reply.
func startLogin(ctx context.Context, network checks.Network, address string) (serverData, error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return serverData{Contact: contact}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	reader := bufio.NewReader(conn)
	frontend := pgproto3.NewFrontend(reader, conn)
	frontend.SetMaxBodyLen(maxServerMessageBytes)
	frontend.Send(&pgproto3.StartupMessage{
		ProtocolVersion: pgproto3.ProtocolVersion30,
		Parameters:      map[string]string{"user": postgresUser, "database": maintenanceDatabase},
	})

	if err = frontend.Flush(); err == nil {
		_, err = reader.Peek(1)
	}
	if err != nil {
		contact, err := peer.ClassifyIOError(ctx, err)
		return serverData{Contact: contact}, err
	}

	// The error is ignored, because a reply that cannot be decoded is no valid message either.
	reply, _ := frontend.Receive()
	switch reply := reply.(type) {
	case pgproto3.AuthenticationResponseMessage:
		return serverData{}, nil
	case *pgproto3.ErrorResponse:
		refusal := loginRefusal{Code: reply.Code, Message: checks.TruncateErrorDetail(reply.Message)}
		if refusal.isAuthFailure() {
			// The server rejects only this user, and may accept others.
			return serverData{}, nil
		}
		if refusal.Code != "" {
			return serverData{Refusal: refusal}, nil
		}
	}
	return serverData{Contact: peer.Contact{State: peer.WrongProtocol, Words: "PostgreSQL server"}}, ctx.Err()
}
