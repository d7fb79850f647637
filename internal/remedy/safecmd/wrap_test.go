package safecmd

import (
	"math/rand/v2"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/shell"
	"carbonio-check/fixtures/paste"
)

func TestWrapPrefersReadableBreaks(t *testing.T) {
	const line = "deb [arch=amd64 signed-by=/usr/share/keyrings/zextras.gpg] https://repo.example.com/ubuntu noble main"
	command := shell.Commandf("test -e a && echo %s > /etc/apt/sources.list.d/zextras.list", line)

	assert.Equal(t, `test -e a &&
  echo 'deb [arch=amd64 signed-by=/usr/share/keyrings/'$(
  )'zextras.gpg] https://repo.example.com/ubuntu noble main' \
  > /etc/apt/sources.list.d/zextras.list`, Wrap(command).String())
	assert.Equal(t, `su - zextras -c '/opt/zextras/common/sbin/nginx -c \
  /opt/zextras/conf/nginx.conf -s reload'`,
		Wrap(shell.Commandf("su - zextras -c '/opt/zextras/common/sbin/nginx -c /opt/zextras/conf/nginx.conf -s reload'")).String())
	assert.True(t, Wrap(shell.Refused).IsRefused())
}

// The shells get the same arguments from a wrapped command that is copied from a pager.
func TestWrappedCommandsKeepTheirMeaning(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	randomWord := func() shell.Command {
		alphabet := []rune([]string{"ab/.", "abc  '", "abcdef  /.'\"\\$#&|;!()*%é"}[random.IntN(3)])
		word := make([]rune, 1+random.IntN(150))
		for i := range word {
			word[i] = alphabet[random.IntN(len(alphabet))]
		}
		return shell.Quote(string(word))
	}

	commands := []shell.Command{shell.Commandf(`su() { eval "$4"; }`)}
	for range 200 {
		command := shell.Commandf(`a=%s && printf '%%s\n' %s "$a" %s`, randomWord(), randomWord(), randomWord())
		script := shell.Commandf("printf %%s, %s %s", randomWord(), randomWord())
		commands = append(commands, command, shell.Commandf("su - zextras -c %s", script.Quoted()))
	}
	script := shell.Lines(commands...)
	want, err := exec.Command("sh", "-ec", script.String()).Output()
	require.NoError(t, err)

	wrapped := Wrap(script)
	assert.Equal(t, wrapped, Wrap(wrapped))

	// An interactive shell also expands "!".
	for _, program := range [][]string{{"sh"}, {"bash", "--norc", "--noediting", "-i"}} {
		cmd := exec.Command(program[0], program[1:]...)
		cmd.Env = []string{"HISTFILE="}
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // It must not take over the terminal.
		cmd.Stdin = strings.NewReader(paste.FromPager(wrapped.String()))

		got, err := cmd.Output()
		require.NoError(t, err)
		assert.Equal(t, string(want), string(got), program[0])
	}
}

func FuzzWrap(f *testing.F) {
	f.Add(strings.Repeat(`sed 's/a b/\1/' "$new" /etc/a.conf && `, 9) + "# a 'comment")
	f.Fuzz(func(t *testing.T, script string) {
		withoutBreaks := strings.NewReplacer(" ", "", "\n", "", `\`, "", "'", "", `"`, "", "$", "", "(", "", ")", "").Replace
		assert.Equal(t, withoutBreaks(script), withoutBreaks(wrapScript(script, maxWidth, insideWord)))
	})
}
