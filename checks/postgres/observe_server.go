package postgres

import (
	"context"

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

// startLogin begins a login as the user postgres, and returns the meaning of the first reply.
func startLogin(ctx context.Context, network checks.Network, address string) (serverData, error) {
	reply, _, err := startupMessage{user: postgresUser, database: maintenanceDatabase}.send(ctx, network, address, false)
	if reply.Refusal.isAuthFailure() {
		// The server rejects only this user, and may accept others.
		return serverData{}, nil
	}
	return serverData{Contact: reply.Contact, Refusal: reply.Refusal}, err
}
