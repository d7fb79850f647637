package cli

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bench"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/x/lazyregexp"
)

// bucketFlagNames are the names of the flags that addBucketFlags adds.
var bucketFlagNames = []string{
	"config", "no-config", "bucket", "endpoint", "region", "path-style", "ca-file", "access-key-file", "secret-key-file",
}

// shellSafePattern matches a word that a shell reads unchanged without quotes.
var shellSafePattern = lazyregexp.New(`^[\w@%+=:,./-]+$`)

func newS3benchCleanCommand(suite checks.Suite) *cobra.Command {
	var opts bench.CleanOptions
	cmd := &cobra.Command{
		Use:   "clean",
		Short: "Remove the test objects that an interrupted benchmark left in the bucket",
		Long: `List the test objects that earlier benchmarks left below carbonio-check/ in the bucket.
The objects are removed if you confirm, or if you use --yes.

Each benchmark stores a small file, called a manifest, with its test objects. The
command removes only objects that have such a manifest and are marked as test objects
in their metadata. It lists all other objects, but does not remove them. If the
manifest of a benchmark is missing, use --run to remove that benchmark's objects.

The exit status is 0 if no test objects remain, 1 if some remain, and 2 if the objects
could not be listed or removed.`,
		Example: `  carbonio-check s3bench clean -c config.yaml
  carbonio-check s3bench clean -c config.yaml --yes`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			env, err := newConfiguredEnv(cmd, suite, &opts.Bucket.ConfigPaths)
			if err != nil {
				return err
			}

			opts.Bucket.CleanCommand = s3benchCleanCommandLine(cmd)
			return bench.Clean(cmd.Context(), env, opts)
		},
	}

	flags := cmd.Flags()
	addBucketFlags(cmd, &opts.Bucket)
	flags.StringVar(&opts.RunID, "run", "", "Remove only the objects of the benchmark with the given `ID`")
	flags.BoolVar(&opts.AssumeYes, "yes", false, "Remove the objects without asking for confirmation")
	flags.DurationVar(&opts.Deadline, "deadline", 10*time.Minute,
		"Stop the cleanup after `DURATION`. Half of the time is reserved for removing the objects")
	help.SetCommonFlags(cmd, "endpoint", "bucket", "config", "yes")
	return cmd
}

// s3benchCleanCommandLine returns the s3bench clean command for the bucket that the flags of cmd select.
func s3benchCleanCommandLine(cmd *cobra.Command) string {
	args := []string{"carbonio-check s3bench clean"}
	for _, name := range bucketFlagNames {
		if flag := cmd.Flags().Lookup(name); flag.Changed {
			for _, value := range listValues(flag) {
				args = append(args, "--"+name+"="+quoteForShell(value))
			}
		}
	}
	return strings.Join(args, " ")
}

// quoteForShell returns text in a form that a shell reads as one word.
func quoteForShell(text string) string {
	if shellSafePattern.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
