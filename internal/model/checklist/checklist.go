// Package checklist describes the place of a manual step in the checklist of an upgrade.
package checklist

// A Stage is the time at which a step is due.
type Stage string

// The stages of an upgrade.
const (
	Before Stage = "Before"
	During Stage = "During"
	After  Stage = "After"
)

// Stages lists the stages in order.
var Stages = []Stage{Before, During, After}

// An Item is the place of one step. Its zero value means that a finding is no step.
type Item struct {
	Stage Stage
	// IsDangerous is set if a mistake in the step loses data, stops a service or removes a protection.
	IsDangerous bool
	// Position orders the steps of one stage, so that those of older releases come first.
	Position int
}
