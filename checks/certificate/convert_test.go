package certificate

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/need"
	"carbonio-check/platform"
)

// problemsOfFiles returns the failures for files in the current directory that are about to be deployed.
func problemsOfFiles(t *testing.T, files platform.CertificateFiles) []checks.Finding {
	t.Helper()
	scope := checkstest.Scope(checkstest.Node("proxy1.example.com", "10.0.0.1", platform.ComponentProxy))
	scope.Vantages[0].Phase = checks.Preinstall
	certToDeploySetting.Set(scope.Settings, files)

	var problems []checks.Finding
	for _, finding := range checkstest.ObserveAndJudge(t, Module, scope, checks.Host{Files: os.DirFS(".")}) {
		if finding.Status == checks.Fail {
			problems = append(problems, finding)
		}
	}
	return problems
}

// pasteWithPassword runs commands as a person would who types the password at each prompt.
func pasteWithPassword(t *testing.T, commands, password string) error {
	t.Helper()
	script := `umask 022; openssl() { command openssl "$@" -passin pass:` + password + "; }\n" + commands
	return exec.CommandContext(t.Context(), "bash", "-c", script).Run()
}

// readDirectory returns the content of each file in the current directory.
func readDirectory(t *testing.T) map[string]string {
	t.Helper()
	entries, err := os.ReadDir(".")
	require.NoError(t, err)

	contents := map[string]string{}
	for _, entry := range entries {
		content, err := os.ReadFile(entry.Name())
		require.NoError(t, err)
		contents[entry.Name()] = string(content)
	}
	return contents
}

func TestPKCS12IsExtractedBesideTheArchive(t *testing.T) {
	need.Tool(t, "openssl")
	leaf, chain := issueWithChain(t)

	for name, commandsOf := range map[string]func(checks.Step) string{
		"script":  func(step checks.Step) string { return step.Run },
		"by hand": func(step checks.Step) string { return step.ByHand().Commands },
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			const archive, bundle = "mail.pfx", "mail.pem"
			require.NoError(t, os.WriteFile(bundle, []byte(encodePrivateKey(t, leaf)+encodeCertificates(leaf)+chain), 0o600))
			mustRunOpenSSL(t, "", "pkcs12", "-export", "-in", bundle, "-passout", "pass:x", "-out", archive)
			before := readDirectory(t)

			problems := problemsOfFiles(t, platform.CertificateFiles{Certificate: archive})
			require.Len(t, problems, 1)
			commands := commandsOf(problems[0].Remedy[0])

			require.Error(t, pasteWithPassword(t, commands, "wrong"))
			require.Equal(t, before, readDirectory(t))

			require.NoError(t, pasteWithPassword(t, commands, "x"))
			assert.Subset(t, readDirectory(t), before)

			extracted := platform.CertificateFiles{Certificate: archive + "-cert.pem", Key: archive + "-key.pem", Chain: archive + "-chain.pem"}
			assert.Empty(t, checkstest.RenderFindings(problemsOfFiles(t, extracted)))
			assert.Contains(t, problems[0].Remedy[1].Advice, extracted.Key+" as key")

			info, err := os.Stat(extracted.Key)
			require.NoError(t, err)
			assert.EqualValues(t, 0o600, info.Mode())

			require.NoError(t, os.WriteFile(extracted.Certificate, []byte("mine"), 0o600))
			after := readDirectory(t)
			require.Error(t, pasteWithPassword(t, commands, "x"))
			assert.Equal(t, after, readDirectory(t))
		})
	}
}

func TestRemovingAPassphraseKeepsTheCertificateInTheSameFile(t *testing.T) {
	need.Tool(t, "openssl")
	leaf, _ := issueWithChain(t)

	t.Chdir(t.TempDir())
	const both = "both.pem"
	encrypted := mustRunOpenSSL(t, encodePrivateKey(t, leaf), "pkey", "-aes128", "-passout", "pass:x")
	require.NoError(t, os.WriteFile(both, []byte(encodeCertificates(leaf)+encrypted), 0o600))
	before := readDirectory(t)

	problems := problemsOfFiles(t, platform.CertificateFiles{Certificate: both, Key: both})
	require.Len(t, problems, 1)
	require.NoError(t, pasteWithPassword(t, problems[0].Remedy.String(), "x"))

	assert.Subset(t, readDirectory(t), before)
	assert.Empty(t, checkstest.RenderFindings(problemsOfFiles(t, platform.CertificateFiles{Certificate: both, Key: both + "-key.pem"})))
}

func TestNoFixDropsPartOfAFile(t *testing.T) {
	leaf, chain := issueWithChain(t)
	crt, key := encodeCertificates(leaf), encodePrivateKey(t, leaf)

	for want, content := range map[string]string{
		"/tmp/crt is not in PEM format":        string(leaf.cert.Raw) + string(leaf.cert.Raw),
		"has a NUL byte at line 1, column 2":   strings.Join(strings.Split(crt, ""), "\x00") + "\x00",
		"has a character that is not UTF-8 at": strings.Replace(crt, " ", "\xa0", 1),
	} {
		got := checkstest.RenderFindings(judgeBeforeInstall(t, fileSet{content, key, chain}))
		assert.Contains(t, got, want)
		assert.NotContains(t, got, "--backup", want)
	}
}

// issueWithChain returns a server's certificate, and its CAs in PEM format.
func issueWithChain(t *testing.T) (leaf keyPair, chain string) {
	t.Helper()
	root := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Root", time.Now().AddDate(3, 0, 0)))
	return issueCertificate(t, root, newECDSAKey(t), keepDefaults), encodeCertificates(root)
}
