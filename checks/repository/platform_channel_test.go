package repository

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A sourceState is the Carbonio source files of one node.
type sourceState struct {
	os    checks.OS
	files map[string]string
}

func listSourceStates() map[string]sourceState {
	const repo = "[zextras]\nname=zextras\nbaseurl=https://repo.zextras.io/release/rhel9\nenabled=1\ngpgcheck=0\n"
	states := map[string]sourceState{
		"apt none":   {jammy, nil},
		"apt empty":  {jammy, map[string]string{zextrasList: ""}},
		"apt both":   {jammy, map[string]string{zextrasList: jammyLine + strings.Replace(jammyLine, "/release/", "/rc/", 1)}},
		"apt mirror": {jammy, map[string]string{zextrasList: strings.Replace(jammyLine, "repo.zextras.io", "zextras.example.com", 1)}},
		"dnf none":   {rhel9, nil},
	}

	for _, channel := range []string{channelRelease, channelRC} {
		in := func(os checks.OS, file, content string) sourceState {
			return sourceState{os, map[string]string{file: strings.Replace(content, "/release/", "/"+channel+"/", 1)}}
		}
		states["apt "+channel] = in(jammy, zextrasList, jammyLine)
		states["apt commented "+channel] = in(jammy, zextrasList, "# "+jammyLine)
		states["apt disabled "+channel] = in(jammy, zextrasSources, oneStanza+"Enabled: no\n")
		states["dnf "+channel] = in(rhel9, zextrasRepo, repo)
		states["dnf disabled "+channel] = in(rhel9, zextrasRepo, strings.Replace(repo, "enabled=1", "enabled=0", 1))
	}
	return states
}

// A testPlatform has a disk for each node that is checked.
type testPlatform struct {
	scope checks.Scope
	disks map[string]checkstest.Disk
}

// newTestPlatform returns a platform whose nodes have the named states. The state "unseen" is that of an unchecked node.
func newTestPlatform(t *testing.T, stateNames ...string) testPlatform {
	t.Helper()
	p := testPlatform{disks: map[string]checkstest.Disk{}}

	for i, stateName := range stateNames {
		name := fmt.Sprint("node", i, ".example.com")
		p.scope.Topology.Nodes = append(p.scope.Topology.Nodes, platform.Node{Name: name, Components: []platform.Component{platform.ComponentMTA}})

		if state, isSeen := listSourceStates()[stateName]; isSeen {
			p.scope.Vantages = append(p.scope.Vantages, checks.Vantage{Node: name, Phase: checks.Preinstall, Release: platform.Release26_9, OS: state.os})
			p.disks[name] = checkstest.NewDisk(t, withHealthyFiles(state.files))
		}
	}
	return p
}

func (p testPlatform) observe(t *testing.T) []checks.Observation {
	t.Helper()
	var observations []checks.Observation
	for _, vantage := range p.scope.Vantages {
		scope := p.scope
		scope.Vantages = []checks.Vantage{vantage}
		observations = append(observations, checkstest.Observe(t, configurationModule, scope, hostWithoutPackageManager(p.disks[vantage.Node].Files()))...)
	}
	return observations
}

// applyFixes pastes the fixes that the filter accepts, all from one report.
func (p testPlatform) applyFixes(t *testing.T, accepts func(checks.Finding) bool) {
	t.Helper()
	findings, _ := checkstest.RunJudge(configurationModule, p.scope, p.observe(t))
	p.scope.FitRemedies(findings)

	for _, finding := range findings {
		if disk, isOfNode := p.disks[finding.Vantage]; isOfNode && len(finding.Remedy) > 0 && accepts(finding) {
			pasteRemedy(t, disk, finding.Remedy)
		}
	}
}

// channels returns the channels of each node, joined by "+".
func (p testPlatform) channels(t *testing.T) []string {
	t.Helper()
	var channels []string
	for result := range sourcesProbe.Results(checks.NewObservations(p.observe(t))) {
		channels = append(channels, strings.Join(documentedChannels(newNodeSources(result, p.scope).carbonioEntries), "+"))
	}
	return channels
}

func isFailure(finding checks.Finding) bool { return finding.Status == checks.Fail }
func hasTasks(finding checks.Finding) bool  { return isAutomated(finding.Remedy) }

// After the fixes of one report, the nodes use the same channel, whether or not the warnings are fixed too.
func TestSlowNodesAgreeAfterTheFixes(t *testing.T) {
	names := slices.Sorted(maps.Keys(listSourceStates()))
	names = slices.DeleteFunc(names, func(name string) bool { return name == "apt mirror" })

	for i, first := range names {
		for _, second := range names[i:] {
			t.Run(first+" and "+second, func(t *testing.T) {
				t.Parallel()
				p := newTestPlatform(t, first, second, "apt none")
				agreedBefore := !slices.Contains(p.channels(t), channelRC) || !slices.Contains(p.channels(t), channelRelease)

				p.applyFixes(t, func(checks.Finding) bool { return true })
				assert.Contains(t, [][]string{{channelRelease}, {channelRC}}, xslices.SortedUnique(p.channels(t)), "all fixes")

				if agreedBefore {
					p = newTestPlatform(t, first, second, "apt none")
					p.applyFixes(t, isFailure)
					assert.Contains(t, [][]string{{channelRelease}, {channelRC}}, xslices.SortedUnique(p.channels(t)), "fixes of failures")
				}
			})
		}
	}
}

func TestChannelOfANodeWithoutRepository(t *testing.T) {
	for _, test := range []struct {
		others           []string
		byTask, byPerson string
	}{
		{nil, "release", "release"},
		{[]string{"apt none", "dnf none"}, "release", "release"},
		{[]string{"apt rc", "apt rc"}, "rc", "rc"},
		{[]string{"dnf rc", "apt none"}, "rc", "rc"},
		{[]string{"apt release", "apt disabled rc"}, "release", "release"},
		{[]string{"apt disabled rc"}, "", "rc"},
		{[]string{"apt both"}, "", "release"},
		{[]string{"apt rc", "apt rc", "apt release"}, "", "release"},
		{[]string{"apt rc", "unseen"}, "", "rc"},
		{[]string{"unseen"}, "", "release"},
		{[]string{"apt mirror"}, "", ""},
	} {
		for _, own := range []string{"apt none", "dnf none"} {
			p := newTestPlatform(t, append([]string{own}, test.others...)...)

			p.applyFixes(t, hasTasks)
			require.Equal(t, test.byTask, p.channels(t)[0], "tasks for %s beside %s", own, test.others)

			p.applyFixes(t, isFailure)
			require.Equal(t, test.byPerson, p.channels(t)[0], "fixes for %s beside %s", own, test.others)
		}
	}
}
