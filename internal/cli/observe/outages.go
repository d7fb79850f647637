package observe

import (
	"errors"
	"slices"

	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/runkind"
)

// OutagesKeyword is the name that selects the checks for a run every few minutes.
const OutagesKeyword = "outages"

var (
	errOutagesNotAlone = errors.New(
		`"outages" must be the only name, and works only on this node: run carbonio-check outages, or carbonio-check help outages`)
	errOutagesBeforeInstallation = errors.New(
		"there can be no outage because Carbonio is not installed on this machine; before an installation, run carbonio-check all")
)

// ExpandOutages returns the options and the check IDs that the name "outages" stands for, if it is the only name.
// Any other command line is returned unchanged.
func ExpandOutages(opts Options, names []string) (Options, []string) {
	if !slices.Equal(names, []string{OutagesKeyword}) {
		return opts, names
	}

	opts.Kind = runkind.Outages
	return opts, outages.Checks()
}
