package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// A skipEntry excludes a check or a subject from every run.
type skipEntry struct {
	Check  string `yaml:"check" json:"check"`
	Reason string `yaml:"reason" json:"reason"`
}

var skipSetting = &checks.Setting[[]skipEntry]{
	Key: "skip",
	Doc: "Checks or subjects that never run, each with a reason, which the report shows. As with --skip, the overall " +
		"result is then PASSED or FAILED instead of READY or NOT READY.",
	Check:  validateSkipEntries,
	Sample: "- check: network.outbound\n  reason: this site has no Internet access",
}

func validateSkipEntries(entries []skipEntry) error {
	for _, entry := range entries {
		if entry.Check == "" || strings.TrimSpace(entry.Reason) == "" {
			return errors.New("each entry needs a check and a reason")
		}
	}
	return nil
}

// SelectSkipped returns the checks and subjects that the names in --skip, or in the setting skip, exclude.
func SelectSkipped(suite checks.Suite, names []string) (runner.Selection, error) {
	if slices.Contains(names, runner.AllChecksKeyword) {
		return runner.Selection{}, errors.New("no checks are left to run")
	}
	return runner.Select(suite, names)
}

// resolveSkipEntries returns an entry for each check and subject that the entries name, under its current name.
func resolveSkipEntries(suite checks.Suite, entries []skipEntry) ([]skipEntry, error) {
	var resolved []skipEntry
	for _, entry := range entries {
		skipped, err := SelectSkipped(suite, xslices.Map(strings.Split(entry.Check, ","), strings.TrimSpace))
		if err != nil {
			return nil, err
		}

		for _, name := range SpareNodesCheck(skipped.RequestedNames()) {
			if name == control.FleetNodesCheck.ID {
				return nil, fmt.Errorf("%s cannot be skipped because it reports missing nodes", name)
			}
			resolved = append(resolved, skipEntry{Check: name, Reason: entry.Reason})
		}
	}
	return resolved, nil
}

// SpareNodesCheck returns the names to skip, with the subject "control" replaced by the IDs of its checks. The check
// "control.nodes" is not among those IDs, because it reports missing nodes and must always run.
func SpareNodesCheck(skip []string) []string {
	if !slices.Contains(skip, control.Module.Name) {
		return skip
	}

	skipped := slices.DeleteFunc(slices.Clone(skip), func(name string) bool { return name == control.Module.Name })
	for _, check := range control.Module.Checks {
		if check != control.FleetNodesCheck {
			skipped = append(skipped, check.ID)
		}
	}
	return skipped
}

// SkipReasons returns the reason for each check or subject that the configuration skips, by its ID or name.
func SkipReasons(scope checks.Scope) map[string]string {
	reasons := map[string]string{}
	for _, entry := range skipSetting.Value(scope) {
		reason := strings.Join(strings.Fields(entry.Reason), " ")
		reasons[entry.Check] = "skipped by the configuration: " + terminal.SanitizeLine(reason)
	}
	return reasons
}

// SkipReasonsByCheck is like [SkipReasons], but lists each check of a subject. A check's own entry takes precedence.
func SkipReasonsByCheck(suite checks.Suite, scope checks.Scope) map[*checks.Check]string {
	byName := SkipReasons(scope)

	reasons := map[*checks.Check]string{}
	for _, check := range suite.Checks() {
		if reason := cmp.Or(byName[check.ID], byName[suite.Module(check).Name]); reason != "" {
			reasons[check] = reason
		}
	}
	return reasons
}

// WithoutSkipped returns the selection without the checks that the configuration skips.
func WithoutSkipped(suite checks.Suite, scope checks.Scope, selection runner.Selection) runner.Selection {
	var names []string
	for _, entry := range skipSetting.Value(scope) {
		isSelected := func(check *checks.Check) bool {
			return selection.Has(check.ID) && (check.ID == entry.Check || suite.Module(check).Name == entry.Check)
		}

		// The verdict of a run of other checks should not mention this one.
		if slices.ContainsFunc(suite.Checks(), isSelected) || custom.IsID(entry.Check) && selection.Has(entry.Check) {
			names = append(names, entry.Check)
		}
	}

	skipped, _ := runner.Select(suite, names) // The names were validated when the file was read.
	return selection.Without(skipped)
}
