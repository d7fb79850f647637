package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A testCaseResults holds the results that make up one JUnit test case. They point into the report, because copies
// would double its memory.
type testCaseResults struct {
	*describer
	name        Ref
	showsPasses bool
	// nodes holds the platform's nodes by name.
	nodes        map[string]Node
	results      []*Result
	consequences []*Result // the results that a failure in this test case caused
}

// testCaseName returns the check and target that name the result's test case.
// It drops the line number from a target such as "/etc/hosts:2", so that editing the file does not rename the test.
func testCaseName(result Result) Ref {
	if result.checkDefinition().Lines {
		return Ref{Check: result.Check, Target: similar.WithoutLineNumber(result.Target)}
	}
	return result.ref()
}

// collectTestCases sorts the report's results into test cases, in the order in which the cases first appear.
func collectTestCases(report Report) []*testCaseResults {
	appliesSomewhere := map[string]bool{} // the IDs of the checks that apply on at least one node
	for result := range xslices.Pointers(report.Findings) {
		if caseOutcomeOf(result) != caseInapplicable {
			appliesSomewhere[result.Check] = true
		}
	}

	nodes := map[string]Node{}
	for _, node := range report.Platform.Nodes {
		nodes[node.Name] = node
	}

	describer := newDescriber(report)
	showsPasses := !report.isOutagesRun()
	var cases []*testCaseResults
	casesByRef := map[Ref]*testCaseResults{}
	for result := range xslices.Pointers(report.Findings) {
		// If a check applies on some nodes, drop its "does not apply" results from the other nodes. An MTA check, for
		// example, should not appear as a skipped test just because most nodes are not MTAs.
		if result.Target == "" && caseOutcomeOf(result) == caseInapplicable && appliesSomewhere[result.Check] {
			continue
		}

		name := testCaseName(*result)
		if casesByRef[name] == nil {
			casesByRef[name] = &testCaseResults{describer: &describer, name: name, showsPasses: showsPasses, nodes: nodes}
			cases = append(cases, casesByRef[name])
		}
		testCase := casesByRef[name]
		testCase.results = append(testCase.results, result)
		// Also index the test case by the full target, such as "/etc/hosts:2". Other results use the full target,
		// including the line number, to refer to their cause.
		casesByRef[result.ref()] = testCase
	}

	for result := range xslices.Pointers(report.Findings) {
		if cause := result.rootCause(); cause != nil && casesByRef[*cause] != nil {
			casesByRef[*cause].consequences = append(casesByRef[*cause].consequences, result)
		}
	}
	return cases
}

// A caseOutcome classifies a result for JUnit, for example as passed, waived or failed. If a test case has several
// results, the highest caseOutcome decides.
type caseOutcome int

const (
	caseInapplicable caseOutcome = iota
	casePassed
	caseConsequence
	caseWaived
	caseWarning
	caseUnknown
	caseFailed
)

func caseOutcomeOf(result *Result) caseOutcome {
	switch {
	case result.rootCause() != nil && !result.Stopped: // An outage fails even if it has a cause.
		return caseConsequence
	case result.Waived != nil:
		return caseWaived
	case result.Status == checks.Skip:
		return caseInapplicable
	case result.Status == checks.Pass:
		return casePassed
	case result.Status == checks.Warn:
		return caseWarning
	case result.Status == checks.Fail:
		return caseFailed
	}
	return caseUnknown
}

// isNotApplicable reports whether the check applies on no node.
func (c *testCaseResults) isNotApplicable() bool {
	return xslices.All(c.results, func(result *Result) bool { return result.isNotApplicable && caseOutcomeOf(result) == caseInapplicable })
}

// toJUnit returns the XML element for the test case.
// It sorts the results so that the most serious, which decides the case's outcome, is first.
func (c *testCaseResults) toJUnit(options Options) junitCase {
	slices.SortStableFunc(c.results, func(a, b *Result) int { return cmp.Compare(caseOutcomeOf(b), caseOutcomeOf(a)) })
	deciding := c.results[0]
	slowest := slices.MaxFunc(c.results, func(a, b *Result) int { return cmp.Compare(a.Took, b.Took) })

	element := junitCase{
		Class: "carbonio." + deciding.Subject(),
		Name:  deciding.Check,
		Time:  formatJUnitSeconds(slowest.Took),
	}
	if c.name.Target != "" {
		element.Name += "[" + c.name.Target + "]"
	}

	newOutcome := func(message, text string) *junitOutcomeElement {
		return &junitOutcomeElement{Type: deciding.Check, Message: message, junitText: newJUnitText(text)}
	}

	outcome := caseOutcomeOf(deciding)
	if outcome == caseWarning && options.FailOnWarn {
		outcome = caseFailed
	}

	switch outcome {
	case casePassed:
		if c.showsPasses {
			element.Out = new(newJUnitText(c.passesText()))
		}
	case caseInapplicable:
		reason := c.skipReason()
		element.Skipped = newOutcome(reason, reason)
	case caseConsequence:
		text := "reported under " + deciding.rootCause().String() + "\n" + formatReportingNodesLine(c.relevantResults())
		element.Skipped = newOutcome(deciding.beforeGrouping().Message, text)
	case caseWaived:
		waiver := deciding.Waived.String()
		label := string(deciding.Status)
		if deciding.Stopped {
			label = "accepted outage"
		}
		element.Skipped = newOutcome(waiver, waiver+"\n"+label+": "+c.detailsText())
	case caseWarning:
		text := newJUnitText("warning: " + c.detailsText())
		element.Out = &text
	case caseUnknown:
		element.Error = newOutcome(deciding.Message, c.detailsText())
	case caseFailed:
		element.Failure = newOutcome(deciding.Message, c.detailsText())
	}
	return element
}

// relevantResults returns the results to describe in the test case's text. These are all results that are problems. If
// there are no problems, they are the results that have the same outcome as the test case.
func (c *testCaseResults) relevantResults() []Result {
	threshold := min(caseOutcomeOf(c.results[0]), caseWarning)
	relevant := xslices.Filter(c.results, func(result *Result) bool { return caseOutcomeOf(result) >= threshold })
	return xslices.Map(relevant, func(result *Result) Result { return *result })
}

// formatReportingNodesLine returns a line that names the nodes that reported the results, or "" if all results are
// platform-wide.
func formatReportingNodesLine(results []Result) string {
	var vantages []string
	for _, result := range results {
		if result.Vantage != "" {
			vantages = append(vantages, result.Vantage)
		}
	}

	if len(vantages) == 0 {
		return ""
	}
	return "seen from: " + listWithAnd(slices.Compact(vantages), maxNamesInList) + "\n"
}

// passesText returns the distinct messages of a test case that has passed. If they differ, each names its nodes.
func (c *testCaseResults) passesText() string {
	lines := mergeEqualPasses(xslices.Filter(c.results, func(result *Result) bool { return result.Status == checks.Pass }))
	if len(lines) == 1 {
		return lines[0].first().Message + "\n"
	}

	texts := xslices.Map(lines, func(line passLine) string { return c.describePass(line, maxNamesInList) })
	return strings.Join(english.Truncate(texts, maxNamesInList), "\n") + "\n"
}

// detailsText returns the body of a test case with a problem: its messages, evidence, fixes, consequences and
// sources. The body repeats the XML attribute "message", because GitLab shows only the body.
func (c *testCaseResults) detailsText() string {
	var text strings.Builder

	lines := mergeAcrossNodes(c.relevantResults())
	for _, line := range lines[:min(len(lines), maxNamesInList)] {
		c.writeLineDetails(&text, line)
	}
	if omitted := len(lines) - maxNamesInList; omitted > 0 {
		fmt.Fprintf(&text, "and %d more\n", omitted)
	}

	c.writeConsequences(&text)
	for _, source := range c.results[0].Sources {
		fmt.Fprintf(&text, "source: %s (%s)\n", source.Title, source.Address)
	}
	return text.String()
}

func (c *testCaseResults) writeLineDetails(text *strings.Builder, line *entryLine) {
	result := line.results[0]
	if result.Target != c.name.Target {
		fmt.Fprintf(text, "%s: ", result.Target)
	}
	fmt.Fprintf(text, "%s\n%s", result.Message, formatReportingNodesLine(line.results))

	for _, name := range slices.Sorted(maps.Keys(result.Evidence)) {
		fmt.Fprintf(text, "%s: %s\n", name, quoteFurtherLines(result.Evidence[name]))
	}
	if why := result.whyItMatters(); why != "" {
		fmt.Fprintf(text, "why: %s\n", why)
	}
	if result.CausedBy != nil {
		fmt.Fprintf(text, "cause: %s\n", result.CausedBy)
	} else if fix := formatRemedies(c.distinctRemedies(line.results)); fix != "" {
		fmt.Fprintf(text, "fix: %s\n", fix)
	}
}

// writeConsequences lists each outage that the test case causes, and the checks that it blocks.
func (c *testCaseResults) writeConsequences(text *strings.Builder) {
	var blocked problemEntry
	isListed := map[string]bool{}
	for _, consequence := range c.consequences {
		if !consequence.Stopped {
			blocked.recordBlockedResult(consequence.Check)
			continue
		}

		if outage := consequence.Check + ": " + consequence.Message; !isListed[outage] {
			isListed[outage] = true
			fmt.Fprintf(text, "stopped: %s\n", outage)
		}
	}

	if checkIDs := blocked.blockedCheckIDs(); len(checkIDs) > 0 {
		fmt.Fprintf(text, "blocks: %s\n", listWithAnd(checkIDs, maxNamesInList))
	}
}

// skipReason returns why a check ran nowhere. The nodes that it is meant for know that best, because the others only
// lack its components.
func (c *testCaseResults) skipReason() string {
	relevance := func(result *Result) int {
		node, isNode := c.nodes[result.Vantage]
		has := func(component platform.Component) bool { return slices.Contains(node.Components, component.Title()) }

		switch {
		case slices.ContainsFunc(result.checkDefinition().Components, has):
			return 2
		case isNode != result.moduleDefinition().RunsAnywhere:
			return 1
		}
		return 0
	}
	return slices.MaxFunc(c.results, func(a, b *Result) int { return relevance(a) - relevance(b) }).Message
}
