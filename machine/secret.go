package machine

import (
	"fmt"
	"os"
	"strings"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// maxSecret bounds a file that holds a secret, in bytes.
const maxSecret = 4 << 10

// Secret fetches a credential from the environment or from a file, of which it
// is the first line. No error holds any of it.
func Secret(ref platform.SecretRef) (string, error) {
	if err := ref.Check(); err != nil {
		return "", err
	}
	if ref.File != "" {
		return secretFile(ref.File)
	}
	if s := os.Getenv(ref.Env); s != "" {
		return s, nil
	}
	return "", fmt.Errorf("the environment variable %s is empty or not set", ref.Env)
}

func secretFile(name string) (string, error) {
	f, err := text.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return "", err
	case info.Mode().Perm()&0o007 != 0:
		return "", fmt.Errorf("%s is accessible to every user of this machine: chmod o= %s", name, name)
	}
	content, err := text.Read(name, f, maxSecret)
	if err != nil {
		return "", err
	}
	content = text.Decode(content)
	if flaw, _ := text.Encoding(content); flaw.Encoding != "" {
		return "", flaw.In(name)
	}
	line, _, _ := strings.Cut(text.Newlines(content), "\n")
	if line = strings.TrimFunc(line, text.IsInvisible); line == "" {
		return "", fmt.Errorf("the first line of %s is empty", name)
	}
	return line, nil
}
