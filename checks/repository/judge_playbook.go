package repository

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// addPlaybookURLFailures returns the given findings, plus a failure wherever Carbonio's next Ansible playbook would
// stop. Newer playbooks require exactly one repository URL on all nodes. Using the same release channel is not enough
// for them.
// If the check "repository.mixed" already has a finding for the same node, the new failure replaces that finding. But
// if that finding is a failure itself, it is kept, because it describes the same fault.
func addPlaybookURLFailures(scope checks.Scope, nodes []nodeSources, findings []checks.Finding) []checks.Finding {
	for _, failure := range predictPlaybookFailures(scope, nodes, findings) {
		i := slices.IndexFunc(findings, func(finding checks.Finding) bool {
			return finding.Check == mixedChannelsCheck && finding.Vantage == failure.Vantage
		})

		switch {
		case i < 0:
			findings = append(findings, failure)
		case findings[i].Status != checks.Fail:
			findings[i] = failure
		}
	}
	return findings
}

// predictPlaybookFailures returns a failure for each node at which the playbook stops, and one if the nodes' URLs differ.
func predictPlaybookFailures(scope checks.Scope, nodes []nodeSources, findings []checks.Finding) []checks.Finding {
	isUpgrade := !scope.Upgrade.IsZero()
	nodes = xslices.Filter(nodes, func(n nodeSources) bool {
		runsPlaybook := isUpgrade || n.node.Phase == checks.Preinstall
		return n.isFullyObserved() && n.isUbuntuOrRHEL() && runsPlaybook &&
			cmp.Or(scope.Upgrade, n.node.Release).Requires(platform.GateOneRepository)
	})

	var failures []checks.Finding
	var withoutURL []nodeSources
	nodesByURL := map[string][]string{}
	for _, n := range nodes {
		urls := n.urlsRecognisedByPlaybook()

		switch {
		case len(urls) == 1:
			nodesByURL[urls[0]] = append(nodesByURL[urls[0]], n.Vantage)

		case len(urls) > 1:
			failures = append(failures, mixedChannelsCheck.Fail(n, n.Vantage,
				"the node has %d Carbonio repository URLs, but Carbonio's playbooks require exactly one", len(urls)).
				Got("%s", listNames(urls)).
				Want("one entry").
				WithRemedy(n.keepOneEntryRemedy()))

		case isUpgrade && len(n.carbonioEntries) == 0:
			failures = append(failures, mixedChannelsCheck.Fail(n, n.Vantage,
				"the node has no Carbonio repository, so the Ansible playbooks will fail").
				CausedBy(n.findMissingRepositoryCauses(findings)...).
				WithRemedy(sourceFileCheck.Remedy))

		case isUpgrade, n.dnfOutputMentionsZextras():
			failures = append(failures, mixedChannelsCheck.Fail(n, n.Vantage,
				"Carbonio's playbooks will fail because they require an HTTP or HTTPS repository URL that contains the "+
					"word \"zextras\"").
				Got("%s", truncateQuotedText(strings.Join(n.carbonioEntries[0].URIs, " "))).
				WithRemedy(checks.Fixf("Give the mirror a hostname or path that contains the word \"zextras\", and use that "+
					"URL on every node.")))

		case slices.ContainsFunc(nodes, n.sharesManagerWithConfiguredNode):
			withoutURL = append(withoutURL, n)
		}
	}
	return append(failures, compareURLs(nodes, withoutURL, nodesByURL, findings)...)
}

// sharesManagerWithConfiguredNode reports whether the other node has the same package manager and a URL that the playbook
// recognises. Without such a node, the installer's default URL has nothing to agree with.
func (n nodeSources) sharesManagerWithConfiguredNode(other nodeSources) bool {
	return other.usesApt == n.usesApt && len(other.urlsRecognisedByPlaybook()) > 0
}

// dnfOutputMentionsZextras reports whether the node uses dnf and has a Carbonio repository with "zextras" in its ID or
// file name. The installer finds that word in dnf's output. The installer then considers the repository configured, and
// does not use its default URL.
func (n nodeSources) dnfOutputMentionsZextras() bool {
	return !n.usesApt && slices.ContainsFunc(n.carbonioEntries, func(entry repoEntry) bool {
		return mentionsZextras(entry.ID + entry.File)
	})
}

// findMissingRepositoryCauses returns the failures that explain why the node has no usable Carbonio entry.
func (n nodeSources) findMissingRepositoryCauses(findings []checks.Finding) []checks.FindingRef {
	var causes []checks.FindingRef
	for _, other := range findings {
		mayExplain := other.Check == sourceFileCheck || other.Check == syntaxCheck
		if mayExplain && other.Vantage == n.Vantage && other.Status == checks.Fail {
			causes = append(causes, other.Check.Ref(other.Target))
		}
	}
	return causes
}

// compareURLs returns a failure unless all nodes will have the same URL when the playbook compares them. The installer
// gives the RELEASE channel to the nodes in withoutURL, on which it recognises no repository.
func compareURLs(nodes, withoutURL []nodeSources, nodesByURL map[string][]string, findings []checks.Finding) []checks.Finding {
	evidence := xslices.Map(slices.Sorted(maps.Keys(nodesByURL)), func(url string) string {
		return truncateQuotedText(url) + " on " + listNames(nodesByURL[url])
	})
	outliers := xslices.Filter(withoutURL, func(n nodeSources) bool { return nodesByURL[n.carbonioURL(channelRelease)] == nil })
	basis := checks.Combine(nodes...).PlatformWide()

	var failure checks.Finding
	switch {
	case len(nodesByURL) > 1:
		failure = mixedChannelsCheck.Fail(basis, allNodesTarget,
			"the nodes use %d different Carbonio repository URLs, but Carbonio's playbooks require the same URL on all nodes", len(nodesByURL))

	case len(outliers) > 0:
		names := xslices.Map(outliers, func(n nodeSources) string { return n.Vantage })
		evidence = append(evidence, "no URL that the installer recognizes on "+listNames(names))
		failure = mixedChannelsCheck.Fail(basis, allNodesTarget,
			"Carbonio's installer would add the RELEASE channel on %s, and then stop because the other nodes use another URL",
			listInSentence(names))

		// A node with a mirror that the installer does not recognise is a problem of its own.
		causes := xslices.Map(outliers, func(n nodeSources) []checks.FindingRef { return n.findMissingRepositoryCauses(findings) })
		if xslices.All(causes, func(refs []checks.FindingRef) bool { return len(refs) > 0 }) {
			failure = failure.CausedBy(slices.Concat(causes...)...)
		}

	default:
		return nil
	}
	return []checks.Finding{failure.Got("%s", multiline.Join(evidence)).Want("the same URL on all nodes")}
}

// aptPrintedURLPattern captures the parts of an HTTP URL that "apt update" prints: the scheme, and the rest without the
// login and the final slash.
var aptPrintedURLPattern = lazyregexp.New(`^(https?://)(?:[^/]*@)?(.*?)/?$`)

func mentionsZextras(s string) bool { return strings.Contains(strings.ToLower(s), "zextras") }

// urlsRecognisedByPlaybook returns the distinct URLs that the playbook recognises as Carbonio's repository.
func (n nodeSources) urlsRecognisedByPlaybook() []string {
	variables := strings.NewReplacer("$releasever", n.osRelease, "${releasever}", n.osRelease)

	var urls []string
	for _, entry := range n.carbonioEntries {
		// The playbook searches dnf's output for lines with "zextras". dnf prints all URLs of a repository on one line,
		// so the playbook finds all of the URLs if any one contains that word.
		if !n.usesApt && len(entry.URIs) > 1 && slices.ContainsFunc(entry.URIs, mentionsZextras) {
			return entry.URIs
		}

		for _, uri := range entry.URIs {
			match := aptPrintedURLPattern.FindStringSubmatch(variables.Replace(uri))
			if match != nil && mentionsZextras(match[2]) {
				urls = append(urls, match[1]+match[2])
			}
		}
	}
	return xslices.SortedUnique(urls)
}
