package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/platform"
)

// loginParams holds the PostgreSQL login, and the kinds of connection (Unix socket, TLS or plain TCP) over which it may
// be sent.
type loginParams struct {
	platform.Login
	// Socket is the path of PostgreSQL's Unix socket. It is set only if the probed server runs on the local node.
	Socket string `json:"socket,omitempty"`
	// Loopback is set if the probed server runs on the local node, so that 127.0.0.1 may lead to it.
	Loopback bool `json:"loopback,omitempty"`
	// AsPostgres is set if no login is configured. The probe then connects to the socket as the system user postgres,
	// which needs no password.
	AsPostgres bool `json:"as_postgres,omitempty"`
	// Unverified is set if the administrator allows the login without a verified certificate.
	Unverified bool `json:"unverified,omitempty"`
	// Unconfirmed is set if not even a valid certificate allows the login; see [platform.Node.MayReceiveLogins].
	Unconfirmed bool `json:"unconfirmed,omitempty"`

	// privateCAs holds the PEM certificates of --ca-file.
	privateCAs string
}

type loginResult = checks.ProbeResult[loginParams, sqlSessionData]

// sqlSessionData is the state that PostgreSQL on one node reports in a session.
// If the login failed, one of the first four fields gives the reason, and all other fields are empty.
type sqlSessionData struct {
	// Contact is the connection failure, such as a refusal or a timeout, if there was one.
	Contact peer.Contact `json:"contact,omitzero"`
	// UnverifiedReason explains why the server's identity could not be verified, in which case no login was sent.
	UnverifiedReason string       `json:"insecure,omitempty"`
	Refusal          loginRefusal `json:"refusal,omitzero"`
	// SocketError explains why the user postgres could not log in through the socket without a password.
	SocketError string `json:"socket_error,omitempty"`

	// Version is server_version_num, such as 160004 for PostgreSQL 16.4.
	Version    int  `json:"version,omitempty"`
	InRecovery bool `json:"recovery,omitempty"`
	// ReadOnly is set if default_transaction_read_only is on for all users and databases.
	ReadOnly       bool `json:"read_only,omitempty"`
	MaxConnections int  `json:"limit,omitempty"`
	// ReservedConnections is the part of MaxConnections that only superusers and privileged roles may use.
	ReservedConnections int                 `json:"reserved,omitempty"`
	Connections         int                 `json:"connections,omitempty"`
	Databases           []databaseOwnership `json:"databases,omitempty"`
	Slots               []replicationSlot   `json:"slots,omitempty"`
	Collations          *collationData      `json:"collations,omitempty"`
	// Work is nil in observations of 0.3.0 and earlier.
	Work *workData `json:"work,omitempty"`
}

// A loginRefusal is the error with which PostgreSQL rejected a login.
type loginRefusal struct {
	// Code is an SQLSTATE code (https://www.postgresql.org/docs/16/errcodes-appendix.html).
	Code    string `json:"code"`
	Message string `json:"words,omitempty"`
}

const (
	sqlStateTooManyConnections = "53300"
	sqlStateCannotConnectNow   = "57P03"
	// sqlStateInvalidAuthorization rejects a login whatever its password: either pg_hba.conf does not allow it,
	// or it came from the wrong operating system user.
	sqlStateInvalidAuthorization = "28000"
)

// isAuthFailure reports whether PostgreSQL rejected the user or the password.
func (r loginRefusal) isAuthFailure() bool { return strings.HasPrefix(r.Code, "28") }

// namesHBA reports whether pg_hba.conf has no line for the login, or rejects it. The same code also stands for a role
// that does not exist, so the message decides. Its translations keep the file's name.
func (r loginRefusal) namesHBA() bool {
	return r.Code == sqlStateInvalidAuthorization && strings.Contains(r.Message, "pg_hba.conf")
}

type databaseOwnership struct {
	Name  string `json:"name"`
	Owner string `json:"owner"`
}

// A replicationSlot retains the WAL that one replica has not received yet.
type replicationSlot struct {
	Name          string `json:"name"`
	Active        bool   `json:"active,omitempty"`
	RetainedBytes int64  `json:"kept,omitempty"`
	// WALStatus is "reserved", "extended", "unreserved" or "lost". It is empty before PostgreSQL 13.
	WALStatus string `json:"status,omitempty"`
}

// serverStateQuery reads the server's state, its databases and its replication slots in one round trip.
//
// It ignores the setting default_transaction_read_only if that applies only to the probe's own user or database. It
// reads the column wal_status through JSON, because older PostgreSQL versions lack that column. It counts client
// sessions by the column backend_type, which is null for other users' sessions unless the probe has the role
// pg_read_all_stats. If the column is null, any session with a database and a user counts.
const serverStateQuery = `SELECT current_setting('server_version_num'), pg_is_in_recovery(),
 coalesce((SELECT setting FROM pg_settings WHERE name = 'default_transaction_read_only' AND source NOT IN ('user', 'database', 'database user')), 'off'),
 current_setting('max_connections'), (SELECT count(*) FROM pg_stat_activity WHERE coalesce(backend_type = 'client backend', datid IS NOT NULL AND usesysid IS NOT NULL)),
 current_setting('superuser_reserved_connections')::int + coalesce(current_setting('reserved_connections', true), '0')::int;
SELECT datname, pg_get_userbyid(datdba) FROM pg_database WHERE NOT datistemplate ORDER BY datname;
SELECT slot_name, active, coalesce(pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn() ELSE pg_current_wal_lsn() END, restart_lsn), 0)::bigint,
 coalesce(to_jsonb(s)->>'wal_status', '') FROM pg_replication_slots s ORDER BY slot_name LIMIT 100`

const (
	// maintenanceDatabase is the database that the probe connects to, because every server has it.
	maintenanceDatabase = "postgres"
	// allowedAuthMethods omits the method "password", which would send the password in clear text.
	allowedAuthMethods = "none,md5,scram-sha-256"
	// placeholderAddress is how pgconn's errors begin. It comes from newConfig, and no connection goes there.
	placeholderAddress = "127.0.0.1:5432 (localhost): "
	// maxServerMessageBytes limits the size of a single protocol message from PostgreSQL.
	maxServerMessageBytes = 1 << 16
)

// observeLogin logs in to one PostgreSQL server over the best available transport, and returns the server's state.
func observeLogin(ctx context.Context, host checks.Host, target checks.Target[loginParams]) (sqlSessionData, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	if target.Ask.AsPostgres {
		return logInAsPostgres(ctx, host, target)
	}
	if target.Address == "" && !target.Ask.Loopback {
		return sqlSessionData{}, checks.ErrNoAddress
	}
	if target.Ask.Unconfirmed && !target.Ask.Unverified {
		return sqlSessionData{}, errors.New("the login was not sent because no local file lists the server; add it to /etc/hosts")
	}
	password, err := host.Secret(target.Ask.Password)
	if err != nil {
		return sqlSessionData{}, fmt.Errorf("cannot read the password: %w", err)
	}

	var data, localRefusal sqlSessionData
	for _, transport := range allowedTransports(host, target) {
		// The local node can be reached without an address, but only by the local transports.
		if transport.address == "" {
			data, err = sqlSessionData{}, checks.ErrNoAddress
			break
		}

		data, err = transport.logInAndQuery(ctx, target.Ask.User, password)
		if transport.isLocal && data.Refusal.Code != "" {
			localRefusal = data
		}

		// The next transport is tried only if this one is unusable. A rejected password is never sent again.
		isUnusableLocally := transport.isLocal &&
			(err != nil || data.Contact.State != "" || data.Refusal.Code == sqlStateInvalidAuthorization)
		// pg_hba.conf refuses before the password is sent, and a hostnossl line may admit the next transport.
		tryNext := isUnusableLocally || data.UnverifiedReason != "" || data.Refusal.namesHBA()
		if !tryNext || ctx.Err() != nil {
			break
		}
	}

	// If a server that can be reached only locally has rejected the login, that is the reason. It is not down.
	isOnlyLocal := data.Contact.State == peer.Refused || errors.Is(err, checks.ErrNoAddress)
	if isOnlyLocal && localRefusal.Refusal.Code != "" {
		return localRefusal, nil
	}
	return data, err
}

// logInAsPostgres returns the state of the local server, which lets the system user postgres in through its socket.
// An administrator may have changed that, or moved the socket, so a failure is no fault unless it hits every client.
func logInAsPostgres(ctx context.Context, host checks.Host, target checks.Target[loginParams]) (sqlSessionData, error) {
	host.Network = postgresUserNetwork{Network: host.Network, dialAsUser: host.DialAsUser}
	transport := socketTransport(host, target.Ask.Socket)

	data, err := transport.logInAndQuery(ctx, postgresUser, "")
	switch {
	case ctx.Err() != nil:
		return data, err
	case data.Refusal.isAuthFailure():
		return sqlSessionData{SocketError: data.Refusal.Message}, nil
	case data.Contact.State != "":
		return sqlSessionData{SocketError: "the server " + data.Contact.String()}, nil
	case err != nil:
		return sqlSessionData{SocketError: checks.TruncateErrorDetail(innermostError(err).Error())}, nil
	}
	return data, nil
}

// innermostError returns the error at the end of the chain, without the addresses that the outer ones add.
func innermostError(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}

// A postgresUserNetwork connects to Unix sockets as the system user postgres.
type postgresUserNetwork struct {
	checks.Network
	dialAsUser func(ctx context.Context, user, socketPath string) (net.Conn, error)
}

func (n postgresUserNetwork) Dial(ctx context.Context, _, socketPath string) (net.Conn, error) {
	return n.dialAsUser(ctx, postgresUser, socketPath)
}

// A loginTransport is one way to reach PostgreSQL: a Unix socket, the loopback address, TLS or plain TCP.
type loginTransport struct {
	network checks.Network
	// protocol is "unix" or "tcp".
	protocol, address string
	// isLocal is set if the server proves its identity by the user that runs it.
	isLocal bool
	// tlsConfig is nil if the transport is not encrypted.
	tlsConfig *tls.Config
}

func socketTransport(host checks.Host, path string) loginTransport {
	network := peer.OwnerVerifyingLocalDialer(host, postgresUser)
	return loginTransport{network: network, protocol: "unix", address: path, isLocal: true}
}

// loopbackTransport returns the transport to a PostgreSQL that listens on 127.0.0.1. It does not trust a listener of
// root, because that may be HAProxy, which would forward the login to another node.
func loopbackTransport(host checks.Host) loginTransport {
	ownerOf := host.Owner
	host.Owner = func(conn net.Conn) (string, error) {
		owner, err := ownerOf(conn)
		if owner == "root" {
			return "", errors.New("the listening process runs as root and may be a proxy")
		}
		return owner, err
	}

	network := peer.OwnerVerifyingLocalDialer(host, postgresUser)
	return loginTransport{network: network, protocol: "tcp", address: loopbackAddress, isLocal: true}
}

// allowedTransports returns the kinds of connection over which the login may be sent, safest first. A false server
// could use an md5 or even a SCRAM login to guess the password offline. The server must therefore prove its identity,
// unless the administrator has waived that.
func allowedTransports(host checks.Host, target checks.Target[loginParams]) []loginTransport {
	var transports []loginTransport
	if target.Ask.Socket != "" {
		transports = append(transports, socketTransport(host, target.Ask.Socket))
	}
	if target.Ask.Loopback && host.Owner != nil {
		transports = append(transports, loopbackTransport(host))
	}

	overNetwork := func(tlsConfig *tls.Config) loginTransport {
		return loginTransport{network: host.Network, protocol: "tcp", address: target.Address, tlsConfig: tlsConfig}
	}

	roots, _ := peer.TrustedRoots(host)
	roots.AppendCertsFromPEM([]byte(target.Ask.privateCAs))
	transports = append(transports, overNetwork(&tls.Config{RootCAs: roots, ServerName: remote.HostOf(target.Node)}))

	if target.Ask.Unverified {
		unverifiedTLS := &tls.Config{InsecureSkipVerify: true} // The administrator allows this.
		transports = append(transports, overNetwork(unverifiedTLS), overNetwork(nil))
	}
	return transports
}

// logInAndQuery opens a session over the transport and returns the server's state, or the reason why the login failed.
func (t loginTransport) logInAndQuery(ctx context.Context, user, password string) (sqlSessionData, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	dialer := &progressRecordingDialer{Network: t.network}
	config, err := t.newConfig(ctx, dialer, user, password)
	if err != nil {
		return sqlSessionData{}, err
	}

	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return t.describeFailedLogin(ctx, dialer, err)
	}
	defer func() {
		// Cancel the context first.
		// Otherwise the pgconn library takes a long time to close a connection after an error.
		cancel()
		<-conn.CleanupDone()
	}()
	defer conn.Close(ctx)

	results, err := runReadOnly(ctx, conn, serverStateQuery)
	if err != nil {
		return sqlSessionData{}, err
	}
	data, err := parseServerState(results)
	if err != nil {
		return sqlSessionData{}, err
	}

	if data.Version >= minCollationTrackingVersion {
		data.Collations = queryCollations(ctx, conn)
	}
	data.Work = queryWork(ctx, conn, data.Version)
	return data, nil
}

// describeFailedLogin converts an error of pgconn.ConnectConfig into the probe's data or error.
func (t loginTransport) describeFailedLogin(
	ctx context.Context, dialer *progressRecordingDialer, err error,
) (sqlSessionData, error) {
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok {
		refusal := loginRefusal{Code: pgErr.Code, Message: checks.TruncateErrorDetail(pgErr.Message)}
		return sqlSessionData{Refusal: refusal}, nil
	}

	err = withoutConnectionSettings(err)
	if !dialer.accepted.Load() {
		contact, err := peer.ClassifyDialError(ctx, err)
		return sqlSessionData{Contact: contact}, err
	}
	if ctx.Err() != nil {
		return sqlSessionData{}, ctx.Err()
	}

	if t.tlsConfig != nil {
		return sqlSessionData{UnverifiedReason: checks.TruncateErrorDetail(err.Error())}, nil
	}
	return sqlSessionData{}, err
}

// withoutConnectionSettings returns the cause of an error of pgconn.ConnectConfig. The outer errors contain the user name, which
// must not be recorded, and placeholderAddress.
func withoutConnectionSettings(err error) error {
	for strings.Contains(err.Error(), placeholderAddress) {
		cause := errors.Unwrap(err)
		if joined, ok := err.(interface{ Unwrap() []error }); ok {
			cause = joined.Unwrap()[0]
		}
		if cause == nil {
			break
		}
		err = cause
	}
	return err
}

// newConfig returns a connection configuration that depends only on its arguments, and not on environment variables
// or the user's files.
func (t loginTransport) newConfig(
	ctx context.Context, network checks.Network, user, password string,
) (*pgconn.Config, error) {
	config, err := pgconn.ParseConfig(
		"host=localhost port=5432 user=x password=x dbname=x sslmode=disable connect_timeout=0 target_session_attrs=any")
	if err != nil {
		return nil, errors.New("one of the PG* environment variables is invalid")
	}

	config.User = user
	config.Password = password
	config.Database = maintenanceDatabase
	config.TLSConfig = t.tlsConfig
	config.Fallbacks = nil
	config.RuntimeParams = map[string]string{
		"application_name": "carbonio-check",
		// The search path keeps a superuser's session from calling functions that another user has created.
		"search_path": "pg_catalog",
		// The server does not notice that the probe has left while a query waits, so it needs its own time limits.
		"statement_timeout": "10s",
		"lock_timeout":      "2s",
	}
	config.RequireAuth = allowedAuthMethods
	if password == "" {
		config.RequireAuth = "none"
	}
	config.MaxProtocolMessageBodyLen = maxServerMessageBytes

	// The transport decides where the connection goes, so the host in the configuration is never used.
	config.LookupFunc = func(context.Context, string) ([]string, error) { return []string{"127.0.0.1"}, nil }
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		conn, err := network.Dial(ctx, t.protocol, t.address)
		if err != nil {
			return nil, err
		}

		// The limits are needed because pgconn keeps every row in memory, and may keep reading after an error.
		context.AfterFunc(ctx, func() { conn.Close() })
		return dial.Limit(conn, maxResponseBytes, fmt.Errorf("the response is larger than %d bytes", maxResponseBytes)), nil
	}
	return config, nil
}

// parseServerState decodes the results of serverStateQuery. It returns an error if they have an unexpected shape.
func parseServerState(results []*pgconn.Result) (sqlSessionData, error) {
	if len(results) != 3 {
		return sqlSessionData{}, errUnexpectedResults
	}
	state, databases, slots := results[0], results[1], results[2]
	hasExpectedColumns := hasColumnCount(state, 6) && hasColumnCount(databases, 2) && hasColumnCount(slots, 4)
	if !hasExpectedColumns || len(state.Rows) != 1 || len(slots.Rows) > maxResponseListLength {
		return sqlSessionData{}, errUnexpectedResults
	}

	stateRow := state.Rows[0]
	data := sqlSessionData{
		Version:             parseCount(stateRow[0]),
		InRecovery:          isTrue(stateRow[1]),
		ReadOnly:            string(stateRow[2]) == "on",
		MaxConnections:      parseCount(stateRow[3]),
		Connections:         parseCount(stateRow[4]),
		ReservedConnections: max(0, parseCount(stateRow[5])),
	}
	if data.Version <= 0 || data.MaxConnections <= 0 || data.Connections < 0 {
		return sqlSessionData{}, errUnexpectedResults
	}

	for _, row := range databases.Rows {
		data.Databases = append(data.Databases, databaseOwnership{Name: string(row[0]), Owner: string(row[1])})
	}
	for _, row := range slots.Rows {
		retained, _ := strconv.ParseInt(string(row[2]), 10, 64)
		data.Slots = append(data.Slots, replicationSlot{
			Name:          string(row[0]),
			Active:        isTrue(row[1]),
			RetainedBytes: retained,
			WALStatus:     string(row[3]),
		})
	}
	return data, nil
}
