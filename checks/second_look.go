package checks

// A SecondLook makes a run wait for a cluster's word on the members that do not answer this machine. A cluster lists a
// dead member until its own timeout, so the runner repeats the probe of the other members while one is awaited.
type SecondLook struct {
	// Program names the cluster on the progress line, such as "Kafka".
	Program string
	// Probe queries one member.
	Probe AnyProbe
	// SilentMembers returns the nodes that have not answered, and those of them that are awaited: the cluster lists
	// them, but has given no sign of them since the attempt. It must be a pure function.
	SilentMembers func(Scope, Observations) (silent, awaited []string)
}
