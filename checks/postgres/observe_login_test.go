package postgres

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// A sessionScript plays the server's side of one connection, after the startup message.
type sessionScript func(b *pgproto3.Backend, conn net.Conn)

// serveScript starts a fake PostgreSQL without TLS that follows the script, and returns its address.
func serveScript(t *testing.T, play sessionScript) string {
	t.Helper()
	return checkstest.Serve(t, func(conn net.Conn) { handleConnection(conn, play) })
}

func handleConnection(conn net.Conn, play sessionScript) {
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
	b := pgproto3.NewBackend(conn, conn)
	first, err := b.ReceiveStartupMessage()
	if _, ssl := first.(*pgproto3.SSLRequest); ssl {
		_, _ = conn.Write([]byte("N"))
		return
	}
	if _, start := first.(*pgproto3.StartupMessage); err != nil || !start {
		return
	}
	play(b, conn)
}

func observeLoginAt(t *testing.T, ctx context.Context, address string) (sqlSessionData, error) {
	t.Helper()
	host := checks.Host{Network: checkstest.FakeNetwork{}, Secret: func(platform.SecretRef) (string, error) { return "hunter2", nil }}
	return observeLogin(ctx, host, checks.Target[loginParams]{
		Name: "svc1.example.com", Node: "svc1.example.com", Address: address,
		Ask: loginParams{Login: platform.Login{User: "carbonio_adm", Password: platform.SecretRef{Env: "PASSWORD"}}, Unverified: true},
	})
}

// serveHealthySession accepts the login and answers the probe's two queries.
func serveHealthySession(b *pgproto3.Backend) {
	b.Send(&pgproto3.AuthenticationOk{})
	b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	_ = b.Flush()
	replyToQuery(b, [][][]string{
		{{"160004", "f", "on", "500", "61"}},
		{{"core", "core"}, {"ha", "carbonio_adm"}},
		{{"svc2_example_com", "t", "0", "reserved"}, {"old", "f", "3221225472", "extended"}},
	})
	replyToQuery(b, [][][]string{{{"core", "2.31", "2.35"}}})
	_, _ = b.Receive() // The client ends with a Terminate message.
}

// replyToQuery reads one query and sends the result sets.
func replyToQuery(b *pgproto3.Backend, results [][][]string) {
	if _, err := b.Receive(); err != nil {
		return
	}

	row := func(values ...string) {
		d := &pgproto3.DataRow{}
		for _, v := range values {
			d.Values = append(d.Values, []byte(v))
		}
		b.Send(d)
	}

	for _, rows := range results {
		columns := &pgproto3.RowDescription{}
		for range rows[0] {
			columns.Fields = append(columns.Fields, pgproto3.FieldDescription{Name: []byte("a")})
		}
		b.Send(columns)
		for _, values := range rows {
			row(values...)
		}
		b.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT")})
	}

	b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	_ = b.Flush()
}

func TestObserveSQL(t *testing.T) {
	got, err := observeLoginAt(t, timeoutContext(t, time.Minute), serveScript(t, func(b *pgproto3.Backend, _ net.Conn) { serveHealthySession(b) }))
	require.NoError(t, err)
	require.Equal(t, sqlSessionData{
		Version: 160004, ReadOnly: true, MaxConnections: 500, Connections: 61,
		Databases:  []databaseOwnership{{"core", "core"}, {"ha", "carbonio_adm"}},
		Slots:      []replicationSlot{{"svc2_example_com", true, 0, "reserved"}, {"old", false, 3 << 30, "extended"}},
		Collations: &collationData{Mismatches: []collationMismatch{{"core", "2.31", "2.35"}}},
	}, got)
}

func TestObserveSQLBadly(t *testing.T) {
	ctx := withManualDeadline(t.Context())

	for name, c := range map[string]struct {
		play sessionScript
		want string
	}{
		"cleartext password": {func(b *pgproto3.Backend, conn net.Conn) {
			b.Send(&pgproto3.AuthenticationCleartextPassword{})
			_ = b.Flush()
			got := make([]byte, 100)
			n, _ := conn.Read(got)
			if strings.Contains(string(got[:n]), "hunter2") {
				panic("the password was handed to whoever listens")
			}
		}, "require_auth"},
		"message of 1 GiB": {func(_ *pgproto3.Backend, conn net.Conn) { _, _ = conn.Write([]byte{'R', 0x40, 0, 0, 0, 0}) }, "expected at most 65536"},
		"no PostgreSQL": {func(_ *pgproto3.Backend, conn net.Conn) {
			_, _ = conn.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"))
		}, ""},
		"rows without end": {func(b *pgproto3.Backend, _ net.Conn) {
			b.Send(&pgproto3.AuthenticationOk{})
			b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
			b.Send(&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{Name: []byte("a")}}})
			for b.Flush() == nil {
				b.Send(&pgproto3.DataRow{Values: [][]byte{make([]byte, 10000)}})
			}
		}, "the response is larger than 1048576 bytes"},
		"silence": {func(_ *pgproto3.Backend, conn net.Conn) {
			ctx.expire()
			_, _ = conn.Read(make([]byte, 1))
		}, "deadline"},
		"silence after the question": {func(b *pgproto3.Backend, conn net.Conn) {
			b.Send(&pgproto3.AuthenticationOk{})
			b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
			_ = b.Flush()
			_, _ = b.Receive()
			ctx.expire()
			_, _ = conn.Read(make([]byte, 1))
		}, "deadline"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx = withManualDeadline(t.Context())
			_, err := observeLoginAt(t, ctx, serveScript(t, c.play))
			require.ErrorContains(t, err, c.want)
			require.NotContains(t, err.Error(), "hunter2")
		})
	}
}
