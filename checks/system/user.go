package system

import (
	"context"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/platform"
)

// userCheck declares the check that the user zextras does not exist yet.
// The reports, the command "explain" and the reference pages show its texts.
var userCheck = &checks.Check{
	ID:       "system.user",
	Title:    "The user zextras does not exist before the installation",
	Headline: checks.Headline{Problem: "the user zextras already exists", Repair: "the user zextras is not in the way"},
	Why: "An existing zextras user keeps its old home directory, shell and resource limits, so Carbonio's services " +
		"do not start.",
	Manual:  "grep ^zextras: /etc/passwd",
	Remedy:  passwdEntry{}.renameRemedy(),
	Sources: []platform.Source{platform.SourceManualRequirements},
	Phases:  preinstallPhases,
	Probes:  []checks.AnyProbe{userProbe},
}

// carbonioHome is the home directory that carbonio-core gives to the user zextras.
const carbonioHome = "/opt/zextras"

// userProbe runs observeUser once on every node. Saved observations identify the probe by its kind, "user".
var userProbe = checks.NewLocalProbe("user", observeUser)

// A passwdEntry is the line of the user zextras in /etc/passwd. It travels from the probe to the judge as JSON.
type passwdEntry struct {
	// Name is empty if the user zextras does not exist.
	Name string `json:"name,omitempty"`
	UID  string `json:"uid,omitempty"`
	Home string `json:"home,omitempty"`
}

// observeUser returns the entry of the user zextras. Like every probe, it collects facts through the argument host and
// decides nothing. If it returns an error and no data, the check is reported as unknown.
func observeUser(_ context.Context, host checks.Host) (passwdEntry, error) {
	passwd, err := host.ReadFile("/etc/passwd")
	if err != nil {
		return passwdEntry{}, err
	}

	for line := range strings.Lines(passwd) {
		// The fields of a line are name:password:UID:GID:comment:home:shell.
		fields := strings.Split(line, ":")
		if fields[0] != "zextras" || len(fields) < 2 {
			continue
		}

		if len(fields) < 6 {
			return passwdEntry{Name: fields[0]}, nil
		}
		return passwdEntry{Name: fields[0], UID: fields[2], Home: fields[5]}, nil
	}
	return passwdEntry{}, nil
}

// judgeUser returns a failure if the user zextras exists, unless the packages of this installation
// have created it.
func (in judgeInput) judgeUser(result pernode.Result[passwdEntry]) checks.Finding {
	node, user := result.Vantage, result.Data
	if user.Name == "" {
		return userCheck.Pass(result, node, "the user zextras does not exist yet")
	}

	finding := userCheck.Fail(result, node, "the user zextras already exists, but Carbonio's packages must create it").
		Got("the user %s with UID %s and the home directory %s", user.Name, user.UID, user.Home).
		Want("no such user in /etc/passwd").
		WithRemedy(user.renameRemedy())

	switch current := in.stageOf(node); {
	case current == stage.Unfinished && user.Home == carbonioHome:
		return userCheck.Pass(result, node, "Carbonio's packages have created the user zextras")
	case current == stage.Unfinished:
		return finding.Want("home %s", carbonioHome).WithRemedy(checks.Fixf("Move any person, service or cron job that uses " +
			"this account to another account. Then give zextras the home directory /opt/zextras and the shell /bin/bash."))
	case current == stage.Running:
		return finding.WithRemedy(checks.Fixf("Keep the user, because Carbonio is installed here. Check this node with --phase health."))
	case current == stage.Remains && user.Home == carbonioHome:
		return finding.CausedBy(installLeftoversCheck.Ref(node))
	}
	return finding
}

func (user passwdEntry) renameRemedy() checks.Remedy {
	return checks.Fixf("Rename the user zextras and its group, but only if Carbonio is not installed yet. First move "+
		"any person, service or cron job that uses this account to another account. The user must not be logged in.").
		RunHere("%s", unlessInstalled(installation.VersionPath, user.renameCommands()...))
}

// renameCommands returns the commands that free the name zextras. The new name has the UID, because the user of a still
// earlier installation may have been renamed too.
func (user passwdEntry) renameCommands() []shell.Command {
	name := strings.TrimSuffix("zextras-old-"+user.UID, "-")

	renameUser := shell.Commandf("usermod --login %s zextras", name)
	if user.Home == carbonioHome {
		// Otherwise deleting this user with its home would delete the new installation.
		renameUser = shell.Commandf("usermod --login %s --home /nonexistent zextras", name)
	}
	return []shell.Command{renameUser, shell.Commandf("groupmod --new-name %s zextras", name)}
}
