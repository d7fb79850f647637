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
		Short: "List and remove what a killed benchmark left in the bucket",
		Long: `List what earlier runs left below carbonio-check/<run>/ in the bucket, and remove
it with --yes, or after asking on a terminal. An object is removed only if the
manifest of its run gives exactly its key, and its own metadata names the run.
Whatever else is below carbonio-check/ is reported, and kept.

carbonio-check 0.1.0 wrote no manifest. What looks like one of its runs is removed
only if you name it with --run.

Exit status: 0 nothing is left, 1 something is left, 2 could not list or remove.`,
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
	flags.StringVar(&opts.RunID, "run", "", "`ID` of the only run to look for")
	flags.BoolVar(&opts.AssumeYes, "yes", false, "remove without asking")
	flags.DurationVar(&opts.Deadline, "deadline", 10*time.Minute,
		"how long it may take: half of it to list, half of it to remove")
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
