package invocation

import "carbonio-check/checks"

// ConfigPaths tells the judges which configuration files the run has read, so that a fix can name them again.
var ConfigPaths = checks.Input[[]string]{Name: "configuration files"}
