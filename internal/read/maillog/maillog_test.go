package maillog

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

var now = time.Date(2026, 1, 2, 6, 30, 0, 0, time.UTC)

// logged returns a Postfix line for each age. Its message is the age.
func logged(ages ...string) []string {
	var lines []string
	for _, age := range ages {
		duration, _ := time.ParseDuration(age)
		lines = append(lines, now.Add(-duration).Format(time.RFC3339Nano)+" mta1 postfix/qmgr[7]: "+age+"\n")
	}
	return lines
}

func file(ages ...string) *fstest.MapFile {
	last, _ := time.ParseDuration(ages[len(ages)-1])
	return &fstest.MapFile{Data: []byte(strings.Join(logged(ages...), "")), ModTime: now.Add(-last)}
}

func TestLinesComeFromWhereTheyGoOn(t *testing.T) {
	const own, system = "var/log/carbonio.log", "var/log/mail.log"
	queueChanged := &fstest.MapFile{ModTime: now.Add(-time.Minute)}
	edited := &fstest.MapFile{Data: file("9h").Data, ModTime: now}
	onlyOthers := file("1m")
	onlyOthers.Data = []byte(strings.Replace(string(onlyOthers.Data), "postfix/qmgr", "sshd", 1))

	for name, test := range map[string]struct {
		files         fstest.MapFS
		journal       []string
		lines, source string
	}{
		"healthy":                     {fstest.MapFS{own: file("30h", "9h"), system: file("9h")}, logged("9h"), "9h", Path},
		"a line is on its way":        {fstest.MapFS{own: file("9h")}, logged("9h", "10ms"), "9h", Path},
		"another file goes on":        {fstest.MapFS{own: file("9h"), system: file("9h", "1h")}, logged("1h"), "9h 1h", "/" + system},
		"the journal goes on":         {fstest.MapFS{own: file("9h", "8h")}, logged("8h", "1h"), "9h 8h 1h", "journal"},
		"no file":                     {fstest.MapFS{}, logged("1h"), "1h", "journal"},
		"emptied":                     {fstest.MapFS{own: {ModTime: now.Add(-time.Minute)}}, logged("1h"), "", ""},
		"stopped, then rotated":       {fstest.MapFS{own: {ModTime: now.Add(-6 * time.Hour)}, own + ".1": file("9h")}, logged("8h", "1h"), "9h 8h 1h", "journal"},
		"only the queue shows":        {fstest.MapFS{own: file("9m"), activeQueueDir: queueChanged}, nil, "", ""},
		"the journal has stopped too": {fstest.MapFS{own: file("9m"), activeQueueDir: queueChanged}, logged("9m"), "", ""},
		"the file begins later":       {fstest.MapFS{own: onlyOthers}, logged("1h"), "", ""},
		"edited since":                {fstest.MapFS{own: edited, system: file("1h")}, logged("1h"), "9h", Path},
		"the queue agrees":            {fstest.MapFS{own: file("1m"), activeQueueDir: queueChanged}, nil, "1m", Path},
	} {
		slices.Reverse(test.journal)
		host := checks.Host{
			Files:   test.files,
			Machine: checkstest.FakeMachine{Name: "mta1.example.com", Programs: []checks.Process{{PID: 7, Name: "qmgr"}}},
			Run:     func(context.Context, string, ...string) (string, error) { return strings.Join(test.journal, ""), nil },
		}

		var lines []string
		coverage, err := Read(t.Context(), host, now, 24*time.Hour, MaxBytes, func(line Line) { lines = append(lines, line.Message) })
		require.NoError(t, err, name)
		if coverage.IsFromJournal {
			coverage.Path = "journal"
		}
		assert.Equal(t, test.lines, strings.Join(lines, " "), name)
		assert.Equal(t, test.source, coverage.Path, name)
	}
}

func TestFailedWriteIsNoEdit(t *testing.T) {
	host := checks.Host{
		Files:   fstest.MapFS{Path[1:]: {Data: file("9h").Data, ModTime: now}},
		Machine: checkstest.FakeMachine{Name: "mta1", Usages: map[string]checks.Usage{"/var/log": {Total: 1 << 30}}},
		Run:     func(context.Context, string, ...string) (string, error) { return logged("1h")[0], nil },
	}

	coverage, err := Read(t.Context(), host, now, 24*time.Hour, MaxBytes, func(Line) {})
	require.NoError(t, err)
	assert.True(t, coverage.IsFromJournal)
}

func TestRepeatedLineIsExpanded(t *testing.T) {
	for message, want := range map[string][]string{
		"message repeated 2 times: [ a [b]]":    {"a [b]", "a [b]"},
		"message repeated 99999 times: [ a]":    slices.Repeat([]string{"a"}, maxRepeats),
		"from=<message repeated 2 times: [ a]>": {"from=<message repeated 2 times: [ a]>"},
	} {
		var got []string
		parseLine(now, "mta1 saslauthd[7]: "+message).expand(func(line Line) { got = append(got, line.Message) })
		assert.Equal(t, want, got)
	}
}

func TestRsyslogRules(t *testing.T) {
	const local = "mail.*   -/var/log/carbonio.log"
	elsewhere := Rules{SendsElsewhere: true}

	for text, want := range map[string]Rules{
		"mail.* -/var/log/mail.log\n" + local:                      {File: Path},
		"mail.* @loghost\n" + local:                                {File: Path},
		"$PrivDropToUser syslog\n" + local:                         {File: Path, User: "syslog"},
		":msg, contains, \"connect from\" stop\n" + local:          {File: Path, MayFilter: true},
		"auth.* -/var/log/carbonio.log\n#" + local:                 {},
		"*.*;auth.none;mail.none -/var/log/syslog\nauth.* @remote": {},
		"mail.err /var/log/mail.err":                               {},
		"mail.* -/var/log/mail.log\n& stop\n" + local:              {File: "/var/log/mail.log"},
		"mail.* @loghost\n& stop\n" + local:                        elsewhere,
		"*.* @@loghost:514":                                        elsewhere,
		`action(type="omfwd" target="loghost")`:                    elsewhere,
		"action(\n  type=\"omfwd\"\n  target=\"loghost\")":         elsewhere,
		"mail.* /srv/logs/mail":                                    elsewhere,
		"if $syslogfacility-text == 'mail' then {\n  action(type=\"omfwd\")\n  stop\n}\n" + local: elsewhere,
	} {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/rsyslog.conf": text})}
		assert.Equal(t, want, ReadRsyslogRules(host), text)
	}
}

func FuzzParsers(f *testing.F) {
	f.Add("mta1 postfix/smtpd[7]: message repeated 2 times: [ a]")
	f.Add("mail.* @loghost\n& stop")

	f.Fuzz(func(t *testing.T, text string) {
		count := 0
		parseLine(now, text).expand(func(Line) { count++ })
		assert.LessOrEqual(t, count, maxRepeats)

		rules := parseRsyslogRules(strings.Split(text, "\n"))
		assert.False(t, rules.SendsElsewhere && rules.File != "")
	})
}
