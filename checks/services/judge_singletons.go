package services

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/headline"
	"carbonio-check/platform"
)

// singletonService is a service that Carbonio runs on only one node, however redundant the platform is.
type singletonService struct {
	packageName string
	name        string
	// impact describes the effect of losing the service.
	impact string
	// since is the first release in which the service runs on only one node. Zero means every release.
	since    platform.Release
	neededBy platform.Component
}

// singletonServices lists the services that run on only one node. The list comes from the redundant scenario in the
// Carbonio manual. Release 26.3 added memcached.
var singletonServices = []singletonService{
	{
		packageName: "carbonio-message-broker",
		name:        "the message broker",
		impact:      "Chats needs it",
		neededBy:    platform.ComponentChats,
	},
	{
		packageName: "carbonio-message-dispatcher",
		name:        "the message dispatcher",
		impact:      "Chats needs it",
		neededBy:    platform.ComponentChats,
	},
	{
		packageName: "carbonio-memcached",
		name:        "memcached",
		impact:      "the proxies need it to cache login lookups",
		since:       platform.Release26_3,
		neededBy:    platform.ComponentProxy,
	},
}

// judgeSingletons returns a finding for each singleton service on whether exactly one node has its package.
func judgeSingletons(scope checks.Scope, results []packagesResult) []checks.Finding {
	basis := checks.Combine(results...).PlatformWide()
	allNodesProbed := scope.Topology.IsMembershipKnown() && len(results) >= len(scope.Topology.Nodes) && basis.IsComplete()

	var findings []checks.Finding
	for _, service := range singletonServices {
		if scope.Release.Before(service.since) || len(scope.Topology.NodesWith(service.neededBy)) == 0 {
			continue
		}

		var nodes []string
		for _, result := range results {
			if data, _ := result.Data(); data.hasAnyEditionOf(service.packageName) {
				nodes = append(nodes, result.Vantage)
			}
		}
		switch {
		case len(nodes) == 1 && pernode.IsAnyExcluded(scope):
			findings = append(findings, singletonCheck.Pass(basis.AcceptPartial(), service.name,
				"of the checked nodes, only %s has %s", nodes[0], service.name).Got("%s", nodes[0]))
		case len(nodes) > 0 || allNodesProbed:
			findings = append(findings, service.judgePlacement(basis, nodes))
		}
	}

	switch {
	case len(findings) > 0:
		return findings
	case !basis.IsComplete():
		return []checks.Finding{singletonCheck.UnknownFromProbe(basis, allNodesTargetName)}
	}
	return []checks.Finding{
		singletonCheck.Skip(basis, allNodesTargetName, "no single-instance services were found on these nodes"),
	}
}

// judgePlacement returns the finding for a singleton service that is installed on the given nodes.
func (s singletonService) judgePlacement(basis checks.Provenance, nodes []string) checks.Finding {
	switch len(nodes) {
	case 0:
		finding := singletonCheck.Fail(basis, s.name, "%s is not installed on any node, but %s", s.name, s.impact).
			Got("none").
			Want("one node").
			WithRemedy(checks.Fixf("Install %s on one node, as Carbonio's installer does.", s.packageName))
		return headline.Unit(s.packageName).Mark(finding, "is on no node", "is now on one node")
	case 1:
		return singletonCheck.Pass(basis.AcceptPartial(), s.name, "%s is installed only on %s, so it has no redundancy", s.name, nodes[0]).
			Got("%s", nodes[0])
	}

	remedy := checks.Fixf("Find out which node (%s) runs the instance that is in use, and disable %s on the others. "+
		"Stopping the wrong instance interrupts the service.", nodes, s.packageName)
	finding := singletonCheck.Warn(basis, s.name,
		"%s is installed on %s, but only one instance is supported", s.name, strings.Join(nodes, " and ")).
		Got("%s", strings.Join(nodes, ", ")).
		Want("one node").
		WithRemedy(remedy)
	return headline.Unit(s.packageName).Mark(finding, fmt.Sprintf("is on %d nodes", len(nodes)), "is now on one node")
}
