package report

// This file draws the header of a terminal report: what was checked, on which premises, and the notes on the run.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/internal/model/premise"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// drawHeader draws the version of carbonio-check and the facts about the platform.
func (p *terminalPage) drawHeader(report Report) {
	title := "carbonio-check " + p.run.Tool
	if len(p.run.Vantages) == 1 && !p.run.isRemote() {
		title += "  " + p.run.Vantages[0].Node
	}

	spans := []terminal.Span{boldSpan(title)}
	for _, fact := range headerFacts(report) {
		spans = append(spans, terminal.Span{Text: "  " + fact, Whole: p.TextWidth(fact) < p.Width()/2})
	}
	origin := dimSpan("  " + describeTopologyOrigin(p.run))
	origin.Whole = p.TextWidth(origin.Text) <= p.Width()
	p.WriteParagraph(0, 2, append(spans, origin)...)

	// During an outage, the premises matter only if a problem rests on them.
	restsOnPremises := func(result Result) bool { return result.hasPremises && result.IsProblem() }
	if !p.focusesOnProblems || report.overview().counts.outages == 0 || slices.ContainsFunc(report.Findings, restsOnPremises) {
		p.drawPremises()
	}
}

func (p *terminalPage) drawNotes() {
	if path := p.run.UnusedConfig; path != "" {
		p.drawNote("the settings in " + path + " were not used. To use them, pass the file with -c or set " +
			"CARBONIO_CHECK_CONFIG")
	}

	notes := p.run.Notes
	if skips := p.run.SkipNotes; len(skips) > 1 && !p.isVerbose {
		notes = xslices.Filter(notes, func(note string) bool { return !slices.Contains(skips, note) })
		p.drawNote(fmt.Sprintf("the configuration skips %d checks or subjects; --verbose shows why", len(skips)))
	}

	for i, note := range notes {
		if i == p.limit(maxNamesInList) {
			p.drawOmittedCount(2, len(notes)-i)
			return
		}
		p.drawNote(note)
	}
}

func (p *terminalPage) drawNote(note string) {
	p.WriteParagraph(2, 4, terminal.Span{Text: "note:", Style: terminal.StyleYellow}, plainSpan(" "+note))
}

// drawPremises draws a line for each premise.
func (p *terminalPage) drawPremises() {
	const nameWidth = len(premise.PublicAddress) + len("  ")

	for _, fact := range p.run.Premises {
		// A name is unknown only if the hostname has no domain, which is among the problems.
		if fact.Value == "" && fact.Name != premise.PublicAddress && p.focusesOnProblems {
			continue
		}

		name := string(fact.Name) + strings.Repeat(" ", max(nameWidth-len(fact.Name), 1))
		p.WriteParagraph(2, 4, terminal.Span{Text: name, Style: terminal.StyleDim, Whole: true}, plainSpan(describePremise(fact)))
	}
}
