// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package systemd

import (
	"context"

	"carbonio-check/checks"
)

// Deprecated: Use [LoadStateNotFound].
const Missing = LoadStateNotFound

// Deprecated: Use [SystemctlIfExists].
func Command(verb, unit string) string { return SystemctlIfExists(verb, unit) }

// Deprecated: Use [UnitDetails].
type History = UnitDetails

// Deprecated: Use [ShowDetails].
func Histories(ctx context.Context, host checks.Host, names ...string) ([]UnitDetails, error) {
	return ShowDetails(ctx, host, names...)
}

// Deprecated: Use [UnitDetailPropertyNames].
const HistoryProperties = UnitDetailPropertyNames
