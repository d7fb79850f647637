package repository

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judge returns the findings on each node, followed by the findings that compare the nodes. Its second result is always
// nil, because this package examines no clustered service.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	var nodes []nodeSources
	for result := range sourcesProbe.Results(observations) {
		nodes = append(nodes, newNodeSources(result, scope))
	}
	channel := choosePlatformChannel(scope, nodes)

	sourcesByNode := map[string]nodeSources{}
	findingsByNode := map[string][]checks.Finding{}
	for i := range nodes {
		node := &nodes[i]
		node.channel = channel
		sourcesByNode[node.Vantage] = *node
		findingsByNode[node.Vantage] = node.judgeNode()
	}

	var downloadFindings []checks.Finding
	for result := range downloadProbe.Results(observations) {
		downloads := newNodeDownloads(scope, result, sourcesByNode[result.Vantage], findingsByNode[result.Vantage])
		downloads.foldKeyDoubts(findingsByNode[result.Vantage])
		downloadFindings = append(downloadFindings, downloads.judge(scope)...)
	}

	for _, node := range nodes {
		findings = append(findings, findingsByNode[node.Vantage]...)
	}
	findings = slices.Concat(findings, downloadFindings, compareChannels(scope, channel, nodes))
	findings = addPlaybookURLFailures(scope, nodes, findings)
	attributeToUnexpectedChannels(channel, nodes, findings)
	return findings, nil
}

// judgeNode returns the findings of every check for one node.
// An unknown or unsupported operating system is no failure here, because the check system.os reports it.
func (n nodeSources) judgeNode() []checks.Finding {
	target := n.Target.Name

	if _, hasData := n.Data(); !hasData {
		return xslices.Map(configurationChecks, func(check *checks.Check) checks.Finding { return check.UnknownFromProbe(n, target) })
	}
	if n.node.OS.ID == "" {
		return xslices.Map(configurationChecks, func(check *checks.Check) checks.Finding {
			return check.Unknown(n, target, "the repository files cannot be checked on an unknown operating system")
		})
	}
	if !n.isUbuntuOrRHEL() {
		return xslices.Map(configurationChecks, func(check *checks.Check) checks.Finding {
			return check.Skip(n, target, "Carbonio has no packages for %s", cmp.Or(n.node.OS.Pretty, n.node.OS.ID))
		})
	}

	nonEmptyFiles := xslices.Filter(n.carbonioFiles, func(file parsedFile) bool { return file.Text != "" })
	fileFindings := slices.Concat(
		judgeEachOrFallback(n.carbonioFiles, n.judgeFile, n.judgeMissingFile()),
		judgeEachOrFallback(nonEmptyFiles, n.judgeSyntax, n.noCarbonioEntryFinding(syntaxCheck)),
	)
	findings := slices.Concat(
		fileFindings,
		n.judgeNonCarbonioFiles(),
		n.judgeManagerConfig(),
		n.judgeSuites(),
		n.judgeChannels(fileFindings),
		n.judgeKeys(),
		[]checks.Finding{n.judgePGDG(), n.withChannels(n.judgeMixedEntries())},
	)

	for _, finding := range findings {
		for _, file := range n.Files {
			fix.RedirectTasks(finding.Remedy, file.Path, file.LinkTarget)
		}
	}
	return findings
}

// judgeEachOrFallback returns the finding for each item, or only fallback if there are no items.
func judgeEachOrFallback[T any](items []T, judgeItem func(T) checks.Finding, fallback checks.Finding) []checks.Finding {
	if len(items) == 0 {
		return []checks.Finding{fallback}
	}
	return xslices.Map(items, judgeItem)
}

// noCarbonioEntryFinding returns a check's finding for a node without a usable Carbonio entry.
// The finding is not a failure, because the check "repository.file" or "repository.syntax" reports the cause.
func (n nodeSources) noCarbonioEntryFinding(check *checks.Check) checks.Finding {
	if n.incompleteReason != "" {
		return check.Unknown(n, n.standardPath, "%s", n.incompleteReason)
	}
	if n.CarbonioMirror != "" {
		return check.Skip(n, n.CarbonioMirror, "this check does not apply to a mirror with a custom name")
	}
	return check.Skip(n, n.standardPath, "no Carbonio repository is enabled")
}

// maxListedNames is the number of nodes, files or channels that a finding lists by name.
const maxListedNames = 4

// listInSentence is like listNames, but puts "and" before the last name.
func listInSentence(names []string) string {
	if len(names) > maxListedNames {
		return listNames(names)
	}
	return english.List(names)
}

// listNames returns the first few names, separated by commas, and counts the rest.
func listNames(names []string) string { return english.ListUpTo(names, maxListedNames) }
