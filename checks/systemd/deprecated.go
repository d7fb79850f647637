// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package systemd

import (
	"context"
	"fmt"

	"carbonio-check/checks"
)

// Deprecated: Use [LoadStateNotFound].
const Missing = LoadStateNotFound

// Command returns a shell command that runs "systemctl VERB UNIT", and does nothing if the unit is gone.
//
// Deprecated: Use the actions of package fix, which quote the unit's name.
func Command(verb, unit string) string {
	return fmt.Sprintf("if systemctl cat %s >/dev/null; then systemctl %s %[1]s; fi", unit, verb)
}

// Deprecated: Use [UnitDetails].
type History = UnitDetails

// Deprecated: Use [ShowDetails].
func Histories(ctx context.Context, host checks.Host, names ...string) ([]UnitDetails, error) {
	return ShowDetails(ctx, host, names...)
}

// Deprecated: Use [UnitDetailPropertyNames].
const HistoryProperties = UnitDetailPropertyNames
