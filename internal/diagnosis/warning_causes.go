package diagnosis

import "carbonio-check/internal/diagnosis/graph"

// This file lets an observed cause head its effects, even if it is only a warning.
//
// Suppose that an unused replication slot has filled PostgreSQL's disk. The slot warns, and the disk fails. Only a failure
// can be a root cause, because a root cause stands for its consequences in the verdict. So both keep their statuses, and
// share an entry that has the slot's fix.

// linkWarningCauses gives each head that names such a warning an edge to it.
func (d *diagnosis) linkWarningCauses() {
	for _, v := range d.listed() {
		if v.Head() != v || v.RootCause() != nil {
			continue
		}
		if cause := d.findWarningCause(v); cause != nil {
			v.Link(graph.Follows, cause)
		}
	}
}

func (d *diagnosis) findWarningCause(v *graph.Vertex) *graph.Vertex {
	for _, warning := range d.graph.HeadingWarnings(v) {
		canHead := warning.IsListed() && warning.Head() != v
		if canHead && warning.IsWaived() == v.IsWaived() && isLargeEnough(warning, v) {
			return warning
		}
	}
	return nil
}

// isLargeEnough reports whether the cause takes up a tenth of the effect's disk, if it has one. Otherwise, something else
// has filled that disk.
func isLargeEnough(cause, effect *graph.Vertex) bool {
	return cause.Marks.OccupiedBytes() >= effect.Marks.DiskBytes()/10
}
