package runner

import (
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/diagnosis/redundancy"
	"carbonio-check/internal/x/xslices"
)

// A Judgement holds the findings and the verdict of a run.
type Judgement struct {
	// Findings are sorted by check in catalogue order, then by target and probing node.
	Findings []checks.Finding
	Clusters []checks.Cluster
	Coverage Coverage
	Verdict  Verdict
	// Unchecked lists the subjects that the user has named, and that have no result.
	Unchecked []preinstall.Omission
	// Services say whether mail and webmail work. They refer to Findings by index, and are nil before the installation.
	Services []availability.Status
	// Modules are the modules that were judged. A report needs their traits, such as [checks.Module.Local].
	Modules []*checks.Module
	// Incidents become the entries of the report. They refer to Findings by index.
	Incidents incident.Set
	// Summaries holds the lines of facts by subject; see [checks.Module.Summarize].
	Summaries map[string]string
}

// Judge has each module judge its observations, and completes the findings. It skips the checks that do not
// apply, reports a check without findings as unknown, withdraws promises of redundancy that a failure refutes, applies
// waivers, attributes findings to root causes, concludes whether mail and webmail work, and ranks the incidents.
func Judge(suite checks.Suite, run MergedRun) Judgement {
	run.Asked = run.Asked.withLeaderCheck().withConsulted(suite)
	c := newFindingCollector(suite, run)
	identities, facts := c.identifyNodes()
	if adoptStages(suite, &run, facts) {
		c = newFindingCollector(suite, run)
		identities, facts = c.identifyNodes()
	}
	c.run.Scope.Identities = identities

	result := diagnosis.Diagnose(diagnosis.Run{
		Collector: c,
		Suite:     suite,
		Scope:     c.run.Scope,
		Selection: c.run.Asked,
		Started:   run.Run.Started,
		Facts:     facts,
		Outputs:   c.runJudges(),
	})

	unchecked := listUncheckedSubjects(run, result.Findings)

	return Judgement{
		Findings:  result.Findings,
		Clusters:  result.Clusters,
		Coverage:  countCoverage(suite, run, result.Findings),
		Verdict:   decideVerdict(run, result, unchecked),
		Unchecked: unchecked,
		Services:  result.Services,
		Modules:   suite.Modules(),
		Incidents: result.Incidents,
		Summaries: c.summarize(result.Findings, result.Clusters),
	}
}

// A findingCollector gathers the findings of one run, module by module. It implements [diagnosis.Collector].
//
// A large platform has as many observations and findings as it has pairs of nodes. No method may therefore
// scan all of them once for each node.
type findingCollector struct {
	suite checks.Suite
	run   MergedRun

	observationsBySubject map[string][]checks.Observation
	observationsByOrigin  map[moduleAndNode][]*checks.Observation
	vantages              []probingNode
	// isVantage holds the names of the nodes that ran probes, and "", which stands for the whole platform.
	isVantage map[string]bool
	// isNode holds the names of all known nodes.
	isNode map[string]bool

	findings []checks.Finding
	clusters []checks.Cluster
}

// A moduleAndNode is the module and the node that made an observation.
type moduleAndNode struct{ subject, vantage string }

func newFindingCollector(suite checks.Suite, run MergedRun) *findingCollector {
	run.Scope = withPhasesOfStages(run.Scope)
	run.Asked = run.Asked.withStageChecks(suite, run.Scope)
	run.Scope = run.Scope.WithSelectedChecks(run.Asked.examines)

	subjectKey := func(observation *checks.Observation) string { return observation.Subject }
	c := &findingCollector{
		suite:                 suite,
		run:                   run,
		observationsBySubject: checks.GroupObservations(run.Observations, subjectKey),
		observationsByOrigin:  map[moduleAndNode][]*checks.Observation{},
		isVantage:             map[string]bool{"": true},
		isNode:                judged.NodeNames(run.Scope),
	}

	for _, vantage := range run.Scope.Vantages {
		c.isVantage[vantage.Node] = true
		c.vantages = append(c.vantages, newProbingNode(run.Scope, vantage))
	}

	for i := range run.Observations {
		observation := &run.Observations[i]
		origin := moduleAndNode{observation.Subject, observation.Vantage}
		c.observationsByOrigin[origin] = append(c.observationsByOrigin[origin], observation)
	}
	return c
}

// runJudges returns the output of each module's judge, in module order.
// The judges are independent of each other, so they run in parallel.
func (c *findingCollector) runJudges() []judged.Output {
	modules := c.suite.Modules()
	outputs := make([]judged.Output, len(modules))

	var judges errgroup.Group
	judges.SetLimit(runtime.GOMAXPROCS(0))
	for i, module := range modules {
		judges.Go(func() error {
			outputs[i] = c.runJudge(module)
			outputs[i].Module = module
			return nil
		})
	}
	_ = judges.Wait()

	return outputs
}

// runJudge calls the module's Judge, if it has one and any of its checks is selected or consulted.
// A panic makes all of the module's checks unknown.
func (c *findingCollector) runJudge(module *checks.Module) (output judged.Output) {
	isExamined := func(check *checks.Check) bool { return c.run.Asked.examines(check.ID) }
	if module.Judge == nil || !slices.ContainsFunc(module.Checks, isExamined) {
		return judged.Output{}
	}

	defer func() {
		if panicValue := recover(); panicValue != nil {
			output = judged.Output{Findings: findingsForPanic(module, panicValue)}
		}
	}()
	observations := checks.NewObservations(c.observationsBySubject[module.Name])
	output.Findings, output.Clusters = module.Judge(c.scopeFor(module), observations)
	skipLeftOut(output.Findings)
	return output
}

// runConclude calls the module's Conclude function, which derives further findings from all findings so far. It returns
// the findings of the module's judge, followed by the derived ones. A panic makes all of the module's checks unknown.
func (c *findingCollector) runConclude(module *checks.Module, fromJudge []checks.Finding) (findings []checks.Finding) {
	if module.Conclude == nil {
		return fromJudge
	}

	defer func() {
		if panicValue := recover(); panicValue != nil {
			findings = findingsForPanic(module, panicValue)
		}
	}()
	findingsSoFar := append(slices.Clip(c.findings), fromJudge...)
	return append(fromJudge, module.Conclude(c.scopeFor(module), findingsSoFar, slices.Clone(c.clusters))...)
}

func (c *findingCollector) CombineRemedies(findings []checks.Finding) (defects []checks.Finding) {
	for _, module := range c.suite.Modules() {
		if module.CombineRemedies != nil {
			defects = append(defects, c.runCombineRemedies(module, findings)...)
		}
	}
	return defects
}

// runCombineRemedies calls the module's CombineRemedies function. It returns a defect finding if that panics.
func (c *findingCollector) runCombineRemedies(module *checks.Module, findings []checks.Finding) (defects []checks.Finding) {
	defer func() {
		if panicValue := recover(); panicValue != nil {
			defects = findingsForPanic(module, panicValue)[:1]
		}
	}()
	module.CombineRemedies(c.scopeFor(module), checks.NewObservations(c.observationsBySubject[module.Name]), findings)
	return nil
}

// scopeFor returns the scope to pass to a module. An Ansible control node outside the platform is listed as a probing
// node only if the module sets RunsAnywhere, because the probes of other modules do not run there.
func (c *findingCollector) scopeFor(module *checks.Module) checks.Scope {
	scope := c.run.Scope
	if !module.RunsAnywhere {
		scope.Vantages = scope.PlatformVantages()
	}
	return scope
}

func (c *findingCollector) Collect(
	outputs []judged.Output, visibility redundancy.Visibility, inputs checks.Inputs,
) ([]checks.Finding, []checks.Cluster) {
	// The inputs refer to the outputs, whose memory must be freed afterwards.
	defer func(ofCommand checks.Inputs) { c.run.Scope.Inputs = ofCommand }(c.run.Scope.Inputs)
	c.run.Scope.Inputs = inputs

	// Findings are large, so growing the slice step by step would spend much time on copying.
	capacity := len(c.suite.Checks()) * len(c.vantages)
	for _, output := range outputs {
		capacity += len(output.Findings)
	}
	c.findings = slices.Grow(c.findings, capacity)

	for _, output := range outputs {
		c.collectModuleFindings(output)
		c.collectBystanderWarnings(output, visibility)
	}
	return c.findings, c.clusters
}

// collectModuleFindings adds the clusters and findings of the module's selected checks.
func (c *findingCollector) collectModuleFindings(output judged.Output) {
	module := output.Module
	c.collectClusters(module, output.Clusters)

	tally := c.run.Scope.NewTally()
	for _, finding := range c.runConclude(module, output.Findings) {
		if violation := c.findContractViolation(module, finding); violation != "" {
			c.addJudgeBugFinding(module, violation)
		} else {
			tally.Add(finding)
		}
	}

	findings := tally.Findings()
	findingsByCheck := map[*checks.Check][]*checks.Finding{}
	for i := range findings {
		finding := &findings[i]
		findingsByCheck[finding.Check] = append(findingsByCheck[finding.Check], finding)
	}

	for _, check := range module.Checks {
		if c.run.Asked.Has(check.ID) {
			c.collectCheckFindings(module, check, findingsByCheck[check])
		}
	}
}

func (c *findingCollector) collectClusters(module *checks.Module, clusters []checks.Cluster) {
	for _, cluster := range clusters {
		switch {
		case cluster.Check == nil || c.suite.Module(cluster.Check) != module:
			c.addJudgeBugFinding(module, checks.DefectMessage("a cluster of %s, which %s does not have",
				describeCheckID(cluster.Check), module.Name))
		case c.run.Asked.Has(cluster.Check.ID):
			c.clusters = append(c.clusters, cluster)
		}
	}
}

// findContractViolation returns a bug report if the module is not allowed to make this finding, and "" otherwise.
func (c *findingCollector) findContractViolation(module *checks.Module, finding checks.Finding) string {
	isDeclared := func(m checks.Measurement) bool { return slices.Contains(finding.Check.Metrics, m.Metric) }

	switch {
	case finding.Check == nil || c.suite.Module(finding.Check) != module:
		return checks.DefectMessage("a finding of %s, which %s does not have: %s: %s",
			describeCheckID(finding.Check), module.Name, finding.Status, finding.Message)
	case !c.isVantage[finding.Vantage]:
		return checks.DefectMessage("a finding of %s from %s, which ran no probes: %s: %s",
			finding.Check.ID, finding.Vantage, finding.Status, finding.Message)
	case !xslices.All(finding.Measurements, isDeclared):
		return checks.DefectMessage("a finding of %s with a metric that it does not have", finding.Check.ID)
	}
	return ""
}

// describeCheckID returns the ID of a check that may be nil, for use in a defect message.
func describeCheckID(check *checks.Check) string {
	if check == nil {
		return "no check"
	}
	return check.ID
}

// addJudgeBugFinding reports a bug in the module's judge under the module's first check, even if that check is not
// selected.
func (c *findingCollector) addJudgeBugFinding(module *checks.Module, message string) {
	c.findings = append(c.findings, newDefectFinding(module.Checks[0], message))
}

// findingsForPanic returns a defect finding for each check of a module whose judge panicked.
func findingsForPanic(module *checks.Module, panicValue any) []checks.Finding {
	return xslices.Map(module.Checks, func(check *checks.Check) checks.Finding {
		return newDefectFinding(check, checks.DefectMessage("panic: %v", panicValue))
	})
}

func newDefectFinding(check *checks.Check, message string) checks.Finding {
	finding := check.Unknown(checks.Provenance{}, "", "%s", message)
	finding.Defect = true
	return finding
}

// withCheckDefaults returns the finding completed and corrected. A warning or failure that lacks a remedy or sources
// gets those of its check. A finding with an invalid status becomes a bug report. The outage mark is removed from any
// finding that is not a failure.
func withCheckDefaults(finding checks.Finding) checks.Finding {
	if !slices.Contains(checks.Statuses, finding.Status) {
		defect := checks.DefectMessage("the status %q of: %s", finding.Status, finding.Message)
		finding.Message = checks.Textf("%s", defect)
		finding.Status = checks.Unknown
		finding.Defect = true
	}
	finding.Stopped = finding.Stopped && finding.Status == checks.Fail

	if finding.Status == checks.Fail || finding.Status == checks.Warn {
		finding.Remedy = finding.Remedy.Or(finding.Check.Remedy)
		if len(finding.Sources) == 0 {
			finding.Sources = finding.Check.Sources
		}
	}
	return finding
}
