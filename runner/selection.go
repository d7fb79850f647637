package runner

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
)

// A Selection is the set of checks that a run is about. The zero value selects every check.
type Selection struct {
	requested    []string // the module names and check IDs that the user gave
	dependencies []string // the IDs of the checks whose findings the requested checks are derived from
	consulted    []string // the IDs of the checks that run only as evidence for the selected ones
	implied      []string // the IDs of the checks that report why a requested one cannot run; see withStageChecks
	skipped      []string // the module names and check IDs that are excluded, even if requested
	retried      []string // during a retry, the IDs of the only checks whose probes run
	runsAnywhere bool     // whether all selected checks also work on a machine outside the platform
	guards       guardMode
	kind         runkind.Kind
}

// AllChecksKeyword is the name that selects every module on the command line.
const AllChecksKeyword = "all"

// Select parses names such as "all", "dns" or "dns.forward". It also selects the checks whose findings the named checks
// are derived from. The error for an unknown name suggests subjects and checks that may be meant. Any name of the form
// "site.NAME" is accepted, because only the configuration knows the custom checks.
func Select(suite checks.Suite, names []string) (Selection, error) {
	names, err := resolveModuleAndCheckNames(suite, names)
	if err != nil || len(names) == 0 || slices.Contains(names, AllChecksKeyword) {
		return Selection{}, err
	}

	selection := Selection{requested: names}
	selection.dependencies = judged.InputsOf(suite.Modules(), selection.Has)
	selection.runsAnywhere = selection.HasOnlyModules(listOffPlatformModules(suite)...)
	return selection.withConsulted(suite), nil
}

// withConsulted returns the selection with the checks that its checks consult. Observation files do not store them.
func (s Selection) withConsulted(suite checks.Suite) Selection {
	s.consulted = judged.ConsultedBy(suite.Modules(), s.Has)
	return s
}

// withLeaderCheck completes a run of "outages". Releases up to 0.7.0 observed Consul's leader on every node, but selected its
// check only on the servers.
func (s Selection) withLeaderCheck() Selection {
	if s.kind == runkind.Outages {
		s.implied = append(slices.Clip(s.implied), outages.LeaderCheck)
	}
	return s
}

// resolveModuleAndCheckNames translates aliases, and the module names and check IDs of earlier releases, to the current
// names. It returns an error for a name that the suite does not have.
func resolveModuleAndCheckNames(suite checks.Suite, names []string) ([]string, error) {
	known := []string{AllChecksKeyword}
	for _, module := range suite.Modules() {
		known = append(known, module.Name)
		for _, check := range module.Checks {
			known = append(known, check.ID)
		}
	}

	var resolved []string
	for _, name := range names {
		current, _ := checks.TranslateOldCheckName(name, "")
		if !slices.Contains(known, current) {
			current = resolveAlias(name)
		}
		isCustom := custom.IsID(current) && suite.Check(custom.CheckID) != nil
		if !slices.Contains(known, current) && !isCustom {
			return nil, unknownNameError(suite, name, known, resolved)
		}
		resolved = append(resolved, current)
	}
	return resolved, nil
}

func listOffPlatformModules(suite checks.Suite) []string {
	var subjects []string
	for _, module := range suite.Modules() {
		if module.RunsAnywhere {
			subjects = append(subjects, module.Name)
		}
	}
	return subjects
}

// Without returns the selection without the modules and checks that were named in excluded.
func (s Selection) Without(excluded Selection) Selection {
	s.skipped = sortedUnion(s.skipped, excluded.requested)
	return s
}

// WithKind returns the selection for a run of the given kind.
func (s Selection) WithKind(kind runkind.Kind) Selection {
	s.kind = kind
	return s
}

// Kind returns the kind of the run.
func (s Selection) Kind() runkind.Kind { return cmp.Or(s.kind, runkind.Checks) }

// RequestedNames returns the modules and checks that the user named. It returns none if everything is selected.
func (s Selection) RequestedNames() []string { return s.requested }

// SkippedNames returns the modules and checks that were excluded with [Selection.Without].
func (s Selection) SkippedNames() []string { return s.skipped }

// IsAll reports whether every check is selected, apart from the skipped ones.
func (s Selection) IsAll() bool { return len(s.requested) == 0 }

// HasOnlyModules reports whether every selected check belongs to one of the given modules.
func (s Selection) HasOnlyModules(subjects ...string) bool {
	isInSubjects := func(name string) bool { return slices.Contains(subjects, checkid.SubjectOf(name)) }
	return !s.IsAll() && xslices.All(s.requested, isInSubjects) && xslices.All(s.dependencies, isInSubjects)
}

// RunsAnywhere reports whether every selected check also works on a machine outside the platform.
func (s Selection) RunsAnywhere() bool { return s.runsAnywhere }

// Has reports whether the check is selected, either because the user requested it, or because a requested check is
// derived from its findings or cannot run without it.
func (s Selection) Has(checkID string) bool {
	isNeeded := slices.Contains(s.dependencies, checkID) || slices.Contains(s.implied, checkID)
	return s.IsRequested(checkID) || isNeeded && !namesIncludeCheck(s.skipped, checkID)
}

// examines reports whether the check is probed and judged, because it is selected or consulted.
func (s Selection) examines(checkID string) bool {
	return s.Has(checkID) || slices.Contains(s.consulted, checkID) && !namesIncludeCheck(s.skipped, checkID)
}

// IsRequested reports whether the user requested the check. It is false for a check that is selected only because
// another check needs its findings.
func (s Selection) IsRequested(checkID string) bool {
	hasRequestedTarget := checkID == custom.CheckID && slices.ContainsFunc(s.requested, custom.IsID)
	return (s.IsAll() || namesIncludeCheck(s.requested, checkID) || hasRequestedTarget) && !namesIncludeCheck(s.skipped, checkID)
}

// IsNamed reports whether the check is selected through its module's name or its own ID, rather than through "all".
func (s Selection) IsNamed(checkID string) bool { return !s.IsAll() && s.Has(checkID) }

// union returns a selection of the checks that either selection has.
func (s Selection) union(other Selection) Selection {
	skipped := slices.DeleteFunc(sortedUnion(s.skipped, other.skipped), func(name string) bool {
		return s.Has(name) || other.Has(name)
	})
	if s.IsAll() || other.IsAll() {
		return Selection{skipped: skipped}
	}

	merged := Selection{
		requested:    sortedUnion(s.requested, other.requested),
		dependencies: sortedUnion(s.dependencies, other.dependencies),
		skipped:      skipped,
		runsAnywhere: s.runsAnywhere && other.runsAnywhere,
	}
	if s.kind == other.kind {
		merged.kind = s.kind
	}
	return merged
}

// namesIncludeCheck reports whether names contains the check's ID, such as "dns.forward", or its module's name, "dns".
func namesIncludeCheck(names []string, checkID string) bool {
	if custom.IsID(checkID) {
		return custom.IsAmong(names, checkID)
	}
	return slices.Contains(names, checkID) || slices.Contains(names, checkid.SubjectOf(checkID))
}

func sortedUnion(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
