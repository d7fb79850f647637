// Package records turns observations into a runner.MergedRun, from which the checks derive their findings. [Read] loads
// the files that carbonio-check observe wrote, and a [Merger] combines the observations of nodes.
package records

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/fleet"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/secrets/redact"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// minFilesPerGoroutine is the smallest number of observation files for which another reading goroutine is started.
// Each goroutine has a fixed cost, because it must decode the data that all nodes have in common.
const minFilesPerGoroutine = 100

// ReadOptions are the flags that determine how stored observations are judged.
type ReadOptions struct {
	// Release, if set, replaces the Carbonio release that each node recorded.
	Release string
	// ConfigPaths are the configuration files whose thresholds and waivers apply.
	ConfigPaths []string
	// FlagSettings holds the settings that were given as flags. They override the configuration.
	FlagSettings checks.Settings
	// Pseudonymise replaces account names with pseudonyms.
	Pseudonymise bool
}

// Read returns the observation files and bundles at paths, merged into one run. The path "-" is standard input.
// An unreadable file becomes a note and marks the run as partial. Read fails if no file is readable.
func Read(env app.Env, paths []string, opts ReadOptions) (runner.MergedRun, error) {
	if err := checkFileCount(paths); err != nil {
		return runner.MergedRun{}, err
	}

	nodes, readErrs := readFilesConcurrently(env.Stdin, paths)
	if len(nodes) == 0 {
		return runner.MergedRun{}, errors.Join(readErrs...)
	}

	if opts.Release != "" {
		if err := overrideRelease(nodes, opts.Release); err != nil {
			return runner.MergedRun{}, err
		}
	}

	loaded, err := config.Load(env.Suite, opts.ConfigPaths...)
	if err != nil {
		return runner.MergedRun{}, err
	}
	MaskSecrets(nodes, loaded)

	record, err := NewMerger(opts.Pseudonymise).Merge(attachListenerResults(nodes))
	if err != nil {
		return runner.MergedRun{}, err
	}
	for _, err := range readErrs {
		record.Notes = append(record.Notes, "not evaluated: "+err.Error())
		record.Partial = true
	}

	maps.Copy(loaded.Settings, opts.FlagSettings)
	loaded.ApplyTo(&record.Scope)
	record.Observations = soleserver.ApplyScenario(&record.Scope, record.Observations)

	record.NoteIncompatibilities(env.Suite, env.Version)
	return record, nil
}

// MaskSecrets removes the secrets of the configuration from the observations of nodes that did not know them.
func MaskSecrets(nodes []runner.Node, loaded config.Config) {
	var values []string
	for _, ref := range loaded.AllSecretRefs() {
		// The machine that judges need not have the secrets.
		if value, err := loaded.ReadSecret(ref); err == nil {
			values = append(values, value)
		}
	}
	if len(values) == 0 {
		return
	}

	for _, node := range nodes {
		redact.Secrets(node.Observations, values)
	}
}

// checkFileCount returns an error if the paths are the files of too many nodes. The additional files that
// fleet --listen writes do not count.
func checkFileCount(paths []string) error {
	mainFiles := xslices.Filter(paths, func(path string) bool { return !strings.HasSuffix(path, fleet.ListenerFileSuffix) })
	if len(mainFiles) > runner.MaxNodes {
		return fmt.Errorf("%d files were given, but at most %d nodes can be judged together", len(mainFiles), runner.MaxNodes)
	}
	return nil
}

// overrideRelease sets the release of every node to the one that was given with --release.
func overrideRelease(nodes []runner.Node, releaseFlag string) error {
	release, err := platform.ParseRelease(releaseFlag)
	if err != nil {
		return err
	}

	for _, node := range nodes {
		vantage := &node.Scope.Vantages[0]
		vantage.Release = release
		vantage.ReleaseFrom = "--release"
	}
	return nil
}

// readFilesConcurrently returns the nodes in the files, and an error for each unreadable file, both in the order
// of paths. It divides the files among the processors.
func readFilesConcurrently(stdin io.Reader, paths []string) ([]runner.Node, []error) {
	nodesByFile := make([][]runner.Node, len(paths))
	errsByFile := make([]error, len(paths))
	batchSize := max(minFilesPerGoroutine, len(paths)/runtime.GOMAXPROCS(0)+1)

	var readers sync.WaitGroup
	for start := 0; start < len(paths); start += batchSize {
		readers.Go(func() {
			var reader runner.Reader
			for i := start; i < min(start+batchSize, len(paths)); i++ {
				nodesByFile[i], errsByFile[i] = readArgument(&reader, stdin, paths[i])
			}
		})
	}
	readers.Wait()

	return slices.Concat(nodesByFile...), xslices.Filter(errsByFile, func(err error) bool { return err != nil })
}

// readArgument returns the nodes in an observation file or a bundle that the user named.
func readArgument(reader *runner.Reader, stdin io.Reader, path string) ([]runner.Node, error) {
	name, input := "standard input", stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		name, input = path, file
	}

	buffered := bufio.NewReader(input)
	if startsArchive(buffered) {
		return readBundle(reader, name, buffered, fleetproto.MaxDecompressedBytes)
	}
	return readObservations(reader, name, buffered)
}

// ReadFile returns the nodes in one observation file, which may be a pipe.
// The file may be plain, or compressed as the nodes of a fleet send it.
func ReadFile(reader *runner.Reader, path string) ([]runner.Node, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readObservations(reader, path, file)
}

func readObservations(reader *runner.Reader, name string, input io.Reader) ([]runner.Node, error) {
	plain, err := fleetproto.DecompressObservations(input)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return reader.Read(name, plain)
}

// attachListenerResults merges two sets of observations of the same node into one runner.Node. With fleet --listen,
// each node has a second observation file, which lists the connections that the node received. That file was read as a
// separate element of nodes.
func attachListenerResults(nodes []runner.Node) []runner.Node {
	var mainNodes []runner.Node
	listenersByFile := map[string]runner.Node{}

	for _, node := range nodes {
		mainFile, hasSuffix := strings.CutSuffix(node.File, fleet.ListenerFileSuffix)
		isMainNode := func(other runner.Node) bool {
			return other.File == mainFile && other.Run.ID == node.Run.ID && other.Name() == node.Name()
		}

		if hasSuffix && slices.ContainsFunc(nodes, isMainNode) {
			listenersByFile[mainFile] = node
		} else {
			mainNodes = append(mainNodes, node)
		}
	}

	for i := range mainNodes {
		if listener, ok := listenersByFile[mainNodes[i].File]; ok {
			mainNodes[i].UpdateObservations(listener)
		}
	}
	return mainNodes
}
