package cli

import (
	"encoding/base64"
	"encoding/pem"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	notifySecret = "planted-Zq81xkT4"
	annInbox     = "ann@example.net"
	bobInbox     = "bob@example.net"

	runArgs        = "hosts.syntax --phase preinstall --root . --state state -c config.yaml --debug"
	changesArgs    = runArgs + " --changes"
	notifyArgs     = runArgs + " --notify"
	notifyTestArgs = "notify-test -c config.yaml"
)

// A notifyingNode is a node with one problem, which is configured to notify two recipients and a webhook.
type notifyingNode struct {
	*notifyServers
	t    *testing.T
	root string
}

func newNotifyingNode(t *testing.T) notifyingNode {
	t.Helper()
	n := notifyingNode{notifyServers: startNotifyServers(t), t: t, root: newBrokenRoot(t)}
	n.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.webhook.Certificate().Raw})))
	n.write("password", notifySecret)
	n.write("url", n.webhook.URL+"/"+notifySecret)
	n.write("config.yaml", `notify:
  recheck_after: 0s
  webhook: {url: {file: url}}
  mail: {server: "smtp://`+n.mailAddress+`", from: Alerts <alerts@example.org>, to: [ann@example.net, bob@example.net],
    user: alerts, password: {file: password}}
`)
	return n
}

func (n notifyingNode) write(name, content string) {
	require.NoError(n.t, os.WriteFile(filepath.Join(n.root, name), []byte(content), 0o600))
}

func (n notifyingNode) editConfig(old, replacement string) {
	n.write("config.yaml", strings.Replace(readFile(n.t, n.root, "config.yaml"), old, replacement, 1))
}

// run runs the program, and requires its exit status, the inboxes that receive something, and that it prints no secret.
func (n notifyingNode) run(args string, wantStatus int, wantInboxes ...string) (output string, inboxes map[string]string) {
	n.t.Helper()
	cmd := exec.CommandContext(n.t.Context(), "carbonio-check", strings.Fields(args)...)
	cmd.Dir = n.root
	cmd.Env = append(os.Environ(), "SSL_CERT_FILE=ca.pem", "CARBONIO_CHECK_SPARE_STATE="+os.DevNull)

	printed, _ := cmd.CombinedOutput()
	output = string(printed)
	require.Equal(n.t, wantStatus, cmd.ProcessState.ExitCode(), output)
	require.NotContains(n.t, output, notifySecret)
	require.NotContains(n.t, output, base64.RawStdEncoding.EncodeToString([]byte("\x00alerts\x00"+notifySecret)))

	inboxes = n.takeInboxes()
	require.ElementsMatch(n.t, wantInboxes, slices.Collect(maps.Keys(inboxes)), output)
	return output, inboxes
}

var allInboxes = []string{loginInbox, annInbox, bobInbox, webhookInbox}

func TestNotifySendsEachChangeOnce(t *testing.T) {
	n := newNotifyingNode(t)
	n.run(changesArgs, 1) // A run without the flag neither sends the news nor uses it up.

	_, inboxes := n.run(notifyArgs, 1, allInboxes...)
	const subject = "PROBLEM mbox1.example.com: the hosts file has an invalid line"
	assert.JSONEq(t, `{"text": "`+subject+`"}`, inboxes[webhookInbox])

	n.write("etc/hosts", "127.0.0.1 localhost\n")
	_, inboxes = n.run(notifyArgs, 0, allInboxes...)
	assert.Contains(t, inboxes[webhookInbox], "OK mbox1.example.com")

	storedRuns, err := filepath.Glob(n.root + "/state/notified/webhook/run-*")
	require.NoError(t, err)
	assert.Len(t, storedRuns, 1)
}

func TestNotifyKeepsTrackOfEachChannel(t *testing.T) {
	n := newNotifyingNode(t)
	n.refuse(annInbox)
	_, inboxes := n.run(notifyArgs, 2, loginInbox, bobInbox, webhookInbox)
	assert.Regexp(t, "PROBLEM.*cannot notify 1 mail recipient", inboxes[webhookInbox])
	assert.NotContains(t, inboxes[webhookInbox], annInbox)
	n.run(notifyArgs, 2, loginInbox)

	n.refuse(webhookInbox)
	_, inboxes = n.run(notifyArgs, 1, loginInbox, annInbox, bobInbox)
	assert.Contains(t, inboxes[bobInbox], "alerts reach all recipients again")
	n.editConfig(bobInbox, "new@example.net")
	n.run(notifyArgs, 1, loginInbox, "new@example.net")

	n.write("etc/hosts", "127.0.0.1 localhost\n")
	n.run(notifyArgs, 2, loginInbox, annInbox, "new@example.net")
	n.refuse("")
	n.run(notifyArgs, 0, webhookInbox, loginInbox, annInbox, "new@example.net")
	n.run(notifyArgs, 0)
}

func TestNotifyNeedsNoStateAndNoOutput(t *testing.T) {
	n := newNotifyingNode(t)
	n.write("state", "not a directory")
	n.run(notifyArgs, 1, allInboxes...)

	_, inboxes := n.run(notifyArgs+" -o tty=/dev/full", 2, allInboxes...)
	assert.Regexp(t, "PROBLEM.*the run has failed", inboxes[webhookInbox])
}

func TestNotifyReportsAnInvalidConfiguration(t *testing.T) {
	n := newNotifyingNode(t)
	n.editConfig("notify:", "polcy: {}\nnotify:")
	n.run(notifyTestArgs, 2)

	_, inboxes := n.run(notifyArgs, 2, allInboxes...)
	assert.Contains(t, inboxes[annInbox], "polcy")
	assert.NotContains(t, inboxes[webhookInbox], "polcy")
}

func TestNotifyReportsAMistakeInAFlag(t *testing.T) {
	n := newNotifyingNode(t)
	n.run(notifyArgs, 1, allInboxes...)

	for _, mistake := range []string{"--skp dns", "--deadline 5", "--fail-on warning", "--timezone Europe/Rom", "--skip dnss", "-o junti"} {
		mistyped := strings.Replace(notifyArgs, " ", " "+mistake+" ", 1)
		_, inboxes := n.run(mistyped, 2, allInboxes...)
		assert.Equal(t, 1, strings.Count(inboxes[webhookInbox], "the run has failed"), mistake)
		n.run(mistyped, 2)

		_, inboxes = n.run(notifyArgs, 1, allInboxes...)
		assert.Contains(t, inboxes[webhookInbox], "the checks run again", mistake)
	}

	n.run(changesArgs+" --skp dns", 2)
	n.run(notifyArgs+" --skp dns --help", 2)
}

func TestNotifyWithoutTheSection(t *testing.T) {
	n := newNotifyingNode(t)
	n.write("config.yaml", "")

	for args, want := range map[string]string{
		notifyArgs:                   "has no recipient",
		notifyTestArgs:               "neither notify.mail nor notify.webhook",
		changesArgs + " --no-config": "--no-config cannot be used with --config",
	} {
		output, _ := n.run(args, 2)
		assert.Contains(t, output, want)
	}
	assert.NoDirExists(t, n.root+"/state/notified")
}

func TestNotifyProtectsItsSecrets(t *testing.T) {
	n := newNotifyingNode(t)
	n.run(notifyTestArgs, 0, allInboxes...)

	for _, refused := range []string{"STARTTLS", loginInbox} {
		n.refuse(refused)
		n.run(notifyTestArgs, 2, webhookInbox)
	}
	n.refuse("")

	for url, want := range map[string]string{
		"ftp://" + n.webhook.Listener.Addr().String() + "/": "starts with https://",
		n.webhook.URL + "/%zz":                              "starts with https://",
		n.webhook.URL + "/moved":                            "redirects",
		"https://" + n.mailAddress + "/":                    "no valid HTTPS response",
	} {
		n.write("url", url+notifySecret)
		output, _ := n.run(notifyTestArgs, 2, loginInbox, annInbox, bobInbox)
		assert.Contains(t, output, want)
	}
}

func TestNotifyWithAnUntrustedCertificate(t *testing.T) {
	n := newNotifyingNode(t)
	n.write("ca.pem", "")
	n.run(notifyTestArgs, 2)

	n.editConfig("user: alerts, password: {file: password}", "")
	n.run(notifyTestArgs, 2, annInbox, bobInbox)
}

// A chat learns which custom check has failed or was removed, but never what it has printed.
func TestAlertsNameACustomCheck(t *testing.T) {
	const args = "site --phase preinstall --as mta1 -i inventory --state state -c config.yaml -c site.yaml --changes --notify"
	const backup = `{name: backup, command: ["true"], nodes: [mta1]}`
	const relay = `{name: relay, command: [sh, -c, "echo its own words; exit 2"], nodes: [mta1]}`

	n := newNotifyingNode(t)
	require.NoError(t, os.Chmod(n.root, 0o700))
	n.write("inventory", "[mtaServers]\nmta1.example.com ansible_host=127.0.0.1\n")

	n.write("site.yaml", "site: ["+backup+", "+relay+"]")
	_, inboxes := n.run(args, 1, annInbox, bobInbox, loginInbox, webhookInbox)
	assert.Contains(t, inboxes[webhookInbox], "custom check relay does not pass")
	assert.NotContains(t, inboxes[webhookInbox], "its own words")

	n.write("site.yaml", "site: ["+backup+", "+strings.Replace(relay, "exit 2", "exit 3", 1)+"]")
	_, inboxes = n.run(args, 3, annInbox, bobInbox, loginInbox, webhookInbox)
	assert.Contains(t, inboxes[webhookInbox], "custom check relay has no result")
	assert.NotContains(t, inboxes[webhookInbox], "still")

	n.write("site.yaml", "site: ["+backup+"]")
	_, inboxes = n.run(args, 0, annInbox, bobInbox, loginInbox, webhookInbox)
	assert.Contains(t, inboxes[webhookInbox], "custom check relay is no longer checked")
	assert.NotRegexp(t, "OK|again|its own words", inboxes[webhookInbox])
}
