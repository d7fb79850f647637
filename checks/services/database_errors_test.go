package services

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
)

func TestRepeatedErrorsOfMariaDB(t *testing.T) {
	damaged := carbonio.Output("mariadb/log-damaged-table")
	find := func(log string) []logSignatureMatch {
		return findRepeatedErrors(t.Context(), checks.Host{Machine: checkstest.FakeMachine{}}, log)
	}

	matches := find(damaged + "2026-12-31 10:29:25 7 [ERROR] mariadbd: Cannot store 'a private subject'\n")
	require.Len(t, matches, 1)
	assert.Equal(t, 5, matches[0].Count)
	assert.Contains(t, matches[0].ErrorLines[1], "Table `mboxgroup2`.`mail_item` is corrupted")
	assert.Equal(t, "[ERROR] mariadbd: Cannot store …", matches[0].ErrorLines[2])

	assert.Empty(t, find(damaged+carbonio.Output("mariadb/log-recovery")), "it has started since")
	assert.Empty(t, find(carbonio.Output("mariadb/log-damaged-table", ":23 ", ":22 ", ":24 ", ":22 ")), "one burst")
	assert.Empty(t, find(strings.ReplaceAll(damaged, "[ERROR]", "[Warning]")))
	assert.Empty(t, find(strings.ReplaceAll(damaged, "\n", " (errno: 28)\n")), "a full disk has its own warning")
}
