package services

import (
	"errors"
	"io/fs"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/platform"
)

// These constants locate zmcontrol and the init script that runs it at boot on Ubuntu 22.04 and RHEL 8.
// They are taken from the PKGBUILD of carbonio-core.
const (
	zmcontrolPath  = "/opt/zextras/bin/zmcontrol"
	initScriptPath = "/etc/init.d/carbonio"
)

// initScriptState records whether Carbonio's init script exists and is linked into a runlevel.
type initScriptState string

const (
	initScriptMissing  initScriptState = "missing"
	initScriptUnlinked initScriptState = "unlinked"
	initScriptLinked   initScriptState = "linked"
)

// observeInitScript returns the state of the init script, or "" if zmcontrol is not installed.
// It reads the runlevel links directly, because systemd reads them only when it is reloaded.
func observeInitScript(host checks.Host) (initScriptState, error) {
	if exists, err := host.Exists(zmcontrolPath); !exists && !errors.Is(err, fs.ErrPermission) {
		return "", err
	}
	if exists, err := host.Exists(initScriptPath); !exists {
		return initScriptMissing, err
	}

	links, err := fs.Glob(host.Files, "etc/rc[2-5].d/S[0-9][0-9]carbonio")
	if len(links) == 0 {
		return initScriptUnlinked, err
	}
	return initScriptLinked, err
}

// needsInitScript reports whether the node has mail services that only the init script starts at boot.
func needsInitScript(scope checks.Scope, node string) bool {
	return scope.Vantage(node).OS.UsesZmcontrol() &&
		scope.Node(node).Has(platform.ComponentDirectory, platform.ComponentDirectoryReplica, platform.ComponentMTA,
			platform.ComponentProxy, platform.ComponentMailstore)
}

// initScriptFaults returns the reasons why the init script would not run at boot, and the commands that fix them.
func (d unitsData) initScriptFaults() (faults []string, remedy checks.Remedy) {
	unit, _ := d.findUnit(programs.InitScriptUnit)
	if unit.File == "enabled" {
		return nil, nil // The administrator has replaced the init script with a real unit.
	}

	const linkCommands = "ln -sf " + initScriptPath + " /etc/rc3.d/S99carbonio &&\nsystemctl daemon-reload"
	switch d.Init {
	case initScriptMissing:
		faults = []string{initScriptPath + " is missing"}
		remedy = checks.Fixf("Restore Carbonio's init script, and enable it so that it runs at boot.").
			RunHere("%s", safecmd.Chain(
				shell.Commandf("install -m 755 --backup=numbered /opt/zextras/libexec/carbonio %s", initScriptPath),
				shell.Commandf(linkCommands),
			))
	case initScriptUnlinked:
		faults = []string{"no link in /etc/rc*.d that starts " + initScriptPath}
		remedy = checks.Fixf("Enable Carbonio's init script so that it runs at boot.").RunHere(linkCommands)
	case initScriptLinked:
	}

	if unit.Load == "masked" {
		faults = append(faults, programs.InitScriptUnit+" is masked")
		remedy = remedy.Then(unmaskRemedy([]string{programs.InitScriptUnit}))
	}
	return faults, remedy
}
