package cli

// This file keeps an output from replacing a file that the run reads.

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// inputFlagNames are the flags that name a file to read.
var inputFlagNames = []string{"config", "inventory", "password-file", "ca-file", "access-key-file", "secret-key-file"}

// rejectOutputOverInput returns a usage error if an output of cmd is one of its inputs, also under another name.
// inputArgs are those of its arguments that name files. Call it once --config holds the files that apply.
func rejectOutputOverInput(cmd *cobra.Command, suite checks.Suite, inputArgs ...string) error {
	// The configuration and the inventory are read only if a file is at stake.
	inputs := sync.OnceValue(func() []os.FileInfo { return statInputs(slices.Concat(inputArgs, listInputs(cmd, suite))) })

	for _, output := range listOutputs(cmd) {
		replaced, err := os.Stat(output)
		if err != nil || !replaced.Mode().IsRegular() {
			continue
		}

		if slices.ContainsFunc(inputs(), func(input os.FileInfo) bool { return os.SameFile(input, replaced) }) {
			return app.UsageError{Err: fmt.Errorf("%s is an input of this run, so choose another file for the output", output)}
		}
	}
	return nil
}

// statInputs returns the files that exist at the paths. The path "-" is standard input.
func statInputs(paths []string) []os.FileInfo {
	var files []os.FileInfo
	for _, path := range paths {
		if path == "-" {
			path = os.Stdin.Name()
		}
		if file, err := os.Stat(path); err == nil {
			files = append(files, file)
		}
	}
	return files
}

// listOutputs returns the files of --output and --bundle.
func listOutputs(cmd *cobra.Command) []string {
	paths := listFlagValues(cmd, "bundle")
	specs, _ := cmd.Flags().GetStringArray("output")
	for _, spec := range specs {
		if _, path, hasPath := strings.Cut(spec, "="); hasPath {
			paths = append(paths, path)
		}
	}
	return paths
}

// listInputs returns the files that the flags name, and those that the configuration and the inventory bring with them.
// It ignores the errors in these files, because the run reports them.
func listInputs(cmd *cobra.Command, suite checks.Suite) []string {
	var paths []string
	for _, name := range inputFlagNames {
		paths = append(paths, listFlagValues(cmd, name)...)
	}

	if loaded, err := config.Load(suite, listFlagValues(cmd, "config")...); err == nil {
		paths = append(paths, loaded.NamedFiles()...)
	}

	if sources := listFlagValues(cmd, "inventory"); len(sources) > 0 {
		if inventory, err := platform.ReadInventory(sources...); err == nil {
			varsFiles := xslices.Map(inventory.Beside, func(vars platform.VarsFile) string { return vars.File })
			paths = slices.Concat(paths, []string{inventory.File}, inventory.Others, varsFiles)
		}
	}
	return paths
}

// listFlagValues is [listValues] for a flag that cmd may lack.
func listFlagValues(cmd *cobra.Command, name string) []string {
	if flag := cmd.Flags().Lookup(name); flag != nil {
		return listValues(flag)
	}
	return nil
}
