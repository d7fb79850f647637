package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/cli/app"
)

// durationPattern matches the duration at the end of the verdict.
var durationPattern = regexp.MustCompile(`(?m)   [\d.]+ s$`)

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

func assertScreen(t *testing.T, name, commandLine string, maxLines int) {
	t.Helper()
	screen := drawDemo(t, commandLine)
	assert.LessOrEqual(t, strings.Count(screen, "\n"), maxLines, commandLine)

	screen = regexp.MustCompile(`^carbonio-check \S+`).ReplaceAllString(screen, "carbonio-check VERSION")
	screen = regexp.MustCompile(`[\d-]{10}T[\d:]{8}Z`).ReplaceAllString(screen, "TIME")
	checkstest.Golden(t, "testdata/screens/"+name+".txt", screen)
}

func TestScreensOfASingleServer(t *testing.T) {
	assertScreen(t, "stopped-service", "demo --single --installed --broken", 24)
	assertScreen(t, "stock-server", "demo --single --broken", 61)
}

func TestSlowScreensOfAPlatform(t *testing.T) {
	assertScreen(t, "broken-platform", "demo --installed --broken", 210)
	assertScreen(t, "upgrade", "demo --upgrade", 120)
}

func TestSlowMakeDemoIsShort(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	commands := regexp.MustCompile(`\$\(BIN\) (demo[ a-z-]*)`).FindAllStringSubmatch(string(makefile), -1)
	require.NotEmpty(t, commands)

	lines := 1 + len(commands) // make prints the command that builds, and each of these.
	for _, command := range commands {
		lines += strings.Count(drawDemo(t, command[1]), "\n")
	}
	assert.LessOrEqual(t, lines, 200)
}
