package shell

import (
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCommandf(t *testing.T) {
	tests := map[string]Command{
		"ls /opt":                  Commandf("ls %s", "/opt"),
		"ls '/my disk' '/a*'":      Commandf("ls %s", []string{"/my disk", "/a*"}),
		"ping -c 3 10.0.0.1":       Commandf("ping -c %d %s", 3, netip.MustParseAddr("10.0.0.1")),
		"cp a a.old b":             Commandf("cp %s %[1]s.old %s", "a", "b"),
		"date +%s":                 Commandf("date +%%s"),
		"psql -c 'DROP x'":         Commandf("psql -c 'DROP %s'", "x"),
		`echo "'" 'a b'`:           Commandf(`echo "'" %s`, "a b"),
		`su -c "ls '/my disk'"`:    Commandf("su -c %s", Commandf("ls %s", "/my disk").Quoted()),
		`su -c 'echo '\''$x'\'''`:  Commandf("su -c %s", Commandf("echo '$x'").Quoted()),
		"a # it's\nls 'b c'":       Commandf("a # it's\nls %s", "b c"),
		"a\nb":                     Lines(Command{}, Commandf("a"), Command{}, Commandf("b")),
		"Stop a, b c, and -x now.": Sentencef("Stop %s, and %s now.", []string{"a", "b c"}, "-x"),
	}

	for want, command := range tests {
		assert.Equal(t, want, command.String())
	}
}

func TestUnsafeArgumentsAreRefused(t *testing.T) {
	tests := map[string]Command{
		"another command":       Commandf("ls %s", "a; reboot"),
		"a line break":          Commandf("ls %s", "a\nreboot"),
		"a substitution":        Commandf("ls %s", "$(reboot)"),
		"an option":             Commandf("rm %s", "-rf"),
		"nothing":               Commandf("rm /opt/%s", ""),
		"an empty list":         Commandf("systemctl stop %s", []string{}),
		"a removed secret":      Commandf("curl %s", "https://[redacted]@example.com"),
		"an invisible sign":     Commandf("ls %s", "a\u202eb"),
		"a space inside quotes": Commandf("su -c 'ls %s'", "a b"),
		"a space in a comment":  Commandf("ls # %s", "a b"),
		"a here-document":       Commandf("cat <<EOF\n%s\nEOF", "a b"),
		"in a part":             Commandf("su -c %s", Commandf("ls %s", "a|b").Quoted()),
		"in one of the lines":   Lines(Commandf("a"), Refused),
		"on one system":         PerOS(Commandf("a"), Refused),
		"in a sentence":         Sentencef("Stop %s.", "a\nreboot"),
	}

	for name, command := range tests {
		assert.True(t, command.IsRefused(), name)
		assert.Empty(t, command.String()+command.OnRHEL(), name)
	}
}

func TestPerOS(t *testing.T) {
	config := PerOS(Commandf("config.yml"), Commandf("patroni.yml"))
	command := Lines(Commandf("patronictl -c %s list", config), PerOS(Commandf("pg_lsclusters"), Command{}))

	assert.Equal(t, "patronictl -c config.yml list\npg_lsclusters", command.String())
	assert.Equal(t, "patronictl -c patroni.yml list", command.OnRHEL())
}

func TestWrongNumberOfArgumentsIsABug(t *testing.T) {
	assert.Panics(t, func() { Commandf("cp %s %s", "a") })
	assert.Panics(t, func() { Commandf("ls %s", "a", "b") })
}

// Bash receives an argument that is not refused as exactly one word, also through a second shell.
func FuzzCommandf(f *testing.F) {
	for _, seed := range []string{"a", "a b", "*", "~", "#a", "{a,b}", "(a)", "!a", "é", "a'b", "a=[b]"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, value string) {
		if strings.Contains(value, "\x00") {
			return // No argument of a program can hold a NUL.
		}

		for _, command := range []Command{Commandf("printf [%%s] %s", value), Commandf("printf [%%s] %s", Quote(value))} {
			if command.IsRefused() {
				continue
			}

			bash := exec.CommandContext(t.Context(), "bash", "-c", Commandf("bash -c %s", command.Quoted()).String())
			bash.Dir = t.TempDir()
			output, err := bash.Output()
			require.NoError(t, err)
			require.Equal(t, "["+value+"]", string(output))
		}
	})
}
