package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// powerShell is a text as PowerShell's > writes it.
func powerShell(text string) string {
	var out []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))) {
		out = append(out, byte(u), byte(u>>8))
	}
	return string(out)
}

func TestFilesThatWindowsSaved(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("inventory", []byte("[mtaServers]\nmta.example.com\n"), 0o600))
	for _, args := range [][]string{{"observe", "inventory"}, {"inventory", "-o", "json"}} {
		written, _ := exec.Command("carbonio-check", append(args, "-i", "inventory", "--root", ".")...).Output()
		require.NoError(t, os.WriteFile("notepad", append([]byte("\ufeff"), written...), 0o600))
		require.NoError(t, os.WriteFile("powershell", []byte(powerShell(string(written))), 0o600))
		said, err := exec.Command("carbonio-check", "diff", "notepad", "powershell").CombinedOutput()
		assert.NoError(t, err, "%s", said)

		require.NoError(t, os.WriteFile("edited", []byte(strings.Replace(string(written), `"started":`, `"started":"today","x":`, 1)), 0o600))
		said, _ = exec.Command("carbonio-check", "diff", "notepad", "edited").CombinedOutput()
		assert.Contains(t, string(said), `changed after it was written: the time "today"`)
	}
}

func TestDiffSaysWhyItRefuses(t *testing.T) {
	t.Chdir(t.TempDir())
	const report, bench = `"schema": "carbonio-check/report/v2"`, `"schema": "carbonio-check/s3bench/v1"`
	for content, want := range map[string]string{
		"{\n\u00a0 " + report + "}":            "file has a no-break space at line 2, column 1; to mend it: sed",
		"\xff\xfe\x00\x00{\x00\x00\x00":        "file has the encoding UTF-32",
		"\x1f\x8b\x08\x00":                     "file: it is compressed: gunzip",
		"{\n" + report + ",\n\"a\": \"“b”\",}": "file:3: not the JSON of a report",
		"{" + bench + `, "took_seconds": "1"}`: "file: it was truncated or changed after it was written: took_seconds has a value",
		"{" + bench + "}\n{" + bench + "}\n":   "file holds more than one benchmark",
	} {
		require.NoError(t, os.WriteFile("file", []byte(content), 0o600))
		_, err := newFlags(catalogue(t)).diffed("file")
		assert.ErrorContains(t, err, want, "%q", content)
	}
}

// What an earlier release did not look at is put down to that release.
func TestWhatTheFirstReleaseDidNotCheck(t *testing.T) {
	judged, err := newFlags(catalogue(t)).diffed("../../runner/testdata/released-v1.json")
	require.NoError(t, err)
	for _, f := range judged.report.Findings {
		assert.NotContains(t, f.Message, "without a result", f.Check)
	}
}
