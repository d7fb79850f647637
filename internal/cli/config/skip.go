package config

import (
	"errors"
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// A skipEntry excludes a check from every run.
type skipEntry struct {
	Check  string `yaml:"check" json:"check"`
	Reason string `yaml:"reason" json:"reason"`
}

var skipSetting = &checks.Setting[[]skipEntry]{
	Key: "skip",
	Doc: "Checks that never run, each with a reason, which the report shows. As with --skip, the overall result is " +
		"then PASSED or FAILED instead of READY or NOT READY.",
	Check:  validateSkipEntries,
	Sample: "- check: network.outbound\n  reason: this site has no Internet access",
}

func validateSkipEntries(entries []skipEntry) error {
	for _, entry := range entries {
		switch {
		case entry.Check == "" || strings.TrimSpace(entry.Reason) == "":
			return errors.New("each entry needs a check and a reason")
		case entry.Check == control.FleetNodesCheck.ID:
			return fmt.Errorf("%s cannot be skipped because it reports missing nodes", entry.Check)
		}
	}
	return nil
}

// SkipReasons returns the reason for each check that the configuration skips, by check ID.
func SkipReasons(scope checks.Scope) map[string]string {
	reasons := map[string]string{}
	for _, entry := range skipSetting.Value(scope) {
		reason := strings.Join(strings.Fields(entry.Reason), " ")
		reasons[entry.Check] = "skipped by the configuration: " + terminal.SanitizeLine(reason)
	}
	return reasons
}

// WithoutSkipped returns the selection without the checks that the configuration skips.
func WithoutSkipped(suite checks.Suite, scope checks.Scope, selection runner.Selection) runner.Selection {
	var checkIDs []string
	for _, entry := range skipSetting.Value(scope) {
		// The verdict of a run of other checks should not mention this one.
		if selection.Has(entry.Check) {
			checkIDs = append(checkIDs, entry.Check)
		}
	}

	skipped, _ := runner.Select(suite, checkIDs) // The IDs were validated when the file was read.
	return selection.Without(skipped)
}
