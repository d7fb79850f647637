package runner

// This file decides when the [checks.Module.GuardProbes] run. The package fixguard acts on what they find.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A guardMode tells whether a selection plans the guard probes, the probes of its checks, or both.
type guardMode int

const (
	withGuards guardMode = iota
	withoutGuards
	onlyGuards
)

// SplitGuards returns two selections that together plan the same probes as s: one for the probes of the checks, and one
// for the remaining [checks.Module.GuardProbes]. No fix may be shown until both have run.
func (s Selection) SplitGuards() (unguarded, guards Selection) {
	unguarded, guards = s, s
	unguarded.guards, guards.guards = withoutGuards, onlyGuards
	return unguarded, guards
}

// choose returns the probes to plan, given those that the selected checks require and the guard probes.
func (m guardMode) choose(required, guards []checks.AnyProbe) []checks.AnyProbe {
	all := xslices.AppendMissing(required, guards...)
	switch m {
	case withoutGuards:
		return required
	case onlyGuards:
		return all[len(required):]
	default:
		return all
	}
}

// mayOfferChanges reports whether the selection examines this machine as a node, so that a fix may change it.
func mayOfferChanges(suite checks.Suite, selection Selection, scope checks.Scope) bool {
	return !scope.Self().IsRemote && slices.ContainsFunc(suite.Modules(), func(module *checks.Module) bool {
		return !module.RunsAnywhere && len(RequiredProbes(module, selection, scope)) > 0
	})
}
