package config

import (
	"cmp"
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// siteSetting is the setting that lists the administrator's own commands.
var siteSetting = site.Module.Settings[0]

// CustomChecks returns the entries of the setting site.
func CustomChecks(settings checks.Settings) []site.Entry {
	entries, _ := settings[siteSetting.Name()].([]site.Entry)
	return entries
}

// LoadForRun is like [Load], but also returns the errors that would stop any run of checks. Saved observations can be judged
// with a waiver whose custom check is configured elsewhere.
func LoadForRun(suite checks.Suite, paths ...string) (Config, error) {
	loaded, err := Load(suite, paths...)
	if err != nil {
		return Config{}, err
	}
	return loaded, loaded.ValidateCustomIDs(runner.Selection{})
}

// ValidateCustomIDs returns an error if the selection, the setting skip or a waiver names a custom check that is not configured.
func (c Config) ValidateCustomIDs(selection runner.Selection) error {
	known := xslices.Map(CustomChecks(c.Settings), func(entry site.Entry) string { return custom.ID(entry.Name) })
	skipped := xslices.Map(skipSetting.Value(c.Scope()), func(entry skipEntry) string { return entry.Check })
	waived := xslices.Map(checks.Waivers.Value(c.Scope()), func(waiver checks.Waiver) string { return waiver.CustomID })

	for _, id := range slices.Concat(selection.RequestedNames(), selection.SkippedNames(), skipped, waived) {
		if !custom.IsID(id) || slices.Contains(known, id) {
			continue
		}

		hint := cmp.Or(didYouMean(id, append(known, custom.CheckID)), ": no configuration in use has such a custom check; pass its file with -c")
		return fmt.Errorf("unknown check %q%s", id, hint)
	}
	return nil
}
