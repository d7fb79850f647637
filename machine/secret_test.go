package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/platform"
)

func TestSecret(t *testing.T) {
	dir := t.TempDir()
	file := func(name, content string, mode os.FileMode) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		require.NoError(t, os.Chmod(path, mode))

		return path
	}
	require.NoError(t, syscall.Mkfifo(filepath.Join(dir, "fifo"), 0o600))
	t.Setenv("S3_SECRET", "hunter2")
	t.Setenv("S3_EMPTY", "")
	t.Setenv("S3_CRLF", "\ufeffhunter2\r\n")
	t.Setenv("S3_LATIN", "hunter\xe9")
	t.Setenv("S3_SPACES", " hunter2 ")
	for name, c := range map[string]struct {
		ref   platform.SecretRef
		want  string
		fails string
	}{
		"variable":                {ref: platform.SecretRef{Env: "S3_SECRET"}, want: "hunter2"},
		"variable with CRLF":      {ref: platform.SecretRef{Env: "S3_CRLF"}, want: "hunter2"},
		"variable with spaces":    {ref: platform.SecretRef{Env: "S3_SPACES"}, want: " hunter2 "},
		"empty variable":          {ref: platform.SecretRef{Env: "S3_EMPTY"}, fails: "S3_EMPTY is empty or not set"},
		"no variable":             {ref: platform.SecretRef{Env: "S3_NOT_THERE"}, fails: "S3_NOT_THERE is empty or not set"},
		"first line":              {ref: platform.SecretRef{File: file("lines", "hunter2\r\nhunter3\n", 0o600)}, want: "hunter2"},
		"Notepad":                 {ref: platform.SecretRef{File: file("mark", "\ufeffhunter2\r\n", 0o600)}, want: "hunter2"},
		"PowerShell":              {ref: platform.SecretRef{File: file("wide", "\xff\xfeh\x00u\x00\r\x00\n\x00", 0o600)}, want: "hu"},
		"CR alone":                {ref: platform.SecretRef{File: file("cr", "hunter2\rhunter3", 0o600)}, want: "hunter2"},
		"copied":                  {ref: platform.SecretRef{File: file("copied", "hunter2\u200b\n", 0o600)}, want: "hunter2"},
		"UTF-32":                  {ref: platform.SecretRef{File: file("wider", "\xff\xfe\x00\x00h\x00\x00\x00", 0o600)}, fails: "is not UTF-8 text"},
		"UTF-16 without a mark":   {ref: platform.SecretRef{File: file("unmarked", "h\x00u\x00", 0o600)}, fails: "is not UTF-8 text"},
		"damaged UTF-16":          {ref: platform.SecretRef{File: file("half", "\xff\xfeh\x00u", 0o600)}, fails: "is not UTF-8 text"},
		"Latin-1":                 {ref: platform.SecretRef{File: file("latin", "hunter\xe9\n", 0o600)}, fails: "is not UTF-8 text"},
		"Latin-1 in a later line": {ref: platform.SecretRef{File: file("note", "hunteré\n\xe9", 0o600)}, want: "hunteré"},
		"variable in Latin-1":     {ref: platform.SecretRef{Env: "S3_LATIN"}, want: "hunter\xe9"},
		"group may read":          {ref: platform.SecretRef{File: file("group", "hunter2", 0o640)}, want: "hunter2"},
		"all may read":            {ref: platform.SecretRef{File: file("world", "hunter2\n", 0o644)}, fails: "is accessible to every user of this machine; run chmod o= "},
		"all may write":           {ref: platform.SecretRef{File: file("writable", "hunter2\n", 0o602)}, fails: "is accessible to every user"},
		"empty line":              {ref: platform.SecretRef{File: file("empty", "\nhunter2\n", 0o600)}, fails: "is empty"},
		"too large":               {ref: platform.SecretRef{File: file("large", strings.Repeat("hunter2", 1000), 0o600)}, fails: "larger than 4096 bytes"},
		"no file":                 {ref: platform.SecretRef{File: filepath.Join(dir, "missing")}, fails: "no such file"},
		"a directory":             {ref: platform.SecretRef{File: dir}, fails: "not a regular file"},
		"a FIFO":                  {ref: platform.SecretRef{File: filepath.Join(dir, "fifo")}, fails: "not a regular file"},
		"nothing":                 {ref: platform.SecretRef{}, fails: "expected either env"},
	} {
		got, err := ReadSecret(c.ref)
		require.Equal(t, c.want, got, name)

		if c.fails == "" {
			require.NoError(t, err, name)
			continue
		}

		require.ErrorContains(t, err, c.fails, name)
		require.NotContains(t, err.Error(), "hunter", name)
	}
}

func TestTypedSecret(t *testing.T) {
	const content = "\ufeffhunter2\r\n"

	public := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(public, []byte(content), 0o600))
	require.NoError(t, os.Chmod(public, 0o644))

	newPipe := func() *os.File {
		reader, writer, err := os.Pipe()
		require.NoError(t, err)
		t.Cleanup(func() { reader.Close() })

		_, err = writer.WriteString(content)
		require.NoError(t, err)
		require.NoError(t, writer.Close())
		return reader
	}
	stdin := os.Stdin
	t.Cleanup(func() { os.Stdin = stdin })

	for _, path := range []string{public, "-", "/dev/stdin", fmt.Sprint("/dev/fd/", newPipe().Fd())} {
		os.Stdin = newPipe()
		secret, err := ReadTypedSecret(path)
		require.NoError(t, err, path)
		require.Equal(t, "hunter2", secret, path)
	}
}
