package shell_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/byhand"
)

func TestFormForAPersonSurvivesComposition(t *testing.T) {
	guard := shell.Commandf("test -e a").ByHand(shell.OnlyByHand(byhand.Form{StopIf: "a is missing"}))
	edit := shell.Commandf("sed -i s/x/y/ a").ByHand(shell.Commandf("cp a b"), shell.OnlyByHand(byhand.Form{Edits: "+ y"}))
	move := shell.Commandf("! test -e c || mv c d").ByHand(shell.Commandf("mv c d"))
	finish := shell.PerOS(shell.Commandf("su -c %s", move.Quoted()), shell.Commandf("reload"))

	all := shell.Commandf("%s", shell.Join(" && ", guard, edit, finish))

	assert.Equal(t, "test -e a && sed -i s/x/y/ a && su -c '! test -e c || mv c d'", all.String())
	assert.Equal(t, byhand.Form{StopIf: "a is missing", Commands: "cp a b", Edits: "+ y", LaterCommands: "su -c 'mv c d'"},
		all.HandForm(all.String()))
	assert.Equal(t, "reload", all.HandForm(all.OnRHEL()).LaterCommands)
	assert.Equal(t, byhand.Form{Commands: "other"}, all.HandForm("other"), "somebody has replaced the step's commands")
}

func TestUnsafeValueInEitherFormIsRefused(t *testing.T) {
	safe, unsafe := shell.Commandf("ls"), shell.Commandf("ls %s", "a; reboot")

	assert.True(t, safe.ByHand(unsafe).IsRefused())
	assert.True(t, unsafe.ByHand(safe).IsRefused())
}
