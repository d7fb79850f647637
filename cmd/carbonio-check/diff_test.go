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
