package config

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// siteSetting is the setting that lists the administrator's own commands.
var siteSetting = site.Module.Settings[0]

// CustomChecks returns the entries of the setting site.
func CustomChecks(settings checks.Settings) []site.Entry {
	entries, _ := settings[siteSetting.Name()].([]site.Entry)
	return entries
}

// ValidateCustomIDs returns an error if the selection or the setting skip names a custom check that is not configured.
func (c Config) ValidateCustomIDs(selection runner.Selection) error {
	known := xslices.Map(CustomChecks(c.Settings), func(entry site.Entry) string { return custom.ID(entry.Name) })
	skipped := xslices.Map(skipSetting.Value(c.Scope()), func(entry skipEntry) string { return entry.Check })

	for _, id := range slices.Concat(selection.RequestedNames(), selection.SkippedNames(), skipped) {
		if !custom.IsID(id) || slices.Contains(known, id) {
			continue
		}

		if nearest := platform.NearestWord(id, append(known, custom.CheckID)); nearest != "" {
			return fmt.Errorf("unknown check %q: did you mean %s?", id, nearest)
		}
		return fmt.Errorf("unknown check %q: the configuration (-c) has no custom check of that name", id)
	}
	return nil
}
