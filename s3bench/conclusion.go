// This file words the overall verdict and the remarks, for the terminal and HTML reports.

package s3bench

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

const slowStorageFix = "Look for a slow network link, a proxy or an overloaded S3 server."

// maxNodesNamed limits each list of nodes in a verdict.
const maxNodesNamed = 5

// A conclusion is the overall verdict as one sentence. The exported names are used by html/page.html.
type conclusion struct {
	Tone     tone
	Headline string // Headline is the answer in capitals, such as "TOO SLOW".
	Scope    string // Scope says whose limits the answer is about.
	Reason   string
	Fix      string
}

// conclude returns the overall verdict of one node's result.
func conclude(result Result, gauges []gauge) conclusion {
	c := newConclusion(result.Verdict, result, gauges)

	switch c.Tone {
	case tonePass:
		c.Scope += mentionWarnings(len(result.Warnings))
	case toneFail:
		if i := slices.IndexFunc(gauges, gauge.isBelowPolicy); i >= 0 {
			c.Reason = gauges[i].shortfall
		}
	case toneUnknown:
		c.Reason = explainMissingVerdict(result, gauges)
	}
	return c
}

// newConclusion returns the words that one node and several nodes have in common.
func newConclusion(verdict string, result Result, gauges []gauge) conclusion {
	scope := "for Carbonio's primary storage"
	if hasOwnLimits(result, gauges) {
		scope = "for your own limits (policy.s3_*)"
	}

	switch verdict {
	case VerdictOK:
		return conclusion{Tone: tonePass, Headline: "FAST ENOUGH", Scope: scope}
	case VerdictBelowPolicy:
		headline := "NOT STABLE ENOUGH"
		if slices.ContainsFunc(gauges, func(g gauge) bool { return g.isBelowPolicy() && g.verdict.Name != CriterionStability }) {
			headline = "TOO SLOW"
		}
		return conclusion{Tone: toneFail, Headline: headline, Scope: scope, Fix: slowStorageFix}
	case VerdictNotJudged:
		reason := "Carbonio sets no limits for the " + result.Config.Workload + " workload"
		return conclusion{Tone: toneNeutral, Headline: "NOT JUDGED", Reason: reason}
	}
	return conclusion{Tone: toneUnknown, Headline: "NO VERDICT"}
}

// hasOwnLimits reports whether the result was judged against other limits than the default ones.
func hasOwnLimits(result Result, gauges []gauge) bool {
	defaults := decide(result, defaultLimits)
	return slices.ContainsFunc(gauges, func(g gauge) bool {
		return !slices.ContainsFunc(defaults, func(d decision) bool { return d.verdict.Want == g.verdict.Want })
	})
}

// mentionWarnings returns a suffix such as ", with 1 warning", or "" if there is no warning.
func mentionWarnings(count int) string {
	if count == 0 {
		return ""
	}
	return ", with " + english.Count(count, "warning")
}

// explainMissingVerdict returns why a result is undetermined, in one text for all criteria.
func explainMissingVerdict(result Result, gauges []gauge) string {
	if reason := result.describeEarlyEnd(); reason != "" {
		return reason
	}
	if !result.HasMeasurements() && slices.ContainsFunc(result.Steps, func(s StepResult) bool { return s.Ended == EndedAllFailed }) {
		return "the requests failed, so nothing was measured"
	}

	var reasons []string
	var undecided []readEstimate
	for _, gauge := range gauges {
		undecided = append(undecided, gauge.undecided...)
	}

	if slices.ContainsFunc(gauges, func(g gauge) bool { return g.wasMachineBusy }) {
		reasons = append(reasons, "this machine was too busy to judge the storage")
	}
	if len(gauges) > 0 && len(result.Config.Threads) < 2 {
		reasons = append(reasons, "stability needs at least two thread counts")
	}
	if len(undecided) > 0 || len(reasons) == 0 {
		reasons = append(reasons, result.describeUndecidedReads(undecided))
	}
	return strings.Join(reasons, "; ")
}

// describeEarlyEnd returns a clause on why the run ended before its last step, or "" if it did not.
func (r Result) describeEarlyEnd() string {
	var clauses []string
	if r.Interrupted {
		clauses = append(clauses, "was interrupted")
	}
	if r.Stopped != "" {
		clauses = append(clauses, "stopped early because "+r.Stopped)
	}

	if len(clauses) == 0 {
		return ""
	}
	return "the run " + english.List(clauses)
}

// A remark is a warning or a note. The exported names are used by html/page.html.
type remark struct {
	Tone        tone
	Label, Text string
}

// listRemarks returns the result's warnings and notes. An early end is a note, unless the verdict gives it as its reason.
func listRemarks(result Result) []remark {
	var remarks []remark
	for _, warning := range result.Warnings {
		remarks = append(remarks, remark{Tone: toneWarn, Label: "Warning", Text: warning})
	}

	remarks = append(remarks, newNotes(result.Notes...)...)
	if result.Verdict != VerdictUndetermined {
		remarks = append(remarks, newNotes(result.describeEarlyEnd())...)
	}
	return remarks
}

// newNotes returns a note for each text that is not empty.
func newNotes(texts ...string) []remark {
	texts = xslices.Filter(texts, func(text string) bool { return text != "" })
	return xslices.Map(texts, func(text string) remark { return remark{Tone: toneNeutral, Label: "Note", Text: text} })
}

// A nodeReport is one node of a multi-node benchmark, with the verdict and the gauges of its simultaneous run.
type nodeReport struct {
	NodeResults
	verdict string
	gauges  []gauge
}

func newNodeReport(node NodeResults) nodeReport {
	if node.Alone == nil || node.Together == nil {
		return nodeReport{NodeResults: node, verdict: VerdictUndetermined}
	}
	return nodeReport{NodeResults: node, verdict: node.Together.Verdict, gauges: buildGauges(*node.Together)}
}

// gaugesOfAll returns the gauges of all nodes in one list.
func gaugesOfAll(nodes []nodeReport) []gauge {
	return slices.Concat(xslices.Map(nodes, func(node nodeReport) []gauge { return node.gauges })...)
}

// explainMissingVerdict returns why the node has no verdict, or "" if it has one.
func (n nodeReport) explainMissingVerdict() string {
	switch {
	case n.Alone == nil || n.Together == nil:
		return cmp.Or(n.Failed, "one of the two runs is missing")
	case n.verdict == VerdictUndetermined:
		return explainMissingVerdict(*n.Together, n.gauges)
	}
	return ""
}

// concludeForNodes returns the overall verdict of a multi-node benchmark. It names the nodes that have missed a limit,
// and those without a result.
func concludeForNodes(verdict string, nodes []nodeReport) conclusion {
	var reference Result
	warnings := 0
	for _, node := range xslices.Filter(nodes, func(n nodeReport) bool { return n.verdict != VerdictUndetermined }) {
		reference = *node.Together
		warnings += len(node.Together.Warnings)
	}

	nameNodesWith := func(verdict string) string {
		matching := xslices.Filter(nodes, func(n nodeReport) bool { return n.verdict == verdict })
		names := xslices.Map(matching, func(n nodeReport) string { return n.Node })
		if len(names) > maxNodesNamed {
			return english.ListUpTo(names, maxNodesNamed)
		}
		return english.List(names)
	}

	c := newConclusion(verdict, reference, gaugesOfAll(nodes))
	switch c.Tone {
	case tonePass:
		c.Scope += " on every node" + mentionWarnings(warnings)
	case toneFail:
		c.Scope += " on " + nameNodesWith(VerdictBelowPolicy)
		if !slices.ContainsFunc(nodes, func(n nodeReport) bool { return n.Alone == nil || n.Alone.Verdict != VerdictOK }) {
			c.Scope += ", although each node is fast enough alone"
		}
		if missing := nameNodesWith(VerdictUndetermined); missing != "" {
			c.Scope += "; there is no result for " + missing
		}
	case toneUnknown:
		c.Reason = "there is no result for " + nameNodesWith(VerdictUndetermined)
	}
	return c
}
