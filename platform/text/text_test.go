package text_test

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/need"
	"carbonio-check/platform/text"
)

var problemCases = []struct{ file, description, fixed string }{
	{"\ufeffa b\n", "a byte order mark at line 1, column 1", "a b\n"},
	{"a\r\né\u00a0b\u00a0\n", "a no-break space at line 2, column 2", "a\r\né b \n"},
	{"a\u200b\n", "a zero-width space at line 1, column 2", "a\n"},
	{"a\u2003b\n", "a typographic space (U+2003) at line 1, column 2", "a b\n"},
	{"\u200ea\n", "an invisible character (U+200E) at line 1, column 1", "a\n"},
	{"a\n\x1a", "a control character (U+001A) at line 2, column 1", "a\n"},
	{"a\rb\r\n", "a carriage return at line 1, column 2", "a\nb\n"},
	{"a=“b”\n# “c”\n", "a typographic quotation mark at line 1, column 3", "a=\"b\"\n# \"c\"\n"},
	{"a=‘b’\n", "a typographic quotation mark at line 1, column 3", "a='b'\n"},
	{"a–b\n", "a typographic dash at line 1, column 2", "a-b\n"},
	{"\xff\xfea\x00\r\x00\n\x00", "UTF-16 encoding", "a\n"},
	{"\xfe\xff\x04\x16\x00\x00\x00\n", "UTF-16 encoding", "Ж\x00\n"},
	{"\xff\xfe\x00\x00a\x00\x00\x00", "UTF-32 encoding", "a"},
}

func TestProblemsAreNamed(t *testing.T) {
	for _, test := range problemCases {
		problem, _ := text.FindEncodingProblem(test.file)
		assert.Equal(t, test.description, problem.String())
	}
	_, found := text.FindEncodingProblem("café\t\ufffd\r\n")
	assert.False(t, found)
}

func TestOnlyAByteOrderMarkNamesAnEncoding(t *testing.T) {
	for file, description := range map[string]string{
		"caf\xe9\n":            "a character that is not UTF-8 at line 1, column 4",
		"a\x00\n\x00":          "a NUL byte at line 1, column 2",
		"\x00a\x00\n":          "a NUL byte at line 1, column 1",
		"\x16\x04\r\x00\n\x00": "a NUL byte at line 1, column 4",
	} {
		problem, _ := text.FindEncodingProblem(file)
		assert.EqualError(t, problem.AsFileError("f"), "f has "+description+"; save the file in UTF-8 encoding, or retype that line")

		characters, _ := problem.Replacement()
		assert.Empty(t, characters, description)
	}

	// Earlier releases stored these guesses in their observations.
	for _, guess := range []string{"WINDOWS-1252", "UTF-16LE", "UTF-16BE"} {
		problem := text.EncodingProblem{Encoding: guess}
		assert.Empty(t, problem.FixCommand("f"), guess)
		assert.Equal(t, "a character that is not UTF-8", problem.String())
	}
}

func TestFixCommandIsIdempotent(t *testing.T) {
	if runtime.GOOS != "linux" {
		need.Lacks(t, "GNU tools")
	}

	file := filepath.Join(t.TempDir(), "it's a file")
	for _, locale := range []string{"C", "C.UTF-8"} {
		for _, test := range problemCases {
			require.NoError(t, os.WriteFile(file, []byte(test.file), 0o600))
			problem, _ := text.FindEncodingProblem(test.file)
			output, err := exec.Command("sh", "-c",
				"export LC_ALL="+locale+strings.Repeat("\n"+problem.FixCommand(file), 2)).CombinedOutput()
			require.NoError(t, err, "%s", output)

			got, _ := os.ReadFile(file)
			assert.Equal(t, test.fixed, string(got), "%s: %s", problem.FixCommand(file), output)

			info, _ := os.Stat(file)
			assert.EqualValues(t, 0o600, info.Mode())
		}
	}

	assert.Empty(t, text.EncodingProblem{Encoding: "; reboot"}.FixCommand(file),
		"the encoding may come from an untrusted observations file")
}

func TestFixCommandKeepsTheOriginalAndALink(t *testing.T) {
	if runtime.GOOS != "linux" {
		need.Lacks(t, "GNU tools")
	}

	for _, test := range problemCases {
		dir := t.TempDir()
		link, target := filepath.Join(dir, "link"), filepath.Join(dir, "target")
		require.NoError(t, os.WriteFile(target, []byte(test.file), 0o600))
		require.NoError(t, os.Symlink(target, link))

		problem, _ := text.FindEncodingProblem(test.file)
		require.NoError(t, exec.Command("sh", "-c", strings.Repeat(problem.FixCommand(link)+"\n", 2)).Run())

		fixed, _ := os.ReadFile(target)
		assert.Equal(t, test.fixed, string(fixed), test.description)

		var backups []string
		names, _ := filepath.Glob(link + ".before-fix.bak*")
		for _, name := range names {
			content, _ := os.ReadFile(name)
			backups = append(backups, string(content))
		}
		assert.Contains(t, backups, test.file, test.description)
	}
}

func TestFixCommandLeavesAFileThatItCannotConvert(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // The failed command leaves its temporary file.
	if runtime.GOOS != "linux" {
		need.Lacks(t, "GNU tools")
	}

	const truncatedUTF16 = "\xff\xfea\x00\n\x00b"
	file := filepath.Join(t.TempDir(), "hosts")
	require.NoError(t, os.WriteFile(file, []byte(truncatedUTF16), 0o600))

	problem, _ := text.FindEncodingProblem(truncatedUTF16)
	require.Error(t, exec.Command("sh", "-c", problem.FixCommand(file)).Run())

	got, _ := os.ReadFile(file)
	assert.Equal(t, truncatedUTF16, string(got))
}

func TestFixCommandFindsMovedLine(t *testing.T) {
	if runtime.GOOS != "linux" {
		need.Lacks(t, "GNU tools")
	}

	file := filepath.Join(t.TempDir(), "inventory")
	problem, _ := text.FindEncodingProblem("it's=a–b\n")
	require.NoError(t, os.WriteFile(file, []byte("password=c–d\nit's=a–b\n"), 0o600))
	require.NoError(t, exec.Command("sh", "-c", problem.FixCommandForKey(file, "it's")).Run())

	got, _ := os.ReadFile(file)
	assert.Equal(t, "password=c–d\nit's=a-b\n", string(got))
}

func TestDecode(t *testing.T) {
	for file, want := range map[string]string{
		"":                      "",
		"aé":                    "aé",
		"\ufeffaé":              "aé",
		"\xff\xfea\x00\xe9\x00": "aé",
		"\xfe\xff\x00a\x00\xe9": "aé",
		"a\x00\xe9\x00":         "a\x00\xe9\x00",
		"\ufeffa\xe9":           "a\xe9",
	} {
		assert.Equal(t, want, text.DecodeToUTF8(file))
		got, err := io.ReadAll(text.NewUTF8Reader(iotest.OneByteReader(strings.NewReader(file))))
		require.NoError(t, err)
		assert.Equal(t, want, string(got))
	}
}

func TestBlanksMatchC(t *testing.T) {
	assert.Equal(t, []string{"a\u00a0b", "c"}, text.Fields(" a\u00a0b\tc\r"))
	assert.Equal(t, "\u00a0a", text.TrimBlanks(" \u00a0a\r\n"))
	assert.Equal(t, "a\nb\nc\n", text.NormalizeNewlines("a\r\nb\rc\n"))
	assert.Equal(t, `a "b"`, text.ReplaceOddCharacters("\ufeffa\u00a0“b”\r"))
}

func TestLimit(t *testing.T) {
	_, err := text.ReadLimited("f", strings.NewReader("abc"), 3)
	require.NoError(t, err)
	_, err = text.ReadLimited("f", strings.NewReader("abcd"), 3)
	require.EqualError(t, err, "f is larger than 3 bytes")
	_, err = text.ReadFile(t.TempDir(), 3)
	require.ErrorContains(t, err, "is not a regular file")
}

func FuzzClean(f *testing.F) {
	for _, test := range problemCases {
		f.Add(test.file)
	}

	f.Fuzz(func(t *testing.T, file string) {
		problem, found := text.FindEncodingProblem(text.ReplaceOddCharacters(text.DecodeToUTF8(file)))
		assert.False(t, found, "%s", problem)
	})
}

// The command is part of one-line messages, so it may be broken at any column.
func TestSlowBrokenFixCommandLeavesTheFileUnchangedOrRight(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())

	// Half a word may name any program, so only those of the command can be found.
	programDir := t.TempDir()
	for _, name := range []string{"sh", "cp", "sed", "grep", "iconv", "mktemp", "rm"} {
		program, err := exec.LookPath(name)
		require.NoError(t, err)
		require.NoError(t, os.Symlink(program, filepath.Join(programDir, name)))
	}
	t.Setenv("PATH", programDir)

	for _, test := range []struct {
		problem        text.EncodingProblem
		content, fixed string
	}{
		{text.EncodingProblem{Char: '\u00a0'}, "a\u00a0b\n", "a b\n"},
		{text.EncodingProblem{Char: '’'}, "a’b\n", "a'b\n"},
		{text.EncodingProblem{Char: '\r'}, "a\rb\r\n", "a\nb\n"},
		{text.EncodingProblem{Encoding: "UTF-16"}, "\xff\xfea\x00\n\x00", "a\n"},
	} {
		command := test.problem.FixCommand("file.txt")
		require.NotEmpty(t, command)

		for column := range command {
			t.Chdir(t.TempDir())
			require.NoError(t, os.WriteFile("file.txt", []byte(test.content), 0o600))
			broken := command[:column] + "\n" + command[column:]
			_, _ = exec.Command("sh", "-c", broken).Output()

			got, err := os.ReadFile("file.txt")
			require.NoError(t, err)
			// A pattern with a broken escape matches nothing, which here leaves an empty line for a Windows line end.
			assert.Contains(t, []string{test.content, test.fixed, "a\nb\n\n"}, string(got), broken)
		}
	}
}
