package postfixlog

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
)

// A floodLog is the mail log of an account that writes to ever new recipients, each at a provider of its own.
type floodLog struct {
	bytes.Buffer
	time       string
	recipients int
}

func newFloodLog() *floodLog {
	return &floodLog{time: time.Now().Add(-time.Minute).Format(time.RFC3339)}
}

// send logs a message with one attempt for each of the domains.
func (f *floodLog) send(status string, domains ...string) {
	id := fmt.Sprintf("A%X", f.recipients)
	fmt.Fprintf(f, "%s mail postfix/submission/smtpd[7]: %s: client=unknown[198.18.0.9], sasl_method=PLAIN, sasl_username=ann@example.com\n", f.time, id)
	fmt.Fprintf(f, "%s mail postfix/qmgr[8]: %s: from=<ann@example.com>, size=4000, nrcpt=%d (queue active)\n", f.time, id, len(domains))

	for _, domain := range domains {
		f.recipients++
		fmt.Fprintf(f, "%s mail postfix/smtp[9]: %s: to=<r%d@%s>, relay=mx.%[4]s[198.51.100.1]:25, delay=1, delays=0/0/0/1, dsn=2.0.0, status=%s\n",
			f.time, id, f.recipients, domain, status)
	}
	fmt.Fprintf(f, "%s mail postfix/qmgr[8]: %s: removed\n", f.time, id)
}

const delivered = "sent (250 Ok)"

func (f *floodLog) floodUpTo(recipients int) {
	for f.recipients < recipients {
		domains := make([]string, 20)
		for i := range domains {
			domains[i] = fmt.Sprintf("p%d.example", f.recipients+i)
		}
		f.send(delivered, domains...)
	}
}

// read returns the analysis, and the bytes of memory that it keeps.
func (f *floodLog) read(t *testing.T) (Log, int) {
	host := checks.Host{
		Files:   fstest.MapFS{programs.MailLog[1:]: {Data: f.Bytes(), ModTime: time.Now()}},
		Machine: checkstest.FakeMachine{Name: "mail.example.com"},
	}

	before := measureHeap()
	log, err := read(t.Context(), host, Site{}, wholeDay)
	require.NoError(t, err)
	kept := measureHeap() - before

	runtime.KeepAlive(host)
	return log, kept
}

func measureHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// The garbage collector doubles what is kept, and the count needs a copy. So 1.4 million recipients fit into 250 MiB only at
// this rate.
func TestSlowAFloodKeepsLittleOfEachRecipient(t *testing.T) {
	const recipients, maxBytesEach = 200_000, 50

	flood := newFloodLog()
	flood.floodUpTo(recipients)
	_, half := flood.read(t)
	flood.floodUpTo(2 * recipients)
	log, whole := flood.read(t)

	assert.LessOrEqual(t, (whole-half)/recipients, maxBytesEach)

	hours := log.BusiestHours(nil, "")
	require.Len(t, hours, 1)
	assert.Equal(t, 2*recipients, hours[0].Recipients)
}

func TestAFloodDoesNotReviveTheEndedFailuresOfAProvider(t *testing.T) {
	flood := newFloodLog()
	for _, domain := range []string{"ended.example", "open.example"} {
		flood.send("bounced (host mx."+domain+"[198.51.100.1] said: 550 5.7.1 Your IP is blocked (in reply to MAIL FROM command))", domain)
	}
	flood.send(delivered, "ended.example")
	flood.floodUpTo(maxNewDestinations)

	log, _ := flood.read(t)
	streaks := log.sortFailures(t.Context(), Lookups{}).providerStreaks()

	require.Len(t, streaks, 1)
	assert.Equal(t, "open.example", streaks[0].Domain)
}
