package hosts

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/stage"
	"carbonio-check/platform"
)

func TestLocalhostAsThePlaybookCountsIt(t *testing.T) {
	const other = "10.0.0.9 other.example.com"
	scope := coreScope()
	scope.Vantages[0].Release = platform.Release25_12

	texts := []string{
		other + "\n", other + "\n127.0.0.1 LOCALHOST\n", other + "\n127.0.0.1 localhost#hunter2\n",
		other + " # not localhost hunter2\n127.0.0.1 localhost\n",
	}

	for _, text := range texts {
		disk := checkstest.NewDisk(t, map[string]string{"etc/hosts": text})

		finding := func() checks.Finding {
			findings := checkstest.ObserveAndJudge(t, Module, scope,
				checks.Host{Files: disk.Files(), Machine: coreMachine()})
			return findings[slices.IndexFunc(findings, func(f checks.Finding) bool {
				return f.Check == localhostCheck
			})]
		}

		require.NotContains(t, stripComments(text), "hunter2")
		require.Equal(t, checks.Fail, finding().Status, text)

		disk.RunRemedy(t, finding().Remedy.String())
		require.Equal(t, checks.Pass, finding().Status, text)

		repaired, err := fs.ReadFile(disk.Files(), "etc/hosts")
		require.NoError(t, err)
		require.Equal(t, strings.Contains(text, "hunter2"), strings.Contains(string(repaired), "hunter2"), "comments stay")
		require.Regexp(t, "^"+other, string(repaired), "the other host keeps its line")
	}
}

func TestOnlyTheNameLocalhostLeavesTheIPv6Line(t *testing.T) {
	for _, others := range []string{"localhost.localdomain localhost6 localhost6.localdomain6", "localhost6", "ip6-localhost"} {
		text := localLine + nodeLines + "::1 localhost " + others + "\n"
		findings := rootCauses(t, text)

		after := applyRemedies(t, text, findings)
		require.Equal(t, localLine+nodeLines+"::1 "+others+"\n", after)
		require.Empty(t, checkstest.RenderFindings(rootCauses(t, after)))

		removal := findings[0].Remedy[len(findings[0].Remedy)-1]
		require.Contains(t, removal.Summary, "\n+ ::1 "+others+"\n")
		require.True(t, removal.Automation.OnlyBeforeInstallation)
	}
}

// The postinst of carbonio-core writes this line. Only a playbook that is started again stops at it.
func TestLocalhostThatCarbonioCoreHasAdded(t *testing.T) {
	host := checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{"etc/hosts": localLine + nodeLines + "::1     ip6-localhost ip6-loopback localhost\n"}),
		Machine: coreMachine(),
	}

	for name, test := range map[string]struct {
		stage     stage.Stage
		inventory *platform.Inventory
		want      checks.Status
	}{
		"before the packages":      {stage.Clean, nil, checks.Fail},
		"manual installation":      {stage.Unfinished, nil, checks.Warn},
		"installation by playbook": {stage.Unfinished, &platform.Inventory{}, checks.Fail},
	} {
		scope := coreScope()
		scope.Vantages[0].Stage, scope.Topology.Inventory = test.stage, test.inventory

		for _, finding := range checkstest.ObserveAndJudge(t, Module, scope, host) {
			if finding.Check == localhostCheck {
				assert.Equal(t, test.want, finding.Status, name)
			}
			if finding.Check == ipv6Check {
				assert.Equal(t, test.want == checks.Fail, finding.Status == checks.Fail, name)
			}
		}
	}
}
