package services

import (
	"errors"
	"io/fs"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/platform"
)

// On Ubuntu 22.04 and RHEL 8 an init script runs zmcontrol at boot (carbonio-core, PKGBUILD).
const (
	zmcontrol  = "/opt/zextras/bin/zmcontrol"
	initScript = "/etc/init.d/carbonio"
	initUnit   = "carbonio.service" // which systemd generates from it
)

type initState string

const (
	initMissing  initState = "missing"
	initUnlinked initState = "unlinked"
	initLinked   initState = "linked"
)

// observeInit reads the links itself: systemd does so only when it is reloaded.
func observeInit(host checks.Host) (initState, error) {
	if there, err := host.Exists(zmcontrol); !there && !errors.Is(err, fs.ErrPermission) {
		return "", err
	}
	if there, err := host.Exists(initScript); !there {
		return initMissing, err
	}
	links, err := fs.Glob(host.Files, "etc/rc[2-5].d/S[0-9][0-9]carbonio")
	if len(links) == 0 {
		return initUnlinked, err
	}
	return initLinked, err
}

// script is the unit of the init script; empty if there is none.
func (r running) script() systemd.UnitDetails {
	if i := slices.IndexFunc(r.Units, func(u systemd.UnitDetails) bool { return u.Name == initUnit }); i >= 0 {
		return r.Units[i]
	}
	return systemd.UnitDetails{}
}

// booting says whether the init script is still starting the mail services, or waits to.
func (r running) booting() bool {
	u := r.script()
	return u.Active == "activating" || waits(u)
}

// needsInit says whether the node has mail services that the init script starts.
func needsInit(scope checks.Scope, node string) bool {
	return scope.Vantage(node).OS.UsesZmcontrol() &&
		scope.Node(node).Has(platform.Directory, platform.Replica, platform.MTA, platform.Proxy, platform.Mailstore)
}

// initFaults are why the init script would not run at boot, and the commands that mend it.
func (r running) initFaults() (faults, commands []string) {
	u := r.script()
	if u.File == "enabled" { // somebody wrote a unit in its place
		return nil, nil
	}
	const link = "ln -sf " + initScript + " /etc/rc3.d/S99carbonio && systemctl daemon-reload"
	switch r.Init {
	case initMissing:
		faults, commands = []string{initScript + " is missing"}, []string{"install -m 755 /opt/zextras/libexec/carbonio " + initScript + " && " + link}
	case initUnlinked:
		faults, commands = []string{"no link in /etc/rc*.d starts " + initScript}, []string{link}
	case initLinked:
	}
	if u.Load == "masked" {
		faults, commands = append(faults, initUnit+" is masked"), append(commands, "systemctl unmask "+initUnit)
	}
	return faults, commands
}
