package cli

import (
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/x/xslices"
)

const sampleConfigPath = "../docs/configuration.sample.yaml"

const sampleConfigHeader = `# This file lists every setting of carbonio-check, with its default value or an example.
# All settings are commented out, so the file as it is changes nothing. To change a setting,
# remove the "#" from its lines, and from the line of its section, such as "policy:".
# A few settings change the behavior even with their default value. Their heading says so.
`

// A section such as "policy:" may stand only once in the file, and has settings of many groups. So the file has the
// sections one after the other, and repeats a group's heading in each section that has some of its settings.
func TestConfigurationSample(t *testing.T) {
	suite := assembleSuite(t)
	groups := groupSettings(t, suite)

	sections := []string{""} // The settings without a section come first.
	for _, info := range listFileSettings(suite) {
		sections = xslices.AppendMissing(sections, sectionOf(info))
	}

	sample := sampleConfigHeader
	for _, section := range sections {
		if section != "" {
			sample += "\n#" + section + ":\n"
		}
		for _, group := range groups {
			sample += formatSampleGroup(t, section, group)
		}
	}
	checkstest.Golden(t, sampleConfigPath, sample)
}

// sectionOf returns the part of the setting's key before the dot, or "" if it has no dot.
func sectionOf(info checks.SettingInfo) string {
	if section, _, isNested := strings.Cut(info.Key, "."); isNested {
		return section
	}
	return ""
}

// formatSampleGroup returns the group's heading and its settings in one section, or "" if it has none there.
func formatSampleGroup(t *testing.T, section string, group settingGroup) string {
	t.Helper()
	settings := xslices.Filter(group.settings, func(info checks.SettingInfo) bool { return sectionOf(info) == section })
	if len(settings) == 0 {
		return ""
	}

	indent := ""
	if section != "" {
		indent = "  "
	}

	text := "\n" + formatSampleComment(indent, "===== "+group.title+" =====")
	if group.caution != "" {
		text += formatSampleComment(indent, group.caution)
	}
	for _, info := range settings {
		text += formatSampleSetting(t, indent, strings.TrimPrefix(info.Key, section+"."), info)
	}
	return text
}

func formatSampleComment(indent, comment string) string {
	var text string
	for line := range strings.SplitSeq(catalogue.WrapText(comment, 90), "\n") {
		text += indent + "# " + line + "\n"
	}
	return text
}

func TestConfigurationSampleChangesNothing(t *testing.T) {
	loaded, err := config.Load(assembleSuite(t), sampleConfigPath)
	require.NoError(t, err)

	assert.Empty(t, loaded.Settings)
	assert.Empty(t, loaded.Notes)
}

// Without its comment signs, the sample sets every setting, and only the examples differ from the defaults.
func TestConfigurationSampleShowsTheRealDefaults(t *testing.T) {
	suite := assembleSuite(t)
	sample, err := os.ReadFile(sampleConfigPath)
	require.NoError(t, err)

	uncommented := regexp.MustCompile(`(?m)^#(  |\w)`).ReplaceAll(sample, []byte("$1"))
	loaded, err := config.Parse(suite, []config.File{{Path: "sample", Content: uncommented}})
	require.NoError(t, err)

	for _, setting := range suite.Settings() {
		if info := setting.About(); info.Key != "" {
			assert.Contains(t, loaded.Settings, info.Key)
			assert.Equal(t, isShownAsExample(info), setting.Given(loaded.Scope()), info.Key)
		}
	}
}

// listFileSettings returns the settings that a configuration file can hold, which excludes the flags.
func listFileSettings(suite checks.Suite) []checks.SettingInfo {
	infos := xslices.Map(config.AllSettings(suite), checks.AnySetting.About)
	return xslices.Filter(infos, func(info checks.SettingInfo) bool { return info.Key != "" })
}

func isShownAsExample(info checks.SettingInfo) bool {
	return info.Sample != "" && reflect.ValueOf(info.Default).IsZero()
}

// formatSampleSetting returns one setting as a YAML comment, below its documentation.
func formatSampleSetting(t *testing.T, indent, key string, info checks.SettingInfo) string {
	t.Helper()
	doc := info.Doc
	if facts := slices.DeleteFunc([]string{info.Unit, info.Bounds}, func(s string) bool { return s == "" }); len(facts) > 0 {
		doc += " (" + strings.Join(facts, ", ") + ")"
	}
	if isShownAsExample(info) {
		doc += " Example:"
	}

	text := "\n" + formatSampleComment(indent, doc)

	valueLines := listSampleValueLines(t, info)
	if valueLines == nil {
		return text + "#" + indent + key + ": " + formatFlowYAML(t, formatDefault(info.Default)) + "\n"
	}

	text += "#" + indent + key + ":\n"
	for _, line := range valueLines {
		text += "#" + indent + "  " + line + "\n"
	}
	return text
}

// listSampleValueLines returns the lines of an example or of a built-in list, or nil for a value that needs no line of
// its own.
func listSampleValueLines(t *testing.T, info checks.SettingInfo) []string {
	t.Helper()
	if isShownAsExample(info) {
		return strings.Split(info.Sample, "\n")
	}

	var lines []string
	if list := reflect.ValueOf(info.Default); list.Kind() == reflect.Slice {
		for i := range list.Len() {
			lines = append(lines, "- "+formatFlowYAML(t, list.Index(i).Interface()))
		}
	}
	return lines
}

// jsonKeyPattern matches a key in compact JSON, with the character before it.
var jsonKeyPattern = regexp.MustCompile(`([{,])"(\w+)":`)

// formatFlowYAML returns the value as YAML on one line. JSON is valid YAML, and only its keys are made easier to read.
func formatFlowYAML(t *testing.T, value any) string {
	t.Helper()
	encoded, err := json.Marshal(value)
	require.NoError(t, err)

	return strings.ReplaceAll(jsonKeyPattern.ReplaceAllString(string(encoded), "$1 $2: "), "{ ", "{")
}
