package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxNamesInList is how many targets or nodes a list names before it counts the rest.
	maxNamesInList = 16
	// maxPreviewItems limits the length of a list that is only a preview.
	maxPreviewItems = 5
	// maxItemsPerEntry limits the messages and the fixes of one problem. On a platform of hundreds of nodes, one fault
	// can have a different message and fix on each of them.
	maxItemsPerEntry = 50
)

// A describer turns problems and remedies into text, for all output formats that people read.
type describer struct {
	run           RunInfo
	shortNames    map[string]string // maps full node names to short ones; nil if two short names would be equal
	observedNodes []string          // the platform's nodes that ran probes, sorted
	allNodes      nodeNameSet
	// isVerbose lists what is otherwise counted or left out.
	isVerbose bool
	// showsFixesByHand replaces guarded commands with what a person would do.
	showsFixesByHand bool
	// hidesErrorLines is set for a page that may be sent as a notification.
	hidesErrorLines bool
	// automator knows the fixes that are shown by their edits. The zero value knows none.
	automator automator
	// entryNumbers maps a finding to the number of its entry. It is nil for a text in which entries have no numbers.
	entryNumbers map[string]int
	// quotedCauses holds the findings whose entries the text shows beside their outage, which then need not name them.
	quotedCauses map[string]bool
	// verdictCounts is the overview's field of that name.
	verdictCounts map[Ref]int
	// inventoryCommand is the result of [Report.inventoryCommand].
	inventoryCommand string
}

func newDescriber(report Report) describer {
	observed := xslices.Map(report.platformVantages(), func(vantage checks.Vantage) string { return vantage.Node })
	slices.Sort(observed)

	overview := report.overview()
	return describer{
		run:           report.Run,
		shortNames:    english.ShortenNodeNames(slices.Concat(report.AllNodeNames(), report.Platform.memberNames())),
		observedNodes: observed,
		allNodes:      newNodeNameSet(report.AllNodeNames()),
		entryNumbers:  overview.numbersByRef,
		verdictCounts: overview.verdictCounts,

		inventoryCommand: report.inventoryCommand(),
	}
}

// limit returns how many items a list may show: the given number, or any number on a verbose page.
func (d describer) limit(maxItems int) int {
	if d.isVerbose {
		return math.MaxInt
	}
	return maxItems
}

// ShortName returns the node's name without its domain, unless that would be ambiguous.
func (d describer) ShortName(node string) string { return cmp.Or(d.shortNames[node], node) }

// describeHeadline returns the first line of the entry's headline, with up to maxNames names in each list.
func (d describer) describeHeadline(entry *problemEntry, maxNames int) string {
	if entry.isTooBusy {
		return d.summarizeOverload(entry)
	}
	return d.describeLine(summarizeLocalFaults(entry.lines)[0], maxNames)
}

// formatReportingNodes returns up to maxNames short names of the given probing nodes, or a phrase such as "all 15
// nodes". It returns "" if only one node ran probes, and for a platform-wide finding.
func (d describer) formatReportingNodes(vantages []string, maxNames int) string {
	switch {
	case len(d.run.Vantages) < 2 || len(vantages) == 0 || vantages[0] == "":
		return ""
	case len(vantages) > 2 && (d.areAllObservedNodes(vantages) || len(vantages) == len(d.run.Vantages)):
		return fmt.Sprintf("all %d nodes", len(vantages))
	}
	return listWithAnd(xslices.Map(vantages, d.ShortName), maxNames)
}

// areAllObservedNodes reports whether the nodes are exactly the platform's nodes that ran probes.
func (d describer) areAllObservedNodes(nodes []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(nodes)), d.observedNodes)
}

// mentionsName reports whether the text contains the name as whole words. So "mbox12" does not mention "mbox1".
func mentionsName(text, name string) bool {
	for start := 0; ; start++ {
		offset := strings.Index(text[start:], name)
		if offset < 0 {
			return false
		}

		start += offset
		if !isInsideWord(text, start) && !isInsideWord(text, start+len(name)) {
			return true
		}
	}
}

// isInsideWord reports whether the text has a letter or a digit on both sides of the position.
func isInsideWord(text string, position int) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:position])
	after, _ := utf8.DecodeRuneInString(text[position:])
	return unicode.In(before, unicode.Letter, unicode.Digit) && unicode.In(after, unicode.Letter, unicode.Digit)
}

// formatTargetList returns the targets as "a, b and c".
// If they are ports of one node, or if many have a common domain, it writes that only once, at the end.
func formatTargetList(targets []string, maxNames int) string {
	if node, ports := splitPortsOfOneNode(targets); len(ports) > 1 {
		return formatPortList(ports, maxNames) + " of " + node
	}

	domain := commonDomainSuffix(targets)
	if len(targets) <= maxDetailedItems || domain == "" {
		return listWithAnd(targets, maxNames)
	}

	shortened := xslices.Map(targets, func(target string) string { return strings.TrimSuffix(target, domain) })
	return listWithAnd(shortened, maxNames) + " (" + domain + ")"
}

// splitPortsOfOneNode returns the node and the ports of targets such as "svc1:389/tcp". There are no ports unless all
// targets have that form, and the same node.
func splitPortsOfOneNode(targets []string) (node string, ports []string) {
	node = checks.ParseTargetName(targets[0]).Node
	for _, name := range targets {
		target := checks.ParseTargetName(name)
		if target.Node != node || strings.Contains(node, "/") || !portPattern.MatchString(target.Port) {
			return "", nil
		}
		ports = append(ports, target.Port)
	}
	return node, ports
}

var portPattern = lazyregexp.New(`^\d+(/tcp|/udp)?$`)

func formatPortList(ports []string, maxNames int) string {
	return english.ByCount(len(ports), "port ", "ports ") + listWithAnd(ports, maxNames)
}

// commonDomainSuffix returns the domain that all names end with, such as ".example.com", or "" if there is none. It
// tries only the full domain of the first name.
func commonDomainSuffix(names []string) string {
	suffix := strings.TrimPrefix(names[0], english.ShortenNodeName(remote.HostOf(names[0])))
	if !xslices.All(names, func(name string) bool { return strings.HasSuffix(name, suffix) }) {
		return ""
	}
	return suffix
}

// listWithAnd returns "a, b and c", or "a, b and 3 more" if there are more than limit items. It never writes "and 1
// more", but names that last item instead.
func listWithAnd(items []string, limit int) string {
	if len(items)-1 > limit {
		return english.ListUpTo(items, limit)
	}
	return english.List(items)
}

// blockedCheckIDs returns the other checks that could not run because of the problem. The check with the most blocked
// results comes first.
func (e *problemEntry) blockedCheckIDs() []string {
	// The members of a group have the group's own check, and the entry already stands for them.
	others := xslices.Filter(e.blockedChecks, func(blocked blockedCheckCount) bool {
		return len(e.lines) == 0 || blocked.check != e.lines[0].check
	})

	slices.SortStableFunc(others, func(a, b blockedCheckCount) int { return cmp.Compare(b.count, a.count) })
	return xslices.Map(others, func(blocked blockedCheckCount) string { return blocked.check })
}

// describeWaivedOutages returns a sentence for each waived outage, which says that a service is down all the same.
func (d describer) describeWaivedOutages(outages []*problemEntry) []string {
	return xslices.Map(outages, func(entry *problemEntry) string {
		line := entry.lines[0]
		return fmt.Sprintf("accepted outage: %s (%s)", d.describeLine(line, 1), line.results[0].Waived)
	})
}

// whyItMatters returns one sentence on the effect of the problem, or "" if there is none.
// The steps of an upgrade would all repeat the same one.
func (e *problemEntry) whyItMatters() string {
	if e.isUpgradeStep() {
		return ""
	}
	return e.headline().whyItMatters()
}
