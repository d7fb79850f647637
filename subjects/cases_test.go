package subjects_test

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A reviewer can tell a correction from a regression only if the case says what it is meant to show.
func TestSlowEveryCaseHasASentence(t *testing.T) {
	for _, module := range programSuite(t).Modules() {
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			assert.Regexp(t, `^\S+( \S+){2,}\.$`, testCase.Description,
				"%s: %s must start with a sentence that says what it shows", module.Name, testCase.Name)
		}
	}
}

// A check that no recorded case makes fail or warn might never do so.
func TestSlowEveryCheckHasAFailingOrWarningCase(t *testing.T) {
	suite := programSuite(t)

	hasProblem := map[*checks.Check]bool{}
	for _, module := range suite.Modules() {
		for _, finding := range judgeAllCases(t, suite, module) {
			if finding.Status == checks.Fail || finding.Status == checks.Warn {
				hasProblem[finding.Check] = true
			}
		}
	}

	for _, check := range suite.Checks() {
		if _, isExcused := recorded.ChecksWithoutProblems[check.ID]; isExcused {
			assert.False(t, hasProblem[check], "%s has a case now: remove its exception", check.ID)
			continue
		}
		assert.True(t, hasProblem[check], "add a case to checks/%s/testdata in which %s fails or warns",
			suite.Module(check).Name, check.ID)
	}
}

// judgeAllCases returns the findings of all of a module's cases, variants and inventories, and the findings that
// other modules conclude from the cases.
func judgeAllCases(t *testing.T, suite checks.Suite, module *checks.Module) []checks.Finding {
	var all []checks.Finding
	for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
		findings, clusters := module.Judge(testCase.Scope, checks.NewObservations(testCase.Seen))

		// The module upgrade concludes only if an upgrade is planned.
		testCase.Scope.Upgrade = platform.Newest
		for _, concluding := range suite.Modules() {
			if concluding.Conclude != nil {
				findings = append(findings, concluding.Conclude(testCase.Scope, findings, clusters)...)
			}
		}
		all = append(all, findings...)
	}

	for _, inventory := range readFiles(t, testdataDir(module), "*.ini") {
		all = append(all, judgeInventory(t, module, inventory)...)
	}
	return all
}

// judgeInventory returns the findings of running a module on a control node that has an inventory,
// and beside it one password file that everybody can read.
func judgeInventory(t *testing.T, module *checks.Module, text string) []checks.Finding {
	inventory, err := platform.ParseInventory("inventory", strings.NewReader(text))
	require.NoError(t, err)
	inventory.Path = "/inventory"

	scope := checks.Scope{
		Topology: inventory.Topology(),
		Release:  platform.Newest,
		Vantages: []checks.Vantage{{Node: "control", Phase: checks.Preinstall}},
	}
	files := checkstest.FakeFiles(map[string]string{"inventory": text, "inventory_consulpassword": "secret"})
	return checkstest.ObserveAndJudge(t, module, scope, checks.Host{Files: files})
}

// readFiles returns the content of the files that match a pattern, by their path below dir.
func readFiles(t *testing.T, dir, pattern string) map[string]string {
	names, err := fs.Glob(os.DirFS(dir), pattern)
	require.NoError(t, err)

	contents := map[string]string{}
	for _, name := range names {
		content, err := fs.ReadFile(os.DirFS(dir), name)
		require.NoError(t, err)
		contents[name] = string(content)
	}
	return contents
}

// References between modules are strings, so only a test can show that each names a real check and a plausible target:
// a node of the same case, or a target that the check has in some case.
func TestSlowCausesReferToExistingFindings(t *testing.T) {
	type cause struct {
		ref       checks.FindingRef
		caseName  string
		caseNodes map[string]bool
	}
	var causes []cause
	exists := map[string]bool{}
	for _, ref := range targetsWithoutCase {
		exists[withoutNode(ref)] = true
	}

	suite := programSuite(t)
	for _, module := range suite.Modules() {
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			findings, clusters := module.Judge(testCase.Scope, checks.NewObservations(testCase.Seen))
			checkstest.RequireValidFindings(t, module, findings, clusters)

			caseNodes := namesInCase(testCase)
			for _, finding := range findings {
				exists[withoutNode(finding.Check.Ref(finding.Target))] = true
				for _, alias := range finding.Aliases {
					exists[withoutNode(alias)] = true
				}
				for _, ref := range finding.Needs {
					causes = append(causes, cause{ref, module.Name + " " + testCase.Name, caseNodes})
				}
			}
		}
	}
	require.Greater(t, len(causes), 200)

	for _, cause := range causes {
		if isFault := cause.ref.Check() == ""; isFault {
			continue // The kind of a fault is a declared value, so it cannot be misspelt.
		}
		if !assert.NotNil(t, suite.Check(cause.ref.Check()), "%s refers to the unknown check %s", cause.caseName, cause.ref) {
			continue
		}

		target := strings.ToLower(cause.ref.Target())
		isPlausible := exists[withoutNode(cause.ref)] || cause.caseNodes[target] || cause.caseNodes[checks.ParseTargetName(target).Node]
		assert.True(t, isPlausible, "%s refers to %s, but that check never has this target", cause.caseName, cause.ref)
	}
}

// targetsWithoutCase are mount points, servers and files that real machines have, but no case of the owning check.
var targetsWithoutCase = []checks.FindingRef{
	checks.FreeSpaceRef("/tmp"),
	fault.Ref("storage.disks", "/opt/zextras"),
	checks.ResolversRef("10.0.0.12"), // The finding on one resolver has its address as the target.
	checks.OutboundRef("archive.ubuntu.com:80"),
	checks.OutboundRef("security.ubuntu.com:80"),
	fault.Ref("certificate.pem", "/opt/zextras/conf/smtpd.crt"),
	fault.Ref("certificate.key", "/opt/zextras/conf/smtpd.crt"),
	checks.CertificateExpiryRef("/var/lib/service-discover/dc1-client-consul-0.pem"),
}

// withoutNode returns the reference as text, without the node of a target such as "LDAP on ldap2.example.com".
func withoutNode(ref checks.FindingRef) string {
	if service := checks.ParseTargetName(ref.Target()).Service; service != "" {
		return ref.Check() + " " + service
	}
	return ref.String()
}

// namesInCase returns the lower-case names of a case's nodes, vantages and targets.
func namesInCase(testCase checkstest.Case) map[string]bool {
	names := map[string]bool{}
	for _, node := range testCase.Scope.Topology.Nodes {
		names[strings.ToLower(node.Name)] = true
	}
	for _, vantage := range testCase.Scope.Vantages {
		names[strings.ToLower(vantage.Node)] = true
	}
	for _, observation := range testCase.Seen {
		names[strings.ToLower(observation.Target.Node)] = true
		names[strings.ToLower(observation.Target.Name)] = true
	}
	return names
}

// A check whose probes ran must give a result, if only a skip with the reason. The runner reports a defect otherwise.
func TestSlowEveryProbedCheckHasAResult(t *testing.T) {
	suite := programSuite(t)
	for _, module := range suite.Modules() {
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			for _, finding := range judgeWithRunner(t, suite, module, testCase) {
				// Many cases record only some of a check's probes.
				if finding.Defect && hasAllProbes(testCase, finding.Check, finding.Vantage) {
					t.Errorf("%s %s: from %s: %s", module.Name, testCase.Name, finding.Vantage, finding.Message)
				}
			}
		}
	}
}

// judgeWithRunner returns the findings of a module for a case, after the runner has filled their gaps.
func judgeWithRunner(t *testing.T, suite checks.Suite, module *checks.Module, testCase checkstest.Case) []checks.Finding {
	selection, err := runner.Select(suite, []string{module.Name})
	require.NoError(t, err)

	return runner.Judge(suite, runner.MergedRun{Asked: selection, Scope: testCase.Scope, Observations: testCase.Seen}).Findings
}

func hasAllProbes(testCase checkstest.Case, check *checks.Check, vantage string) bool {
	return xslices.All(check.Probes, func(probe checks.AnyProbe) bool {
		return !probe.Needed() || slices.ContainsFunc(testCase.Seen, func(observation checks.Observation) bool {
			return observation.Vantage == vantage && observation.Kind == probe.Name()
		})
	})
}
