package mesh

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

const (
	credentialsPath   = "/etc/zextras/service-discover/cluster-credentials.tar.gpg"
	passphrasePath    = "/var/lib/service-discover/password"
	aclSecretFileName = "consul-acl-secret.json"
	maxACLSecretBytes = 64 << 10
	// uuidCharacters are the only characters allowed in a token.
	// This keeps a malformed token from breaking the HTTP header that carries it.
	uuidCharacters = "0123456789abcdefABCDEF-"
)

// tokenSource records where the administration token was found. It never holds the token itself.
type tokenSource struct {
	From string `json:"from,omitempty"`
	// Err is the reason why no token was found.
	Err checks.ProbeError `json:"unseen,omitzero"`
	// OnlyOnServers is set if no token is configured and this node is not a mesh server. Only mesh servers store the
	// token.
	OnlyOnServers bool `json:"elsewhere,omitempty"`
}

// findAdminToken returns the administration token, and where it was found or why it was not.
func findAdminToken(ctx context.Context, host checks.Host, params agentParams) (string, tokenSource) {
	token, from, err := readAdminToken(ctx, host, params)
	if err != nil {
		return "", tokenSource{Err: checks.ClassifyError(err)}
	}
	return token, tokenSource{From: from, OnlyOnServers: from == ""}
}

// readAdminToken returns the token named in the configuration, or else the token that a mesh server holds.
// On any other node, all results are empty.
func readAdminToken(ctx context.Context, host checks.Host, params agentParams) (token, from string, err error) {
	switch {
	case params.Token != platform.SecretRef{} && host.Secret != nil:
		token, err = host.Secret(params.Token)
		return token, params.Token.String(), err
	case params.Server:
		token, err = decryptAdminToken(ctx, host)
		host.RegisterSecret(token)
		return token, credentialsPath, err
	}
	return "", "", nil
}

// decryptAdminToken returns the token from the credentials that Carbonio's setup leaves on each mesh server, as the
// Carbonio manual describes. gpg reads the passphrase from its file, so the passphrase is never on a command line.
// The options keep gpg from writing any file.
func decryptAdminToken(ctx context.Context, host checks.Host) (string, error) {
	if host.Machine.UID() != 0 {
		return "", fmt.Errorf("%w: only root can read %s", fs.ErrPermission, passphrasePath)
	}
	for _, path := range []string{passphrasePath, credentialsPath} {
		if exists, err := host.Exists(path); err != nil || !exists {
			return "", cmp.Or(err, fmt.Errorf("%s does not exist", path))
		}
	}

	archive, err := host.Run(ctx, "gpg",
		"--batch", "--quiet", "--no-options", "--no-keyring", "--no-autostart", "--no-random-seed-file",
		"--pinentry-mode", "loopback", "--passphrase-file", passphrasePath, "--decrypt", credentialsPath)
	if err != nil {
		return "", err
	}
	return extractSecretID(strings.NewReader(archive))
}

// extractSecretID returns the token in the decrypted tar archive. Its errors never quote the archive's content.
func extractSecretID(archive io.Reader) (string, error) {
	files := tar.NewReader(archive)
	for {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return "", fmt.Errorf("%s is not in %s", aclSecretFileName, credentialsPath)
		}
		if err != nil {
			return "", fmt.Errorf("%s is not an archive", credentialsPath)
		}
		if strings.TrimPrefix(header.Name, "./") != aclSecretFileName {
			continue
		}

		var acl struct{ SecretID string }
		err = json.NewDecoder(io.LimitReader(files, maxACLSecretBytes)).Decode(&acl)
		if err != nil || acl.SecretID == "" || strings.Trim(acl.SecretID, uuidCharacters) != "" {
			return "", fmt.Errorf("%s in %s contains no SecretID", aclSecretFileName, credentialsPath)
		}
		return acl.SecretID, nil
	}
}
