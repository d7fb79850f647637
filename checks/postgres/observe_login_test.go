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
func serveScript(t *testing.T, script sessionScript) string {
	t.Helper()
	return checkstest.Serve(t, func(conn net.Conn) { handleConnection(conn, script) })
}

func handleConnection(conn net.Conn, script sessionScript) {
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
	backend := pgproto3.NewBackend(conn, conn)
	first, err := backend.ReceiveStartupMessage()

	if _, ssl := first.(*pgproto3.SSLRequest); ssl {
		_, _ = conn.Write([]byte("N"))
		return
	}

	if _, start := first.(*pgproto3.StartupMessage); err != nil || !start {
		return
	}

	script(backend, conn)
}

func observeLoginAt(t *testing.T, ctx context.Context, address string) (sqlSessionData, error) {
	t.Helper()

	host := checks.Host{
		Network: checkstest.FakeNetwork{},
		Secret:  func(platform.SecretRef) (string, error) { return "hunter2", nil },
	}

	return observeLogin(ctx, host, checks.Target[loginParams]{
		Name:    "svc1.example.com",
		Node:    "svc1.example.com",
		Address: address,
		Ask: loginParams{
			Login:      platform.Login{User: "carbonio_adm", Password: platform.SecretRef{Env: "PASSWORD"}},
			Unverified: true,
		},
	})
}

// serveHealthySession accepts the login and answers the probe's queries.
func serveHealthySession(backend *pgproto3.Backend) {
	backend.Send(&pgproto3.AuthenticationOk{})
	backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	_ = backend.Flush()

	replyToQuery(backend, [][][]string{
		{{"160004", "f", "on", "500", "61", "3"}},
		{{"core", "core"}, {"ha", "carbonio_adm"}},
		{{"svc2_example_com", "t", "0", "reserved"}, {"old", "f", "3221225472", "extended"}},
	})

	replyToQuery(backend, [][][]string{{{"core", "2.31", "2.35"}}})
	replyToQuery(backend, [][][]string{{{"core", "900", "7", "t", "f"}, {"ha", "-2", "0", "", "f"}}})
	replyToQuery(backend, [][][]string{{{"t"}}})
	replyToQuery(backend, [][][]string{{{"t", "2", "33554432", "1000", ""}}})
	replyToQuery(backend, [][][]string{{{"40", "310", "77", "core", "core", "idle in transaction"}}})
	replyToQuery(backend, [][][]string{{{"1", "2", "3", "4", "5"}}})
	replyToQuery(backend, [][][]string{{{"svc2.example.com", "130"}}})
	replyToQuery(backend, [][][]string{{{"role", "core", "5", "6"}, {"database", "template0", "0", "0"}}})
	_, _ = backend.Receive() // The client ends with a Terminate message.
}

// replyToQuery reads one query and sends the result sets. It ignores a query that is not read-only.
func replyToQuery(backend *pgproto3.Backend, results [][][]string) {
	message, _ := backend.Receive()
	if query, ok := message.(*pgproto3.Query); !ok || !strings.HasPrefix(query.String, "SET TRANSACTION READ ONLY;") {
		return
	}
	backend.Send(&pgproto3.CommandComplete{CommandTag: []byte("SET")})

	row := func(values ...string) {
		dataRow := &pgproto3.DataRow{}
		for _, v := range values {
			dataRow.Values = append(dataRow.Values, []byte(v))
		}
		backend.Send(dataRow)
	}

	for _, rows := range results {
		columns := &pgproto3.RowDescription{}
		for range rows[0] {
			columns.Fields = append(columns.Fields, pgproto3.FieldDescription{Name: []byte("a")})
		}

		backend.Send(columns)
		for _, values := range rows {
			row(values...)
		}

		backend.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT")})
	}

	backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	_ = backend.Flush()
}

func TestObserveSQL(t *testing.T) {
	got, err := observeLoginAt(t, timeoutContext(t, time.Minute),
		serveScript(t, func(b *pgproto3.Backend, _ net.Conn) { serveHealthySession(b) }))
	require.NoError(t, err)
	require.Equal(t, sqlSessionData{
		Version:             160004,
		ReadOnly:            true,
		MaxConnections:      500,
		ReservedConnections: 3,
		Connections:         61,
		Databases:           []databaseOwnership{{"core", "core"}, {"ha", "carbonio_adm"}},
		Slots: []replicationSlot{
			{Name: "svc2_example_com", Active: true, RetainedBytes: 0, WALStatus: "reserved"},
			{Name: "old", Active: false, RetainedBytes: 3 << 30, WALStatus: "extended"},
		},
		Collations: &collationData{Mismatches: []collationMismatch{{"core", "2.31", "2.35"}}},
		Work: &workData{
			Limits: limitData{Reached: []connectionLimit{{Kind: "role", Name: "core", Limit: 5, Sessions: 6}}},
			Replication: &replicationData{
				RequiredStandbys:    1,
				SynchronousStandbys: 2,
				WaitingCommits:      3,
				OldestCommitSeconds: 4,
				ApplyDelaySeconds:   5,
				ReplayLags:          []replayLag{{Name: "svc2.example.com", Seconds: 130}},
			},
			Writes: writesData{Databases: []databaseWriteState{
				{Name: "core", TransactionAge: 900, MultixactAge: 7, ReadOnly: true},
				{Name: "ha"},
			}},
			Archive: &archiveData{
				Enabled:           true,
				Failing:           true,
				WaitingSegments:   2,
				WaitingBytes:      32 << 20,
				OldestWaitSeconds: 1000,
				IdleSeconds:       -1,
			},
			Locks: &lockData{
				WaitingSessions:    40,
				LongestWaitSeconds: 310,
				Blocker:            blockingSession{PID: 77, User: "core", Database: "core", State: "idle in transaction"},
			},
		},
	}, got)
}

func TestObserveSQLBadly(t *testing.T) {
	ctx := withManualDeadline(t.Context())

	tests := map[string]struct {
		script sessionScript
		want   string
	}{
		"cleartext password": {
			script: func(b *pgproto3.Backend, conn net.Conn) {
				b.Send(&pgproto3.AuthenticationCleartextPassword{})
				_ = b.Flush()
				got := make([]byte, 100)
				n, _ := conn.Read(got)

				if strings.Contains(string(got[:n]), "hunter2") {
					panic("the password was handed to whoever listens")
				}
			},
			want: "require_auth",
		},
		"message of 1 GiB": {
			script: func(_ *pgproto3.Backend, conn net.Conn) { _, _ = conn.Write([]byte{'R', 0x40, 0, 0, 0, 0}) },
			want:   "expected at most 65536",
		},
		"no PostgreSQL": {
			script: func(_ *pgproto3.Backend, conn net.Conn) {
				_, _ = conn.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"))
			},
			want: "",
		},
		"rows without end": {
			script: func(backend *pgproto3.Backend, _ net.Conn) {
				backend.Send(&pgproto3.AuthenticationOk{})
				backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
				backend.Send(&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{Name: []byte("a")}}})
				for backend.Flush() == nil {
					backend.Send(&pgproto3.DataRow{Values: [][]byte{make([]byte, 10000)}})
				}
			},
			want: "the response is larger than 1048576 bytes",
		},
		"silence": {
			script: func(_ *pgproto3.Backend, conn net.Conn) {
				ctx.expire()
				_, _ = conn.Read(make([]byte, 1))
			},
			want: "deadline",
		},
		"silence after the question": {
			script: func(backend *pgproto3.Backend, conn net.Conn) {
				backend.Send(&pgproto3.AuthenticationOk{})
				backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
				_ = backend.Flush()
				_, _ = backend.Receive()
				ctx.expire()
				_, _ = conn.Read(make([]byte, 1))
			},
			want: "deadline",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			ctx = withManualDeadline(t.Context())
			_, err := observeLoginAt(t, ctx, serveScript(t, test.script))
			require.ErrorContains(t, err, test.want)
			require.NotContains(t, err.Error(), "hunter2")
		})
	}
}
