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
		c := readTimesyncdConfig(checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/systemd/timesyncd.conf": content})})
		assert.Equal(t, timeConfig{File: "/etc/systemd/timesyncd.conf", Servers: []timeServer{{"a", ntpPort}}}, c)
	}
}

func TestConfigWithInvisibleCharacters(t *testing.T) {
	const chrony, good = "etc/chrony.conf", "refclock SHM 0\n"
	for _, c := range []struct {
		file, content string
		status        checks.Status
		want          string
	}{
		{chrony, good + "server\u00a0a\n", checks.Fail, "a no-break space at line 2, column 7"},
		{chrony, "\ufeff# ours\n" + good, checks.Fail, "a byte order mark"},
		{chrony, "# ours\r" + good, checks.Fail, "a carriage return"},
		{chrony, "# “ours”\r\nRTCsync\r\n" + good, checks.Pass, "follows SHM 0"},
		{chrony, good + "restrict default\n", checks.Unknown, "line 2 of /etc/chrony.conf"},
		{chrony, good + "rtcsync # ours\n", checks.Unknown, "line 2 of /etc/chrony.conf"},
		{chrony, good + strings.Repeat("#", checks.MaxFileSize), checks.Unknown, "is larger than"},
		{"etc/systemd/timesyncd.conf", "[Time]\nNTP\u00a0=a\n", checks.Fail, "a no-break space at line 2, column 4"},
		{"etc/ntp.conf", "server\u00a0a\n", checks.Fail, "a no-break space at line 1, column 7"},
	} {
		found := checkstest.ObserveAndJudge(t, Module, checkstest.Scope(checkstest.Node("core.example.com", "")), checks.Host{
			Files: checkstest.FakeFiles(map[string]string{c.file: c.content}), Run: checkstest.FakeCommands(nil),
			Network: checkstest.FakeNetwork{}, Machine: checkstest.FakeMachine{},
		})
		f := found[slices.IndexFunc(found, func(f checks.Finding) bool { return f.Check == sourcesCheck })]
		assert.Equal(t, c.status, f.Status, c.want)
		assert.Contains(t, f.Message.String(), c.want)
	}
}
