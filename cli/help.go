package cli

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

// subjectsTopic is the argument with which the command help lists the subjects.
const subjectsTopic = "subjects"

// addHelp replaces cobra's help. Besides the commands, it covers "all", the subjects and the checks, which cobra knows
// only as arguments of the root command.
func addHelp(root *cobra.Command, suite checks.Suite) {
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		if err := writeHelp(cmd.OutOrStdout(), cmd, cmd.Flags().Args(), suite); err != nil {
			cmd.PrintErrln("carbonio-check:", err)
		}
	})

	root.SetHelpCommand(&cobra.Command{
		Use:   "help [COMMAND | SUBJECT | CHECK | all | subjects]",
		Short: "Show help for a command, a subject or a check",
		RunE: func(cmd *cobra.Command, args []string) error {
			topic, names, err := root.Find(args)
			if err != nil {
				return err
			}
			return writeHelp(cmd.OutOrStdout(), topic, names, suite)
		},
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return append(listCommandNames(root), subjectsTopic, observe.OutagesKeyword), cobra.ShellCompDirectiveNoFileComp
		},
	})
}

// writeHelp writes the help of a command. For the root command, the names select the topic. An unknown name gets the
// overview.
func writeHelp(w io.Writer, cmd *cobra.Command, names []string, suite checks.Suite) error {
	page := help.NewPage(w)
	expanded, checkNames := observe.ExpandOutages(observe.Options{}, names)
	selection, err := runner.Select(suite, checkNames)

	switch {
	case cmd.HasParent():
		page.Command(cmd)
	case len(names) == 1 && names[0] == subjectsTopic:
		writeSubjectList(page, suite)
	case len(names) == 0 || err != nil:
		writeOverview(page, cmd, suite)
	case selection.IsAll():
		page.Command(cmd)
	case expanded.Kind == runkind.Outages:
		writeOutagesHelp(page, cmd, checkNames)
	case slices.Equal(names, []string{upgradeSubject}):
		writeUpgradeHelp(page, cmd, suite, selection)
	default:
		writeSubjectHelp(page, cmd, suite, selection)
	}
	return page.Flush()
}

// commandGroups has the commands of the overview, by what a user wants to do.
var commandGroups = []struct {
	heading string
	names   []string
}{
	{"Run checks", []string{runner.AllChecksKeyword, observe.OutagesKeyword, upgradeSubject, "fleet", "s3bench"}},
	{"Learn about the checks", []string{"list", "explain", "demo"}},
	{"Work with saved results", []string{"observe", "judge", "diff", "history"}},
	{"Set up and maintain", []string{"test-account", "notify-test", "waivers", "completion", "version"}},
}

// upgradeSubject is the one subject that users think of as a command.
const upgradeSubject = "upgrade"

// writeOverview writes the page that a new user sees first.
func writeOverview(page *help.Page, root *cobra.Command, suite checks.Suite) {
	// These names are arguments of the root command.
	summaries := map[string]string{
		runner.AllChecksKeyword: "Run all checks on this node",
		observe.OutagesKeyword:  "Check whether mail, webmail and Carbonio's programs work here",
		upgradeSubject:          "Check whether Carbonio can be upgraded, and list the steps",
	}
	for _, cmd := range root.Commands() {
		summaries[cmd.Name()] = cmd.Short
	}

	page.Prose("Check a Carbonio node or platform, and show how to fix each problem.\n\n" +
		"Usage: carbonio-check {COMMAND | SUBJECT… | CHECK…} [flags]")

	var tables []help.Table
	for _, group := range commandGroups {
		rows := xslices.Map(group.names, func(name string) help.Row { return help.Row{Name: name, Text: summaries[name]} })
		tables = append(tables, help.Table{Heading: group.heading, Rows: rows})
	}
	page.Tables(tables)

	subjectNames := xslices.Map(suite.Modules(), func(module *checks.Module) string {
		if program := cluster.DisplayName(module.Name); !strings.HasPrefix(strings.ToLower(program), module.Name) {
			return module.Name + " (" + program + ")"
		}
		return module.Name
	})
	page.Table("Subjects, to run only some of the checks", []help.Row{{Text: strings.Join(subjectNames, ", ")}})
	page.Table("Common flags", []help.Row{
		{Name: "-i PATH", Text: "Read the nodes from an Ansible inventory"},
		{Name: "--servers HOST,…", Text: "Check kafka, postgres or ldap from any machine"},
		{Name: "-c FILE", Text: "Read settings and waivers from a YAML file"},
		{Name: "-o FORMAT[=FILE]", Text: "Write the report as json, junit, html or another format"},
		{Name: "--state DIR", Text: "Keep the runs of --changes in DIR, where history reads them"},
		{Name: "--brief, -v", Text: "Show only the summary, or more details"},
	})

	page.BlankLine()
	page.Prose("More help: carbonio-check help {all | subjects | COMMAND | SUBJECT}")
}

func writeSubjectList(page *help.Page, suite checks.Suite) {
	page.Prose("A subject is a group of checks. To list the checks of a subject, add --help to its name.")
	page.Table("Subjects", xslices.Map(suite.Modules(), func(module *checks.Module) help.Row {
		return help.Row{Name: module.Name, Text: describeSubject(module)}
	}))
}

// describeSubject returns what a subject covers, and its alias if it has one.
func describeSubject(module *checks.Module) string {
	description := cmp.Or(subjects.Describe(module.Name), module.Topic, module.Name)
	if alias := runner.AliasOf(module.Name); alias != "" {
		return description + " (alias: " + alias + ")"
	}
	return description
}

func listCommandNames(root *cobra.Command) []string {
	return xslices.Map(xslices.Filter(root.Commands(), (*cobra.Command).IsAvailableCommand), (*cobra.Command).Name)
}
