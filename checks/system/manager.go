package system

import (
	"context"
	"errors"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
)

// mostBroken bounds the packages that are named.
const mostBroken = 50

var managerLook = of("manager", observeManager)

// A manager is what may keep apt or dnf from installing anything.
type manager struct {
	Broken []packages.Package    `json:"broken,omitempty"` // half installed; rpm knows no such state
	Busy   []packages.LockHolder `json:"busy,omitempty"`   // who is installing packages now
}

func observeManager(_ context.Context, host checks.Host) (manager, error) {
	unusual, err := packages.HeldOrIncomplete(host)
	broken := xslices.Filter(unusual, func(p packages.Package) bool { return !p.IsFullyInstalled() })
	busy, locks := packages.LockHolders(host)
	return manager{broken[:min(len(broken), mostBroken)], busy}, errors.Join(err, locks)
}

func judgeManager(s sight[manager]) checks.Finding {
	switch m := s.saw; {
	case len(m.Busy) > 0: // and what is half installed may be whole in a moment
		by := m.Busy[0]
		return packageManager.Warn(s, s.Vantage, "packages are being installed or removed right now, by process %d (%s)", by.PID, by.Name).
			WithRemedy(checks.Advise("wait until it has finished"))
	case len(m.Broken) > 0:
		return packageManager.Fail(s, s.Vantage, "the installation of %s was not completed", packages.JoinNames(m.Broken)).
			Got("%s", packages.FormatStates(m.Broken)).Want("installed").
			CausedBy(checks.FreeSpaceRef("/boot"), checks.FreeSpaceRef("/"), checks.FreeSpaceRef("/var"))
	}
	return packageManager.Pass(s, s.Vantage, "%s", pick(s.node.OS, "nothing is being installed, and no package is half installed", "nothing is being installed"))
}
