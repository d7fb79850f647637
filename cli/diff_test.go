package cli

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// encodeLikePowerShell returns text as PowerShell's > writes it: in UTF-16, with a byte order mark and CRLF.
func encodeLikePowerShell(text string) string {
	var encoded []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))) {
		encoded = append(encoded, byte(u), byte(u>>8))
	}

	return string(encoded)
}

func TestFilesThatWindowsSaved(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("inventory", []byte("[mtaServers]\nmta.example.com\n"), 0o600))
	for _, args := range [][]string{{"observe", "inventory"}, {"inventory", "-o", "json"}} {
		written, _ := exec.Command("carbonio-check", append(args, "-i", "inventory", "--root", ".")...).Output()
		require.NoError(t, os.WriteFile("notepad", append([]byte("\ufeff"), written...), 0o600))
		require.NoError(t, os.WriteFile("powershell", []byte(encodeLikePowerShell(string(written))), 0o600))

		output, err := exec.Command("carbonio-check", "diff", "notepad", "powershell").CombinedOutput()
		assert.NoError(t, err, "%s", output)

		require.NoError(t, os.WriteFile("edited", []byte(strings.Replace(string(written), `"started":`, `"started":"today","x":`, 1)), 0o600))
		output, _ = exec.Command("carbonio-check", "diff", "notepad", "edited").CombinedOutput()
		assert.Contains(t, string(output), `modified after it was written: the time "today"`)
	}
}
