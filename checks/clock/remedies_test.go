package clock

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
)

func TestTimeSectionRemedyIsIdempotent(t *testing.T) {
	const file = "etc/systemd/timesyncd.conf"
	var node nodeClock
	node.machine.Config.IgnoredLines = []string{"/" + file + ":1", "/" + file + ":2"}
	script := node.addTimeSectionRemedy().String()

	disk := checkstest.NewDisk(t, map[string]string{
		file: "# added since\nNTP=a\nNTP=b\n[time]\nFallbackNTP=c\n[Time]\nNTP=d\n",
	})

	disk.RunRemedy(t, script)
	disk.RunRemedy(t, script)

	got, err := fs.ReadFile(disk.Files(), file)
	require.NoError(t, err)
	require.Equal(t, "# added since\n[Time]\nNTP=a\nNTP=b\n[time]\n[Time]\nFallbackNTP=c\n[Time]\nNTP=d\n", string(got))
}

// In every recorded case, the fixes for one node name one time service. That also holds if the node has other services.
func TestFixesAgreeOnOneTimeService(t *testing.T) {
	setups := []timeServiceSetup{
		{configured: "systemd-timesyncd"},
		{configured: "ntpd"},
		{configured: "chronyd"},
		{configured: "ntpd", running: []string{"ntpd", "systemd-timesyncd"}},
		{configured: "systemd-timesyncd", running: []string{"chronyd", "systemd-timesyncd"}},
	}

	for _, recorded := range checkstest.ReadCases(t, Module, "testdata") {
		for _, c := range append(recorded.Variants(t, Module), recorded) {
			assertOneTimeService(t, c)
			for _, setup := range setups {
				assertOneTimeService(t, setup.applyTo(t, c))
			}
		}
	}
}

// A timeServiceSetup names the time service whose configuration was read, and those that are running.
type timeServiceSetup struct {
	configured string
	running    []string
}

// applyTo returns the case with the setup on each node. It leaves a node whose files have a problem as it is, because
// such a problem belongs to one service.
func (s timeServiceSetup) applyTo(t *testing.T, c checkstest.Case) checkstest.Case {
	t.Helper()
	c.Seen = slices.Clone(c.Seen)
	for i, observation := range c.Seen {
		var data clockStateData
		if observation.Kind != clockStateProbe.Kind || json.Unmarshal(observation.Data, &data) != nil {
			continue
		}
		if config := data.Config; config.hasErrors() || config.SuspectLine != "" || config.FlawedFile != "" || config.MaskedUnit != "" {
			continue
		}

		data.Services = s.running
		data.Config.Service = s.configured
		if data.Config.File != "" {
			data.Config.File = "/etc/servers.conf"
		}

		var err error
		c.Seen[i].Data, err = json.Marshal(data)
		require.NoError(t, err)
	}
	return c
}

var (
	timeServicePattern = regexp.MustCompile(`chrony|timesyncd|ntpd|ntp\.conf| ntp\s`)
	// stopServicePattern matches the commands that stop a competing service, which must name it.
	stopServicePattern = regexp.MustCompile(`systemctl disable --now \S+`)
)

func assertOneTimeService(t *testing.T, c checkstest.Case) {
	t.Helper()
	findings, _ := checkstest.RunJudge(Module, c.Scope, c.Seen)
	c.Scope.FitRemedies(findings)

	fixesByNode := map[string]string{}
	for _, finding := range findings {
		for _, step := range finding.Remedy {
			fixesByNode[cmp.Or(step.Node, finding.Vantage)] += checks.Remedy{step}.String() + "\n"
		}
	}

	for node, fixes := range fixesByNode {
		var services []string
		for _, word := range timeServicePattern.FindAllString(stopServicePattern.ReplaceAllString(fixes, ""), -1) {
			if strings.Contains(word, "ntp") {
				word = "ntpd"
			}
			services = append(services, word)
		}
		assert.LessOrEqual(t, len(xslices.SortedUnique(services)), 1, "%s, on %s:\n%s", c.Name, node, fixes)
	}
}
