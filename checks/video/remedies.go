package video

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
)

// restartJanusCommand uses try-restart, which leaves a video server stopped if somebody has stopped it.
var restartJanusCommand = shell.Commandf("systemctl try-restart %s", programs.VideoServer.Unit)

var restartJanusRemedy = checks.Fixf("Restart the video server outside peak hours, because a restart ends all active calls.").
	RunHere("%s", restartJanusCommand)

// setValueRemedy returns the remedy that sets a key in janus.jcfg and restarts Janus.
// The argument current is nil if the key is not set.
func setValueRemedy(key string, current *string, value string) checks.Remedy {
	return checks.Fixf("Correct %s in %s, and restart the video server. Do this outside peak hours, because a restart "+
		"ends all active calls.", key, janusConfigPath).
		Do(setConfigValue{key: key, value: value, isSet: current != nil})
}

// setConfigValue is the action that sets a key in janus.jcfg, and restarts Janus if that has succeeded.
//
// It replaces the key's current line, because the file's parser (libconfig) rejects a key that is set twice.
// If the key is not set, it replaces the first commented-out line for that key, which is in the right section.
type setConfigValue struct {
	key, value string
	isSet      bool
}

// Command implements [checks.Action].
func (a setConfigValue) Command() shell.Command {
	line := fixtext.Setting(janusConfigPath, a.key, a.key+` = "`+a.value+`"`)
	if !a.isSet {
		line.Remark = "this replaces the commented line for " + a.key
	}
	return safecmd.Chain(safecmd.Backup(janusConfigPath), a.editCommand().ByHand(fixtext.Editing(line)), restartJanusCommand)
}

// Writes implements [checks.FileAction].
func (setConfigValue) Writes() []string { return []string{janusConfigPath} }

func (a setConfigValue) editCommand() shell.Command {
	if a.isSet {
		return shell.Commandf(`sed -i --follow-symlinks 's/^\s*%[1]s *[=:].*/\t%[1]s = "%[2]s"/' %[3]s`,
			a.key, a.value, janusConfigPath)
	}
	return shell.Commandf(`{ grep -q '^\s*%[1]s *[=:]' %[3]s ||
  sed -i --follow-symlinks '0,/^\s*#[# \t]*%[1]s *=.*/s//\t%[1]s = "%[2]s"/' %[3]s; }`, a.key, a.value, janusConfigPath)
}
