// Package runkind names the kinds of run. The command line decides the kind, and observations and reports store it.
package runkind

// A Kind says which of the problems that its checks find a run reports. The values are promised.
type Kind string

const (
	// Checks reports them all.
	Checks Kind = "checks"
	// Outages is the run for every few minutes. It leaves much to a full run, starts no JVM, and contacts no outside host.
	Outages Kind = "outages"
)
