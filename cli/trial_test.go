package cli

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/cli/app"
)

const (
	debianRelease    = "ID=debian\nVERSION_ID=12\nPRETTY_NAME=\"Debian 12\"\n"
	oldUbuntuRelease = "ID=ubuntu\nVERSION_ID=20.04\nPRETTY_NAME=\"Ubuntu 20.04\"\n"
)

// checkStockMachine runs the command line on the demo's unprepared server, with another /etc/os-release, and returns the screen.
func checkStockMachine(t *testing.T, osRelease, commandLine string) string {
	t.Helper()
	restoreGlobalsAfter(t)
	startAs(t, "./carbonio-check")
	t.Setenv("COLUMNS", "80")
	t.Setenv("LC_ALL", "C.UTF-8")

	var page string
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{Single: true, Broken: true})
		host := p.Host(p.Vantages()[0])
		host.Files.(fstest.MapFS)["etc/os-release"] = &fstest.MapFile{Data: []byte(osRelease), Mode: 0o644}
		newLocalHost = func(string, time.Duration) (checks.Host, error) { return host, nil }

		var err error
		page, err = runForOutput(t, strings.Fields(commandLine)...)
		require.ErrorAs(t, err, new(app.ExitStatus), page)
	})
	return page
}

func TestLaptopGetsAShortReport(t *testing.T) {
	for name, osRelease := range map[string]string{
		"Debian 12":  debianRelease,
		"Fedora 41":  "ID=fedora\nVERSION_ID=41\nPRETTY_NAME=\"Fedora 41\"\n",
		"Arch Linux": "ID=arch\nPRETTY_NAME=\"Arch Linux\"\n",
	} {
		page := checkStockMachine(t, osRelease, "all")

		assert.LessOrEqual(t, strings.Count(page, "\n"), 30, page)
		assert.Equal(t, 1, strings.Count(screen.Unwrap(page), "the node runs "+name), page)
		assert.Equal(t, 1, strings.Count(page, "demo"), page)
		assert.Contains(t, page, "/opt is on /")
		assert.NotRegexp(t, "◌|public.address|not checked|erase", page)
	}
}

func TestLaptopGetsADemoThatWorks(t *testing.T) {
	_, command, found := strings.Cut(checkStockMachine(t, debianRelease, "all"), "\n  ./carbonio-check ")
	require.True(t, found)

	runDemoCommand(t, command, 1, "NOT READY")
}

func TestWhoeverAsksForMoreGetsTheFullReport(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("waiver.yaml", []byte("waivers: [{check: system.os, accept: fail, until: 2099-01-01, reason: a test}]\n"), 0o600))

	for _, test := range []struct{ osRelease, commandLine string }{
		{oldUbuntuRelease, "all"},
		{debianRelease, "system"},
		{debianRelease, "all --verbose"},
		{debianRelease, "all --every-pass"},
		{debianRelease, "all -c waiver.yaml"},
	} {
		page := checkStockMachine(t, test.osRelease, test.commandLine)

		assert.NotEmpty(t, screen.Fixes(page), "%s\n%s", test.commandLine, page)
		assert.Equal(t, test.commandLine == "all --verbose", strings.Contains(page, "check demo"), test.commandLine)
	}
}
