package cli

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A settingGroup is a heading with its settings. The reference, the sample file and the man page have the same groups.
type settingGroup struct {
	title string
	// summary says in a few words what the group is about.
	summary string
	// caution is what to know before writing any of the settings. Most groups have none.
	caution string
	// keys selects the settings. A subject's group also has the keys of those that stand under another heading.
	keys      []string
	isSubject bool
	settings  []checks.SettingInfo
}

var generalSettingGroups = []settingGroup{
	{title: "The platform", summary: "The scenario and the edition", keys: []string{"scenario", "edition"}},
	{title: "Exceptions", summary: "Waivers, maintenance and skipped checks", keys: []string{"waivers", "maintenance", "skip"}},
	{title: "The configuration file", summary: "When the default file applies", keys: []string{"use_by_default"}},
	{
		title:   "Alerts",
		summary: "The recipients and the form of the messages",
		keys:    []string{"notify.mail", "notify.webhook", "notify.heartbeat"},
	},
}

// ruleChangingGroup has the thresholds for which a judge calls [checks.Setting.Given] to choose its rule.
var ruleChangingGroup = settingGroup{
	title:   "Another value also changes the rule",
	summary: "Thresholds for failed mail and logins",
	caution: "Writing the default of one of these settings changes nothing. Any other value changes more " +
		"than the number: failures are then graded more by their count, and less by their kind.",
	keys: []string{
		"policy.mail_stalled_messages", "policy.mail_throttled", "policy.mail_refused_clients",
		"policy.mail_bounced_recipients", "policy.mail_failed_attempts", "policy.mail_failed_recipients",
		"policy.mail_repeated_failures", "policy.mail_failed_providers",
	},
}

// presenceGroup has the settings for which the program tests whether they are written at all.
var presenceGroup = settingGroup{
	title:   "Writing the default changes the behavior",
	summary: "Settings to leave out unless you need them",
	caution: "Each of these settings changes the behavior as soon as it is in your file, even with its default value. " +
		"Leave it out unless you want the effect that its description names.",
	keys: []string{"policy.profiles", "policy.ntp_servers", "policy.mail_stalled", "policy.mail_restart_grace", "notify.recheck_after"},
}

// groupSettings returns the general groups, one for each subject that has settings, and last those with a caution.
// Each setting of the configuration file is in exactly one group.
func groupSettings(t *testing.T, suite checks.Suite) []settingGroup {
	t.Helper()
	ungrouped := map[string]checks.SettingInfo{}
	for _, info := range listFileSettings(suite) {
		ungrouped[info.Key] = info
	}
	fill := func(group settingGroup) settingGroup {
		for _, key := range group.keys {
			info, isUngrouped := ungrouped[key]
			require.True(t, isUngrouped || group.isSubject, "%q lists %s, which is unknown or in another group", group.title, key)
			if isUngrouped {
				group.settings = append(group.settings, info)
				delete(ungrouped, key)
			}
		}
		return group
	}

	// These groups take their settings first, because the subjects declare them too.
	withCaution := []settingGroup{fill(ruleChangingGroup), fill(presenceGroup)}

	groups := xslices.Map(generalSettingGroups, fill)
	for _, module := range suite.Modules() {
		group := fill(settingGroup{title: module.Name, summary: describeSubject(module), keys: listSettingKeys(module), isSubject: true})
		if len(group.settings) > 0 {
			groups = append(groups, group)
		}
	}

	require.Empty(t, slices.Collect(maps.Keys(ungrouped)), "add these settings to generalSettingGroups")
	return append(groups, withCaution...)
}

// listSettingKeys returns the keys of the module's settings, without those that are only flags.
func listSettingKeys(module *checks.Module) []string {
	keys := xslices.Map(module.Settings, func(setting checks.AnySetting) string { return setting.About().Key })
	return xslices.Filter(keys, func(key string) bool { return key != "" })
}

func (g settingGroup) has(key string) bool {
	return slices.ContainsFunc(g.settings, func(info checks.SettingInfo) bool { return info.Key == key })
}

func (g settingGroup) markdownLink() string {
	return fmt.Sprintf("[%s](#%s)", g.title, strings.ReplaceAll(strings.ToLower(g.title), " ", "-"))
}

// The reference lists every setting, with its default.
func TestSettingsPage(t *testing.T) {
	groups := groupSettings(t, assembleSuite(t))

	var page strings.Builder
	page.WriteString("# Settings\n\n" +
		"This page is generated. [Configuration](../configuration.md) explains how to use these settings, and the\n" +
		"[sample file](../configuration.sample.yaml) has examples.\n\n" +
		"| group | what it covers |\n|---|---|\n")
	for _, group := range groups {
		fmt.Fprintf(&page, "| %s | %s |\n", group.markdownLink(), group.summary)
	}

	for _, group := range groups {
		fmt.Fprintf(&page, "\n## %s\n", group.title)
		if group.caution != "" {
			fmt.Fprintf(&page, "\n%s\n", group.caution)
		}
		page.WriteString(settingsTable(group.settings) + linkToOtherGroups(group, groups))
	}
	checkstest.Golden(t, "../docs/reference/settings.md", page.String())
}

// linkToOtherGroups returns a paragraph for each other heading that has settings of the subject.
func linkToOtherGroups(subject settingGroup, groups []settingGroup) string {
	var paragraphs string
	for _, other := range groups {
		if keys := xslices.Filter(subject.keys, other.has); len(keys) > 0 && other.title != subject.title {
			paragraphs += fmt.Sprintf("\nSee also `%s`, under %s.\n", strings.Join(keys, "`, `"), other.markdownLink())
		}
	}
	return paragraphs
}

func settingsTable(settings []checks.SettingInfo) string {
	var b strings.Builder
	b.WriteString("\n| setting | default | range | description |\n|---|---|---|---|\n")
	for _, info := range settings {
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", info.Key, catalogue.DescribeDefault(info), info.Bounds, info.Doc+citeExternalSources(info))
	}
	return b.String()
}

// citeExternalSources returns a sentence that names the documents behind a default, or "" if the default is our own.
func citeExternalSources(info checks.SettingInfo) string {
	sources := xslices.Filter(info.Sources, isExternalSource)
	if len(sources) == 0 {
		return ""
	}
	return " Source: " + strings.Join(xslices.Map(sources, platform.Source.String), "; ") + "."
}

// presenceTestPattern captures the setting in code that tests whether it is written, directly or with mail's isSet.
var presenceTestPattern = regexp.MustCompile(`_, \w+ :?= [\w.]*[sS]cope\.Settings\[(.+?)\]|\bisSet\([\w.]+, (\w+)\)`)

// Code that starts or stops testing whether a setting is written fails here, until presenceGroup follows it.
func TestSettingsPageWarnsOfEveryPresenceTest(t *testing.T) {
	keysByExpression := map[string]string{
		"checks.SizingProfilesSetting.Name()": "policy.profiles",
		"ntpServersSetting.Name()":            "policy.ntp_servers",
		"stalledAgeSetting":                   "policy.mail_stalled",
		"restartGraceSetting":                 "policy.mail_restart_grace",
		"recheckSetting.Name()":               "notify.recheck_after",
	}
	harmless := []string{
		"setting.Name()",   // This is isSet itself.
		"key",              // This only chooses the reminders below the verdict.
		"balancerSetting",  // It has no default that a user could write.
		`"--"+Domain.Flag`, // This is a flag.
	}

	var found []string
	sources := os.DirFS(repositoryRoot)
	require.NoError(t, fs.WalkDir(sources, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}

		source, err := fs.ReadFile(sources, path)
		for _, match := range presenceTestPattern.FindAllStringSubmatch(string(source), -1) {
			found = append(found, match[1]+match[2])
		}
		return err
	}))

	assert.ElementsMatch(t, slices.AppendSeq(harmless, maps.Keys(keysByExpression)), found)
	assert.ElementsMatch(t, presenceGroup.keys, slices.Collect(maps.Values(keysByExpression)))
}
