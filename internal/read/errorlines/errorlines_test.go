package errorlines

import (
	"context"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
	"unicode"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
)

// hostWithJournal returns a host whose journalctl prints the journal, newest entry first.
func hostWithJournal(journal string, files fs.FS) checks.Host {
	entries := strings.SplitAfter(strings.ReplaceAll(journal, "\n ", "\x00"), "\n")
	slices.Reverse(entries)
	output := strings.ReplaceAll(strings.Join(entries, ""), "\x00", "\n ")

	return checks.Host{
		Files:   files,
		Machine: checkstest.FakeMachine{},
		Run:     func(context.Context, string, ...string) (string, error) { return output, nil },
	}
}

// Each case has a journal, perhaps a log that was last written at 10:00:30, and the expected lines.
func TestOfFailedRun(t *testing.T) {
	content, err := os.ReadFile("testdata/failures.txtar")
	require.NoError(t, err)
	parts := map[string]string{}
	for _, file := range txtar.Parse(content).Files {
		parts[file.Name] = string(file.Data)
	}

	for part, journal := range parts {
		name, isJournal := strings.CutSuffix(part, ": journal")
		if !isJournal {
			continue
		}

		t.Run(name, func(t *testing.T) {
			modified := time.Date(2026, 1, 2, 10, 0, 30, 0, time.UTC)
			host := hostWithJournal(journal, fstest.MapFS{
				"log":    {Data: []byte(parts[name+": log"]), ModTime: modified},
				"syslog": {Data: []byte(parts[name+": syslog"]), ModTime: modified},
			})
			source := Source{Unit: "a", Files: []programs.Log{{Path: "/log"}, {Path: "/syslog", Tag: "postfix"}}}

			lines, hasFailed := OfFailedRun(t.Context(), host, source)
			want, shouldHaveFailed := parts[name+": want"]
			assert.Equal(t, shouldHaveFailed, hasFailed)
			assert.Equal(t, strings.TrimSpace(want), strings.Join(lines, "\n"))
		})
	}
}

func TestRecentFatalOmitsOldAndLesserLines(t *testing.T) {
	now := time.Now()
	line := func(age time.Duration, text string) string {
		return now.UTC().Add(5*time.Hour-age).Format("2006/01/02 15:04:05 ") + text + "\n"
	}
	log := line(time.Hour, "[emerg] 9#9: old") +
		line(time.Minute, "[alert] 9#9: 200 worker_connections are not enough") +
		line(time.Minute, "[crit] 9#9: *3 SSL_do_handshake() failed (SSL: error:0A00006C), client: 203.0.113.5") +
		line(0, `[error] 9#9: *4 open() "/[emerg]" failed`)
	host := hostWithJournal("", fstest.MapFS{"log": {Data: []byte(log), ModTime: now}})

	assert.Equal(t, Lines{"[alert] 200 worker_connections are not enough"},
		RecentFatal(t.Context(), host, Source{Unit: "a", Files: []programs.Log{{Path: "/log"}}}, 15*time.Minute))
}

var cleanedLines = map[string]string{
	"fatal: no local interface found for 10.0.0.11":                     "fatal: no local interface found for 10.0.0.11",
	`LOG:  could not bind IPv6 address "2001:db8::11": Cannot assign`:   `LOG: could not bind IPv6 address "2001:db8::11": Cannot assign`,
	"FATAL: no entry for host 10.0.0.12, and none for 10.0.0.99":        "FATAL: no entry for host 10.0.0.12, and none for …",
	"fatal: lost connection from unknown[203.0.113.5]":                  "fatal: lost connection from …",
	"error: connection to us from 2001:db8::5 failed":                   "error: connection to us from … failed",
	"error: listener read tcp 10.0.0.12:80->203.0.113.5:4000: reset":    "error: listener read tcp … reset",
	"fatal: <ann@example.com>: lookup failed":                           "fatal: … lookup failed",
	"fatal: entry uid=ann,ou=people is bad":                             "fatal: entry … is bad",
	"postgresql@16-main.service: Watchdog timeout":                      "postgresql@16-main.service: Watchdog timeout",
	"SQLException: bad grammar [select a from b where c = 'ann']":       "SQLException: bad grammar …",
	"[ERROR] Duplicate entry 'ann' for key 'name'":                      "[ERROR] …",
	"DETAIL:  Key (name)=(ann) already exists.":                         "DETAIL: …",
	"error: cannot handle GET /home/ann/inbox HTTP/1.1":                 "error: cannot handle …",
	"error: https://a.example.com/b?token=c returned 500":               "error: https://a.example.com/b returned 500",
	`fatal: ldap.cf, line 3: missing '=': "bind_pw hunter two"`:         `fatal: ldap.cf, line 3: missing '=': "bind_pw …`,
	"\x1b[31m12:00:01.5 [main] ERROR a.B - no\adatabase\x1b[0m":         "ERROR a.B - no database",
	"2026-01-02 10:00:00,642 FATAL [qtp-1] [name=ann;] system - halted": "FATAL system - halted",
	"2026-01-02  9:00:00 0 [ERROR] InnoDB: Unable to lock ./ibdata1":    "[ERROR] InnoDB: Unable to lock ./ibdata1",
	"Fri Jan  2 10:00:00 2026 -> ERROR: Malformed database":             "ERROR: Malformed database",

	`2026/01/02 10:00:00 [error] 9#9: *5 connect() failed (111: Connection refused) while connecting to upstream, ` +
		`client: 203.0.113.5, server: , request: "GET /a HTTP/1.1", upstream: "http://10.0.0.40:8080/a", host: "b"`: "[error] " +
		"connect() failed (111: Connection refused) while connecting to upstream, upstream 10.0.0.40:8080",
}

func TestClean(t *testing.T) {
	for line, want := range cleanedLines {
		assert.Equal(t, want, clean(line, []netip.Addr{netip.MustParseAddr("10.0.0.12")}))
	}
}

func TestBusyPorts(t *testing.T) {
	assert.Equal(t, []int{25, 443, 8300}, Lines{
		"fatal: bind 0.0.0.0 port 25: Address already in use",
		"[emerg] bind() to 0.0.0.0:443 failed (98: Address already in use)",
		"listen tcp 10.0.0.11:8300: bind: address already in use",
		"listen tcp 10.0.0.11:8301: bind: cannot assign requested address",
	}.BusyPorts())
}

// FuzzOfFailedRun checks that no text around them lets a mail address, a client's address or a request through.
func FuzzOfFailedRun(f *testing.F) {
	for line := range cleanedLines {
		f.Add(line, "")
	}

	f.Fuzz(func(t *testing.T, before, after string) {
		const prefix = "2026-01-02T10:00:00+0000 mail "
		if strings.Contains(before+after, "planted") || strings.Contains(before+after, "198.51.100.77") {
			return
		}

		for _, data := range []string{"planted@example.com", "from 198.51.100.77", "GET /planted", "DELETE FROM planted"} {
			text := before + " " + data + " " + after
			journal := prefix + "systemd[1]: Starting a.service...\n" + prefix + "a[2]: " + text + "\n" +
				prefix + "systemd[1]: a.service: Failed with result 'exit-code'.\n"
			host := hostWithJournal(journal, fstest.MapFS{"log": {Data: []byte(text), ModTime: time.Now()}})

			lines, _ := OfFailedRun(t.Context(), host, Source{Unit: "a", Files: []programs.Log{{Path: "/log"}}})
			assert.LessOrEqual(t, len(lines), maxLines)
			for _, line := range lines {
				assert.NotContains(t, line, "planted")
				assert.NotContains(t, line, "198.51.100.77")
				assert.LessOrEqual(t, len(line), maxLineBytes+1+len(omission))
				assert.False(t, strings.ContainsFunc(line, unicode.IsControl), "%q", line)
			}
		}
	})
}
