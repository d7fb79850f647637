package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// renderOnMailstore returns one check's rendered findings for a mailstore that runs Carbonio 26.6.
func renderOnMailstore(t *testing.T, check *checks.Check, to platform.Release, files, outputs map[string]string) string {
	t.Helper()
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.1", platform.ComponentMailstore))
	scope.Upgrade, scope.Vantages[0].Release, scope.Vantages[0].ReleaseFrom = to, platform.Release26_6, "/opt/zextras/.version"
	host := checks.Host{Files: checkstest.FakeFiles(files), Run: checkstest.FakeCommands(outputs), Zextras: checkstest.FakeCommands(outputs), Machine: checkstest.FakeMachine{}}
	return checkstest.RenderFindings(slices.DeleteFunc(checkstest.ObserveAndJudge(t, Module, scope, host), func(f checks.Finding) bool { return f.Check != check }))
}

// fixtures/conformance records how the real playbook reacts to these licences.
func TestLicence(t *testing.T) {
	for want, changes := range map[string][]string{
		`^fail.*\n.*up to 26.6, not 26.9`: {`Version":""`, `Version":"26.6"`},
		`^pass`:                           {`Version":""`, `Version":null`},
		`^fail.*\n.*expired`:              {`"expired":false`, `"expired":"true"`},
		`^warn.*\n.*no carbonioVersion`:   {`"carbonioVersion":"26.6.0",`, ""},
		`^unknown.*\n.*no release`:        {`Version":""`, `Version":"latest"`},
	} {
		outputs := map[string]string{"carbonio --json core getLicenseInfo": carbonio.Output("carbonio/licence", changes...)}
		assert.Regexp(t, want, renderOnMailstore(t, licenceCheck, platform.Release26_9, nil, outputs))
		assert.Regexp(t, `^skip`, renderOnMailstore(t, licenceCheck, platform.Release26_6, nil, outputs))
	}
}

func TestStores(t *testing.T) {
	for want, changes := range map[string][]string{
		`^warn.*\n.*\(MinIO\) must be migrated`: {"S3", "MinIO"},
		`^warn.*\n.*\(Custom_S3\)`:              {"S3", "Custom_S3"},
		`^pass`:                                 nil,
		`^unknown`:                              {"storeType", "kind"},
		`^unknown.*\n.*unknown form`:            {`"values"`, `"others"`},
	} {
		outputs := map[string]string{"carbonio --json core listBuckets all": carbonio.Output("carbonio/buckets", changes...)}
		assert.Regexp(t, want, renderOnMailstore(t, storesCheck, platform.Release26_9, nil, outputs))
		assert.Regexp(t, `^skip`, renderOnMailstore(t, storesCheck, platform.Release26_6, nil, outputs))
	}
}

func TestKnownIssues(t *testing.T) {
	const file = "etc/carbonio/carbonio-prometheus/prometheus.yml"
	found := func(pkg, text string) string {
		return renderOnMailstore(t, stepsCheck, platform.Release26_6,
			map[string]string{"var/lib/dpkg/status": fmt.Sprintf("Package: %s\nStatus: install ok installed\n", pkg), file: text},
			map[string]string{"dpkg-query -W -f ${Conffiles} carbonio-prometheus": " /" + file + " d41d8cd98f00b204e9800998ecf8427e"})
	}
	assert.Regexp(t, `^pass`, found("carbonio-prometheus", ""))
	assert.Regexp(t, `^warn upgrade.steps \[prometheus.yml\]`, found("carbonio-prometheus", "global:\n"))
	assert.Regexp(t, `(?s)^fail.*install service-discover-template`, found("config-generator", ""))
}

func TestNewerRelease(t *testing.T) {
	files := map[string]string{"var/lib/dpkg/status": "Package: carbonio-advanced\nStatus: install ok installed\n"}
	later := platform.Release{Year: 99, Month: 3}
	assert.Equal(t, renderOnMailstore(t, stepsCheck, platform.Newest, files, nil), renderOnMailstore(t, stepsCheck, later, files, nil))
	assert.Equal(t, 1, strings.Count(renderOnMailstore(t, pathCheck, later, files, nil), "is judged as"))
	assert.Contains(t, renderOnMailstore(t, pathCheck, later, nil, nil), "is judged as", "also where no node was seen")
}

func TestLicenceLimits(t *testing.T) {
	const noVersion = `"carbonioVersion":"26.6.0",`
	for name, test := range map[string]struct {
		changes []string
		want    string
	}{
		"it covers the new release": {[]string{`Version":""`, `Version":"26.9"`}, `^pass`},
		"the new release is installed already": {
			[]string{`"26.6.0"`, `"26.9.0"`, `Version":""`, `Version":"26.6"`}, `^pass`,
		},
		"it has a version but no type":    {[]string{`"type"`, `"kind"`}, `^pass`},
		"it has neither version nor type": {[]string{`"type"`, `"kind"`, noVersion, ""}, `^fail.*\n.*no licence is active`},
	} {
		outputs := map[string]string{"carbonio --json core getLicenseInfo": carbonio.Output("carbonio/licence", test.changes...)}
		assert.Regexp(t, test.want, renderOnMailstore(t, licenceCheck, platform.Release26_9, nil, outputs), name)
	}
}

func TestNewerReleaseOnlyWarns(t *testing.T) {
	findings := renderOnMailstore(t, pathCheck, platform.Release{Year: 99, Month: 3}, nil, nil)
	assert.Contains(t, findings, "warn upgrade.path [Carbonio 99.3]")
}
