package s3

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/platform"
)

// byOrigin returns the wording that fits the place where the user has described the bucket.
func byOrigin[T any](bucket platform.Bucket, forConfig, forFlags T) T {
	if bucket.IsFromFlags {
		return forFlags
	}
	return forConfig
}

// sampleConfigPath stands for the configuration where its path is not known.
const sampleConfigPath = "carbonio-check.yaml"

var fixThrottling = checks.Fixf("On the object storage, raise the request rate limits for these access keys.")

// configPaths returns the configuration files of the run, which hold the user's limits and may describe the bucket.
func configPaths(scope checks.Scope, bucket platform.Bucket) []string {
	paths, _ := invocation.ConfigPaths.Value(scope)
	if len(paths) == 0 && !bucket.IsFromFlags {
		return []string{sampleConfigPath}
	}
	return paths
}

// bucketFlags returns the flags that name the configuration files and select the bucket.
func bucketFlags(scope checks.Scope, bucket platform.Bucket, paths []string) shell.Command {
	var flags []shell.Command
	addIfSet := func(format shell.Format, value string) {
		if value != "" {
			flags = append(flags, shell.Commandf(format, value))
		}
	}

	for _, path := range paths {
		addIfSet("-c %s", path)
	}
	if !bucket.IsFromFlags {
		if len(BucketsSetting.Value(scope)) > 1 {
			addIfSet("--bucket %s", bucket.Bucket)
		}
		return shell.Join(" ", flags...)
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

// cleanCommand returns the command that removes the test objects from the bucket.
func cleanCommand(scope checks.Scope, bucket platform.Bucket) shell.Command {
	paths := configPaths(scope, bucket)

	switch {
	case bucket.IsFromFlags:
		paths = nil
	case len(paths) > 1:
		// s3bench reads one file, and it is not known which of these describes the bucket.
		paths = []string{sampleConfigPath}
	}
	return shell.Commandf("carbonio-check s3bench clean %s", bucketFlags(scope, bucket, paths))
}

// fixSlowStorage returns the remedy that repeats the benchmark against the limits of this run.
func fixSlowStorage(scope checks.Scope, bucket platform.Bucket) checks.Remedy {
	paths := configPaths(scope, bucket)

	command := shell.Commandf("s3bench")
	if len(paths) > 1 {
		command = shell.Commandf("s3 --benchmark") // s3bench reads only one file.
	}

	return checks.Fixf("Repeat the benchmark while nothing else is running.").
		RunHere("carbonio-check %s %s", command, bucketFlags(scope, bucket, paths)).
		Then(checks.Fixf("Then check the object storage's disks and load. To test the network connection, run the checks network.path and network.mtu."))
}
