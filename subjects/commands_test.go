package subjects_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/platform"
)

var (
	// removedCommandPattern matches the commands that the manual of Carbonio 26.9 has removed: those of the module Core
	// for buckets, and those for a volume of a dropped type.
	removedCommandPattern = regexp.MustCompile(
		`(?i)listBuckets|testS3Connection|do(Create|Update|Delete)Bucket|Volume (Alibaba|Ceph|Cloudian|Custom|EMC|MinIO|OpenIO|Scality|Swift)`)
	addedCommandPattern = regexp.MustCompile(`s3Connector`)
)

func TestSlowFindingsNameTheCommandsOfTheirRelease(t *testing.T) {
	missingCommands := map[platform.Release]*regexp.Regexp{
		platform.Release26_6: addedCommandPattern,
		platform.Release26_9: removedCommandPattern,
	}

	for _, module := range programSuite(t).Modules() {
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			for release, missing := range missingCommands {
				findings, _ := module.Judge(withRelease(testCase.Scope, release), checks.NewObservations(testCase.Seen))
				assert.Empty(t, missing.FindAllString(checkstest.RenderFindings(findings), -1),
					"%s: %s, judged as %s", module.Name, testCase.Name, release)
			}
		}
	}
}

// withRelease returns the scope with that release installed on every node.
func withRelease(scope checks.Scope, release platform.Release) checks.Scope {
	scope.Release = release
	scope.Vantages = slices.Clone(scope.Vantages)
	for i := range scope.Vantages {
		scope.Vantages[i].Release = release
		scope.Vantages[i].ReleaseFrom = "/opt/zextras/.version"
	}
	return scope
}

// A check's own texts are the same for every release.
func TestCatalogueNamesRemovedCommandsAfterTheirSuccessors(t *testing.T) {
	for _, check := range programSuite(t).Checks() {
		assert.NotRegexp(t, removedCommandPattern, check.Why+check.Remedy.String(), check.ID)

		hasSuccessor := false
		for line := range strings.Lines(check.Manual) {
			if addedCommandPattern.MatchString(line) {
				hasSuccessor = true
				assert.Contains(t, line, "# from 26.9", check.ID)
			}
			if removedCommandPattern.MatchString(line) {
				assert.True(t, hasSuccessor, "%s must name the newer command first", check.ID)
				assert.Contains(t, line, "# before 26.9", check.ID)
			}
		}
	}
}
