package main

import (
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bench"
)

// bucketFlagNames are the names of the flags that addBucketFlags adds.
var bucketFlagNames = []string{
	"config", "bucket", "endpoint", "region", "path-style", "ca-file", "access-key-file", "secret-key-file",
}

// shellSafePattern matches a word that a shell reads unchanged without quotes.
var shellSafePattern = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

func newS3benchCleanCommand(suite checks.Suite) *cobra.Command {
	var opts bench.CleanOptions
	cmd := &cobra.Command{
		Use:   "clean",
		Short: "List and remove test objects that a killed benchmark left in the bucket",
		Long: `List the test objects that earlier runs left below carbonio-check/ in the bucket.
They are removed if you confirm, or if you use --yes.

An object is removed only if both its metadata and the run's manifest show that
it belongs to a run. Other objects are listed and kept. A run that has no
manifest is removed only if you select it with --run.

Exit status:
  0  no test objects remain
  1  test objects remain
  2  the objects could not be listed or removed`,
		Example: `  carbonio-check s3bench clean -c config.yaml
  carbonio-check s3bench clean -c config.yaml --yes`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			opts.Bucket.CleanCommand = s3benchCleanCommandLine(cmd)
			return bench.Clean(cmd.Context(), newCommandEnv(cmd, suite), opts)
		},
	}

	flags := cmd.Flags()
	addBucketFlags(cmd, &opts.Bucket)
	flags.StringVar(&opts.RunID, "run", "", "clean up only the run with this `ID`")
	flags.BoolVar(&opts.AssumeYes, "yes", false, "remove the objects without asking for confirmation")
	flags.DurationVar(&opts.Deadline, "deadline", 10*time.Minute,
		"time limit; half is for listing and half for removing")
	return cmd
}

// s3benchCleanCommandLine returns the s3bench clean command for the bucket that the flags of cmd select.
func s3benchCleanCommandLine(cmd *cobra.Command) string {
	args := []string{"carbonio-check s3bench clean"}
	for _, name := range bucketFlagNames {
		if flag := cmd.Flags().Lookup(name); flag.Changed {
			args = append(args, "--"+name+"="+quoteForShell(flag.Value.String()))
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
