package s3bench

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/report/terminal"
)

// shared is what two nodes measured, of which one gets little while the other is busy.
func shared() []Share {
	alone, half, busy := lan(), wan(), lan()
	again := lan()
	return []Share{{Node: "mbox2.example.com", Alone: &again, Together: &half}, {Node: "mbox1.example.com", Alone: &alone, Together: &busy}}
}

func TestTogether(t *testing.T) {
	both := NewTogether(shared(), manual)
	require.Equal(t, "mbox1.example.com", both.Nodes[0].Node)
	require.Equal(t, Below, both.Verdict, "the worst")
	require.Len(t, both.Sums, 3)
	require.Equal(t, Sum{Op: GET, Size: 2 << 20, Threads: 2, Unit: megabytes, Alone: 223, Together: 128.5}, both.Sums[0])

	failing := NewTogether(append(shared()[1:], Share{Node: "mbox2.example.com", Failed: "ssh: refused"}), manual)
	require.Equal(t, Undetermined, failing.Verdict)
	require.Empty(t, failing.Sums, "a sum without one of them would be too small")
	empty := NewTogether(nil, manual)

	for name, c := range map[string]struct {
		t    Together
		term terminal.Terminal
	}{"together": {both, terminal.Terminal{Width: 100}}, "failing": {failing, terminal.Terminal{Width: 60, ASCII: true}}} {
		var b bytes.Buffer
		require.NoError(t, TogetherTTY(&b, c.t, c.term))
		checkstest.Golden(t, "testdata/"+name+".txt", b.String())
	}

	schema, err := jsonschema.NewCompiler().Compile("../docs/s3bench-together.schema.json")
	require.NoError(t, err)
	for _, together := range []Together{both, failing, empty} {
		var b bytes.Buffer
		require.NoError(t, JSON(&b, together))
		v, err := jsonschema.UnmarshalJSON(&b)
		require.NoError(t, err)
		require.NoError(t, schema.Validate(v))
	}
}

// The steps of all nodes begin at the same time, whatever each of them has done by then.
func TestLongest(t *testing.T) {
	c := Config{Sizes: []int64{1, 2}, Threads: []int{1, 2, 3}, Duration: 10 * time.Second}
	require.Equal(t, 12*14*time.Second, c.Longest())
	c.Workload = Multipart
	require.Equal(t, 6*14*time.Second, c.Longest())
}

// What a node writes cannot take over the terminal of whoever asked it.
func TestReadIsSafeToShow(t *testing.T) {
	r := troubled()
	const evil = "\x1b[2J\x1b]0;owned\x07\nOK"
	r.Notes, r.Left, r.Stopped, r.Verdict = []string{evil}, []string{evil}, evil, evil
	r.Steps[0].Op, r.Steps[0].Unit, r.Steps[0].Samples, r.Steps[0].Errors = evil, evil, []string{evil}, 1
	r.Verdicts[0].Message = evil
	text, err := json.Marshal(r)
	require.NoError(t, err)
	read, err := Read(text)
	require.NoError(t, err)
	var b bytes.Buffer
	require.NoError(t, TTY(&b, read, terminal.Terminal{Width: 80}))
	require.Contains(t, b.String(), "owned")
	require.NotContains(t, b.String(), "\x1b")
	require.NotContains(t, b.String(), "\nOK")
}
