package repository

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func newPlatformExpecting(t *testing.T, channel string, stateNames ...string) testPlatform {
	t.Helper()
	p := newTestPlatform(t, stateNames...)
	p.scope.Settings = checks.Settings{channelSetting.Key: channel}
	return p
}

func (p testPlatform) judge(t *testing.T) []checks.Finding {
	t.Helper()
	findings, _ := checkstest.RunJudge(configurationModule, p.scope, p.observe(t))
	return findings
}

// isRootFailure reports whether the finding is a failure whose fix a report shows.
func isRootFailure(finding checks.Finding) bool { return isFailure(finding) && len(finding.Needs) == 0 }

// The other two nodes are a majority for the wrong channel.
func TestSlowFixesLeadToTheExpectedChannel(t *testing.T) {
	for expected, other := range map[string]string{channelRC: "apt release", channelRelease: "dnf rc"} {
		for _, state := range slices.Sorted(maps.Keys(listSourceStates())) {
			if state == "apt mirror" {
				continue
			}

			t.Run(expected+" from "+state, func(t *testing.T) {
				t.Parallel()
				p := newPlatformExpecting(t, expected, state, other, other)

				p.applyFixes(t, isRootFailure)
				assert.Equal(t, []string{expected, expected, expected}, p.channels(t))
				for _, finding := range p.judge(t) {
					if finding.Check == channelCheck || finding.Check == sourceFileCheck {
						assert.Equal(t, checks.Pass, finding.Status, finding.Message.String())
					}
				}
			})
		}
	}
}

func TestTasksChangeTheChannelOnlyBeforeTheInstallation(t *testing.T) {
	for state := range listSourceStates() {
		for _, expected := range []string{channelRC, channelRelease} {
			p := newPlatformExpecting(t, expected, state)

			// A task must be marked even before the installation, because --phase can claim that of an installed node.
			for _, finding := range p.judge(t) {
				for _, step := range finding.Remedy {
					if step.Automation != nil && finding.Check != signingKeyCheck {
						assert.True(t, step.Automation.OnlyBeforeInstallation, "%s, %s: %s", state, expected, finding.Message)
					}
				}
			}

			p.scope.Vantages[0].Phase = checks.Health
			for _, finding := range p.judge(t) {
				assert.False(t, hasTasks(finding) && finding.Check != signingKeyCheck, "%s, %s: %s", state, expected, finding.Message)
			}
		}
	}

	p := newPlatformExpecting(t, channelRC, "apt release", "dnf release", "apt none")
	p.applyFixes(t, hasTasks)
	assert.Equal(t, []string{channelRC, channelRC, channelRC}, p.channels(t))
}

func TestMirrorOfTheWrongChannelIsNotCopied(t *testing.T) {
	p := newPlatformExpecting(t, channelRC, "apt none", "apt none")
	mirror := strings.Replace(jammyLine, "repo.zextras.io", "zextras.example.com", 1)
	p.disks["node1.example.com"] = checkstest.NewDisk(t, withHealthyFiles(map[string]string{zextrasList: mirror}))

	p.applyFixes(t, isRootFailure)
	assert.Equal(t, []string{channelRC, channelUnnamed}, p.channels(t))
}

func TestEditsStillApplyAfterAChangeOfChannel(t *testing.T) {
	entry := parseSourceFile(zextrasList, jammyLine)[0]
	changed := strings.Replace(jammyLine, "/release/", "/rc/", 1)

	assert.Regexp(t, replaceKeyring(entry, "/new.gpg").pattern, changed)
	assert.Regexp(t, replaceSuite(entry, "noble").resultPattern, strings.Replace(changed, "jammy", "noble", 1))

	addComponent := replaceLine(zextrasList, entry.Raw, entry.Raw+" extra")
	addComponent.recordedText = changed
	assert.Equal(t, strings.TrimSpace(changed)+" extra", addComponent.edits()[0].New)
}
