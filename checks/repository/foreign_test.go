package repository

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestNoCommandEditsForeignEntry(t *testing.T) {
	tests := map[string]struct {
		os         checks.OS
		path, text string
	}{
		"a channel":      {ubuntuNoble, "/a/zextras.list", "deb https://m.test/rc/ubuntu noble main\n"},
		"a broken line":  {ubuntuNoble, "/a/zextras.list", "deb https://m.test/zextras prod\n"},
		"a proxy's path": {ubuntuNoble, "/a/zextras.list", "deb http://m.test/repo.zextras.io/release/ubuntu jammy x\n"},
		"a stanza":       {ubuntuNoble, "/a/zextras.sources", "Types: deb\nURIs: https://m.test/\nSuites: jammy\nComponents: main\n"},
		"dnf's release":  {rhel9, "/a/zextras.repo", "[zextras]\nbaseurl=https://m.test/rc/rhel8\ngpgcheck=1\n"},
		"a broken file":  {rhel9, "/a/zextras.repo", "[zextras\nbaseurl=https://m.test/rhel9\n"},
	}

	for name, test := range tests {
		for _, finding := range judgeObservations(test.os, observationOfFile(t, sourceFile{Path: test.path, Text: test.text})) {
			if finding.Check != pgdgCheck {
				assert.NotRegexp(t, `sed |mv |config-manager|gpg --`, finding.Remedy.String(), name)
				assert.False(t, isAutomated(finding.Remedy), name)
			}
		}
	}
}

func TestNodesWithoutRepositoryNeedNoCommonURL(t *testing.T) {
	scope := singleNodeScope(ubuntuNoble)
	rhelNode := singleNodeScope(rhel9).Vantages[0]
	rhelNode.Node = "db2.example.com"
	scope.Vantages = append(scope.Vantages, rhelNode)
	for i := range scope.Vantages {
		scope.Vantages[i].Release = platform.Release26_9
	}

	findings, _ := judge(scope, checks.NewObservations([]checks.Observation{
		{Kind: sourcesProbe.Kind, Vantage: "db1.example.com", Data: []byte(`{"uid": 0}`)},
		{Kind: sourcesProbe.Kind, Vantage: "db2.example.com", Data: []byte(`{"uid": 0}`)},
	}))

	assert.NotContains(t, checkstest.RenderFindings(findings), "playbooks will fail")
}
