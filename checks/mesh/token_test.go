package mesh

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/need"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

// On a mesh server, gpg decrypts the token from the files that the setup leaves, without writing anything.
func TestTokenOfServer(t *testing.T) {
	need.Tool(t, "gpg")

	local, err := machine.Local("/", 0)
	require.NoError(t, err)

	archivePath, err := filepath.Abs("testdata/cluster-credentials.tar.gpg")
	require.NoError(t, err)

	passphraseFile := filepath.Join(t.TempDir(), "password")

	host := checks.Host{
		Machine: checkstest.FakeMachine{},
		Files:   checkstest.FakeFiles(map[string]string{passphrasePath[1:]: "x", credentialsPath[1:]: "x"}),
		Run: func(ctx context.Context, name string, args ...string) (string, error) {
			for i, arg := range args {
				args[i] = strings.NewReplacer(passphrasePath, passphraseFile, credentialsPath, archivePath).Replace(arg)
			}
			require.NotContains(t, args, "secretpass", "the passphrase must not be on the command line")
			return local.Run(ctx, name, args...)
		},
	}

	require.NoError(t, os.WriteFile(passphraseFile, []byte("secretpass"), 0o600))

	token, source := findAdminToken(t.Context(), host, agentParams{Server: true})
	require.Equal(t, tokenSource{From: credentialsPath}, source)
	require.Equal(t, testAdminToken, token)

	require.NoError(t, os.WriteFile(passphraseFile, []byte("wrong"), 0o600))

	token, source = findAdminToken(t.Context(), host, agentParams{Server: true})
	require.Empty(t, token)
	require.Contains(t, source.Err.Words, "gpg exited with status 2")
}

func TestFindToken(t *testing.T) {
	server := agentParams{Server: true}
	failure := func(message string) tokenSource {
		return tokenSource{Err: checks.ProbeError{Code: checks.CodeOther, Words: message}}
	}

	files := map[string]string{passphrasePath[1:]: "x", credentialsPath[1:]: "x"}

	archive := func(name, content string) string {
		var buffer bytes.Buffer
		writer := tar.NewWriter(&buffer)
		require.NoError(t, writer.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Mode: 0o600}))
		_, err := io.WriteString(writer, content)
		require.NoError(t, errors.Join(err, writer.Close()))
		return buffer.String()
	}

	tests := map[string]struct {
		host   checks.Host
		params agentParams
		want   tokenSource
	}{
		"an agent": {host: checks.Host{}, params: agentParams{}, want: tokenSource{OnlyOnServers: true}},
		"not root": {
			host:   checks.Host{Machine: checkstest.FakeMachine{User: 1000}},
			params: server,
			want: tokenSource{
				Err: checks.ProbeError{
					Code:  checks.CodePermissionDenied,
					Words: "permission denied: only root can read " + passphrasePath,
				},
			},
		},
		"no file": {
			host:   checks.Host{Files: checkstest.FakeFiles(nil)},
			params: server,
			want:   failure(passphrasePath + " does not exist"),
		},
		"no gpg": {
			host:   checks.Host{Files: checkstest.FakeFiles(files), Run: checkstest.FakeCommands(nil)},
			params: server,
			want:   failure("gpg: file does not exist"),
		},
		"not an archive": {
			host:   hostWithGPGOutput(files, "nonsense"),
			params: server,
			want:   failure(credentialsPath + " is not an archive"),
		},
		"another archive": {
			host:   hostWithGPGOutput(files, archive("other.json", "{}")),
			params: server,
			want:   failure(aclSecretFileName + " is not in " + credentialsPath),
		},
		"no secret": {
			host:   hostWithGPGOutput(files, archive(aclSecretFileName, "{}")),
			params: server,
			want:   failure(aclSecretFileName + " in " + credentialsPath + " contains no SecretID"),
		},
		"header injection": {
			host:   hostWithGPGOutput(files, archive(aclSecretFileName, `{"SecretID":"a\r\nHost: b"}`)),
			params: server,
			want:   failure(aclSecretFileName + " in " + credentialsPath + " contains no SecretID"),
		},
		"valid archive": {
			host:   hostWithGPGOutput(files, archive("./"+aclSecretFileName, `{"SecretID":"`+testAdminToken+`"}`)),
			params: server,
			want:   tokenSource{From: credentialsPath},
		},
		"configured, unset": {
			host:   checks.Host{Secret: func(platform.SecretRef) (string, error) { return "", errors.New("not set") }},
			params: agentParams{Token: platform.SecretRef{Env: "X"}, Server: true},
			want:   failure("not set"),
		},
		"configured first": {
			host:   checks.Host{Secret: func(platform.SecretRef) (string, error) { return testAdminToken, nil }},
			params: agentParams{Token: platform.SecretRef{File: "/root/t"}, Server: true},
			want:   tokenSource{From: "/root/t"},
		},
	}

	for name, test := range tests {
		if test.host.Machine == nil {
			test.host.Machine = checkstest.FakeMachine{}
		}
		token, source := findAdminToken(t.Context(), test.host, test.params)
		assert.Equal(t, test.want, source, name)
		assert.Equal(t, test.want.From != "", token == testAdminToken, name)
	}
}

// hostWithGPGOutput returns a host with the given files, on which gpg prints the given text.
func hostWithGPGOutput(files map[string]string, printed string) checks.Host {
	return checks.Host{
		Files: checkstest.FakeFiles(files),
		Run:   func(context.Context, string, ...string) (string, error) { return printed, nil },
	}
}

func FuzzSecretID(f *testing.F) {
	f.Add([]byte("consul-acl-secret.json"))
	f.Fuzz(func(t *testing.T, archive []byte) {
		secretID, err := extractSecretID(bytes.NewReader(archive))
		require.Equal(t, err != nil, secretID == "")
	})
}
