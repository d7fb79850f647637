package cli

import (
	"cmp"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/cli/help"
)

// The manual pages are written by hand, except for the parts that these tests generate from the commands, the
// settings and the catalogue.

func TestManCommands(t *testing.T) {
	root := newTestCommand(t)
	known := map[string]bool{"help": true}
	options := manOptionList(root, known)
	var commands strings.Builder
	// Subcommands come last, because they share most of their options with a top-level command.
	for queue := root.Commands(); len(queue) > 0; queue = queue[1:] {
		c := queue[0]
		if !c.IsAvailableCommand() || c.Parent().Name() == "completion" {
			continue
		}

		_, use, _ := strings.Cut(strings.TrimSuffix(c.UseLine(), " [flags]"), " ")
		commands.WriteString(".It Ic " + quoteRoffArgument(use) + "\n" + roffProse(cmp.Or(c.Long, help.AsSentence(c.Short))))
		if ownOptions := manOptionList(c, known); ownOptions != "" {
			commands.WriteString(".Pp\nIts own options:\n" + ownOptions)
		}

		queue = append(queue, c.Commands()...)
	}
	compareGeneratedSection(t, "../packaging/carbonio-check.1", "commands", ".Bl -tag -width Ds\n"+commands.String()+".El\n")
	compareGeneratedSection(t, "../packaging/carbonio-check.1", "options", options)
}

// manOptionList returns the roff list of a command's options that are not yet in known, and adds them to known.
func manOptionList(c *cobra.Command, known map[string]bool) string {
	var b strings.Builder
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if known[f.Name+f.Usage] || known[f.Name] || f.Hidden {
			return
		}

		known[f.Name+f.Usage] = true
		value, usage := help.DescribeFlag(f)
		b.WriteString(".It ")
		if f.Shorthand != "" {
			b.WriteString("Fl " + f.Shorthand + " , ")
		}

		b.WriteString(`Fl \-` + strings.ReplaceAll(f.Name, "-", `\-`))
		if value != "" {
			b.WriteString(" Ar " + quoteRoffArgument(value))
		}

		b.WriteString("\n" + roffProse(usage))
	})

	if b.Len() == 0 {
		return ""
	}
	return ".Bl -tag -width Ds\n" + b.String() + ".El\n"
}

func TestManSettings(t *testing.T) {
	var b strings.Builder
	for _, group := range groupSettings(t, assembleSuite(t)) {
		b.WriteString(".Ss " + group.title + "\n" + roffProse(cmp.Or(group.caution, group.summary+".")) + ".Bl -tag -width Ds\n")
		for _, info := range group.settings {
			b.WriteString(manSetting(info))
		}
		b.WriteString(".El\n")
	}

	compareGeneratedSection(t, "../packaging/carbonio-check.yaml.5", "settings", b.String())
}

func manSetting(info checks.SettingInfo) string {
	roff := ".It Sy " + info.Key + "\n" + roffProse(info.Doc)
	if d := catalogue.DescribeDefault(info); d != "none" {
		roff += roffProse("Default: " + d + ".")
	}

	if info.Bounds != "" {
		roff += roffProse("Bounds: " + info.Bounds + ".")
	}
	if info.Sample != "" {
		roff += "For example:\n" + roffLiteral(info.Key[strings.LastIndex(info.Key, ".")+1:]+":\n  "+strings.ReplaceAll(info.Sample, "\n", "\n  "))
	}
	return roff
}

func TestManChecks(t *testing.T) {
	var b strings.Builder
	for _, c := range assembleSuite(t).Checks() {
		b.WriteString(".Ss " + c.ID + "\n" + roffProse(help.AsSentence(c.Title)) + ".Pp\n" + roffProse(c.Why) +
			".Pp\nTo check by hand:\n" + roffLiteral(c.Manual) + ".Pp\nTo fix it:\n" + roffLiteral(c.Remedy.String()) + ".Pp\n" + roffProse("Applies: "+catalogue.DescribeApplicability(c)+"."))
		if why := catalogue.DescribeRootNeeds(c); why != "" {
			b.WriteString(roffProse("As root: " + why + "."))
		}

		b.WriteString(manLimitList(c) + manSourceList(c))
	}
	compareGeneratedSection(t, "../packaging/carbonio-check-checks.7", "checks", b.String())
}

func manLimitList(c *checks.Check) string {
	if len(c.Limits) == 0 {
		return ""
	}

	roff := ".Pp\nLimits:\n.Bl -bullet -compact\n"
	for _, limit := range c.Limits {
		roff += ".It\n" + roffProse(limit)
	}
	return roff + ".El\n"
}

func manSourceList(c *checks.Check) string {
	roff := ".Pp\nSources:\n.Bl -bullet -compact\n"
	for _, s := range c.Sources {
		roff += ".It\n" + roffProse(s.String())
		if isExternalSource(s) {
			roff += ".Lk " + s.Address + "\n"
		}
	}

	return roff + ".El\n"
}

var (
	roffEscaper        = strings.NewReplacer(`\`, `\e`, `-`, `\-`, `'`, `\(aq`, "`", `\(ga`, `^`, `\(ha`, `~`, `\(ti`)
	optionPattern      = regexp.MustCompile(`(^|[\s(])(--?[a-z]|-- )`)
	sentenceEndPattern = regexp.MustCompile(`([.:;!?]\)?) ([A-Z])`)
)

// escapeRoff escapes the ASCII characters that roff would otherwise print as typographic ones.
func escapeRoff(s string) string { return roffEscaper.Replace(s) }

// quoteRoffArgument returns s as a single argument of a roff macro.
func quoteRoffArgument(s string) string {
	return `"` + strings.ReplaceAll(escapeRoff(s), `"`, `""`) + `"`
}

// roffProse returns s as filled roff text, with each sentence on a new line.
func roffProse(s string) string {
	var b strings.Builder
	for i, paragraph := range strings.Split(strings.TrimSpace(s), "\n\n") {
		if help.IsExample(paragraph) {
			b.WriteString(roffLiteral(strings.ReplaceAll(paragraph, "\n  ", "\n")))
			continue
		}

		if i > 0 {
			b.WriteString(".Pp\n")
		}
		text := strings.ReplaceAll(strings.Join(strings.Fields(paragraph), " "), `\`, `\e`)
		text = optionPattern.ReplaceAllStringFunc(text, func(o string) string { return strings.ReplaceAll(o, "-", `\-`) })
		for line := range strings.SplitSeq(sentenceEndPattern.ReplaceAllString(text, "$1\n$2"), "\n") {
			for part := range strings.SplitSeq(catalogue.WrapText(line, 72), "\n") {
				b.WriteString(protectRoffLine(part) + "\n")
			}
		}
	}
	return b.String()
}

// roffLiteral returns s as a roff block that is shown verbatim, such as a command to paste.
func roffLiteral(s string) string {
	roff := ".Bd -literal -offset indent\n"
	for line := range strings.SplitSeq(strings.TrimSpace(s), "\n") {
		roff += protectRoffLine(escapeRoff(line)) + "\n"
	}
	return roff + ".Ed\n"
}

// protectRoffLine escapes a leading dot or apostrophe, which would make the line a roff request.
func protectRoffLine(line string) string {
	if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
		return `\&` + line
	}
	return line
}
