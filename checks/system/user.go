package system

import (
	"context"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/platform"
)

// userCheck declares the check that the user zextras does not exist yet.
// The reports, the command "explain" and the reference pages show its texts.
var userCheck = &checks.Check{
	ID:    "system.user",
	Title: "The user zextras does not exist before the installation",
	Why: "An existing zextras user keeps its old home directory, shell and resource limits, so Carbonio's services " +
		"do not start.",
	Manual: "grep ^zextras: /etc/passwd",
	Remedy: checks.Fixf("Rename the user zextras and its group, but only if Carbonio is not installed yet. First move "+
		"any person, service or cron job that uses this account to another account. The user must not be logged in.").
		RunHere("%s", unlessInstalled(
			shell.Commandf("usermod --login zextras-old zextras"),
			shell.Commandf("groupmod --new-name zextras-old zextras"),
		)),
	Sources: []platform.Source{platform.SourceManualRequirements},
	Phases:  preinstallPhases,
	Probes:  []checks.AnyProbe{userProbe},
}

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

// judgeUser returns a failure if the user zextras exists. Like every judge, it decides from the data and does no I/O.
func judgeUser(result pernode.Result[passwdEntry]) checks.Finding {
	user := result.Data
	if user.Name == "" {
		return userCheck.Pass(result, result.Vantage, "the user zextras does not exist yet")
	}

	return userCheck.Fail(result, result.Vantage, "the user zextras already exists, but Carbonio's packages must create it").
		Got("user %s, uid %s, home %s", user.Name, user.UID, user.Home).
		Want("no such user in /etc/passwd")
}
