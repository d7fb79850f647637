package runner

import (
	"carbonio-check/checks"
	"carbonio-check/internal/connection"
	"carbonio-check/internal/redundancy"
	"carbonio-check/internal/xslices"
)

// explainConnections modifies the judges' outputs, which are in module order, so that an isolated node or a broken
// connection is one fault. It must run before any module draws conclusions from the clusters.
func (c *findingCollector) explainConnections(outputs []redundancy.Judged) {
	run := connection.Run{
		Scope:      c.run.Scope,
		IsSelected: c.run.Asked.Has,
		UnderMaintenance: xslices.Map(c.activeMaintenance(c.run.Run.Started), func(window checks.Waived) string {
			return window.Node
		}),
	}
	for i, module := range c.suite.Modules() {
		run.Outputs = append(run.Outputs,
			&connection.ModuleOutput{Module: module, Findings: outputs[i].Findings, Clusters: outputs[i].Clusters})
	}

	connection.Explain(run)
	for i, output := range run.Outputs {
		outputs[i] = redundancy.Judged{Findings: output.Findings, Clusters: output.Clusters}
	}
}
