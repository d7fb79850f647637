package report

import "carbonio-check/checks"

// A waiverSection holds the results that one waiver or maintenance window covers.
type waiverSection struct {
	waiver      Waived
	resultCount int          // the number of waived results, including consequences, which are not listed
	lines       []waivedLine // the waived problems, the most serious first
}

// A waivedLine is a line of a waiverSection, with the status of its results.
type waivedLine struct {
	*entryLine
	status checks.Status
}

// findWaiverSections returns one section for each waiver, in the order in which the waivers first appear.
// Unless listEveryNode is set, a fault that many nodes each have is shown for just one of them.
func findWaiverSections(results []Result, listEveryNode bool) []*waiverSection {
	var sections []*waiverSection
	sectionsByWaiver := map[Waived]*waiverSection{}
	for _, result := range results {
		if result.Waived == nil {
			continue
		}

		waiver := *result.Waived
		if sectionsByWaiver[waiver] == nil {
			sectionsByWaiver[waiver] = &waiverSection{waiver: waiver}
			sections = append(sections, sectionsByWaiver[waiver])
		}
		sectionsByWaiver[waiver].resultCount++
	}

	for _, section := range sections {
		section.collectLines(results, listEveryNode)
	}
	return sections
}

func (s *waiverSection) collectLines(results []Result, listEveryNode bool) {
	isCovered := func(result Result) bool { return result.Waived != nil && *result.Waived == s.waiver }

	for _, status := range []checks.Status{checks.Fail, checks.Unknown, checks.Warn} {
		for _, entry := range entriesByFix(results, status, isCovered) {
			if !listEveryNode {
				entry.lines = summarizeLocalFaults(entry.lines)
			}
			for _, line := range entry.lines {
				s.lines = append(s.lines, waivedLine{line, status})
			}
		}
	}
}
