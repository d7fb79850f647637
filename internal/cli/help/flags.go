package help

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/internal/x/xtime"
)

// These keys name the annotations of a flag.
const (
	groupAnnotation       = "help-group"
	placeholderAnnotation = "help-placeholder"
)

// commonFlagsAnnotation is the key under which a command lists the names of its common flags.
const commonFlagsAnnotation = "help-common-flags"

// SetCommonFlags names the flags that the command's help lists first, and not again in their groups.
func SetCommonFlags(cmd *cobra.Command, names ...string) {
	cmd.Annotations = map[string]string{commonFlagsAnnotation: strings.Join(names, " ")}
}

// SetPlaceholder sets the name that the help shows for a flag's value. By default it is the word in backticks in the
// flag's description.
func SetPlaceholder(flags *pflag.FlagSet, flagName, placeholder string) {
	_ = flags.SetAnnotation(flagName, placeholderAnnotation, []string{placeholder})
}

// GroupFlags puts all flags that have no group yet into the group with the given title.
// The help lists the groups in the order of their first flags.
func GroupFlags(flags *pflag.FlagSet, title string) {
	flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Annotations[groupAnnotation] == nil {
			_ = flags.SetAnnotation(flag.Name, groupAnnotation, []string{title})
		}
	})
}

// GroupOf returns the title of a flag's group, or "".
func GroupOf(flag *pflag.Flag) string { return strings.Join(flag.Annotations[groupAnnotation], "") }

// CommonFlags adds a table with the named flags of the command, in that order.
func (p *Page) CommonFlags(cmd *cobra.Command, names ...string) {
	var rows []Row
	for _, name := range names {
		if row := newFlagRow(cmd.Flags().Lookup(name)); !slices.Contains(rows, row) {
			rows = append(rows, row)
		}
	}
	p.Table("Common flags", rows)
}

// flags adds a table for the command's common flags, for each group of the others, and for those without a group.
func (p *Page) flags(cmd *cobra.Command) {
	common := strings.Fields(cmd.Annotations[commonFlagsAnnotation])
	p.CommonFlags(cmd, common...)

	var titles []string
	var ungrouped []Row
	rowsByTitle := map[string][]Row{}

	cmd.InheritedFlags() // This call merges the persistent flags of the parents into cmd.Flags.
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		group := flag.Annotations[groupAnnotation]
		switch {
		case flag.Hidden || flag.Name == "help" || slices.Contains(common, flag.Name):
		case group == nil:
			ungrouped = append(ungrouped, newFlagRow(flag))
		default:
			if !slices.Contains(titles, group[0]) {
				titles = append(titles, group[0])
			}
			rowsByTitle[group[0]] = append(rowsByTitle[group[0]], newFlagRow(flag))
		}
	})

	for _, title := range titles {
		p.Table(title, rowsByTitle[title])
	}
	if len(titles) > 0 || len(common) > 0 {
		p.Table("Other flags", ungrouped)
	} else {
		p.Table("Flags", ungrouped)
	}
}

func newFlagRow(flag *pflag.Flag) Row {
	placeholder, text := DescribeFlag(flag)

	name := "    --" + flag.Name
	if flag.Shorthand != "" {
		name = "-" + flag.Shorthand + ", --" + flag.Name
	}
	if placeholder != "" {
		name += " " + placeholder
	}
	return Row{Name: name, Text: text}
}

// DescribeFlag returns the placeholder for the flag's value, and sentences that describe the flag and its default.
func DescribeFlag(flag *pflag.Flag) (placeholder, text string) {
	placeholder, usage := pflag.UnquoteUsage(flag)
	if annotation := flag.Annotations[placeholderAnnotation]; annotation != nil {
		placeholder = annotation[0]
	}
	text = AsSentence(usage)

	defaultValue := strings.Trim(flag.DefValue, "[]")
	if duration, err := time.ParseDuration(defaultValue); err == nil {
		defaultValue = xtime.Format(duration)
	}

	isZero := slices.Contains([]string{"", "false", "0", "0s"}, defaultValue)
	if !isZero && !strings.Contains(strings.ToLower(usage), "default") {
		text += " Default: " + defaultValue + "."
	}
	return strings.ToUpper(placeholder), text
}

// AsSentence returns the text with a capital first letter and a full stop. The text must not be empty.
func AsSentence(text string) string {
	return strings.ToUpper(text[:1]) + strings.TrimSuffix(text[1:], ".") + "."
}
