package cli

import (
	"regexp"
	"strings"
	"testing"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/cli/app"
)

// durationPattern matches the duration at the end of the verdict.
var durationPattern = regexp.MustCompile(`(?m)\s{3}[\d.]+ s$`)

// drawDemo returns the output of a demo on 80 columns, without its duration.
func drawDemo(t *testing.T, commandLine string) string {
	t.Helper()
	t.Setenv("COLUMNS", "80")
	t.Setenv("LC_ALL", "C.UTF-8")

	want := app.ExitOK
	if strings.Contains(commandLine, "--broken") {
		want = 1
	}
	return durationPattern.ReplaceAllString(runDemoCommand(t, commandLine, want, durationPattern.String()), "")
}

func assertScreen(t *testing.T, name, commandLine string) {
	t.Helper()
	screen := drawDemo(t, commandLine)
	screen = regexp.MustCompile(`^carbonio-check \S+`).ReplaceAllString(screen, "carbonio-check VERSION")
	screen = regexp.MustCompile(`[\d-]{10}T[\d:]{8}Z`).ReplaceAllString(screen, "TIME")
	// The demo issues its certificates when it starts, so the day on which they expire moves.
	screen = regexp.MustCompile(`[\d-]{10}( \[certificate\.expiry\])`).ReplaceAllString(screen, "DATE$1")
	screen = regexp.MustCompile(`\([\d-]{10}\)`).ReplaceAllString(screen, "(DATE)")
	checkstest.Golden(t, "testdata/screens/"+name+".txt", screen)
}

func TestScreensOfASingleServer(t *testing.T) {
	assertScreen(t, "prepared-server", "demo --single")
	assertScreen(t, "stopped-service", "demo --single --installed --broken")
	assertScreen(t, "stock-server", "demo --single --broken")
}

func TestSlowScreensOfAPlatform(t *testing.T) {
	assertScreen(t, "broken-platform", "demo --installed --broken")
	assertScreen(t, "upgrade", "demo --upgrade")
}
