package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/internal/cli/bucketflags"
	"carbonio-check/internal/cli/help"
)

const bucketFlagGroup = "S3 bucket"

// addS3CheckFlags adds the bucket's flags to a command that runs the s3 checks on this machine.
func addS3CheckFlags(cmd *cobra.Command, opts *bucketflags.Flags) {
	defineBucketFlags(cmd.Flags(), opts, "Check the bucket `NAME`. Default: all configured buckets")
	cmd.Flags().Lookup("ca-file").Usage += ", for --endpoint or --servers"
	help.GroupFlags(cmd.Flags(), bucketFlagGroup)
}

// defineBucketFlags defines the flags that s3bench and the s3 checks share. The list bucketFlagNames must name each of them.
func defineBucketFlags(flags *pflag.FlagSet, opts *bucketflags.Flags, bucketUsage string) {
	flags.StringVar(&opts.Name, "bucket", "", bucketUsage)
	flags.StringVar(&opts.Endpoint, "endpoint", "", "Use the S3 server at `URL` instead of a configured server")
	flags.StringVar(&opts.Region, "region", "", "Use the S3 region `REGION`. Default: the region that the server reports")
	flags.BoolVar(&opts.PathStyle, "path-style", false, "Put the bucket name in the URL path instead of the hostname")
	flags.StringVar(&opts.CAFile, "ca-file", "", "Also trust the CA certificate in the PEM file `FILE`")

	flags.StringVar(&opts.AccessKeyPath, "access-key-file", "",
		"Read the access key from `FILE`. Default: the key in $AWS_ACCESS_KEY_ID")
	flags.StringVar(&opts.SecretKeyPath, "secret-key-file", "",
		"Read the secret key from `FILE`. Default: the key in $AWS_SECRET_ACCESS_KEY")
}
