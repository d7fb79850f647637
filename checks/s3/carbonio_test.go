package s3

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
)

const sampleUUID = "58fa4ca2-31dd-4209-aa23-48b33b116090"

func TestParseBuckets(t *testing.T) {
	mailBucket := carbonioBucket{
		UUID:   sampleUUID,
		Name:   "carbonio-ha",
		Usages: []volumeUsage{{"mbox1.example.com", "centralized-ha"}, {"mbox2.example.com", "centralized-ha"}},
	}

	bothBuckets := []carbonioBucket{mailBucket, {UUID: "11111111-2222-3333-4444-555555555555", Name: "archive"}}
	accessKeys := []string{"AKIDLEAKED"}

	tests := map[string]struct {
		text    string
		want    []carbonioBucket
		secrets []string
	}{
		"text": {carbonio.Output("carbonio/buckets-as-text"), bothBuckets, accessKeys},
		"JSON": {
			carbonio.Output("carbonio/buckets-with-backup"),
			bothBuckets,
			append(accessKeys, accessKeys...),
		},
		"text before the JSON":              {"Loading\n" + carbonio.Output("carbonio/buckets"), bothBuckets[:1], accessKeys},
		"none":                              {carbonio.JSONListing(), nil, nil},
		"text that is empty":                {"", nil, nil},
		"text that is not a listing":        {"Unable to connect\n", nil, nil},
		"text that is JSON of another form": {carbonio.Output("carbonio/buckets", "bucketName", "title"), nil, accessKeys},
		"an error in JSON":                  {carbonio.Output("carbonio/refused"), nil, nil},
		"a command for a UUID, in JSON": {
			carbonio.Output("carbonio/buckets", sampleUUID, "$(reboot)"),
			nil,
			accessKeys,
		},
		"a command for a UUID": {"bucketName hsm\nuuid $(reboot)\n", nil, nil},
	}

	for name, test := range tests {
		got, secrets, err := parseBucketList(test.text)
		require.Equal(t, test.want, got, name)
		require.Equal(t, test.secrets, secrets, name)
		wantErr := strings.HasPrefix(name, "a command") || strings.Contains(name, "error") ||
			strings.HasPrefix(name, "text that")
		require.Equal(t, wantErr, err != nil, name)
	}
}

func TestParseVolumes(t *testing.T) {
	for current, want := range map[string]bool{"true": true, `"true"`: true, "1": true, "false": false, "0": false} {
		got, err := parseVolumes(carbonio.Output("carbonio/volumes", `"isCurrent":true`, `"isCurrent":`+current))
		require.NoError(t, err)
		require.Equal(t, []primaryVolume{{Name: "centralized-ha", Current: &want, Centralized: new(true), Store: "S3"}},
			got, current)
	}

	texts := []string{
		"",
		"primaries\n  name message1",
		carbonio.Output("carbonio/empty"),
		carbonio.Output("carbonio/volumes", "primaries", "others"),
	}

	for _, text := range texts {
		_, err := parseVolumes(text)
		require.Error(t, err, text)
	}
}

func FuzzParseCarbonio(f *testing.F) {
	f.Add(carbonio.Output("carbonio/buckets-as-text"))
	f.Add(carbonio.Output("carbonio/buckets"))
	f.Add(`[[[[{"primaries":{"name":{}}}]]]]`)

	f.Fuzz(func(t *testing.T, text string) {
		buckets, _, _ := parseBucketList(text)
		for _, bucket := range buckets {
			require.Regexp(t, uuidPattern, bucket.UUID, "the UUID is used in a command line")
		}
		_, _ = parseVolumes(text)
	})
}

// fakeCarbonioHost returns a host on which Carbonio's commands have the given outputs and failures.
func fakeCarbonioHost(outputs map[string]string, failures map[string]*checks.ExitError) checks.Host {
	return checks.Host{Zextras: func(ctx context.Context, name string, args ...string) (string, error) {
		line := strings.Join(append([]string{name}, args...), " ")
		if err := failures[line]; err != nil {
			return outputs[line], err
		}
		return checkstest.FakeCommands(outputs)(ctx, name, args...)
	}}
}

func TestObserveCarbonio(t *testing.T) {
	const (
		listCommand    = "carbonio --json core listBuckets all"
		testCommand    = "carbonio core testS3Connection " + sampleUUID
		volumesCommand = "carbonio --json powerstore getAllVolumes"
	)

	listing := carbonio.Output("carbonio/buckets", "carbonio-ha", "hsm", `[{"server":"mbox1.example.com","volume":"centralized-ha"},{"server":"mbox2.example.com","volume":"centralized-ha"}]`, `"unused"`)
	connectionOK := carbonio.Output("carbonio/connection-ok")
	volumes := carbonio.Output("carbonio/volumes")

	tests := map[string]struct {
		host    checks.Host
		want    string // The probe's expected data, as JSON.
		wantErr string
	}{
		"healthy": {
			host: fakeCarbonioHost(map[string]string{
				listCommand:    listing,
				testCommand:    "\x1b[32m" + connectionOK + "\x1b[0m",
				volumesCommand: volumes,
			}, nil),
			want: `{"buckets":[{"uuid":"` + sampleUUID +
				`","name":"hsm","test":{"ok":true,"exit":0,"output":"connection ok"}}],` +
				`"primaries":[{"name":"centralized-ha","current":true,"centralized":true,"store":"S3"}]}`,
		},
		"a refusal that contains the key": {
			host: fakeCarbonioHost(map[string]string{
				listCommand:    listing,
				testCommand:    "no connection okay for AKIDLEAKED\n",
				volumesCommand: volumes,
			},
				map[string]*checks.ExitError{testCommand: {Name: "carbonio", Code: 1, Stderr: "403 for AKIDLEAKED"}}),
			want: `{"buckets":[{"uuid":"` + sampleUUID +
				`","name":"hsm",` +
				`"test":{"ok":false,"exit":1,"output":"no connection okay for [redacted]\n403 for [redacted]"}}],` +
				`"primaries":[{"name":"centralized-ha","current":true,"centralized":true,"store":"S3"}]}`,
		},
		"the success message with a non-zero exit status": {
			host: fakeCarbonioHost(map[string]string{
				listCommand:    listing,
				testCommand:    connectionOK,
				volumesCommand: "?",
			}, map[string]*checks.ExitError{testCommand: {Name: "carbonio", Code: 3}}),
			want: `{"buckets":[{"uuid":"` + sampleUUID +
				`","name":"hsm","test":{"ok":false,"exit":3,"output":"connection ok"}}],` +
				`"unread":"carbonio powerstore getAllVolumes printed no JSON",` +
				`"volumes_sample":"# real: carbonio --json powerstore getAllVolumes, exit status 0, first lines\n?"}`,
		},
		"not the exact success message": {
			host: fakeCarbonioHost(map[string]string{
				listCommand:    listing,
				testCommand:    "connection ok?\n",
				volumesCommand: volumes,
			}, nil),
			want: `{"buckets":[{"uuid":"` + sampleUUID +
				`","name":"hsm","test":{"ok":false,"exit":0,"output":"connection ok?",` +
				`"unseen":"carbonio core testS3Connection reported neither a success nor a failure",` +
				`"sample":"# real: carbonio core testS3Connection ` + sampleUUID + `, exit status 0, first lines\nconnection ok?"}}],` +
				`"primaries":[{"name":"centralized-ha","current":true,"centralized":true,"store":"S3"}]}`,
		},
		"the service is down": {
			host: fakeCarbonioHost(map[string]string{}, map[string]*checks.ExitError{
				listCommand: {Name: "carbonio", Code: 1, Stderr: "Unable to connect"},
			}),
			want: `{"unlisted":"carbonio exited with status 1: Unable to connect",` +
				`"list_sample":"# real: carbonio --json core listBuckets all, exit status 1, first lines\nUnable to connect"}`,
		},
		"no carbonio command": {
			host:    fakeCarbonioHost(nil, nil),
			want:    "{}",
			wantErr: "carbonio-advanced is not installed",
		},
	}

	for name, test := range tests {
		data, err := observeCarbonio(t.Context(), test.host, checks.Target[checks.NoParams]{})
		if test.wantErr == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, test.wantErr, name)
		}

		got, err := json.Marshal(data)
		require.NoError(t, err)
		require.JSONEq(t, test.want, string(got), name)
	}
}
