package clock

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestFormsThatTimesyncdReads(t *testing.T) {
	for _, content := range []string{"[Time]\nServers=a\n", "# “ours”\r[Time]\rNTP=a\r", "\ufeff[Time]\r\nNTP=a\r\n"} {
		config := readTimesyncdConfig(checks.Host{
			Files: checkstest.FakeFiles(map[string]string{"etc/systemd/timesyncd.conf": content}),
		})
		assert.Equal(t, timeServiceConfig{File: "/etc/systemd/timesyncd.conf", Servers: []timeServer{{"a", ntpPort}}}, config)
	}
}

func TestConfigWithInvisibleCharacters(t *testing.T) {
	const (
		chrony = "etc/chrony.conf"
		good   = "refclock SHM 0\n"
	)

	tests := []struct {
		file, content string
		wantStatus    checks.Status
		wantText      string
	}{
		{
			file:       chrony,
			content:    good + "server\u00a0a\n",
			wantStatus: checks.Fail,
			wantText:   "a no-break space at line 2, column 7",
		},
		{file: chrony, content: "\ufeff# ours\n" + good, wantStatus: checks.Fail, wantText: "a byte order mark"},
		{file: chrony, content: "# ours\r" + good, wantStatus: checks.Fail, wantText: "a carriage return"},
		{file: chrony, content: "# “ours”\r\nRTCsync\r\n" + good, wantStatus: checks.Pass, wantText: "is synchronized to SHM 0"},
		{
			file:       chrony,
			content:    good + "restrict default\n",
			wantStatus: checks.Unknown,
			wantText:   "line 2 of /etc/chrony.conf",
		},
		{
			file:       chrony,
			content:    good + "rtcsync # ours\n",
			wantStatus: checks.Unknown,
			wantText:   "line 2 of /etc/chrony.conf",
		},
		{
			file:       chrony,
			content:    good + strings.Repeat("#", checks.MaxFileSize),
			wantStatus: checks.Unknown,
			wantText:   "is larger than",
		},
		{
			file:       "etc/systemd/timesyncd.conf",
			content:    "[Time]\nNTP\u00a0=a\n",
			wantStatus: checks.Fail,
			wantText:   "a no-break space at line 2, column 4",
		},
		{
			file:       "etc/ntp.conf",
			content:    "server\u00a0a\n",
			wantStatus: checks.Fail,
			wantText:   "a no-break space at line 1, column 7",
		},
	}

	for _, test := range tests {
		scope := checkstest.Scope(checkstest.Node("core.example.com", ""))

		findings := checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
			Files:   checkstest.FakeFiles(map[string]string{test.file: test.content}),
			Run:     checkstest.FakeCommands(nil),
			Network: checkstest.FakeNetwork{},
			Machine: checkstest.FakeMachine{},
		})

		finding := findings[slices.IndexFunc(findings, func(finding checks.Finding) bool {
			return finding.Check == timeSourcesCheck
		})]

		assert.Equal(t, test.wantStatus, finding.Status, test.wantText)
		assert.Contains(t, finding.Message.String(), test.wantText)
	}
}
