package s3

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/x/lazyregexp"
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
	// UsagesErr is set if the list of buckets does not report which volumes use them.
	UsagesErr string `json:"usages_unread,omitempty"`

	// ListSample and VolumesSample describe an answer that was not understood.
	ListSample    string `json:"list_sample,omitempty"`
	VolumesSample string `json:"volumes_sample,omitempty"`
}

// A carbonioBucket is a bucket that is configured in Carbonio.
type carbonioBucket struct {
	UUID string `json:"uuid"`
	Name string `json:"name"`
	// Usages lists the volumes that Carbonio's list of buckets shows under "usage in powerstore volumes".
	Usages []volumeUsage `json:"uses,omitempty"`
	// Test is nil if the bucket was not tested because there are more than maxTestedBuckets.
	Test *connectionTest `json:"test,omitempty"`
}

// A volumeUsage names a mailstore's volume that is stored in a bucket.
type volumeUsage struct {
	Server string `json:"server"`
	Volume string `json:"volume"`
}

// A connectionTest is the outcome of Carbonio's own test of a bucket.
type connectionTest struct {
	OK     bool   `json:"ok"`
	Exit   int    `json:"exit"`
	Output string `json:"output,omitempty"`
	// RunErr is the reason why the command could not be run, or why its output was not understood.
	RunErr string `json:"unseen,omitempty"`
	Sample string `json:"sample,omitempty"`
	// IsConnector is set if the test was "carbonio powerstore s3Connector test", and not "carbonio core testS3Connection".
	IsConnector bool `json:"connector,omitempty"`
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

	listing, fromConnectors, err := carbonio.QueryBuckets(ctx, host)
	switch {
	case ctx.Err() != nil:
		return data, ctx.Err()
	case errors.Is(err, checks.ErrNotInEdition), errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		return data, err
	case err != nil:
		data.ListErr = err.Error()
		return data, nil
	}

	buckets, secrets, err := parseBucketList(listing.Output)
	switch {
	case listing.Exit != nil:
		data.ListErr, data.ListSample = describeError(listing.RequireSuccess(), secrets)
		return data, nil
	case err != nil:
		data.ListErr, data.ListSample = describeError(listing.Unexpected("%s", err), secrets)
	case len(buckets) > 0 && !strings.Contains(strings.ToLower(listing.Output), "powerstore"):
		data.UsagesErr, data.ListSample = describeError(listing.Unexpected("does not report which volumes use the buckets"), secrets)
	}

	for i := range min(len(buckets), maxTestedBuckets) {
		buckets[i].Test = runCarbonioConnectionTest(ctx, host, buckets[i].UUID, fromConnectors, secrets)
	}
	data.Buckets = buckets

	if data.Primaries, err = queryPrimaryVolumes(ctx, host); err != nil {
		data.VolumesErr, data.VolumesSample = describeError(err, secrets)
	}
	return data, ctx.Err()
}

// queryPrimaryVolumes returns the primary volumes of this mailstore.
func queryPrimaryVolumes(ctx context.Context, host checks.Host) ([]primaryVolume, error) {
	answer, err := carbonio.Query(ctx, host, "--json", "powerstore", "getAllVolumes")
	if err != nil {
		return nil, err
	}
	if err := answer.RequireSuccess(); err != nil {
		return nil, err
	}

	volumes, err := parseVolumes(answer.Output)
	if err != nil {
		return nil, answer.Unexpected("%s", err)
	}
	return volumes, nil
}

// describeError returns the text of an error, and the sample of an unexpected answer, without the secrets.
func describeError(err error, secrets []string) (text, sample string) {
	return redactErrorText(err.Error(), secrets), redactErrorText(checks.ClassifyError(err).Sample, secrets)
}

var (
	connectionOKPattern = lazyregexp.New(`(?m)(^|\s)connection ok\s*$`)
	// connectionErrorPattern matches the words of a failed test. The exit status of such a test is not documented.
	connectionErrorPattern = lazyregexp.New(`(?i)could not|cannot|unable|fail|error|exception|denied|refused`)
	// usagePattern matches the reply to a command that the installed release does not have.
	usagePattern = lazyregexp.New(`(?im)unknown (command|module|action)|^\s*(usage|syntax)\b`)
)

// runCarbonioConnectionTest runs Carbonio's own test of a bucket, which passes if it prints "connection ok" and exits
// with 0. The Carbonio manual documents no other output, so the output of a failure is recorded as it is, without the
// secrets. Output that reads like neither is not understood.
func runCarbonioConnectionTest(
	ctx context.Context, host checks.Host, uuid string, isConnector bool, secrets []string,
) *connectionTest {
	test := &connectionTest{IsConnector: isConnector}
	answer, err := carbonio.Query(ctx, host, append(testSubcommand(isConnector), uuid)...)
	if err != nil {
		test.RunErr = redactErrorText(err.Error(), secrets)
		return test
	}

	// Redaction comes first, because a secret that is cut in two is no longer recognised.
	test.Output = truncateOutput(platform.Redact(platform.RedactValues(answer.Output, secrets)))
	if answer.Exit != nil {
		test.Exit = answer.Exit.Code
		test.Output = strings.TrimSpace(test.Output + "\n" + redactErrorText(answer.Exit.Stderr, secrets))
	}

	test.OK = answer.Exit == nil && connectionOKPattern.MatchString(test.Output)
	hasFailed := answer.Exit != nil || connectionErrorPattern.MatchString(test.Output)
	if !test.OK && (!hasFailed || usagePattern.MatchString(test.Output)) {
		test.RunErr, test.Sample = describeError(answer.Unexpected("reported neither a success nor a failure"), secrets)
	}
	return test
}

// testSubcommand returns the arguments of Carbonio's connection test that precede the bucket's UUID.
func testSubcommand(isConnector bool) []string {
	if isConnector {
		return []string{"powerstore", "s3Connector", "test"}
	}
	return []string{"core", "testS3Connection"}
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
