// Package stage names how far the installation of Carbonio on a node has come. The package installation decides it.
package stage

// A Stage is a state of a node's installation. It is empty if it is unknown. Observations and reports store its value.
type Stage string

const (
	// Clean means that the node has nothing of Carbonio.
	Clean Stage = "clean"
	// Unfinished means that an installation has begun, and that the node has never been in use.
	Unfinished Stage = "unfinished"
	// Remains means that the server's packages are gone, but an earlier installation has left other things behind.
	Remains Stage = "remains"
	// Running means that the node has been set up or in use, whether or not its services work now.
	Running Stage = "running"
)

// IsPartial reports whether the node has parts of Carbonio, but no service can be expected of it. Such a node is
// probed and judged as before the installation, whatever its phase.
func (s Stage) IsPartial() bool { return s == Unfinished || s == Remains }
