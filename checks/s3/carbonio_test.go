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
	mail := carbonioBucket{UUID: sampleUUID, Name: "carbonio-ha", Usages: []volumeUsage{{"mbox1.example.com", "centralized-ha"}, {"mbox2.example.com", "centralized-ha"}}}
	both := []carbonioBucket{mail, {UUID: "11111111-2222-3333-4444-555555555555", Name: "archive"}}
	key := []string{"AKIDLEAKED"}
	for name, c := range map[string]struct {
		text    string
		want    []carbonioBucket
		secrets []string
	}{
		"text":                          {carbonio.Output("carbonio/buckets-as-text"), both, key},
		"JSON":                          {carbonio.Output("carbonio/buckets-with-backup"), both, append(key, key...)},
		"words before":                  {"Loading\n" + carbonio.Output("carbonio/buckets"), both[:1], key},
		"none":                          {carbonio.JSONListing(), nil, nil},
		"nothing":                       {"", nil, nil},
		"words that are no listing":     {"Unable to connect\n", nil, nil},
		"an error in JSON":              {carbonio.Output("carbonio/refused"), nil, nil},
		"a command for a UUID, in JSON": {carbonio.Output("carbonio/buckets", sampleUUID, "$(reboot)"), nil, key},
		"a command for a UUID":          {"bucketName hsm\nuuid $(reboot)\n", nil, nil},
	} {
		got, secrets, err := parseBucketList(c.text)
		require.Equal(t, c.want, got, name)
		require.Equal(t, c.secrets, secrets, name)
		bad := strings.HasPrefix(name, "a command") || strings.Contains(name, "error") || strings.HasPrefix(name, "words that")
		require.Equal(t, bad, err != nil, name)
	}
}

func TestParseVolumes(t *testing.T) {
	for current, want := range map[string]bool{"true": true, `"true"`: true, "1": true, "false": false, "0": false} {
		got, err := parseVolumes(carbonio.Output("carbonio/volumes", `"isCurrent":true`, `"isCurrent":`+current))
		require.NoError(t, err)
		require.Equal(t, []primaryVolume{{Name: "centralized-ha", Current: &want, Centralized: new(true), Store: "S3"}}, got, current)
	}
	for _, text := range []string{"", "primaries\n  name message1", carbonio.Output("carbonio/empty"), carbonio.Output("carbonio/volumes", "primaries", "others")} {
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
		for _, b := range buckets {
			require.Regexp(t, uuidPattern, b.UUID, "it goes into a command line")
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
		list = "carbonio --json core listBuckets all"
		test = "carbonio core testS3Connection " + sampleUUID
		vols = "carbonio --json powerstore getAllVolumes"
	)
	listing, ok := carbonio.Output("carbonio/buckets", "carbonio-ha", "hsm", "powerstore", "other"), carbonio.Output("carbonio/connection-ok")
	volumes := carbonio.Output("carbonio/volumes")
	for name, c := range map[string]struct {
		host  checks.Host
		want  string // The probe's expected data, as JSON.
		error string
	}{
		"healthy": {
			host: fakeCarbonioHost(map[string]string{list: listing, test: "\x1b[32m" + ok + "\x1b[0m", vols: volumes}, nil),
			want: `{"buckets":[{"uuid":"` + sampleUUID + `","name":"hsm","test":{"ok":true,"exit":0,"output":"connection ok"}}],"primaries":[{"name":"centralized-ha","current":true,"centralized":true,"store":"S3"}]}`,
		},
		"a refusal, with the key in it": {
			host: fakeCarbonioHost(map[string]string{list: listing, test: "no connection okay for AKIDLEAKED\n", vols: volumes},
				map[string]*checks.ExitError{test: {Name: "carbonio", Code: 1, Stderr: "403 for AKIDLEAKED"}}),
			want: `{"buckets":[{"uuid":"` + sampleUUID + `","name":"hsm","test":{"ok":false,"exit":1,"output":"no connection okay for [redacted]\n403 for [redacted]"}}],"primaries":[{"name":"centralized-ha","current":true,"centralized":true,"store":"S3"}]}`,
		},
		"the phrase, and another exit status": {
			host: fakeCarbonioHost(map[string]string{list: listing, test: ok, vols: "?"}, map[string]*checks.ExitError{test: {Name: "carbonio", Code: 3}}),
			want: `{"buckets":[{"uuid":"` + sampleUUID + `","name":"hsm","test":{"ok":false,"exit":3,"output":"connection ok"}}],"unread":"getAllVolumes printed no JSON"}`,
		},
		"not the phrase": {
			host: fakeCarbonioHost(map[string]string{list: listing, test: "connection ok?\n", vols: volumes}, nil),
			want: `{"buckets":[{"uuid":"` + sampleUUID + `","name":"hsm","test":{"ok":false,"exit":0,"output":"connection ok?"}}],"primaries":[{"name":"centralized-ha","current":true,"centralized":true,"store":"S3"}]}`,
		},
		"the service is down": {
			host: fakeCarbonioHost(map[string]string{}, map[string]*checks.ExitError{list: {Name: "carbonio", Code: 1, Stderr: "Unable to connect"}}),
			want: `{"unlisted":"carbonio exited with status 1: Unable to connect"}`,
		},
		"no carbonio command": {host: fakeCarbonioHost(nil, nil), want: "{}", error: "carbonio-advanced is not installed"},
	} {
		data, err := observeCarbonio(t.Context(), c.host, checks.Target[checks.NoParams]{})
		if c.error == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, c.error, name)
		}
		got, err := json.Marshal(data)
		require.NoError(t, err)
		require.JSONEq(t, c.want, string(got), name)
	}
}
