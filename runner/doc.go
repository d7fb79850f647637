// Package runner carries a run from the catalogue of checks to the findings and the verdict.
//
// The runner knows nothing about DNS, mail or Kafka. Modules supply probes, which do I/O and decide nothing, and
// judges, which decide and do no I/O. The runner does everything between and around them, in the steps below.
// The steps up to "File" happen on each node. The later ones can happen on another machine, and days later.
//
// # Plan
//
// [Select] turns the names on the command line into a [Selection], and adds the checks from which the requested
// ones are concluded. [NewPlan] takes the selected checks that apply to this node, collects their probes, and has
// each probe list its targets. The resulting [Plan] has one entry for each probe and target, such as "ping
// mbox2". Planning does not use the network. See selection.go, applicability.go and plan.go.
//
// # Observe
//
// [Observe] runs the plan concurrently, with limits for the whole run, for each address, and for open files. Every
// entry yields exactly one observation, which holds data, a probe error, or both. A probe that panics, hangs or
// returns too much costs only its own observation.
//
// A timeout is evidence against a peer only if this machine was keeping up. The runner therefore measures how
// late its own timers fire, and retries a probe that was slow during such a delay. If the retry is no better, the
// observation reports the overload instead of blaming the peer.
//
// A cluster lists a dead member until its own timeout. So if a member does not answer, the runner queries the others
// again, until they have dropped it or given a new sign of it. See second_look.go.
//
// Data is encoded as JSON as soon as it arrives, and secrets are removed from it. Judges decode it again even in
// a live run, so they cannot tell a live run from a file. See observe.go, concurrency.go, overload.go and redact.go.
//
// # File
//
// A [Node] holds everything that one node observed. [WriteObservations] stores it as JSON Lines, and a [Reader]
// loads it, upgrading the formats of earlier releases on the way. The file begins with its plan and ends with a
// digest, so the reader can tell a truncated file from a modified one, and knows which observations are missing.
// See file_write.go, file_read.go, deduplicate.go and released.go.
//
// # Merge
//
// [Merge] combines the runs of one or more nodes into a [MergedRun] with a single topology. A bad input affects
// only its own node. For each observation that a damaged file lacks, Merge inserts a probe error, which judges
// handle like any other. See merge.go.
//
// # Judge
//
// [Judge] calls the judges of all modules in parallel. Then it goes through the modules in catalogue order, and lets
// each draw conclusions from the findings before it. It does not trust a judge to be complete: every selected check
// gets a finding for every probing node. A check that does not apply is skipped with the reason, and a check for which
// the judge returned nothing is unknown, never a pass. A judge that panics or breaks the contract produces a finding
// that is marked as a defect. See judge.go and judge_gaps.go.
//
// # Diagnose
//
// One dead node fails dozens of checks. [Judge] hands the judges' output to the package internal/diagnosis, which
// applies the waivers, finds the root causes, and returns the findings with a ranked list of incidents. Collecting the
// findings is one of its passes, for which it calls the runner back.
//
// # Verdict
//
// Finally the findings are counted into a [Coverage], and reduced to a [Verdict]. Package report presents the resulting
// [Judgement]. See coverage.go and verdict.go.
package runner
