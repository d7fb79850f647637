// Package report presents the findings of a run, to people and to programs.
//
// Every output format draws the same [Report], and none of them decides a status, a cause or an order. The package
// internal/diagnosis has done that. A finding gets to the screen in four steps.
//
// # Publish
//
// [New] turns each [checks.Finding] into a [Result]. Its texts become plain strings, and every string that may
// have come from a file or a server is sanitized. This happens once, so no format has to do it. The JSON format
// is the Report itself, with the states of the subjects. See report.go, result.go and sanitize.go.
//
// The diagnosis's incidents become [Report.Entries]. If a stored report has none that match its findings, the diagnosis
// groups those findings. See stored_entries.go.
//
// # Collapse
//
// Each incident becomes a problemEntry, in which the results that say the same thing are collapsed into an entryLine.
// The skipped consequences are only counted. See entry.go, collapse.go and local_faults.go.
//
// The entries, their counts and the state of each subject form the overview, which is computed once
// and which all formats read. See overview.go and subject_state.go.
//
// # Describe
//
// A describer puts a line into words, with its targets and the nodes that reported it. It also combines the
// remedies of an entry, into one Ansible command where that is safe. See describe.go, remedies.go and summary.go.
// A subject's line and the verdict take their few words from the entries' headlines. See subject_problems.go and affected.go.
//
// # Draw
//
// [WriteTerminal] draws the entries on a [terminal.Canvas]. If they do not fit on a screen, it draws them again
// with less detail. See terminal_page.go and terminal_entry.go. The other formats are in files named after them.
//
// # Changes between runs
//
// [Compare] tells how the problems of a report differ from those of an earlier one, and [WriteChanges] draws the
// difference. See compare.go and changes.go. Package history remembers the earlier problems.
package report
