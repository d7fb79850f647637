package services

// This file reads the errors that carbonio-check 0.4.0 stored in place of error lines.

import (
	"context"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
)

// storedErrorsProbe has no targets. It only decodes stored observations.
var storedErrorsProbe = &checks.LocalProbe[errorsByUnit]{
	Kind:     "errors",
	Optional: true,
	Targets:  func(checks.Scope, checks.Host) ([]targetWithoutParams, error) { return nil, nil },
	Observe:  func(context.Context, checks.Host, targetWithoutParams) (errorsByUnit, error) { return nil, nil },
}

// errorCount is the number of errors of one shape in a log.
type errorCount struct {
	errorShape
	Count int `json:"count"`
}

// errorsByUnit maps a unit, without its suffix, to the most frequent errors at the end of its logs.
type errorsByUnit map[string][]errorCount

// addTo returns the finding with the frequent errors of the units as evidence.
func (e errorsByUnit) addTo(finding checks.Finding, units ...string) checks.Finding {
	var lines []string
	for _, unit := range units {
		for _, err := range e[unit] {
			lines = append(lines, fmt.Sprintf("%s (logged %s)", err.errorShape, formatOccurrences(err.Count)))
		}
	}
	if len(lines) == 0 {
		return finding
	}

	// As an amount, the list can change without making the finding a new one.
	return finding.WithEvidence("errors", "%s", multiline.Amount(multiline.Join(lines)))
}
