package accountsetup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/sandbox"
	"carbonio-check/internal/probe/provisioning"
)

func TestGoldenScripts(t *testing.T) {
	n := newNode(t)
	compare := func(file string) {
		checkstest.Golden(t, file, strings.ReplaceAll(n.print(), n.state+"/etc", "/etc/carbonio-check"))

		t.Run("shellcheck", func(t *testing.T) { sandbox.Lint(t, readFile(t, file)) })
	}
	compare("testdata/single.sh")

	n.useAdvanced()
	n.directory.Servers["mbox2.example.com"] = mailstore
	n.directory.Domains["example.com"] = values{provisioning.AuthMech: {"ad"}}
	n.write("etc/config.yaml", "use_by_default: true\r\n")
	compare("testdata/advanced.sh")
}

func TestPasswordIsOnNoCommandLineAndInNoOutput(t *testing.T) {
	n := newNode(t)
	n.useAdvanced()
	script := n.print()

	n.write("refuse-ca", "service.FAILURE")
	output, _ := n.tryRun(script, "-x", "-a")
	n.remove("refuse-ca")
	output += n.run(script, "-x", "-a")

	password := n.password(firstAccount)
	assert.Len(t, password, 32)
	assert.Contains(t, n.read("accounts/"+firstAccount), ` "`+password+`" `)
	assert.Contains(t, n.read("calls"), "su - zextras")
	assert.NotContains(t, n.read("calls")+output+n.read("etc/config.yaml"), password[8:])

	info, err := os.Stat(n.setting(n.config).Password.File)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o600), info.Mode())
}

func TestSecondRunChangesNothing(t *testing.T) {
	n := newNode(t)
	n.useAdvanced()
	state := func() string {
		return n.read("accounts/"+firstAccount) + n.read("backup") + n.read("etc/config.yaml") + n.password(firstAccount)
	}

	script := n.print()
	assert.Contains(t, n.run(script), "was created")
	before := state()

	for _, again := range []string{script, n.print()} {
		output := n.run(again)
		assert.Contains(t, output, "exists already")
		assert.Contains(t, output, "has the setting already")
		assert.True(t, strings.HasSuffix(output, "  carbonio-check access\n"), output)
		assert.Equal(t, before, state())
	}
}

func TestSecondRunFinishesAfterAFailure(t *testing.T) {
	for command, reply := range map[string]string{"ca": "account.INVALID_PASSWORD", "ga": "zclient.IO_ERROR"} {
		n := newNode(t)
		script := n.print()

		n.write("refuse-"+command, reply)
		assert.Contains(t, n.runToFailure(script), reply)
		assert.NoFileExists(t, n.config)

		n.remove("refuse-" + command)
		n.run(script)
		assert.Contains(t, n.read("accounts/"+firstAccount), n.password(firstAccount))
		assert.Equal(t, firstAccount, n.setting(n.config).User)
	}

	n := newNode(t)
	n.useAdvanced()
	n.write("refuse-backup", "")
	assert.Contains(t, n.run(n.print()), "could not be switched off")

	n.remove("refuse-backup")
	n.run(n.print())
	assert.Equal(t, "carbonio config set account "+firstAccount+" backupEnabled false\n", n.read("backup"))
}

func TestExistingAccountStaysAsItIs(t *testing.T) {
	for host, want := range map[string]string{firstMailstore: ".password does not", "mail.example.com.au": "Expected the account"} {
		n := newNode(t)
		n.useAdvanced()
		n.write("accounts/"+firstAccount, host+"\n")

		assert.Contains(t, n.runToFailure(n.print()), want)
		assert.Equal(t, host+"\n", n.read("accounts/"+firstAccount))
		assert.NoFileExists(t, filepath.Join(n.state, "backup"))
		assert.NoDirExists(t, filepath.Dir(n.config))
	}
}

func TestTruncatedScriptDoesNothing(t *testing.T) {
	n := newNode(t)
	script := strings.TrimSpace(n.print())

	for length := len(script) - 1; length > 0; length -= 23 {
		_, _ = n.tryRun(script[:length])
		require.NoFileExists(t, filepath.Join(n.state, "calls"), "after %d bytes", length)
	}
}

func TestWrongPlaceToRun(t *testing.T) {
	n := newNode(t)
	script := n.print()
	refuses := func(want string) {
		t.Helper()
		output, err := n.tryPrint()
		assert.ErrorContains(t, err, want)
		assert.Empty(t, output)
	}

	n.install("id", "echo 1000; :")
	assert.Equal(t, "Run this script as root.\n", n.runToFailure(script))

	n.directory.Servers[firstMailstore] = values{provisioning.ServiceEnabled: {"proxy"}}
	refuses("mail.example.com is not one")

	clear(n.files)
	n.env.NewHost = func(string, time.Duration) (checks.Host, error) { return n.host, nil }
	refuses("Carbonio is not installed")

	n.host.Machine = checkstest.FakeMachine{User: 1000}
	refuses("as root")
}

func TestFullDiskLeavesTheConfigurationWhole(t *testing.T) {
	// Like a full disk, this limit of 256 KiB lets a write succeed in part.
	const limitFileSize = "trap '' XFSZ; ulimit -f 256\n"

	for _, lineEnd := range []string{"\n", "\r\n"} {
		n := newNode(t)
		original := strings.Repeat("#", 256<<10-50) + lineEnd
		n.write("etc/config.yaml", original)
		script := n.print()

		assert.Contains(t, n.runToFailure(limitFileSize+script), "config.yaml was not changed")
		rest, hasOriginal := strings.CutPrefix(n.read("etc/config.yaml"), original)
		require.True(t, hasOriginal)
		require.Empty(t, rest)

		n.run(script)
		assert.Equal(t, firstAccount, n.setting(n.config).User)
	}
}
