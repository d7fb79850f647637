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
func renderOnMailstore(
	t *testing.T, check *checks.Check, release platform.Release, files, outputs map[string]string,
) string {
	t.Helper()

	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.1", platform.ComponentMailstore))
	scope.Upgrade = release
	scope.Vantages[0].Release = platform.Release26_6
	scope.Vantages[0].ReleaseFrom = "/opt/zextras/.version"

	host := checks.Host{
		Files:   checkstest.FakeFiles(files),
		Run:     checkstest.FakeCommands(outputs),
		Zextras: checkstest.FakeCommands(outputs),
		Machine: checkstest.FakeMachine{},
	}

	findings := checkstest.ObserveAndJudge(t, Module, scope, host)
	findings = slices.DeleteFunc(findings, func(f checks.Finding) bool { return f.Check != check })
	return checkstest.RenderFindings(findings)
}

// fixtures/conformance records how the real playbook reacts to these licences.
func TestLicence(t *testing.T) {
	tests := map[string][]string{
		`^fail.*\n.*only up to 26.6, so the upgrade playbook for 26.9`: {`Version":""`, `Version":"26.6"`},
		`^pass`:                             {`Version":""`, `Version":null`},
		`^fail.*\n.*expired`:                {`"expired":false`, `"expired":"true"`},
		`^warn.*\n.*no carbonioVersion`:     {`"carbonioVersion":"26.6.0",`, ""},
		`^unknown.*\n.*not a valid release`: {`Version":""`, `Version":"latest"`},
	}

	for want, changes := range tests {
		outputs := map[string]string{
			"carbonio --json core getLicenseInfo": carbonio.Output("carbonio/licence", changes...),
		}
		assert.Regexp(t, want, renderOnMailstore(t, licenceCheck, platform.Release26_9, nil, outputs))
		assert.Regexp(t, `^skip`, renderOnMailstore(t, licenceCheck, platform.Release26_6, nil, outputs))
	}
}

// storeOutputs returns a mailstore's lists of buckets and volumes, each with the replacements in its sample.
func storeOutputs(bucketChanges, volumeChanges []string) map[string]string {
	return map[string]string{
		"carbonio --json core listBuckets all":     carbonio.Output("carbonio/buckets", bucketChanges...),
		"carbonio --json powerstore getAllVolumes": carbonio.Output("carbonio/volumes", volumeChanges...),
	}
}

func withStoreType(storeType string) []string { return []string{`"S3"`, `"` + storeType + `"`} }

func withSecondaryVolume(storeType string) []string {
	return []string{`"secondaries":[]`, `"secondaries":[{"name":"old","storeType":"` + storeType + `"}]`}
}

func TestStores(t *testing.T) {
	unreadable := []string{`"primaries"`, `"others"`}

	tests := map[string]struct{ buckets, volumes []string }{
		`^pass.*\n.*supports all`: {buckets: withStoreType("MinIO"), volumes: withStoreType("CUSTOM_S3")},
		`^fail.*\n.*does not list the storage type of the volume old \(SWIFT\)`: {
			buckets: withStoreType("CEPH"),
			volumes: withSecondaryVolume("SWIFT"),
		},
		`^fail.*\n.*\(EMC\)`: {buckets: withStoreType("EMC"), volumes: unreadable},
		`^pass`:              {},
		`^unknown`:           {buckets: []string{"storeType", "kind"}},
		`^unknown.*\n.*without the field "values"`:    {buckets: []string{`"values"`, `"others"`}},
		`^unknown.*\n.*without the field "primaries"`: {volumes: unreadable},
	}

	for want, test := range tests {
		outputs := storeOutputs(test.buckets, test.volumes)
		assert.Regexp(t, want, renderOnMailstore(t, storesCheck, platform.Release26_9, nil, outputs))
		assert.Regexp(t, `^skip`, renderOnMailstore(t, storesCheck, platform.Release26_6, nil, outputs))
	}
}

func TestOnlyKeptStoresPass(t *testing.T) {
	render := func(buckets, volumes []string) string {
		return renderOnMailstore(t, storesCheck, platform.Release26_9, nil, storeOutputs(buckets, volumes))
	}

	for _, storeType := range []string{"Alibaba", "CLOUDIAN", "EMC", "Yandex", "S4"} {
		assert.Regexp(t, `^fail`, render(withStoreType(storeType), nil), storeType)
		assert.Contains(t, render(withStoreType(storeType), nil),
			"Carbonio 26.9 does not list the storage type of the connector carbonio-ha ("+storeType+") as supported")
	}
	for _, storeType := range []string{"OPENIO", "Swift"} {
		assert.Contains(t, render(nil, withSecondaryVolume(storeType)),
			"Carbonio 26.9 does not list the storage type of the volume old ("+storeType+") as supported")
	}
	for _, storeType := range []string{"S3", "s3", "LOCAL", "Local", "FileBlob", "FILE_BLOB", "Custom_S3", "CustomS3", "ScalityS3", "CEPH", "MINIO"} {
		assert.Regexp(t, `^pass`, render(nil, withSecondaryVolume(storeType)), storeType)
	}
}

func TestKnownIssues(t *testing.T) {
	const file = "etc/carbonio/carbonio-prometheus/prometheus.yml"

	renderWith := func(pkg, text string) string {
		return renderOnMailstore(t, manualStepsCheck, platform.Release26_6,
			map[string]string{
				"var/lib/dpkg/status": fmt.Sprintf("Package: %s\nStatus: install ok installed\n", pkg),
				file:                  text,
			},
			map[string]string{
				"dpkg-query -W -f ${Conffiles} carbonio-prometheus": " /" + file + " d41d8cd98f00b204e9800998ecf8427e",
			})
	}

	assert.Regexp(t, `^pass`, renderWith("carbonio-prometheus", ""))
	assert.Regexp(t, `^warn upgrade.steps \[prometheus.yml\]`, renderWith("carbonio-prometheus", "global:\n"))
	assert.Regexp(t, `(?s)^fail.*install service-discover-template`, renderWith("config-generator", ""))
}

func TestNewerRelease(t *testing.T) {
	files := map[string]string{"var/lib/dpkg/status": "Package: carbonio-advanced\nStatus: install ok installed\n"}
	later := platform.Release{Year: 99, Month: 3}
	unknownSteps, hasKnownSteps := strings.CutPrefix(renderOnMailstore(t, manualStepsCheck, later, files, nil),
		renderOnMailstore(t, manualStepsCheck, platform.Newest, files, nil))
	assert.True(t, hasKnownSteps)
	assert.Regexp(t, `^\s*skip upgrade.steps .*\n.*are not known.*\s*$`, unknownSteps)
	assert.Equal(t, 1, strings.Count(renderOnMailstore(t, upgradePathCheck, later, files, nil), "does not support Carbonio"))
	assert.Contains(t, renderOnMailstore(t, upgradePathCheck, later, nil, nil), "does not support Carbonio",
		"the note appears even if no node was observed")
}

func TestLicenceLimits(t *testing.T) {
	const noVersion = `"carbonioVersion":"26.6.0",`

	tests := map[string]struct {
		changes []string
		want    string
	}{
		"it covers the new release": {changes: []string{`Version":""`, `Version":"26.9"`}, want: `^pass`},
		"the new release is installed already": {
			changes: []string{`"26.6.0"`, `"26.9.0"`, `Version":""`, `Version":"26.6"`},
			want:    `^pass`,
		},
		"it has a version but no type": {changes: []string{`"type"`, `"kind"`}, want: `^pass`},
		"it has neither version nor type": {
			changes: []string{`"type"`, `"kind"`, noVersion, ""},
			want:    `^unknown.*\n.*without the field "type"`,
		},
	}

	for name, test := range tests {
		outputs := map[string]string{
			"carbonio --json core getLicenseInfo": carbonio.Output("carbonio/licence", test.changes...),
		}
		assert.Regexp(t, test.want, renderOnMailstore(t, licenceCheck, platform.Release26_9, nil, outputs), name)
	}
}

func TestNewerReleaseOnlyWarns(t *testing.T) {
	findings := renderOnMailstore(t, upgradePathCheck, platform.Release{Year: 99, Month: 3}, nil, nil)
	assert.Contains(t, findings, "warn upgrade.path [Carbonio 99.3]")
}
