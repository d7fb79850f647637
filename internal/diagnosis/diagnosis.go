package diagnosis

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/redundancy"
	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// A Run holds what the judges have returned, and the circumstances of their run.
type Run struct {
	Collector

	Suite     checks.Suite
	Scope     checks.Scope
	Selection availability.Selection
	// Started decides which waivers and maintenance windows are in force.
	Started time.Time
	Facts   checks.Facts
	// Outputs include the findings of checks that were not selected, which count as evidence but are not reported.
	Outputs []judged.Output
}

// A Collector knows which checks apply to which node, and calls the modules. The runner implements it.
type Collector interface {
	// Collect returns the findings and clusters of the selected checks, with the modules' conclusions and without gaps.
	// The modules find the inputs in their scope when they conclude.
	Collect(outputs []judged.Output, visibility redundancy.Visibility, inputs checks.Inputs) ([]checks.Finding, []checks.Cluster)
	// CombineRemedies lets the modules replace the remedies of the findings. It returns a finding for each that panics.
	CombineRemedies(findings []checks.Finding) (defects []checks.Finding)
	// IsReported reports whether Collect will keep the failure.
	IsReported(failure checks.Finding) bool
	// IsSkipped reports whether the user has excluded the check.
	IsSkipped(checkID string) bool
}

// A Result is the diagnosis of a run. Its services and incidents refer to Findings by index.
type Result struct {
	Findings  []checks.Finding
	Clusters  []checks.Cluster
	Services  []availability.Status
	Incidents incident.Set
}

// A diagnosis holds what the passes share.
type diagnosis struct {
	Run
	waivers     []checks.Waiver
	maintenance []checks.Waived
	// moduleOf returns the module of a check, a stand-in with its traits, or nil.
	moduleOf func(*checks.Check) *checks.Module

	// worstEffects also cover the checks that were only consulted.
	worstEffects map[userservice.Service]userservice.Effect

	// graph is nil until the findings are collected.
	graph          *graph.Graph
	waiverWarnings []checks.Finding
	wordings       map[*graph.Vertex]*similar.Problem
	// isSettledHead holds the heads of the incidents of units and of overloads, which no merely similar problem joins.
	isSettledHead map[*graph.Vertex]bool
	// drafts are the incidents, waived or not.
	drafts       []*draft
	draftsByHead map[*graph.Vertex]*draft

	result Result
}

// Diagnose runs all passes. It modifies the outputs of the run.
func Diagnose(run Run) Result {
	d := &diagnosis{
		Run:         run,
		waivers:     checks.Waivers.Value(run.Scope),
		maintenance: activeMaintenance(run.Scope, run.Started),
		moduleOf:    run.Suite.Module,
	}
	d.run(passes)
	return d.result
}

// indexOutputs returns an index of the problems as they are now, for a pass that runs before the graph exists. Those passes
// replace findings, so none can use the index of an earlier one.
func (d *diagnosis) indexOutputs() *causes.Findings {
	return causes.IndexOf(judged.Findings(d.Outputs))
}

// listed returns the findings that are problems, and are not folded.
func (d *diagnosis) listed() []*graph.Vertex {
	return xslices.Filter(d.graph.Vertices, (*graph.Vertex).IsListed)
}
