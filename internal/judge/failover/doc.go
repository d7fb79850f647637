// Package failover holds what the modules of clusters share when they promise that a cluster survives a failure: what a
// failover [Needs], the probes of paths that only a failover uses, and the findings that replace a refuted promise.
// The package redundancy, in the diagnosis, tests each promise against the findings of all modules.
package failover
