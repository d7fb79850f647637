package postgres

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"carbonio-check/internal/x/xslices"
)

// readOnlyPrefix makes the transaction of the statements that follow it read-only. The session does not set
// default_transaction_read_only instead, because that would hide the server's own value.
const readOnlyPrefix = "SET TRANSACTION READ ONLY; "

var errUnexpectedResults = errors.New("the server returned unexpected results for the query")

// runReadOnly runs the statements in one read-only transaction, and returns their results.
func runReadOnly(ctx context.Context, conn *pgconn.PgConn, statements string) ([]*pgconn.Result, error) {
	results, err := conn.Exec(ctx, readOnlyPrefix+statements).ReadAll()
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	if len(results) == 0 {
		return nil, errUnexpectedResults
	}
	return results[1:], nil
}

// queryRows runs one query, and returns its rows if each has the given number of columns.
func queryRows(ctx context.Context, conn *pgconn.PgConn, query string, columns int) ([][][]byte, error) {
	results, err := runReadOnly(ctx, conn, query)
	if err != nil {
		return nil, err
	}
	if len(results) != 1 || len(results[0].Rows) > maxResponseListLength || !hasColumnCount(results[0], columns) {
		return nil, errUnexpectedResults
	}
	return results[0].Rows, nil
}

// queryOneRow is like queryRows, for a query that returns exactly one row.
func queryOneRow(ctx context.Context, conn *pgconn.PgConn, query string, columns int) ([][]byte, error) {
	rows, err := queryRows(ctx, conn, query, columns)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 {
		return nil, errUnexpectedResults
	}
	return rows[0], nil
}

// hasColumnCount reports whether every row of the result has the given number of columns.
func hasColumnCount(result *pgconn.Result, columns int) bool {
	return xslices.All(result.Rows, func(row [][]byte) bool { return len(row) == columns })
}

// parseCount returns the non-negative integer in text, or -1 if text is anything else.
func parseCount(text []byte) int {
	n, err := strconv.Atoi(string(text))
	if err != nil || n < 0 {
		return -1
	}
	return n
}

// isTrue reports whether text is PostgreSQL's boolean true.
func isTrue(text []byte) bool { return string(text) == "t" }
