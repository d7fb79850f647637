package services

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
)

const (
	mailboxWarning = "2026-01-02 10:00:00,642 WARN  [LmtpServer-1] [name=ann@example.com;] lmtp - "
	mailboxInfo    = "2026-01-02 10:00:00,642 INFO  [LmtpServer-1] [name=ann@example.com;] lmtp - "
	heapError      = "java.lang.OutOfMemoryError: Java heap space"
	stackFrame     = "\n\tat a.B.c(B.java:1)\n"
)

// asJournal returns the text as "journalctl -o short-iso" prints it.
func asJournal(text string) string {
	const prefix = "2026-01-02T10:00:00+0000 svc1 java[812]: "
	return prefix + strings.ReplaceAll(strings.ReplaceAll(text, "\t", "        "), "\n", "\n"+prefix)
}

func TestOnlyAServicesOwnErrorsCountAsExhaustion(t *testing.T) {
	mailbox, output := logSource{File: programs.MailboxLog}, logSource{File: programs.MailboxOutput}
	mariaDB, nginx := logSource{File: programs.MariaDBLog}, logSource{File: "/opt/zextras/log/nginx.log"}
	postgres, kafka := logSource{File: ubuntuPostgresLogPath}, logSource{Unit: programs.Kafka.Unit}
	consul, slapd := logSource{Unit: programs.Consul.Unit}, logSource{Unit: programs.LDAP.Unit}

	for _, test := range []struct {
		source logSource
		text   string
		want   resource
	}{
		{mailbox, mailboxWarning + "failed\n" + heapError, heapResource},
		{mailbox, mailboxWarning + heapError, heapResource},
		{mailbox, mailboxWarning + "failed\na.b.ServiceException: x\nCode:y" + stackFrame + "Caused by: java.io.IOException: No space left on device", diskSpaceResource},
		{mailbox, mailboxWarning + "failed\njava.io.FileNotFoundException: /a (Too many open files)", openFilesResource},
		{mailbox, mailboxWarning + "bad subject: " + heapError, ""},
		{mailbox, mailboxInfo + "subject=\n" + heapError + stackFrame, ""},
		{mailbox, mailboxInfo + "subject=\nException in thread \"main\" " + heapError, ""},
		{mailbox, mailboxWarning + "failed\njava.io.IOException: 452 No space left on device", ""},
		{mailbox, mailboxWarning + "failed\norg.postgresql.util.PSQLException: could not extend: No space left on device", ""},
		{mailbox, mailboxWarning + "failed\njava.io.FileNotFoundException: /(Too many open files) (No such file or directory)", ""},
		{mailbox, mailboxWarning + "failed\njava.lang.OutOfMemoryError: Requested array size exceeds VM limit", ""},

		{output, `Exception in thread "main" ` + heapError + stackFrame, heapResource},
		{output, "\n" + jvmGaveUpPrefix + " in thread \"main\"\n", heapResource},
		{output, `Exception in thread "main" ` + heapError + stackFrame + "WARNING: a later start\n", ""},

		{kafka, asJournal("[2026-01-02 10:00:00,1] ERROR Error while appending (kafka.server.LogDirFailureChannel)\njava.io.IOException: No space left on device" + stackFrame), diskSpaceResource},
		{kafka, asJournal("[2026-01-02 10:00:00,1] INFO Started (kafka.Kafka)\nTerminating due to " + heapError), heapResource},
		{kafka, asJournal("[2026-01-02 10:00:00,1] WARN Client " + heapError + " left (kafka.Kafka)"), ""},

		{mariaDB, `2026-01-02  9:00:00 7 [Warning] mariadbd: Disk is full writing './a.MAI' (Errcode: 28 "No space left on device").`, diskSpaceResource},
		{mariaDB, `2026-01-02  9:00:00 7 [ERROR] InnoDB: preallocating 65536 bytes for file ./a.ibd failed with error 28`, diskSpaceResource},
		{mariaDB, `2026-01-02  9:00:00 0 [ERROR] Error in accept: Too many open files`, openFilesResource},
		{mariaDB, `2026-01-02  9:00:00 7 [Warning] Access denied for user 'a' (errno: 28) 'b'@'localhost'`, ""},

		{nginx, `2026/01/02 10:00:00 [crit] 9#0: accept4() failed (24: Too many open files)`, openFilesResource},
		{nginx, `2026/01/02 10:00:00 [crit] 9#0: *5 pwrite() "/tmp/1" failed (28: No space left on device), client: 10.0.0.9`, diskSpaceResource},
		{nginx, `2026/01/02 10:00:00 [error] 9#0: *5 open() "/a" failed (24: Too many open files)" failed (2: No such file or directory)`, ""},

		{postgres, `2026-01-02 10:00:00.1 UTC [9] a@b ERROR:  could not extend file "base/1/2": No space left on device`, diskSpaceResource},
		{postgres, `2026-01-02 10:00:00.1 UTC [9] a@b STATEMENT:  -- ERROR:  could not a: No space left on device`, ""},

		{consul, asJournal(`2026-01-02T10:00:00.1Z [ERROR] agent.server.raft: failed to commit logs: error="write /a/raft.db: no space left on device"`), diskSpaceResource},
		{consul, asJournal(`2026-01-02T10:00:00.1Z [ERROR] agent.client: RPC failed: error="rpc error making call: write /a: no space left on device"`), ""},

		{slapd, asJournal(`daemon: accept(7) failed errno=24 (Too many open files)`), openFilesResource},
		{slapd, asJournal(`conn=1 op=1 SRCH filter="(cn=daemon: failed Too many open files)"`), ""},
		{logSource{Unit: programs.Patroni.Unit}, asJournal(`OSError: [Errno 28] No space left on device`), diskSpaceResource},
	} {
		var got resource
		for _, match := range findExhaustedResources(test.text, test.source) {
			got += resource(match.Pattern)
			assert.NotContains(t, match.LastLine, "example.com")
		}
		assert.Equal(t, test.want, got, test.text)
	}
}

func TestOldErrorsAreNoExhaustion(t *testing.T) {
	for age, want := range map[time.Duration]int{time.Minute: 1, 2 * time.Hour: 0} {
		at := time.Now().Add(-age)
		for name, text := range map[string]string{
			programs.MailboxOutput:       heapError,
			programs.MailboxLog:          at.Format(logTimeLayout) + mailboxWarning[len(logTimeLayout):] + heapError,
			"/opt/zextras/log/nginx.log": at.Format("2006/01/02 15:04:05") + " [crit] 9#0: accept4() failed (24: Too many open files)",
		} {
			host := checks.Host{Files: fstest.MapFS{name[1:]: {Data: []byte(text), ModTime: at}}}

			matches, err := observeLog(t.Context(), host, checks.Target[logSource]{Ask: logSource{File: name}})
			require.NoError(t, err)
			assert.Len(t, matches, want, "%s, %s ago", name, age)
		}
	}

	const oneDigitHour = "2026-01-02  9:00:00 0 [ERROR] Aborting\n" // This is how MariaDB writes the time.
	stamp, _, _ := cutLogStamp(oneDigitHour, time.Now())
	assert.Equal(t, time.Date(2026, 1, 2, 9, 0, 0, 0, time.UTC), stamp.Time)
}

func TestErrorBeforeARotationCounts(t *testing.T) {
	at := time.Now().Add(-5 * time.Minute)
	failure := &fstest.MapFile{Data: []byte(at.Format(logTimeLayout) + mailboxWarning[len(logTimeLayout):] + heapError), ModTime: at}
	host := checks.Host{Files: fstest.MapFS{programs.MailboxLog[1:] + ".2026-01-01": failure, programs.MailboxLog[1:]: {ModTime: time.Now()}}}

	matches, err := observeLog(t.Context(), host, checks.Target[logSource]{Ask: logSource{File: programs.MailboxLog}})
	require.NoError(t, err)
	assert.Len(t, matches, 1)
}

func TestServiceLogMayHaveAnotherZone(t *testing.T) {
	for _, offset := range []time.Duration{-5 * time.Hour, 330 * time.Minute} {
		line := func(age time.Duration, text string) string {
			return time.Now().UTC().Add(offset-age).Format("2006/01/02 15:04:05") + " [crit] 9#0: " + text + "\n"
		}

		for age, want := range map[time.Duration]int{30 * time.Minute: 1, 2 * time.Hour: 0} {
			text := line(age, "accept4() failed (24: Too many open files)") + line(0, "exiting")
			host := checks.Host{Files: fstest.MapFS{"opt/zextras/log/nginx.log": {Data: []byte(text), ModTime: time.Now()}}}

			matches, err := observeLog(t.Context(), host, checks.Target[logSource]{Ask: logSource{File: "/opt/zextras/log/nginx.log"}})
			require.NoError(t, err)
			assert.Len(t, matches, want, "%s ago at %s", age, offset)
		}
	}
}

func FuzzLogErrors(f *testing.F) {
	f.Add(mailboxWarning + "failed\n" + heapError + stackFrame)
	f.Add("rabbitmq_alarms_memory_used_watermark 1\n")
	f.Fuzz(func(_ *testing.T, text string) {
		parseBrokerMetrics(text)
		for _, log := range serviceLogs {
			log.findErrors(text)
		}
	})
}
