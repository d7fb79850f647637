package mesh

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"carbonio-check/checks"
)

type targetWithoutParams = checks.Target[checks.NoParams]

// singleTargetFunc returns a function that lists what a probe examines. The list always has a single item, which has
// the given name and is on the local node.
func singleTargetFunc(name string) func(checks.Scope, checks.Host) ([]targetWithoutParams, error) {
	return func(scope checks.Scope, _ checks.Host) ([]targetWithoutParams, error) {
		return []targetWithoutParams{{Name: name, Node: scope.Self().Node}}, nil
	}
}

// memberFailureCounts maps a member's name to the number of times that it failed within the last hour.
type memberFailureCounts map[string]int

const maxJournalLines = "3000"

var memberFailedPattern = regexp.MustCompile(`serf\.lan: serf: EventMemberFailed: (\S+)`)

// observeMemberFailures returns how often each Consul member failed in the last hour, according to the local agent's
// log.
func observeMemberFailures(ctx context.Context, host checks.Host, _ targetWithoutParams) (memberFailureCounts, error) {
	if host.Machine.UID() != 0 {
		return nil, fmt.Errorf("%w: only root can read the log of service-discover", fs.ErrPermission)
	}

	journal, err := host.Run(ctx, "journalctl",
		"-u", "service-discover", "--since", "-1h", "-n", maxJournalLines, "-o", "cat", "-q", "--no-pager")
	if err != nil {
		return nil, err
	}

	failures := memberFailureCounts{}
	for _, match := range memberFailedPattern.FindAllStringSubmatch(journal, -1) {
		failures[match[1]]++
	}
	return failures, nil
}

// observePendingSetups returns the names of the shell scripts in the directory of pending setups. A missing directory
// is no error.
func observePendingSetups(_ context.Context, host checks.Host, target targetWithoutParams) ([]string, error) {
	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(target.Name, "/"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	scripts := []string{}
	for _, entry := range entries {
		if entry.Type().IsRegular() && path.Ext(entry.Name()) == ".sh" {
			scripts = append(scripts, entry.Name())
		}
	}
	return scripts, nil
}
