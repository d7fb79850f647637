// Package checks is the contract between the modules that check Carbonio and the runner that runs them.
//
// A module works in two separate steps. Its probes do I/O and decide nothing. Its judge decides and does no I/O:
// it reads no clock, file or network. Only JSON passes from one to the other, so a judge cannot tell a live run from
// last week's file, and it treats one node like fifteen.
//
// # The core
//
// The package is large, but a module needs only these names, as the example shows:
//
//   - [Module], [Check] and [Fixf], to declare what it checks and how to fix that;
//   - [NewLocalProbe] or [Probe], and [Host], to collect the data;
//   - [Scope] and [Observations], which its judge receives;
//   - [Check.Pass], [Check.Warn] and [Check.Fail], which return a [Finding].
//
// Most other names serve this project's own modules.
//
// # The directories below
//
// These ten are libraries that the modules share: carbonio, checkstest, cluster, firewall, fix, identity, packages, peer,
// shell and systemd. Every other directory, such as dns or kafka, is the module of one subject. No module imports another.
//
// # Declaring a module
//
// A [Module] covers one subject, such as dns or kafka. It lists its checks and settings, and has a judge.
// A [Check] is a catalogue entry: an ID, documentation, and the probes that it is judged from.
// A [Probe] lists its targets and collects data from each, using only the [Host] that it is given.
// A [Setting] is a value that users can change, and a [Metric] is a number that a check measures.
// All of these are package-level variables, so a misspelled reference does not compile.
// [Assemble] validates the rest and returns a [Suite].
//
// # Judging
//
// A judge receives a [Scope], which describes the platform and the settings, and the [Observations] of all nodes.
// The node that ran a probe is called its [Vantage]. [Probe.Results] decodes the observations into typed values.
// Each [ProbeResult] holds data, a [ProbeError], or both if the probe was cut short.
//
// The judge turns results into findings with [Check.Pass], [Check.Warn], [Check.Fail] and their siblings.
// Every [Finding] has a [Basis], usually the result that it was derived from. This is how the contract prevents
// false passes: a pass that is based on missing or incomplete data becomes unknown.
//
// A finding can name other findings that would explain it, with [Finding.CausedBy]. The runner then reports only
// the root cause. A judge of a clustered service also returns a [Cluster], from which later modules conclude
// how many more nodes the platform can lose.
//
// # Stored names
//
// Stored files, and the fields that hold their keys, call a probe's parameters "ask" and a probe error "unseen".
package checks
