package s3

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

// byOrigin returns the wording that fits the place where the user has described the bucket.
func byOrigin[T any](bucket platform.Bucket, forConfig, forFlags T) T {
	if bucket.IsFromFlags {
		return forFlags
	}
	return forConfig
}

// benchmarkFlags returns the flags that select the bucket for s3bench.
func benchmarkFlags(bucket platform.Bucket) shell.Command {
	if !bucket.IsFromFlags {
		return shell.Commandf("-c carbonio-check.yaml")
	}

	var flags []shell.Command
	addIfSet := func(format shell.Format, value string) {
		if value != "" {
			flags = append(flags, shell.Commandf(format, value))
		}
	}

	addIfSet("--endpoint %s", bucket.Endpoint)
	addIfSet("--bucket %s", bucket.Bucket)
	addIfSet("--region %s", bucket.Region)
	addIfSet("--ca-file %s", bucket.CAFile)
	addIfSet("--access-key-file %s", bucket.AccessKey.File)
	addIfSet("--secret-key-file %s", bucket.SecretKey.File)
	if bucket.PathStyle {
		flags = append(flags, shell.Commandf("--path-style"))
	}
	return shell.Join(" ", flags...)
}

func fixSlowStorage(bucket platform.Bucket) checks.Remedy {
	return checks.Fixf("Repeat the benchmark while nothing else is running.").
		RunHere("carbonio-check s3bench %s", benchmarkFlags(bucket)).
		Then(checks.Fixf("Then check the object storage's disks and load. To test the network connection, run the checks network.path and network.mtu."))
}
