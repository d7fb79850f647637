package records

import (
	"bufio"
	"bytes"
	"io"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/report"
	"carbonio-check/runner"
)

func newBundle(tb testing.TB) []byte {
	tb.Helper()
	node := runner.Node{Scope: checks.Scope{Vantages: []checks.Vantage{{Node: "mta1.example.com", Phase: checks.Health}}}}
	result := report.New(report.RunInfo{Vantages: node.Scope.Vantages}, nil, runner.Judgement{}, report.Options{})

	var bundle bytes.Buffer
	require.NoError(tb, report.WriteBundle(&bundle, result, []runner.Node{node}))
	return bundle.Bytes()
}

func TestReleasedBundlesAreRead(t *testing.T) {
	paths, err := filepath.Glob("../../../fixtures/released/testdata/*/bundle-*.tar.gz")
	require.NoError(t, err)
	require.NotEmpty(t, paths)

	for _, path := range paths {
		nodes, err := readArgument(&runner.Reader{}, nil, path)
		require.NoError(t, err)
		assert.NotEmpty(t, nodes, path)
		for _, node := range nodes {
			assert.Empty(t, node.Fault, node.File)
		}
	}
}

func TestDamagedBundleIsRefused(t *testing.T) {
	bundle := newBundle(t)
	const gzipHeaderBytes = 10
	for size := gzipHeaderBytes; size < len(bundle); size++ {
		nodes, err := readArgument(&runner.Reader{}, bytes.NewReader(bundle[:size]), "-")
		require.ErrorContains(t, err, "the archive is truncated", size)
		require.Empty(t, nodes)
	}

	bundle[len(bundle)-5]++ // This byte belongs to the checksum.
	_, err := readArgument(&runner.Reader{}, bytes.NewReader(bundle), "-")
	assert.ErrorContains(t, err, "the archive is damaged")
}

func TestBundleIsLimited(t *testing.T) {
	_, err := readBundle(&runner.Reader{}, "a", bufio.NewReader(bytes.NewReader(newBundle(t))), 2<<10)
	assert.ErrorContains(t, err, "holds more than 2 KiB")
}

func FuzzReadBundle(f *testing.F) {
	plain, err := decompress(bufio.NewReader(bytes.NewReader(newBundle(f))))
	require.NoError(f, err)
	archive, err := io.ReadAll(plain)
	require.NoError(f, err)
	f.Add(archive)
	f.Add(newBundle(f))

	f.Fuzz(func(t *testing.T, content []byte) {
		if input := bufio.NewReader(bytes.NewReader(content)); startsArchive(input) {
			nodes, err := readBundle(&runner.Reader{}, "a", input, 1<<20)
			assert.True(t, len(nodes) > 0 || err != nil)
		}
	})
}
