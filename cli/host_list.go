package cli

import (
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/words/hostlist"
	"carbonio-check/runner"
)

// rejectSplitHostList returns an error if the shell has split a list of names at a space, so that -i got only its start.
// The other names would be reported as unknown checks.
func rejectSplitHostList(cmd *cobra.Command, suite checks.Suite, inventories []string) error {
	_, names := observe.ExpandOutages(observe.Options{}, namesBeforeDash(cmd))

	for _, list := range inventories {
		if _, err := os.Stat(list); err == nil || !strings.ContainsAny(list, ".,") {
			continue
		}
		for _, name := range names {
			if _, err := runner.Select(suite, []string{name}); err != nil && mayContinueHostList(list, name) {
				return fmt.Errorf("a space separates %q from the value of -i; %s", name, hostlist.Advice(list+name))
			}
		}
	}
	return nil
}

// rejectSplitServers is like rejectSplitHostList for --servers.
func rejectSplitServers(cmd *cobra.Command, suite checks.Suite, lists []string) error {
	names := namesBeforeDash(cmd)

	for _, list := range lists {
		for _, name := range names[min(1, len(names)):] { // The first is the subject.
			if _, err := runner.Select(suite, []string{name}); err != nil && mayContinueHostList(list, name) {
				return fmt.Errorf("a space separates %q from the value of --servers; join the servers with commas only", name)
			}
		}
	}
	return nil
}

// mayContinueHostList reports whether word looks more like a host of the list than like a misspelled check. It does if it
// has more dots than a check's ID, or the same top-level domain as the list.
func mayContinueHostList(list, word string) bool {
	topLevelDomain := func(names string) string { return path.Ext(strings.Trim(names, ",")) }
	return strings.Count(word, ".") > 1 || topLevelDomain(word) == topLevelDomain(list)
}
