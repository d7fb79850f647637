package report

// This file draws what a run has found apart from its problems: the passes and the members of the clusters.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// isNamed reports whether the user has asked for the check, or for its subject.
func (p *terminalPage) isNamed(checkID string) bool {
	if checkID == custom.CheckID && slices.ContainsFunc(p.typedNames, custom.IsID) {
		return true
	}
	return slices.Contains(p.typedNames, checkID) || slices.Contains(p.typedNames, checkid.SubjectOf(checkID))
}

// drawResults draws the passes and the clusters that the user has asked to see.
func (p *terminalPage) drawResults(report Report) {
	listsAll := report.options.ListsEveryPass || p.isVerbose && len(report.platformVantages()) == 1

	var passes []*Result
	for result := range xslices.Pointers(report.Findings) {
		if result.Status == checks.Pass && (listsAll || result.hasRequestedEvidence || p.isNamed(result.Check)) {
			passes = append(passes, result)
		}
	}

	if len(passes) > 0 {
		p.drawHeading("RESULTS")
		for _, ofCheck := range groupBy(passes, func(pass *Result) string { return pass.Check }) {
			p.drawPasses(p.arrangePasses(report, ofCheck))
		}
		p.drawSkippedChecks(report)
	}

	for _, listed := range report.Platform.Clusters {
		if len(listed.statuses) > 1 && (listsAll || p.isNamed(listed.Check)) {
			p.drawMembers(listed)
		}
	}
}

// arrangePasses returns the lines for the passes of one check.
func (p *terminalPage) arrangePasses(report Report, passes []*Result) []passLine {
	isOneNode := xslices.All(passes, func(pass *Result) bool { return pass.Vantage == passes[0].Vantage }) && passes[0].Vantage != ""
	switch {
	case report.options.ListsEveryPass, isOneNode && passes[0].hasRequestedEvidence:
		return listEachPass(passes)
	case isOneNode:
		return collapsePasses(passes, p.limit(maxNamesInList))
	case p.isVerbose:
		return collapsePasses(passes, max(maxNamesInList, len(p.run.Vantages)))
	}
	return collapsePasses(passes, maxSimilarPasses)
}

func (p *terminalPage) drawPasses(lines []passLine) {
	for _, line := range lines {
		pass, text := line.first(), p.describePass(line, p.limit(maxSimilarPasses-1))
		p.WriteParagraph(2, 4, StatusSymbol(checks.Pass), plainSpan(" "+text), checkSpan(text, pass.Check))

		if pass.hasRequestedEvidence || p.isVerbose && p.isNamed(pass.Check) {
			p.drawRows(entryIndent, allEvidenceRows(withoutRepeatedValues(line.sharedEvidence(), text)))
		}
		if line.similar > 0 {
			p.WriteParagraph(4, 4, dimSpan("and "+english.Count(line.similar, "similar result")+"; see --verbose or --every-pass"))
		}
	}
}

// drawSkippedChecks draws the named checks that apply nowhere, with a line for each reason.
func (p *terminalPage) drawSkippedChecks(report Report) {
	var skipped []*resultTotals
	for _, subject := range report.overview().subjects {
		skipped = append(skipped, xslices.Filter(subject.Checks, func(check *resultTotals) bool {
			return !check.Applies() && check.Blocked == 0 && p.isNamed(check.Name)
		})...)
	}

	reasons := findMostTellingSkips(report)
	for _, alike := range groupBy(skipped, func(check *resultTotals) string { return reasons[check.Name].Message }) {
		ids := strings.Join(xslices.Map(alike, func(check *resultTotals) string { return check.Name }), ", ")
		p.WriteParagraph(2, 4, StatusSymbol(checks.Skip), dimSpan(" skipped: "+reasons[alike[0].Name].Message+" ["+ids+"]"))
	}
}

// findMostTellingSkips returns a skip for each check. Most nodes of a platform only lack the check's role, so it takes
// the skip of a node that has the role, if there is one.
func findMostTellingSkips(report Report) map[string]*Result {
	rolesByNode := map[string][]string{}
	for _, node := range report.Platform.Nodes {
		rolesByNode[node.Name] = node.Components
	}
	weigh := func(skip *Result) int {
		roles, isNode := rolesByNode[skip.Vantage]
		hasRole := func(component platform.Component) bool { return slices.Contains(roles, component.Title()) }
		switch {
		case skip.Target != "":
			return 3
		case slices.ContainsFunc(skip.checkDefinition().Components, hasRole):
			return 2
		case isNode:
			return 1
		}
		return 0
	}

	skips := map[string]*Result{}
	for result := range xslices.Pointers(report.Findings) {
		if known := skips[result.Check]; result.Status == checks.Skip && (known == nil || weigh(result) > weigh(known)) {
			skips[result.Check] = result
		}
	}
	return skips
}

// drawMembers draws a table with the role, the state and the lag of each member.
func (p *terminalPage) drawMembers(listed Cluster) {
	const (
		unknown   = "–"
		lagColumn = 3
	)

	rows := [][]string{{"member", "role", "state", "lag"}}
	for _, status := range listed.statuses {
		if status.Lag.IsMeasured() {
			rows[0][lagColumn] = status.Lag.Heading()
		}
		rows = append(rows, []string{p.ShortName(status.Node), cmp.Or(status.Role, unknown), status.State(), cmp.Or(status.Lag.String(), unknown)})
	}

	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for column, cell := range row {
			widths[column] = max(widths[column], p.TextWidth(cell))
		}
	}

	p.drawHeading("CLUSTER", plainSpan("  "+cluster.DisplayName(listed.Service)))
	for i, row := range rows {
		var text strings.Builder
		for column, cell := range row {
			text.WriteString(cell + strings.Repeat(" ", widths[column]-p.TextWidth(cell)+2))
		}

		span := plainSpan(strings.TrimSpace(text.String()))
		if i == 0 {
			span.Style = terminal.StyleDim
		}
		p.WriteParagraph(2, 4, span)
	}
}
