package system

import (
	"carbonio-check/checks"
)

// A judgeInput holds the description of the platform (scope) and the probe results of all nodes.
type judgeInput struct {
	scope        checks.Scope
	observations checks.Observations
	// installations lacks the nodes that have not observed the signs of their installation.
	installations map[string]nodeInstallation
}

func newJudgeInput(scope checks.Scope, observations checks.Observations) judgeInput {
	return judgeInput{scope, observations, findInstallations(scope, observations)}
}
