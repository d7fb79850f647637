package mark

// The traits that decide what a scheduled run reports.
const (
	// Event marks a problem that only says what has happened, such as a crash. Nothing can show that it is fixed, so a
	// scheduled run reports it once, and not its end.
	Event Trait = "is an event"
	// SawNothing marks a pass that rests on no success, such as on a log without any attempt. It does not show that an
	// earlier problem of its check is fixed.
	SawNothing Trait = "saw nothing"
)

// A Reserve is the free space of a file system. A scheduled run reports a lasting problem again if that gets much worse.
type Reserve struct {
	Bytes uint64 `json:"bytes"`
	// IsRunningOut is set while there is a forecast of the day on which the space will be used up.
	IsRunningOut bool `json:"running_out,omitempty"`
}
