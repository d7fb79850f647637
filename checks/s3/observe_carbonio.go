package s3

import (
	"context"
	"errors"
	"io/fs"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

const (
	// maxTestedBuckets limits how many of Carbonio's buckets are tested, because each test starts a JVM.
	// A platform usually has one or two buckets.
	maxTestedBuckets = 8
	// maxOutputBytes limits how much of a command's output is recorded.
	maxOutputBytes = 2000
)

// carbonioData holds the buckets and the primary volumes that the installed Carbonio reports.
type carbonioData struct {
	Buckets []carbonioBucket `json:"buckets,omitempty"`
	// ListErr is the reason why the buckets could not be listed.
	ListErr   string          `json:"unlisted,omitempty"`
	Primaries []primaryVolume `json:"primaries,omitempty"`
	// VolumesErr is the reason why the volumes could not be read.
	VolumesErr string `json:"unread,omitempty"`
}

// A carbonioBucket is a bucket that is configured in Carbonio.
type carbonioBucket struct {
	UUID string `json:"uuid"`
	Name string `json:"name"`
	// Usages lists the volumes that "carbonio core listBuckets" shows under "usage in powerstore volumes".
	Usages []volumeUsage `json:"uses,omitempty"`
	// Test is nil if the bucket was not tested because there are more than maxTestedBuckets.
	Test *connectionTest `json:"test,omitempty"`
}

// A volumeUsage names a mailstore's volume that is stored in a bucket.
type volumeUsage struct {
	Server string `json:"server"`
	Volume string `json:"volume"`
}

// A connectionTest is the outcome of "carbonio core testS3Connection".
type connectionTest struct {
	OK     bool   `json:"ok"`
	Exit   int    `json:"exit"`
	Output string `json:"output,omitempty"`
	// RunErr is the reason why the command could not be run.
	RunErr string `json:"unseen,omitempty"`
}

// A primaryVolume is a primary volume of this mailstore. A nil field means that Carbonio did not report the value.
type primaryVolume struct {
	Name        string `json:"name"`
	Current     *bool  `json:"current,omitempty"`
	Centralized *bool  `json:"centralized,omitempty"`
	// Store is the volume's storage type, such as "Local" or "MinIO".
	Store string `json:"store,omitempty"`
}

func observeCarbonio(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (carbonioData, error) {
	var data carbonioData

	output, err := carbonio.Run(ctx, host, "--json", "core", "listBuckets", "all")
	switch {
	case ctx.Err() != nil:
		return data, ctx.Err()
	case errors.Is(err, checks.ErrNotInEdition), errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		return data, err
	case err != nil:
		data.ListErr = err.Error()
		return data, nil
	}

	buckets, secrets, err := parseBucketList(output)
	if err != nil {
		data.ListErr = err.Error()
	}
	for i := range min(len(buckets), maxTestedBuckets) {
		buckets[i].Test = runCarbonioConnectionTest(ctx, host, buckets[i].UUID, secrets)
	}
	data.Buckets = buckets

	output, err = carbonio.Run(ctx, host, "--json", "powerstore", "getAllVolumes")
	if err == nil {
		data.Primaries, err = parseVolumes(output)
	}
	if err != nil {
		data.VolumesErr = redactErrorText(err.Error(), secrets)
	}
	return data, ctx.Err()
}

var connectionOKPattern = regexp.MustCompile(`(?m)(^|\s)connection ok\s*$`)

// runCarbonioConnectionTest runs Carbonio's own test of a bucket, which passes if it prints "connection ok" and exits
// with 0. The Carbonio manual documents no other output, so the output is recorded as it is, without the secrets.
func runCarbonioConnectionTest(ctx context.Context, host checks.Host, uuid string, secrets []string) *connectionTest {
	output, err := carbonio.Run(ctx, host, "core", "testS3Connection", uuid)

	// Redaction comes first, because a secret that is cut in two is no longer recognised.
	output = truncateOutput(platform.Redact(platform.RedactValues(output, secrets)))

	if exit, exited := errors.AsType[*checks.ExitError](err); exited {
		return &connectionTest{Exit: exit.Code, Output: strings.TrimSpace(output + "\n" + redactErrorText(exit.Stderr, secrets))}
	}
	if err != nil {
		return &connectionTest{RunErr: redactErrorText(err.Error(), secrets)}
	}
	return &connectionTest{OK: connectionOKPattern.MatchString(output), Output: output}
}

// truncateOutput returns at most maxOutputBytes of the output, as valid UTF-8 without surrounding white space.
func truncateOutput(output string) string {
	output = strings.TrimSpace(output)
	return strings.ToValidUTF8(output[:min(len(output), maxOutputBytes)], "")
}

// redactErrorText returns a command's error message without the given secrets. The message quotes the command's stderr,
// which may have been truncated in the middle of a secret.
// Such a partial secret is removed too, unless it is very short.
func redactErrorText(text string, secrets []string) string {
	return platform.RedactValuesInExcerpt(text, secrets)
}
