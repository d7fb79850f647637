package checks

import (
	"slices"
	"strings"
	"sync"
)

// checkProbesMutex guards the probe fields of all checks. Checks are package-level values, and several goroutines
// may assemble them at once.
var checkProbesMutex sync.Mutex

// syncProbeFields makes the field Probes and its deprecated alias, the field Looks, equal, and returns their value. The
// field that was changed since the last call wins. If both were changed, Probes wins.
func (c *Check) syncProbeFields() []AnyProbe {
	checkProbesMutex.Lock()
	defer checkProbesMutex.Unlock()

	switch {
	case !slices.Equal(c.Probes, c.assembledProbes):
		c.Looks = slices.Clone(c.Probes)
		c.assembledProbes = slices.Clone(c.Probes)
	case !slices.Equal(c.Looks, c.assembledProbes):
		c.Probes = slices.Clone(c.Looks)
		c.assembledProbes = slices.Clone(c.Looks)
	}
	return c.Probes
}

// upgradedCode returns the code that a probe gives the error today. Releases up to 0.4.0 stored the error
// carbonio.ErrAppserverDown with [CodeOther], so only its text identifies it in their observations.
func (e ProbeError) upgradedCode() ErrorCode {
	if e.Code == CodeOther && strings.Contains(e.Words, "carbonio-appserver does not respond to the carbonio command") {
		return "appserver-down"
	}
	return e.Code
}
