package cli

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// refusalOf returns the error with which a command line is refused.
func refusalOf(t *testing.T, root *cobra.Command, args ...string) string {
	t.Helper()
	root.SetArgs(args)
	root.SetOut(io.Discard)

	err := root.ExecuteContext(t.Context())
	require.Error(t, err, args)
	return err.Error()
}

func TestALikelyGuessNamesTheRightCommand(t *testing.T) {
	useBrokenNode(t)

	for line, want := range map[string]string{
		"check":                     `did you mean "carbonio-check all"?`,
		"status":                    `did you mean "carbonio-check all"?`,
		"doctor":                    `did you mean "carbonio-check all"?`,
		"postfix":                   "did you mean mail?",
		"ping":                      "did you mean network or network.ping?",
		"all --json":                "write -o json, or -o json=FILE",
		"all --quiet":               "use --brief for a short report, or --changes",
		"all -q":                    "use --brief for a short report, or --changes",
		"all --host a":              "list the nodes with -i",
		"all -o report.html":        "as in -o html=report.html",
		"all -o results.XML":        "as in -o junit=results.XML",
		"all --timeout 30":          "write --timeout 30s for seconds",
		"kafka svc1.example.com":    `"carbonio-check kafka --servers svc1.example.com"`,
		"kafka kafka1":              `"carbonio-check kafka --servers kafka1"`,
		"patroni 10.0.0.1:8008":     `"carbonio-check postgres --servers 10.0.0.1:8008"`,
		"kafka kafka.qourum":        "did you mean kafka.quorum?",
		"s3 https://s3.example.org": `"carbonio-check s3 --endpoint `,
		"s3bench -o junit":          "carbonio-check s3 --benchmark -o junit",
		"diff a.json":               `"carbonio-check diff before.json after.json"`,
		"history testdata":          "write --state testdata",
		"waivers main.go":           "write --config main.go",
		"history --json":            "see carbonio-check history --help",
	} {
		assert.Contains(t, refusalOf(t, newTestCommand(t), strings.Fields(line)...), want, line)
	}
}

// libraryWordsPattern matches the errors of cobra, pflag and the parsers that they call.
var libraryWordsPattern = regexp.MustCompile(
	`arg\(s\)|unknown command|shorthand|invalid argument|needs an argument|bad flag|must be|strconv|time:|parse error|%!`)

// Whatever is wrong with a flag or an argument of any command, the error is in our own words.
func TestNoUsageErrorIsInALibrarysWords(t *testing.T) {
	root := newTestCommand(t)

	for queue := []*cobra.Command{root}; len(queue) > 0; queue = append(queue[1:], queue[0].Commands()...) {
		cmd := queue[0]
		mistakes := [][]string{{"--nothing"}, {"-Z"}, {"---x"}}
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			if flag.NoOptDefVal == "" {
				mistakes = append(mistakes, []string{"--" + flag.Name})
			}
			if valueType := flag.Value.Type(); valueType != "string" && valueType != "stringArray" {
				mistakes = append(mistakes, []string{"--" + flag.Name + `=a"b`})
			}
		})
		for _, args := range [][]string{nil, {"a", "b", "c"}} {
			if cmd.Args != nil && cmd.Args(cmd, args) != nil {
				mistakes = append(mistakes, args)
			}
		}

		for _, mistake := range mistakes {
			args := append(strings.Fields(cmd.CommandPath())[1:], mistake...)
			assert.NotRegexp(t, libraryWordsPattern, refusalOf(t, root, args...), args)
		}
	}
}
