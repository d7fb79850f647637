package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/catalogue"
)

// The subjects' pages leave these parts to explain.
func TestExplainHasWhatThePagesLeaveOut(t *testing.T) {
	for _, check := range assembleSuite(t).Checks() {
		parts := []string{
			"by hand " + check.Manual,
			"applies " + catalogue.DescribeApplicability(check),
		}
		if reasons := catalogue.DescribeRootNeeds(check); reasons != "" {
			parts = append(parts, "as root "+reasons)
		}
		for _, step := range check.Remedy {
			parts = append(parts, step.Summary, step.Advice)
			for line := range strings.Lines(step.Run) {
				parts = append(parts, strings.TrimPrefix(line, "# ")) // The lines of a DNS zone are printed without this mark.
			}
		}
		for _, dependency := range check.Needs {
			parts = append(parts, dependency.ID)
		}
		for _, source := range check.Sources {
			parts = append(parts, source.String())
		}

		explanation := unwrap(runInProcess(t, "explain", check.ID, "--verbose"))
		for _, part := range parts {
			assert.Contains(t, explanation, unwrap(part), check.ID)
		}
	}
}

// Some check shows each threshold, with the default that the settings' page has.
func TestExplainHasEveryThreshold(t *testing.T) {
	explanations := runInProcess(t, "explain", "all")

	for _, info := range listFileSettings(assembleSuite(t)) {
		if strings.HasPrefix(info.Key, "policy.") && info.Key != checks.SizingProfilesSetting.Key {
			assert.Contains(t, explanations, "  "+info.Key+": "+catalogue.DescribeDefault(info)+"\n")
		}
	}
}

// The settings' page has only the settings of the configuration file.
func TestHelpHasTheSettingsThatAreOnlyFlags(t *testing.T) {
	help := runInProcess(t, "all", "--help")

	for _, module := range assembleSuite(t).Modules() {
		for _, setting := range module.Settings {
			if info := setting.About(); info.Key == "" {
				assert.Contains(t, help, "--"+info.Flag+" ", module.Name)
			}
		}
	}
}

// unwrap returns the words of a text on one line.
func unwrap(text string) string { return strings.Join(strings.Fields(text), " ") }
