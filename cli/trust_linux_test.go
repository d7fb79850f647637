package cli

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakes3"
)

// onThisNode holds the flags with which a command runs on the test machine.
const onThisNode = " --as localhost --phase preinstall -o json"

// runShell runs a script in the working directory, and returns its output. The exit status is ignored.
func runShell(t *testing.T, script string) string {
	t.Helper()
	output, _ := exec.CommandContext(t.Context(), "sh", "-ec", "umask 022; "+script).CombinedOutput()
	return string(output)
}

// enterSharedDir changes to a new directory that every user may read, and returns its path.
// The scripts of the test find the ID of the user nobody in $NOBODY.
func enterSharedDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("SUDO_UID", "")
	t.Setenv("NOBODY", strings.TrimSpace(runShell(t, "id -u nobody")))

	require.Empty(t, runShell(t, `chmod 755 . ..; printf '[applicationServers]\nlocalhost\n' > inventory`))
	return dir
}

func TestSudoCallerIsTrustedOnlyWithOwnConfiguration(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	enterSharedDir(t)
	require.Empty(t, runShell(t, `mkdir home
		printf '#!/bin/sh\necho the plugin ran\n' > home/check; chmod 755 home/check
		echo "site: [{name: own, command: [$PWD/home/check], nodes: [localhost]}]" | tee root.yaml > home/own.yaml
		echo 'waivers: []' > home/waivers.yaml
		chown -R nobody home
		cp root.yaml home/root.yaml; ln -s ../root.yaml home/link.yaml; chown -h nobody home/link.yaml`))

	const (
		sudo          = "SUDO_UID=$NOBODY carbonio-check "
		ran           = "the plugin ran"
		programAdvice = "belongs to another user, nobody; set user: nobody"
		configAdvice  = "belongs to another user, nobody; use a copy"
	)
	for command, want := range map[string]string{
		sudo + "site -c home/own.yaml":                  ran,
		sudo + "site -c root.yaml -c home/own.yaml":     ran,
		sudo + "site -c root.yaml":                      programAdvice,
		sudo + "site -c root.yaml -c home/waivers.yaml": programAdvice,
		sudo + "site -c home/own.yaml -c root.yaml":     programAdvice,
		sudo + "site -c home/root.yaml":                 configAdvice,
		sudo + "site -c home/link.yaml":                 configAdvice,
		"carbonio-check site -c home/own.yaml":          configAdvice,
	} {
		output := runShell(t, command+onThisNode)
		assert.Contains(t, output, want, command)
		assert.NotContains(t, output, "chown", command)
	}

	// With fleet -- --become, the caller of sudo on the node supplies the configuration.
	reply := runShell(t, "carbonio-check brief -i inventory -c root.yaml | base64 -w0 | "+
		sudo+"observe site --brief --as localhost --phase preinstall | base64 -d | gunzip")
	assert.Contains(t, reply, ran)
}

func TestConfigurationOfAnotherUserReadsOnlyThatUsersSecrets(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	enterSharedDir(t)

	const secret = "only-for-root"
	var wasSent atomic.Bool
	server, err := fakes3.Start(fakes3.Options{Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.Header.Get("Authorization"), secret) {
			wasSent.Store(true)
		}
		return false
	}})
	require.NoError(t, err)
	defer server.Close()

	config := fmt.Sprintf("s3: [{endpoint: %q, bucket: %s, path_style: true, access_key: {file: key}, secret_key: {file: key}}]",
		server.URL(), fakes3.DefaultBucket)
	require.Empty(t, runShell(t, "echo '"+config+"' | tee root.yaml > other.yaml; chown nobody other.yaml; "+
		"echo "+secret+" > key; chmod 600 key"))

	const check = "carbonio-check s3 --as localhost -i inventory --phase preinstall -o json "
	for _, command := range []string{
		check + "-c other.yaml",
		check + "-c root.yaml -c other.yaml",
		"carbonio-check s3bench -c other.yaml",
		"carbonio-check s3bench clean -c other.yaml",
		"carbonio-check fleet s3bench -i inventory -c other.yaml -- --connection=local",
		"carbonio-check brief -i inventory -c other.yaml",
	} {
		output := runShell(t, command)
		assert.Contains(t, output, "belongs to nobody, who cannot read", command)
		assert.NotContains(t, output, base64.StdEncoding.EncodeToString([]byte(secret)), command)
		assert.False(t, wasSent.Swap(false), command)
	}

	for _, command := range []string{
		check + "-c root.yaml",
		check + "-c other.yaml -c root.yaml",
		"SUDO_UID=$NOBODY " + check + "-c other.yaml",
		"chown nobody key; " + check + "-c other.yaml",
	} {
		output := runShell(t, command)
		assert.True(t, wasSent.Swap(false), "%s: %s", command, output)
	}
}

// The command and its child hold a named pipe open, so the end of the pipe shows that both have ended.
func TestCommandsEndWhenTheRunIsKilled(t *testing.T) {
	dir := enterSharedDir(t)
	require.NoError(t, syscall.Mkfifo("pipe", 0o600))

	// The first line is larger than a pipe's buffer, so the command continues only when the run is reading it.
	script := "head -c 200000 /dev/zero; exec > " + dir + "/pipe; sleep 60 & echo started; wait"
	config := fmt.Sprintf("site: [{name: hangs, command: [sh, -c, %q], nodes: [localhost]}]", script)
	require.NoError(t, os.WriteFile("site.yaml", []byte(config), 0o600))

	requireNothingOutlivesAKill(t, "site -c site.yaml"+onThisNode)
}

func TestAnsibleEndsWhenFleetIsKilled(t *testing.T) {
	dir := enterSharedDir(t)
	require.NoError(t, syscall.Mkfifo("pipe", 0o600))

	script := "#!/bin/sh\nexec > " + dir + "/pipe; echo started; exec sleep 60\n"
	require.NoError(t, os.WriteFile("ansible-playbook", []byte(script), 0o700))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("TMPDIR", dir)

	requireNothingOutlivesAKill(t, "fleet -i inventory hosts")
}

// requireNothingOutlivesAKill starts the program, and kills it when one of its children has written "started" to the
// named pipe "pipe". All processes that hold the pipe open must then end.
func requireNothingOutlivesAKill(t *testing.T, arguments string) {
	t.Helper()
	run := exec.CommandContext(t.Context(), "carbonio-check", strings.Fields(arguments)...)
	require.NoError(t, run.Start())
	pipe, err := os.Open("pipe")
	require.NoError(t, err)
	defer pipe.Close()
	_, err = io.ReadFull(pipe, make([]byte, len("started\n")))
	require.NoError(t, err)

	require.NoError(t, run.Process.Kill())
	require.Error(t, run.Wait())

	require.NoError(t, pipe.SetReadDeadline(time.Now().Add(10*time.Second)))
	_, err = io.ReadAll(pipe)
	require.NoError(t, err, "a process is still running")
}

func TestFleetNamesTheAnsibleThatRootWillNotRun(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	dir := enterSharedDir(t)
	require.Empty(t, runShell(t, `mkdir -p home/bin; echo 'echo ran' > home/bin/ansible-playbook; chmod +x home/bin/*; chown -R nobody home`))

	for _, command := range []string{"fleet", "fleet s3bench --endpoint http://127.0.0.1:1 --bucket b"} {
		output := runShell(t, `program=$(command -v carbonio-check)
AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b PATH=$PWD/home/bin $program `+command+` -i inventory`)

		assert.Contains(t, output, "ansible-playbook is in "+dir+"/home/bin, but that directory is skipped because "+
			dir+"/home belongs to another user, nobody")
		assert.Contains(t, output, " install -y ")
	}
}
