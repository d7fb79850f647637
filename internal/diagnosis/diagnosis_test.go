package diagnosis

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/redundancy"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

const node = "svc1"

// A fixedCollector reports the findings of the first output, and the given clusters, for a run of all checks.
type fixedCollector struct{ clusters []checks.Cluster }

func (c fixedCollector) Collect(outputs []judged.Output, _ redundancy.Visibility, _ checks.Inputs) ([]checks.Finding, []checks.Cluster) {
	return outputs[0].Findings, c.clusters
}
func (fixedCollector) CombineRemedies([]checks.Finding) []checks.Finding { return nil }
func (fixedCollector) IsReported(checks.Finding) bool                    { return true }
func (fixedCollector) IsSkipped(string) bool                             { return false }
func (fixedCollector) IsAll() bool                                       { return true }
func (fixedCollector) Kind() runkind.Kind                                { return runkind.Checks }
func (fixedCollector) Has(string) bool                                   { return true }

// newDiagnosis returns the diagnosis of an installed platform with two MTAs, proxies and mailstores, before the first
// pass. Its suite is empty, so the order of the findings stands for that of the catalogue.
func newDiagnosis(findings ...checks.Finding) *diagnosis {
	roles := []platform.Component{platform.ComponentMTA, platform.ComponentProxy, platform.ComponentMailstore}
	scope := checks.Scope{
		Vantages: []checks.Vantage{{Node: node, Phase: checks.Health}},
		Topology: platform.Topology{Nodes: []platform.Node{{Name: node, Components: roles}, {Name: "svc2", Components: roles}}},
	}
	database := checks.Cluster{
		Members:  []string{node, "svc2"},
		Requires: map[string][]checks.FindingRef{node: {fault.Ref("db.paused", node)}},
	}

	spareIsUp := checks.Finding{Check: &checks.Check{ID: checks.ServicesUnitsID}, Target: "svc2", Vantage: "svc2", Status: checks.Pass}
	outputs := []judged.Output{
		{Module: &checks.Module{}, Findings: slices.Clone(findings)},
		{Module: &checks.Module{}, Findings: []checks.Finding{spareIsUp}},
	}

	collector := fixedCollector{[]checks.Cluster{database}}
	return &diagnosis{
		Collector: collector,
		Selection: collector,
		Scope:     scope,
		Facts:     checks.Facts{},
		Outputs:   outputs,
		moduleOf:  func(*checks.Check) *checks.Module { return &checks.Module{} },
	}
}

func diagnose(findings ...checks.Finding) Result {
	d := newDiagnosis(findings...)
	d.run(passes)
	return d.result
}

func newFinding(status checks.Status, checkID string) checks.Finding {
	return checks.Finding{Check: &checks.Check{ID: checkID}, Target: node, Vantage: node, Status: status, Message: checks.Textf("%s", checkID)}
}

func failure(checkID string, causes ...checks.Finding) checks.Finding {
	finding := newFinding(checks.Fail, checkID)
	for _, cause := range causes {
		finding = finding.CausedBy(fault.RefOf(&cause))
	}
	return finding
}

func newWaiver(t *testing.T, checkID string) checks.Waiver {
	t.Helper()
	waiver := checks.Waiver{Check: checkID, Accept: checks.Fail}
	require.NoError(t, waiver.Until.UnmarshalText([]byte("2999-01-01")))
	return waiver
}

func TestOnlyThePassPublishWritesSkipsAndCauses(t *testing.T) {
	disk := failure("a.disk")
	unit := failure("a.unit", disk)
	d := newDiagnosis(disk, unit)

	publish := slices.IndexFunc(passes, func(p pass) bool { return p.name == "publish" })
	d.run(passes[:publish])
	assert.Equal(t, unit, *d.graph.Vertices[1].Finding)

	d.run(passes[publish:])
	assert.Equal(t, checks.Skip, d.result.Findings[1].Status)
	assert.Equal(t, new(fault.RefOf(&disk)), d.result.Findings[1].Cause)
}

func TestDebugLogShowsWhatEachPassChanged(t *testing.T) {
	var log strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})))

	disk := failure("a.disk")
	unit := failure("a.unit", disk).Shows(userservice.Webmail.Broken("down"))
	unit.Message, unit.ErrorLines = checks.Textf("wombat"), []string{"wombat"}
	diagnose(disk, unit)

	assert.Equal(t, len(passes), strings.Count(log.String(), "pass ended"))
	assert.Contains(t, log.String(), `pass=waivers changes=0`)
	assert.Regexp(t, `pass="root causes" of="a.unit svc1 from svc1" .*caused by a.disk svc1`, log.String())
	assert.Regexp(t, `pass=rank of="a.disk svc1 from svc1" .*entry 1, which hurts users`, log.String())
	assert.Regexp(t, `pass=publish of="a.unit svc1 from svc1" .*skip`, log.String())
	assert.NotContains(t, log.String(), "wombat")
}
