// Package checkstest holds the test helpers that all modules share.
//
// Judges are tested with recorded cases. [RunCasesInFull] judges the observations in each file testdata/NAME.txtar and
// compares the findings with the expected ones; see [Case] for the format. Small changes to a case, such as a value
// exactly at a threshold, are variants in testdata/variants/NAME.txtar; see [Case.Variants].
// The flag -update rewrites the expectations.
//
// Probes are tested on a fake host, built from [FakeFiles], [FakeCommands], [FakeMachine] and [FakeNetwork], or
// against a server on loopback ([Serve]). [ObserveAndJudge] runs a whole module on such a host.
package checkstest

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/identity"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/redundancy"
)

var (
	updateFlag = flag.Bool("update", false, "rewrite the golden files")
	recordFlag = flag.String("record", "", "before the tests run, create a test case from the observations in `FILE`, named after the file")
)

// RunCasesInFull runs a subtest for each recorded case in testdata, and for each of its variants. It compares every field
// that a judge can set with the expected findings. It also checks that the findings are well-formed, that they do not
// depend on the order of the observations, and that no observed text can inject a command into a remedy.
func RunCasesInFull(t *testing.T, module *checks.Module) {
	t.Helper()
	suite, err := checks.Assemble(module)
	require.NoError(t, err)

	if *recordFlag != "" {
		writeCaseFromObservations(t, module, *recordFlag)
	}

	cases := ReadCases(t, module, "testdata")
	t.Run("hostile", func(t *testing.T) { RequireNoInjection(t, module, cases) })
	for _, testCase := range cases {
		t.Run(testCase.Name, func(t *testing.T) {
			findings, clusters := judgeCase(t, module, suite, testCase)
			requireHarmlessUnderAnyFileName(t, module, suite, testCase, findings)
			testCase.CompareWithWant(t, RenderInFull(findings))
			testCase.compareClusters(t, renderParagraphs(clusters, renderClusterInFull))
			runVariants(t, module, suite, testCase, renderOutcome(findings, clusters))
		})
	}
}

// judgeCase returns the result of judging a case, and fails the test if the case or the result is malformed.
func judgeCase(
	t *testing.T, module *checks.Module, suite checks.Suite, testCase Case,
) ([]checks.Finding, []checks.Cluster) {
	t.Helper()
	for _, o := range testCase.Seen {
		require.NoError(t, suite.ValidateData(o), "%s %s from %s", o.Kind, o.Target.Name, o.Vantage)
		require.NoError(t, suite.ValidateFields(o), "%s %s from %s", o.Kind, o.Target.Name, o.Vantage)
	}

	findings, clusters := RunJudge(module, testCase.Scope, testCase.Seen)
	RequireValidFindings(t, module, findings, clusters)
	testCase.Scope.FitRemedies(findings)
	requireWellFormedMessages(t, findings, testCase.Seen)

	reversed := slices.Clone(testCase.Seen)
	slices.Reverse(reversed)
	fromReversed, _ := RunJudge(module, testCase.Scope, reversed)
	testCase.Scope.FitRemedies(fromReversed)
	AssertSameItems(t, splitParagraphs(RenderFindings(findings)), splitParagraphs(RenderFindings(fromReversed)),
		"the order of observations changes the findings")

	return findings, clusters
}

// RunJudge calls a module's judge. The identities of the nodes rest on the facts of that module alone. As in a run,
// a promise of redundancy is withdrawn if one of the module's failures refutes it.
func RunJudge(
	module *checks.Module, scope checks.Scope, observations []checks.Observation,
) ([]checks.Finding, []checks.Cluster) {
	facts := checks.Facts{}
	if module.AddFacts != nil {
		module.AddFacts(scope, checks.NewObservations(observations), facts)
	}

	scope.Identities = identity.Resolve(scope.Topology, facts)
	findings, clusters := module.Judge(scope, checks.NewObservations(observations))

	if module.CombineRemedies != nil {
		module.CombineRemedies(scope, checks.NewObservations(observations), findings)
	}

	// Without probing nodes in the scope, a promise keeps the judge's own words.
	redundancy.Assess(checks.Scope{}, []judged.Output{{Findings: findings, Clusters: clusters}}, reportAll{})
	return findings, clusters
}

// reportAll is the visibility of failures in a run of all checks without waivers.
type reportAll struct{}

func (reportAll) IsReported(checks.Finding) bool           { return true }
func (reportAll) IsIgnored(checks.FindingRef, string) bool { return false }

// RequireValidFindings fails the test if a judge's results break a rule of package checks that holds for all
// observations.
func RequireValidFindings(t *testing.T, module *checks.Module, findings []checks.Finding, clusters []checks.Cluster) {
	t.Helper()
	for _, finding := range findings {
		require.NotNil(t, finding.Check, "%s: a finding has no check: %s", module.Name, finding.Message)
		require.True(t, slices.Contains(module.Checks, finding.Check),
			"%s has a finding, but is missing from Module.Checks of %s", finding.Check.ID, module.Name)
		require.False(t, finding.Defect, finding.Message)
		require.NotEmpty(t, finding.Message, finding.Check.ID)
		RequireHarmlessRemedy(t, finding.Check, finding.Remedy)
	}

	for _, cluster := range clusters {
		require.True(t, slices.Contains(module.Checks, cluster.Check),
			"the check of the cluster %s is missing from Module.Checks of %s", cluster.Service, module.Name)
		require.True(t, cluster.Check.Clusters, "%s returns clusters, but does not set Clusters", cluster.Check.ID)
		for _, node := range slices.Concat(cluster.Able, cluster.Unseen) {
			require.Contains(t, cluster.Members, node, "%s: Able or Unseen lists a node that is no member",
				cluster.Service)
		}
	}
}

// requireWellFormedMessages fails the test if a message has a leftover formatting verb, or ends in a full stop.
// A full stop is allowed at the end of text that is quoted from an observation.
func requireWellFormedMessages(t *testing.T, findings []checks.Finding, observations []checks.Observation) {
	t.Helper()
	for _, finding := range findings {
		message := finding.Message.String()
		for _, verb := range []string{"%d", "%s", "%v", "%!"} {
			require.NotContains(t, message, verb, finding.Check.ID)
		}
		for name, text := range finding.Evidence {
			require.NotContains(t, text.String(), "%!", "%s: %s", finding.Check.ID, name)
		}

		if strings.HasSuffix(message, ".") {
			lastClause := strings.TrimSpace(message[strings.LastIndex(message, ": ")+1:])
			isQuoted := slices.ContainsFunc(observations, func(observation checks.Observation) bool {
				encoded, err := json.Marshal(observation)
				return err == nil && strings.Contains(string(encoded), lastClause)
			})
			require.True(t, isQuoted, "%s: a message ends in a full stop: %s", finding.Check.ID, message)
		}
	}
}

// RequireValidModule fails the test if [checks.Assemble] rejects the module, or if a check's default remedy fails
// [RequireHarmlessRemedy].
func RequireValidModule(t *testing.T, module *checks.Module) {
	t.Helper()
	_, err := checks.Assemble(module)
	require.NoError(t, err)

	for _, check := range module.Checks {
		RequireHarmlessRemedy(t, check, check.Remedy)
	}
}

// Observe runs all of a module's probes one after the other, and returns their encoded observations. Each target gets
// five seconds.
func Observe(t *testing.T, module *checks.Module, scope checks.Scope, host checks.Host) []checks.Observation {
	t.Helper()

	var observations []checks.Observation
	for _, probe := range module.Probes() {
		plan, err := probe.Plan(scope, host)
		require.NoError(t, err)

		for _, planned := range plan {
			observation := checks.Observation{
				Subject: module.Name,
				Kind:    planned.Kind,
				Target:  planned.Target,
				Vantage: scope.Self().Node,
				At:      time.Now(),
			}

			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			if observation.Data, err = planned.Observe(ctx, host); err != nil {
				observation.Unseen = new(checks.ClassifyError(err))
			}
			cancel()

			observations = append(observations, observation)
		}
	}
	return observations
}

// ObserveAndJudge runs a module's probes and its judge on a host, validates the findings, and returns them.
func ObserveAndJudge(t *testing.T, module *checks.Module, scope checks.Scope, host checks.Host) []checks.Finding {
	t.Helper()
	RequireValidModule(t, module)

	observations := Observe(t, module, scope, host)
	findings, clusters := RunJudge(module, scope, observations)
	scope.FitRemedies(findings)

	RequireValidFindings(t, module, findings, clusters)
	requireWellFormedMessages(t, findings, observations)
	return findings
}

// StrictDecoder returns a function that decodes the JSON text and rejects unknown fields.
func StrictDecoder(text []byte) func(into any) error {
	return func(into any) error {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.DisallowUnknownFields()
		return decoder.Decode(into)
	}
}
