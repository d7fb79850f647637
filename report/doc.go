// Package report presents the findings of a run, to people and to programs.
//
// Every output format draws the same [Report], and none of them decides a status or a verdict. A finding gets to
// the screen in five steps.
//
// # Publish
//
// [New] turns each [checks.Finding] into a [Result]. Its texts become plain strings, and every string that may
// have come from a file or a server is sanitized. This happens once, so no format has to do it. The JSON format
// is the Report itself, with the states of the subjects. See report.go, result.go and sanitize.go.
//
// # Mark local faults
//
// If fifteen nodes each find that their own clock is wrong, there are fifteen results but one fault. Such results
// get the same faultKey, so that they count as one cause. See local_faults.go.
//
// # Collapse
//
// The formats for people sort the problems into sections: problems, warnings, and unknown. Within a section,
// results that say the same thing are collapsed into an entryLine, and lines that need the same fix into a
// problemEntry. The consequences that the runner attributed to a root cause are only counted under its entry.
// See collapse.go. The problems of one incident, such as a failed unit with its ports and its log, share an entry
// whatever their statuses are. See incident.go.
//
// The entries, their counts and the state of each subject form the overview, which is computed once
// and which all formats read. See overview.go and subject_state.go.
//
// # Describe
//
// A describer puts a line into words, with its targets and the nodes that reported it. It also combines the
// remedies of an entry, into one Ansible command where that is safe. See describe.go, remedies.go and summary.go.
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
