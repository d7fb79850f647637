package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// startAs makes the program appear to have been started under the name, for the rest of the test.
func startAs(t *testing.T, name string) {
	t.Helper()
	usual := programName
	t.Cleanup(func() { programName = usual })
	programName = name
	t.Setenv("SUDO_UID", "")
}

func TestProgramIsRepeatedAsItWasStarted(t *testing.T) {
	const goRun = `go run carbonio-check/cli(\.test)?`

	for _, test := range []struct{ name, want string }{
		{"./carbonio-check", `\./carbonio-check`},
		{"/home/anna/my tools/cc", `'/home/anna/my tools/cc'`},
		{"/home/anna/go-build/exe/cc", `/home/anna/go-build/exe/cc`},
		{"/tmp/go-build1234/b001/exe/carbonio-check", goRun},
		{"/home/anna/.cache/go-build/0f/" + strings.Repeat("0f", 32) + "-d/carbonio-check", goRun},
	} {
		startAs(t, test.name)
		assert.Regexp(t, "^"+test.want+"$", repeatProgram())
	}
}

func TestProgramIsRepeatedWithSudo(t *testing.T) {
	startAs(t, "./carbonio-check")
	t.Setenv("SUDO_UID", "1000")
	t.Setenv("SUDO_COMMAND", "./carbonio-check all")

	assert.Equal(t, "sudo ./carbonio-check", repeatProgram())
}
