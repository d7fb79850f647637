package machine

import (
	"fmt"
	"io/fs"
	"os"
	"strings"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// maxSecretFileBytes limits the size of a file that holds a secret.
const maxSecretFileBytes = 4 << 10

// ReadSecret returns the credential to which ref refers: an environment variable, or the first line of a file.
// Its errors never contain any part of the credential.
func ReadSecret(ref platform.SecretRef) (string, error) {
	if err := ref.Validate(); err != nil {
		return "", err
	}
	if ref.File != "" {
		return readSecretFile(ref.File, func(fs.FileInfo) error { return nil })
	}

	// A variable from a file with CRLF ends in a line break. Spaces stay, because a password may begin or end with one.
	secret := strings.TrimFunc(os.Getenv(ref.Env), func(r rune) bool { return r != ' ' && text.IsInvisible(r) })
	if secret == "" {
		return "", fmt.Errorf("the environment variable %s is empty or not set", ref.Env)
	}
	return secret, nil
}

// isUTF8Text reports whether a line has no NUL byte, no invalid byte and no U+FFFD, which a decoder leaves in place of
// one. Otherwise it is not the secret that was typed, and a login with it could lock the account.
func isUTF8Text(secret string) bool { return !strings.ContainsAny(secret, "\x00\ufffd") }

// readSecretFile returns the first line of a file, without invisible characters at its ends.
// It refuses a file that every user may access, or for which verify returns an error.
func readSecretFile(path string, verify func(opened fs.FileInfo) error) (string, error) {
	file, err := text.OpenRegularFile(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil {
		return "", err
	}
	if err := verify(info); err != nil {
		return "", err
	}
	if info.Mode().Perm()&0o007 != 0 {
		return "", fmt.Errorf("%s is accessible to every user of this machine; run chmod o= %s", path, path)
	}
	return readFirstLine(path, file)
}

// ReadTypedSecret is like [ReadSecret] for a file that the user has named on the command line. That file may have any
// mode, as in the checkout of a CI job, and may be a pipe. The path "-" means standard input.
func ReadTypedSecret(path string) (string, error) {
	// Standard input is not opened by its name, which fails for a socket, and for another user's pipe after sudo.
	file := os.Stdin
	if path != "-" && path != "/dev/stdin" {
		var err error
		if file, err = os.Open(path); err != nil {
			return "", err
		}
		defer file.Close()
	}

	// A terminal would show the password, and the run would seem to hang.
	if info, err := file.Stat(); err == nil && info.Mode()&fs.ModeDevice != 0 {
		return "", fmt.Errorf("%s is a terminal or another device; expected a file or a pipe", file.Name())
	}
	return readFirstLine(file.Name(), file)
}

// readFirstLine returns the secret in an open file.
func readFirstLine(path string, file *os.File) (string, error) {
	content, err := text.ReadLimited(path, file, maxSecretFileBytes)
	if err != nil {
		return "", err
	}

	firstLine, _, _ := strings.Cut(text.NormalizeNewlines(text.DecodeToUTF8(content)), "\n")
	if !isUTF8Text(firstLine) {
		return "", fmt.Errorf("the first line of %s is not UTF-8 text; save the file in UTF-8 encoding", path)
	}

	secret := strings.TrimFunc(firstLine, text.IsInvisible)
	if secret == "" {
		return "", fmt.Errorf("the first line of %s is empty", path)
	}
	return secret, nil
}
