package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// No parser takes quadratic time. The limit is on CPU time, and leaves room for the race detector.
func TestSlowLargeFiles(t *testing.T) {
	lines := func(n int, format string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format+"\n", i>>8, i&255)
		}

		return b.String()
	}
	const opt = "/dev/vdb1 /opt ext4 defaults\n"
	for _, c := range []struct{ file, content, args, want string }{
		{"inventory", "[mtaServers]\n" + lines(10_000, "m%d-%d.example.com d=example.com default_domain={{d}}"), "inventory -i inventory -o json", "(10000 hosts)"},
		{"etc/hosts", lines(25_000, "10.0.%d.%d m%[1]d-%[2]d.example.org"), "hosts.syntax -o json", "(25000 lines checked)"},
		{"etc/hosts", lines(50_000, "0.0.0.0 m%d-%d.example.org") + "10.0.0.7 mail.example.com\n", "observe hosts.syntax", "10.0.0.7"},
		{"etc/fstab", opt + lines(20_000, "/dev/x /opt/%d/%d ext4 noauto"), "storage.opt-mount -o json", "listed in /etc/fstab"},
	} {
		root := t.TempDir()
		for name, content := range map[string]string{
			c.file: c.content, "etc/os-release": "ID=ubuntu\n", "etc/hostname": "mail.example.com\n",
			"proc/self/mountinfo": "22 1 252:1 / / rw - ext4 /dev/vda1 rw\n23 22 252:17 / /opt rw - ext4 /dev/vdb1 rw\n",
		} {
			require.NoError(t, os.MkdirAll(filepath.Join(root, filepath.Dir(name)), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(content), 0o600))
		}

		cmd := exec.Command("carbonio-check", strings.Fields(c.args+" --root . --phase preinstall --timeout 1m")...)
		cmd.Dir = root
		out, _ := cmd.CombinedOutput()
		assert.True(t, strings.Contains(string(out), c.want), "%s: %.2000s", c.args, out)
		assert.Less(t, cmd.ProcessState.UserTime(), 15*time.Second, c.args)
	}
}
