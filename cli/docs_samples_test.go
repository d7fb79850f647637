package cli

// This file draws the sample failure on each check's page, from the recorded test cases.

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/fixtures/manual"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// preferredSamplesFile names the sample of each check for which [chooseSample] would take an unusual fault.
const preferredSamplesFile = "testdata/preferred-samples.txt"

// A sample is a failure or a warning from a test case.
type sample struct {
	testCase checkstest.Case
	finding  checks.Finding
	// hasEntry is set for a finding that a run reports as a problem of its own.
	hasEntry bool
}

func (s sample) isFailure() bool { return s.finding.Status == checks.Fail }
func (s sample) wording() string { return s.finding.Message.WithoutValues() }

func isVariant(testCase checkstest.Case) bool { return strings.Contains(testCase.Name, "/") }

// String returns the text by which [preferredSamplesFile] selects the sample.
func (s sample) String() string { return fmt.Sprintf("%s: %s", s.testCase.Name, s.finding.Message) }

// describeSamples returns the Markdown that shows each check's sample, or says why it has none.
func describeSamples(t *testing.T, suite checks.Suite) map[*checks.Check]string {
	samples := collectSamples(t, suite)
	preferences := readPreferredSamples(t, suite)

	texts := map[*checks.Check]string{}
	for _, check := range suite.Checks() {
		if reason, isExcused := recorded.ChecksWithoutProblems[check.ID]; isExcused {
			require.Empty(t, samples[check], "%s has a case now: remove its exception", check.ID)
			texts[check] = "This check never fails or warns. " + reason
			continue
		}

		chosen := chooseSample(t, check, samples[check], preferences[check.ID])
		leadIn := "A sample warning:"
		if chosen.isFailure() {
			leadIn = "A sample failure:"
		}
		texts[check] = leadIn + "\n\n```text\n" + chosen.draw(t, suite) + "\n```"
	}
	return texts
}

// readPreferredSamples returns the texts of [preferredSamplesFile] by check ID.
func readPreferredSamples(t *testing.T, suite checks.Suite) map[string]string {
	content, err := os.ReadFile(preferredSamplesFile)
	require.NoError(t, err)

	preferences := map[string]string{}
	for line := range strings.Lines(string(content)) {
		if id, text, _ := strings.Cut(strings.TrimSpace(line), " "); id != "" && id != "#" {
			require.NotNil(t, suite.Check(id), "%s: there is no check %s", preferredSamplesFile, id)
			preferences[id] = strings.TrimSpace(text)
		}
	}
	return preferences
}

// collectSamples returns the failures and warnings of each check in all test cases.
func collectSamples(t *testing.T, suite checks.Suite) map[*checks.Check][]sample {
	samples := map[*checks.Check][]sample{}
	for _, module := range suite.Modules() {
		dir := filepath.Join(repositoryRoot, "checks", module.Name, "testdata")
		for _, testCase := range append(recorded.Cases(t, module, dir), readInventoryCases(t, module, dir)...) {
			for _, s := range judgeForSamples(t, suite, module, testCase) {
				samples[s.finding.Check] = append(samples[s.finding.Check], s)
			}
		}
	}
	return samples
}

// judgeForSamples returns the problems of a case as the module finds them, and as a run reports them. The former serve
// a check whose problems a run folds under their cause in every case, or skips because of the case's scope.
func judgeForSamples(t *testing.T, suite checks.Suite, module *checks.Module, testCase checkstest.Case) []sample {
	scope := testCase.Scope
	findings, clusters := checkstest.RunJudge(module, scope, testCase.Seen)
	if module.Conclude != nil {
		findings = append(findings, module.Conclude(scope, findings, clusters)...)
	}

	isProblem := func(f checks.Finding) bool { return f.Status == checks.Fail || f.Status == checks.Warn }
	problems := xslices.Filter(findings, isProblem)
	if len(problems) == 0 {
		return nil
	}

	for problem := range xslices.Pointers(problems) {
		problem.Remedy = problem.Remedy.Or(problem.Check.Remedy)
	}
	scope.FitRemedies(problems)
	samples := xslices.Map(problems, func(f checks.Finding) sample { return sample{testCase: testCase, finding: f} })

	// These subjects draw conclusions from the clusters of the others. The variants would only cost time.
	names := []string{module.Name}
	if len(clusters) > 0 && !isVariant(testCase) {
		names = append(names, "resilience", "upgrade")
		scope.Upgrade = platform.Newest
	}
	selection, err := runner.Select(suite, names)
	require.NoError(t, err)

	judgement := runner.Judge(suite, runner.MergedRun{Asked: selection, Scope: scope, Observations: testCase.Seen})
	for _, finding := range xslices.Filter(judgement.Findings, isProblem) {
		samples = append(samples, sample{testCase: testCase, finding: finding, hasEntry: finding.Cause == nil})
	}
	return samples
}

// readInventoryCases returns a case for each inventory in dir, whose first line states the release and the phase.
// Beside the inventory lies one password file that everybody can read.
func readInventoryCases(t *testing.T, module *checks.Module, dir string) []checkstest.Case {
	files, err := filepath.Glob(filepath.Join(dir, "*.ini"))
	require.NoError(t, err)

	return xslices.Map(files, func(file string) checkstest.Case {
		content, err := os.ReadFile(file)
		require.NoError(t, err)
		inventory, err := platform.ParseInventory("inventory", strings.NewReader(string(content)))
		require.NoError(t, err)
		inventory.Path = "/srv/inventory"

		var release string
		scope := checks.Scope{Topology: inventory.Topology(), Vantages: []checks.Vantage{{Node: "control.example.com"}}}
		_, err = fmt.Sscanf(string(content), "# release=%s phase=%s", &release, &scope.Vantages[0].Phase)
		require.NoError(t, err, file)
		scope.Release, err = platform.ParseRelease(release)
		require.NoError(t, err, file)

		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"srv/inventory": "", "srv/inventory_consulpassword": "secret"})}
		return checkstest.Case{Name: filepath.Base(file), Scope: scope, Seen: checkstest.Observe(t, module, scope, host)}
	})
}

// chooseSample returns the most typical of the samples that contain the preferred text, which may be empty.
// Of the best candidates, that is the first with the most frequent wording.
func chooseSample(t *testing.T, check *checks.Check, samples []sample, preference string) sample {
	require.NotEmpty(t, samples, "the page needs a sample: add a test case in which %s fails or warns", check.ID)

	candidates := xslices.Filter(samples, func(s sample) bool { return strings.Contains(s.String(), preference) })
	if len(candidates) == 0 {
		choices := xslices.SortedUnique(xslices.Map(samples, sample.String))
		t.Fatalf("%s: no sample of %s contains %q:\n%s", preferredSamplesFile, check.ID, preference, strings.Join(choices, "\n"))
	}

	for _, isBetter := range []func(sample) bool{
		sample.isFailure,
		func(s sample) bool { return s.hasEntry },
		func(s sample) bool { return !isVariant(s.testCase) }, // Variants often test a threshold or an odd input.
	} {
		if slices.ContainsFunc(candidates, isBetter) {
			candidates = xslices.Filter(candidates, isBetter)
		}
	}

	frequency := map[string]int{}
	for _, s := range candidates {
		frequency[s.wording()]++
	}
	return slices.MaxFunc(candidates, func(a, b sample) int { return cmp.Compare(frequency[a.wording()], frequency[b.wording()]) })
}

var (
	firstEntryPattern = regexp.MustCompile(`(?ms)^ 1\. .*`)
	whyRowPattern     = regexp.MustCompile(`(?m)^    why .*\n( {13}.*\n)*`)
)

// draw returns the entry of a terminal report that has only this problem. It omits the row "why", which the page has.
func (s sample) draw(t *testing.T, suite checks.Suite) string {
	scope := s.testCase.Scope
	judgement := handmade.WithIncidents(runner.Judgement{Findings: []checks.Finding{s.finding}, Modules: suite.Modules()})
	result := report.New(report.RunInfo{Vantages: scope.Vantages}, scope.Topology.Nodes, judgement, report.Options{})

	section := manual.Draw(t, result, "\n 1. ")
	entry := firstEntryPattern.FindString(section)
	require.NotEmpty(t, entry, "%s:\n%s", s, section)
	return strings.TrimRight(whyRowPattern.ReplaceAllString(entry+"\n", ""), "\n")
}
