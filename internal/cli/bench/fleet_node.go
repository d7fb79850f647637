package bench

import "time"

// maxTrustedClockOffset is the largest difference from the control node's time at which a node's clock is still
// trusted. Part of the measured difference is the time that Ansible needs to start the command.
const maxTrustedClockOffset = 2 * time.Second

// FleetNodeOptions are the hidden flags with which the playbook of fleet s3bench runs the benchmark on a node.
type FleetNodeOptions struct {
	// Enabled makes the benchmark read its bucket and keys from the fleet request on standard input (--brief).
	Enabled bool
	// NodeName is this node's name in the inventory.
	NodeName string
	// StartUnix is the time at which all nodes start, in seconds since 1970. Zero means at once.
	StartUnix float64
	// ControlNodeUnix is the control node's current time, in seconds since 1970.
	ControlNodeUnix float64
}

// localStartTime returns the common start time on this node's clock, or the zero time if there is none.
// If this clock is wrong, the start is shifted by the clock's offset from the control node.
func (o FleetNodeOptions) localStartTime() time.Time {
	if o.StartUnix == 0 {
		return time.Time{}
	}

	start := timeFromUnixSeconds(o.StartUnix)
	if offset := time.Since(timeFromUnixSeconds(o.ControlNodeUnix)); offset.Abs() > maxTrustedClockOffset {
		return start.Add(offset)
	}
	return start
}

func timeFromUnixSeconds(seconds float64) time.Time { return time.UnixMicro(int64(seconds * 1e6)) }
