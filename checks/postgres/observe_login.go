package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// A server is what PostgreSQL on one node reports itself.
type server struct {
	// Contact is how the attempt to connect ended where it failed, Insecure why the
	// login was not sent, Refusal how it was answered; the rest is empty then.
	Contact  peer.Contact `json:"contact,omitzero"`
	Insecure string       `json:"insecure,omitempty"`
	Refusal  refusal      `json:"refusal,omitzero"`

	Version     int         `json:"version,omitempty"` // 160004
	Recovery    bool        `json:"recovery,omitempty"`
	ReadOnly    bool        `json:"read_only,omitempty"`   // for everybody, by default_transaction_read_only
	Limit       int         `json:"limit,omitempty"`       // max_connections
	Connections int         `json:"connections,omitempty"` // those in use
	Databases   []database  `json:"databases,omitempty"`
	Slots       []slot      `json:"slots,omitempty"`
	Collations  *collations `json:"collations,omitempty"`
}

// A refusal is an error that the server itself reported: a code of
// https://www.postgresql.org/docs/16/errcodes-appendix.html, and its words.
type refusal struct {
	Code  string `json:"code"`
	Words string `json:"words,omitempty"`
}

// The codes that are told apart.
const (
	tooMany    = "53300"
	startingUp = "57P03"
	notAllowed = "28000" // whoever it is: by pg_hba.conf, or as another user of the operating system
)

// denied says whether the user or the password was not accepted.
func (r refusal) denied() bool { return strings.HasPrefix(r.Code, "28") }

type database struct {
	Name  string `json:"name"`
	Owner string `json:"owner"`
}

// A slot keeps WAL for one replica.
type slot struct {
	Name   string `json:"name"`
	Active bool   `json:"active,omitempty"`
	Kept   int64  `json:"kept,omitempty"`   // bytes
	Status string `json:"status,omitempty"` // "reserved", "extended", "unreserved", "lost"; not before PostgreSQL 13
}

// question is everything that is asked, in one round trip. A setting of our own user
// is nobody else's; wal_status is not in every version. Without pg_read_all_stats the
// backend_type of others' sessions is null, but their database and user are not.
const question = `SELECT current_setting('server_version_num'), pg_is_in_recovery(),
 coalesce((SELECT setting FROM pg_settings WHERE name = 'default_transaction_read_only' AND source NOT IN ('user', 'database', 'database user')), 'off'),
 current_setting('max_connections'), (SELECT count(*) FROM pg_stat_activity WHERE coalesce(backend_type = 'client backend', datid IS NOT NULL AND usesysid IS NOT NULL));
SELECT datname, pg_get_userbyid(datdba) FROM pg_database WHERE NOT datistemplate ORDER BY datname;
SELECT slot_name, active, coalesce(pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn() ELSE pg_current_wal_lsn() END, restart_lsn), 0)::bigint,
 coalesce(to_jsonb(s)->>'wal_status', '') FROM pg_replication_slots s ORDER BY slot_name LIMIT 100`

const (
	// everywhere is a database that every server has.
	everywhere = "postgres"
	// methods are the ways to log in that do not reveal the password to whoever
	// listens: all but "password", which sends it in the clear.
	methods = "none,md5,scram-sha-256"
	// maxMessage bounds a single message of the server, in bytes.
	maxMessage = 1 << 16
)

func observeLogin(ctx context.Context, host checks.Host, t checks.Target[ask]) (server, error) {
	if t.Address == "" {
		return server{}, checks.ErrNoAddress
	}
	password, err := host.Secret(t.Ask.Password)
	if err != nil {
		return server{}, fmt.Errorf("password: %w", err)
	}
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()
	var s server
	for _, w := range ways(host, t) {
		network := host.Network
		if w.socket != "" {
			network = peer.LocalServiceNetwork(host, "postgres")
		}
		s, err = w.logIn(ctx, &dialer{Network: network}, t, password)
		elsewhere := w.socket != "" && (err != nil || s.Contact.State != "" || s.Refusal.Code == notAllowed) // a refused password is not tried again
		if ctx.Err() != nil || s.Insecure == "" && !elsewhere {
			break
		}
	}
	return s, err
}

// A way is what a login goes over.
type way struct {
	socket string
	tls    *tls.Config // nil: none
	last   bool        // there is no other one, if this fails
}

// ways are those that the login may go over, the best first: md5 and even SCRAM tell
// whoever answers enough to try passwords, so he has to prove who he is.
func ways(host checks.Host, t checks.Target[ask]) []way {
	var out []way
	if t.Ask.Socket != "" {
		out = append(out, way{socket: t.Ask.Socket, last: true})
	}
	roots, _ := peer.TrustedRoots(host)
	out = append(out, way{tls: &tls.Config{RootCAs: roots, ServerName: t.Node}})
	if t.Ask.Unverified {
		out = append(out, way{tls: &tls.Config{InsecureSkipVerify: true}}, way{last: true}) //nolint:gosec // the administrator allows it
	}
	return out
}

func (w way) logIn(ctx context.Context, network *dialer, t checks.Target[ask], password string) (server, error) {
	conf, err := w.configure(ctx, network, t, password)
	if err != nil {
		return server{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, err := pgconn.ConnectConfig(ctx, conf)
	said, answered := errors.AsType[*pgconn.PgError](err)
	switch {
	case err == nil:
	case answered:
		return server{Refusal: refusal{said.Code, checks.TruncateDetail(said.Message)}}, nil
	case !network.accepted.Load():
		contact, err := peer.ClassifyDialError(ctx, err)
		return server{Contact: contact}, err
	case ctx.Err() != nil:
		return server{}, ctx.Err()
	case !w.last:
		return server{Insecure: checks.TruncateDetail(errors.Unwrap(err).Error())}, nil
	default:
		return server{}, errors.Unwrap(err) // without the user's name
	}
	defer func() { cancel(); <-conn.CleanupDone() }() // after an error it would take long
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, question).ReadAll()
	if err != nil {
		return server{}, cmp.Or(ctx.Err(), err)
	}
	s, err := read(results)
	if s.Version >= recordsCollation {
		s.Collations = readCollations(ctx, conn)
	}
	return s, err
}

// readCollations asks by itself: older versions lack the function, and it fails for a missing locale.
func readCollations(ctx context.Context, conn *pgconn.PgConn) *collations {
	results, err := conn.Exec(ctx, mismatched).ReadAll()
	if err == nil && (len(results) != 1 || len(results[0].Rows) > maxListed || slices.ContainsFunc(results[0].Rows, func(row [][]byte) bool { return len(row) != 3 })) {
		err = errors.New("the results are not those of the query")
	}
	if err != nil {
		return &collations{Unseen: checks.ClassifyError(err)}
	}
	c := &collations{}
	for _, row := range results[0].Rows {
		c.Mismatches = append(c.Mismatches, mismatch{string(row[0]), string(row[1]), string(row[2])})
	}
	return c
}

// configure makes a configuration that depends on nothing but its arguments: not on
// the environment, nor on files of the user.
func (w way) configure(ctx context.Context, network checks.Network, t checks.Target[ask], password string) (*pgconn.Config, error) {
	server, err := netip.ParseAddrPort(t.Address)
	if err != nil {
		return nil, err
	}
	conf, err := pgconn.ParseConfig("host=localhost user=x password=x dbname=x sslmode=disable connect_timeout=0 target_session_attrs=any")
	if err != nil {
		return nil, errors.New("the PG… variables of the environment cannot be used")
	}
	conf.Host, conf.Port = server.Addr().String(), server.Port()
	conf.User, conf.Password, conf.Database = t.Ask.User, password, everywhere
	conf.TLSConfig, conf.Fallbacks = w.tls, nil
	conf.RuntimeParams = map[string]string{"application_name": "carbonio-check"}
	conf.RequireAuth = methods
	conf.MaxProtocolMessageBodyLen = maxMessage
	conf.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	conf.DialFunc = func(_ context.Context, protocol, address string) (net.Conn, error) {
		if w.socket != "" {
			protocol, address = "unix", w.socket
		}
		conn, err := network.Dial(ctx, protocol, address)
		if err != nil {
			return nil, err
		}
		return &bounded{conn, maxBody, context.AfterFunc(ctx, func() { conn.Close() })}, nil
	}
	return conf, nil
}

// A bounded connection ends with its context, and after maxBody bytes: pgconn keeps
// every row, and may continue in the background after an error.
type bounded struct {
	net.Conn
	left int
	stop func() bool
}

func (b *bounded) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, fmt.Errorf("the response is larger than %d bytes", maxBody)
	}
	n, err := b.Conn.Read(p[:min(len(p), b.left)])
	b.left -= n
	return n, err
}

func (b *bounded) Close() error {
	b.stop()
	return b.Conn.Close()
}

// read decodes the results, and assumes nothing of their shape.
func read(results []*pgconn.Result) (server, error) {
	unexpected := errors.New("the results are not those of the query")
	for i, columns := range []int{5, 2, 4} {
		if len(results) != 3 || slices.ContainsFunc(results[i].Rows, func(row [][]byte) bool { return len(row) != columns }) {
			return server{}, unexpected
		}
	}
	if len(results[0].Rows) != 1 || len(results[2].Rows) > maxListed {
		return server{}, unexpected
	}
	one := results[0].Rows[0]
	whole := func(text []byte) int {
		n, err := strconv.Atoi(string(text))
		if err != nil || n < 0 {
			return -1
		}
		return n
	}
	s := server{
		Version: whole(one[0]), Recovery: string(one[1]) == "t", ReadOnly: string(one[2]) == "on",
		Limit: whole(one[3]), Connections: whole(one[4]),
	}
	if min(s.Version, s.Limit) <= 0 || s.Connections < 0 {
		return server{}, unexpected
	}
	for _, row := range results[1].Rows {
		s.Databases = append(s.Databases, database{string(row[0]), string(row[1])})
	}
	for _, row := range results[2].Rows {
		kept, _ := strconv.ParseInt(string(row[2]), 10, 64)
		s.Slots = append(s.Slots, slot{string(row[0]), string(row[1]) == "t", kept, string(row[3])})
	}
	return s, nil
}
