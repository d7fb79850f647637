package mail

import (
	"encoding/binary"
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/maillog"
)

const (
	sentToMailstore = "relay=mbox1.example.com[10.0.0.11]:7025, delay=1, dsn=2.1.5, status=sent (250 2.1.5 OK)"
	bouncedByStore  = "relay=mbox1.example.com[10.0.0.11]:7025, delay=1, dsn=5.0.0, status=bounced " +
		"(host mbox1.example.com[10.0.0.11] said: 554 5.0.0 Failure (in reply to end of DATA command))"
)

// logWriter is a syslog daemon that writes times without a zone.
type logWriter struct {
	host   string
	offset time.Duration
}

// attempts returns a delivery attempt for every second minute between two ages, which are in minutes.
func (w logWriter) attempts(oldest, newest int, result string) string {
	var log strings.Builder
	for age := oldest; age > newest; age -= 2 {
		stamp := time.Now().UTC().Add(w.offset - time.Duration(age)*time.Minute).Format(time.Stamp)
		fmt.Fprintf(&log, "%s %s postfix/lmtp[8]: A%d: to=<u%[3]d@example.com>, %s\n", stamp, w.host, age, result)
	}
	return log.String()
}

// mtaWithTraffic returns an MTA whose log was last written some time ago.
func mtaWithTraffic(log string, ago time.Duration) checks.Host {
	host := mtaWithLog(log, map[string]string{carbonio.PostconfPath + " -x mynetworks": "mynetworks = 10.0.0.0/24"})
	host.Files.(fstest.MapFS)[programs.MailLog[1:]].ModTime = time.Now().Add(-ago)
	return host
}

func TestTrafficDoesNotDependOnTheZoneOfTheLog(t *testing.T) {
	for _, offset := range []time.Duration{0, -5 * time.Hour, time.Hour, 330 * time.Minute, 345 * time.Minute, 13 * time.Hour} {
		writer := logWriter{"mta1", offset}
		west := logWriter{"mta1", -8 * time.Hour}
		rotated := mtaWithTraffic(west.attempts(7, 0, sentToMailstore), 0)
		rotated.Files.(fstest.MapFS)["var/log/carbonio.log.1"] = &fstest.MapFile{
			Data:    []byte(writer.attempts(721, 7, sentToMailstore)),
			ModTime: time.Now().Add(-9 * time.Minute),
		}

		for name, test := range map[string]struct {
			host checks.Host
			want string
		}{
			"bounces": {
				mtaWithTraffic(writer.attempts(721, 81, sentToMailstore)+writer.attempts(81, 0, bouncedByStore), 0),
				"failed the last 41 attempts",
			},
			"recovered": {
				mtaWithTraffic(writer.attempts(721, 81, bouncedByStore)+writer.attempts(81, 0, sentToMailstore), 0),
				"delivered 30 messages",
			},
			"idle": {mtaWithTraffic(writer.attempts(721, 90, sentToMailstore), 91*time.Minute), "too little traffic"},
			"the zone changed in the log": {
				mtaWithTraffic(writer.attempts(721, 21, sentToMailstore)+west.attempts(21, 0, sentToMailstore), 0),
				"delivered 30 messages",
			},
			"the zone changed at the rotation": {rotated, "delivered 30 messages"},
		} {
			assert.Contains(t, findingOnMTA(t, trafficCheck, test.host).Message.String(), test.want, "%s at %s", name, offset)
		}
	}
}

func TestLinesFromTheFutureDoNotCount(t *testing.T) {
	future := logged(-3*time.Hour, "lmtp", "B1: to=<a@example.com>, "+sentToMailstore)
	bounces := repeatNumbered(10, logged(time.Minute, "lmtp", "A#: to=<a#@example.com>, "+bouncedByStore))

	assert.Equal(t, checks.Fail, findingOnMTA(t, trafficCheck, mtaWithTraffic(future+bounces+future, 0)).Status)
	assert.Equal(t, checks.Skip, findingOnMTA(t, trafficCheck, mtaWithTraffic(future, 0)).Status)
}

func TestLinesOfThisHostAreRecognized(t *testing.T) {
	own, old := logWriter{host: "mta1"}, logWriter{host: "ubuntu"}

	// If another host has written the last line, only the node's own zone can date the node's lines.
	_, zoneSeconds := time.Now().Zone()
	local := logWriter{host: "mta1", offset: time.Duration(zoneSeconds) * time.Second}
	other := logWriter{host: "mta2", offset: local.offset + 2*time.Hour}

	logHost := checkstest.FakeMachine{
		Name:    "mta1.example.com",
		Sockets: []checks.Listener{{Protocol: "udp", Address: netip.IPv4Unspecified(), Port: 514}},
	}
	logHostWithPostfix := logHost
	logHostWithPostfix.Programs = []checks.Process{{PID: 77, Name: "qmgr"}}
	queueManager := time.Now().UTC().Format(time.Stamp) + " ubuntu postfix/qmgr[77]: A1: removed\n"

	for name, test := range map[string]struct {
		log     string
		machine checks.Machine
		want    checks.Status
	}{
		"only the old name":              {old.attempts(81, 0, bouncedByStore), nil, checks.Fail},
		"the old name, then the new":     {old.attempts(81, 3, bouncedByStore) + own.attempts(3, 0, bouncedByStore), nil, checks.Fail},
		"another MTA on a log host":      {old.attempts(81, 0, bouncedByStore), logHost, checks.Skip},
		"the old name on a log host":     {old.attempts(81, 0, bouncedByStore) + queueManager, logHostWithPostfix, checks.Fail},
		"another MTA during our bounces": {old.attempts(81, 0, sentToMailstore) + own.attempts(81, 0, bouncedByStore), nil, checks.Fail},
		"a log host, and another zone":   {local.attempts(81, 0, bouncedByStore) + other.attempts(9, 0, sentToMailstore), logHost, checks.Fail},
	} {
		host := mtaWithTraffic(test.log, 0)
		if test.machine != nil {
			host.Machine = test.machine
		}
		finding := findingOnMTA(t, trafficCheck, host)
		assert.Equal(t, test.want, finding.Status, "%s: %s", name, finding.Message)
	}
}

func TestSlowTrafficClaimsOnlyThePartThatWasRead(t *testing.T) {
	const delivery = "A1: to=<a@example.com>, " + sentToMailstore
	otherLine := time.Now().Add(-9*time.Minute).Format(time.RFC3339) + " mta1 amavis[9]: " + strings.Repeat("x", 1000) + "\n"
	flood := strings.Repeat(otherLine, maillog.MaxBytes/1000)
	log := logged(2*time.Hour, "lmtp", delivery) + logged(30*time.Minute, "lmtp", delivery) + flood

	finding := findingOnMTA(t, trafficCheck, mtaWithTraffic(log+logged(9*time.Minute, "lmtp", delivery), 0))
	assert.Equal(t, "in the last 9 minutes, Postfix accepted 0 messages from external senders and delivered 1 message to mailstores",
		finding.Message.String())

	finding = findingOnMTA(t, trafficCheck, mtaWithTraffic(log, 0))
	assert.Contains(t, finding.Message.String(), "MiB of the mail log have no recent")
}

func TestTrafficNamesARotatedFileThatWasNotRead(t *testing.T) {
	// The last four bytes of a compressed file state the size of its text.
	large := binary.LittleEndian.AppendUint32(make([]byte, 1<<20), 82<<20)

	for want, rotated := range map[string]fstest.MapFS{
		"is too large to unpack": {"var/log/carbonio.log.1.gz": {Data: large, ModTime: time.Now()}},
		"could not be read":      {"var/log/carbonio.log.1.xz": {ModTime: time.Now()}},
	} {
		host := mtaWithTraffic("", 0)
		maps.Copy(host.Files.(fstest.MapFS), rotated)

		finding := findingOnMTA(t, trafficCheck, host)
		assert.Equal(t, checks.Skip, finding.Status)
		assert.Equal(t, "the mail log has no Postfix lines from this host since its rotation, and the rotated file "+want, finding.Message.String())
	}
}

// The addresses are written as Postfix 3.7 logs them. TestMailLogCannotBeForged in fixtures/real shows that.
func TestQuotedAddressCannotForgeAField(t *testing.T) {
	const (
		forgedBounce = `relay=mbox9[10.0.0.21]:7025, delay=1, dsn=5.0.0, status=bounced (x`
		sentOutside  = "relay=mx.example.net[203.0.113.9]:25, delay=1, dsn=2.0.0, status=sent (250 OK"
		refusal      = "A#: reject: END-OF-MESSAGE from a[192.0.2.#]: 451 4.3.0 "
	)

	for name, test := range map[string]struct {
		service, text string
		want          checks.Status
	}{
		"recipient":             {"smtp", `A#: to=<"u#>, ` + forgedBounce + `"@example.net>, ` + sentOutside + ")", checks.Skip},
		"with an escaped quote": {"smtp", `A#: to=<"u#\"@a>, ` + forgedBounce + `\\"@example.net>, ` + sentOutside + ")", checks.Skip},
		"original recipient":    {"smtp", `A#: to=<u#@example.net>, orig_to=<"u>, ` + forgedBounce + `"@a>, ` + sentOutside + ")", checks.Skip},
		"remote reply":          {"smtp", `A#: to=<u#@example.net>, ` + sentOutside + ` >, ` + forgedBounce + ")", checks.Skip},
		"truncated line":        {"smtp", `A#: to=<"u#>, ` + forgedBounce, checks.Skip},
		"message ID":            {"cleanup", `A#: message-id=<a> mta1 postfix/smtp[1]: A#: to=<u#>, ` + forgedBounce, checks.Skip},
		"a forged delivery":     {"lmtp", `A#: to=<"u#>, ` + sentToMailstore + `"@example.com>, ` + bouncedByStore, checks.Fail},
		"a sender named greylist": {
			"smtpd", refusal + `<greylist>; x@a>: Temporary lookup failure; from=<"greylist>; x"@a> proto=ESMTP helo=<a>`, checks.Fail,
		},
		"a sender with a trailer": {
			"smtpd", refusal + `<greylist; from=<x@a>: Temporary lookup failure; from=<"greylist; from=<x"@a> proto=ESMTP helo=<a>`, checks.Fail,
		},
		"HELO": {"smtpd", refusal + `Failure; from=<a@a> proto=ESMTP helo=<greylist reject: RCPT from>`, checks.Fail},
	} {
		log := repeatNumbered(10, logged(0, test.service, test.text))
		if test.service == "smtpd" {
			log = repeatNumbered(10, logged(0, "smtpd", "A#: client=a[192.0.2.#]")) + log
		}

		finding := findingOnMTA(t, trafficCheck, mtaWithTraffic(log, 0))
		assert.Equal(t, test.want, finding.Status, "%s: %s", name, finding.Message)
		assert.NotContains(t, finding.Message.String(), "greylist", name)
	}
}
