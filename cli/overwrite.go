package cli

// This file keeps an output from replacing a file that the run reads.

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// inputFlagNames are the flags that name a file to read.
var inputFlagNames = []string{"config", "inventory", "password-file", "ca-file", "access-key-file", "secret-key-file"}

// rejectOutputOverInput returns an error if an output of cmd is one of its inputs, also under another name.
// inputArgs are those of its arguments that name files. Call it once --config holds the files that apply.
func rejectOutputOverInput(cmd *cobra.Command, suite checks.Suite, inputArgs ...string) error {
	isInput := newInputMatcher(func() []string {
		return slices.Concat(inputArgs, listInputs(suite, func(name string) []string { return listFlagValues(cmd, name) }))
	})

	for _, output := range listOutputs(cmd) {
		if replaced, err := os.Stat(output); err == nil && replaced.Mode().IsRegular() && isInput(output) {
			return fmt.Errorf("%s is an input of this run, so choose another file for the output", output)
		}
	}
	return nil
}

// newInputMatcher returns a function that reports whether a path names one of the inputs, which need not exist.
// It calls listPaths only when a file is at stake, because that reads the configuration and the inventory.
func newInputMatcher(listPaths func() []string) func(path string) bool {
	paths := sync.OnceValue(listPaths)
	files := sync.OnceValue(func() []os.FileInfo { return statInputs(paths()) })

	return func(path string) bool {
		file, err := os.Stat(path)
		if err != nil {
			return slices.ContainsFunc(paths(), func(input string) bool { return filepath.Clean(input) == filepath.Clean(path) })
		}
		return slices.ContainsFunc(files(), func(input os.FileInfo) bool { return os.SameFile(input, file) })
	}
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
func listInputs(suite checks.Suite, valuesOf func(flagName string) []string) []string {
	var paths []string
	for _, name := range inputFlagNames {
		paths = append(paths, valuesOf(name)...)
	}

	if loaded, err := config.Load(suite, valuesOf("config")...); err == nil {
		paths = append(paths, loaded.NamedFiles()...)
	}

	if sources := valuesOf("inventory"); len(sources) > 0 {
		if inventory, err := platform.ReadInventory(sources...); err == nil {
			varsFiles := xslices.Map(inventory.Beside, func(vars platform.VarsFile) string { return vars.File })
			paths = slices.Concat(paths, []string{inventory.File}, inventory.Others, varsFiles)
		}
	}
	return paths
}

// listPossibleInputs is [listInputs] for a command line that may be mistyped. Any word but an output may then be meant as
// an input, and the parser may not have reached the flags that name one.
func listPossibleInputs(cmd *cobra.Command, suite checks.Suite, args []string) []string {
	paths := listInputs(suite, func(name string) []string {
		if flag := cmd.Flags().Lookup(name); flag != nil {
			if typed := findFlagValues(args, name, flag.Shorthand); len(typed) > 0 {
				return typed
			}
		}
		return listFlagValues(cmd, name)
	})

	for i, word := range args {
		if flag, value, hasValue := strings.Cut(word, "="); hasValue && strings.HasPrefix(flag, "--") && flag != "--bundle" {
			paths = append(paths, value)
		} else if i == 0 || args[i-1] != "--bundle" {
			paths = append(paths, word)
		}
	}
	return append(paths, systemConfigPath)
}

// listFlagValues is [listValues] for a flag that cmd may lack.
func listFlagValues(cmd *cobra.Command, name string) []string {
	if flag := cmd.Flags().Lookup(name); flag != nil {
		return listValues(flag)
	}
	return nil
}
