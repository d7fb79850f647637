package carbonio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// withResponse returns the output of a successful command with the given response, without the final newline.
func withResponse(response string) string {
	return strings.TrimSpace(carbonio.Output("carbonio/empty", "{}", response))
}

func TestSampleHasNoValues(t *testing.T) {
	const header = "# real: carbonio --json config get server host.example.com x (Carbonio 26.9.0), exit status "

	tests := map[string]struct {
		output string
		err    error
		want   string
	}{
		"JSON": {
			output: withResponse(`{"accounts":[{"name":"ann@acme.net","size":3},{"paused":true,"tags":["a"]}]}`),
			want: "0, values removed\n" +
				withResponse(`{"accounts":[{"name":"","paused":false,"size":0,"tags":[""]}]}`),
		},
		"names as keys": {
			output: withResponse(`{"mail.acme.net":{"a":1},"ann@acme.net":{"b":null},"58fa4ca2-31dd-4209":{"s3Type":"x"}}`),
			want:   "0, values removed\n" + withResponse(`{"NAME":{"a":0,"b":null,"s3Type":""}}`),
		},
		"a refusal": {
			output: carbonio.Output("carbonio/refused"),
			want:   "0, values removed\n" + `{"error":{"message":""},"ok":false}`,
		},
		"JSON that is cut off in a secret": {
			output: strings.TrimSuffix(withResponse(`{"customer":"Acme","secret":"hunt`), "}"),
			want:   "0, first lines\n" + strings.TrimSuffix(withResponse(`{"customer":"","secret [redacted]`), "}"),
		},
		"text": {
			output: "\n  authenticationToken    hunter2\nann@acme.net on mail.acme.net 10.1.2.3\n3\n4\n5\n6\n",
			want: "0, first lines\n  authenticationToken [redacted]\n" +
				"user@example.com on host.example.com host.example.com\n3\n4\n5",
		},
		"a crash": {
			err:  &checks.ExitError{Name: "carbonio", Code: 1, Stderr: "java.lang.OutOfMemoryError in 26.9.0"},
			want: "1, first lines\njava.lang.OutOfMemoryError in 26.9.0",
		},
	}

	for name, test := range tests {
		host := hostWithOutput(test.output, test.err)
		host.Files = checkstest.FakeFiles(map[string]string{versionPath[1:]: "26.9.0\n"})

		_, err := ReadAttribute(t.Context(), host, "x", "server", "mail.acme.net")
		assert.Equal(t, header+test.want, checks.ClassifyError(err).Sample, name)
	}
}

// A maintainer puts the sample into fixtures/carbonio, where it must be rejected too.
func TestSampleIsRejectedLikeTheAnswer(t *testing.T) {
	output := carbonio.Output("carbonio/licence", `"expired"`, `"isExpired"`)
	_, original := ReadLicence(t.Context(), hostWithOutput(output, nil))
	require.Error(t, original)

	shape, _ := describeJSON(output)
	_, reproduced := ReadLicence(t.Context(), hostWithOutput(platform.Redact(shape), nil))
	assert.Equal(t, checks.ClassifyError(original).Sample, checks.ClassifyError(reproduced).Sample)
}

func FuzzSample(f *testing.F) {
	f.Add(carbonio.Output("carbonio/buckets"))
	f.Add(carbonio.Output("carbonio/buckets-as-text"))
	f.Fuzz(func(t *testing.T, output string) {
		require.Less(t, len(Answer{Output: output}.sample()), maxShapeBytes+maxSampleLineBytes)
	})
}
