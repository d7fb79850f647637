package mesh

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/lazyregexp"
)

type targetWithoutParams = checks.Target[checks.NoParams]

// singleTargetFunc returns a function that lists what a probe examines. The list always has a single item, which has
// the given name and is on the local node.
func singleTargetFunc(name string) func(checks.Scope, checks.Host) ([]targetWithoutParams, error) {
	return func(scope checks.Scope, _ checks.Host) ([]targetWithoutParams, error) {
		return []targetWithoutParams{{Name: name, Node: scope.Self().Node}}, nil
	}
}

// memberFailureCounts holds how often members failed within the last hour. A key has the names of the members that
// failed together, separated by spaces. Observations of 0.5.0 and earlier count each member on its own.
type memberFailureCounts map[string]int

const maxJournalEntries = 3000

// maxJointFailureGap is the longest time between two failures that can have one cause. An agent that is cut off
// suspects the other members one by one, and gives each about half a minute.
const maxJointFailureGap = time.Minute

// codeJournalCut marks counts that cover less than the last hour.
const codeJournalCut checks.ErrorCode = "journal-cut"

// A journalCutError reports that the last hour of the journal has more than maxJournalEntries.
type journalCutError struct{ covered time.Duration }

func (e journalCutError) Error() string {
	return fmt.Sprintf("only the last %s of the %s journal could be read", amount.Age(e.covered), programs.Consul.Unit)
}

// ProbeErrorCode lets [checks.ClassifyError] keep the kind of the error.
func (journalCutError) ProbeErrorCode() checks.ErrorCode { return codeJournalCut }

var memberEventPattern = lazyregexp.New(`serf\.lan: serf: EventMember(Failed|Join): (\S+)`)

// observeMemberFailures returns how often each Consul member failed in the last hour, according to the local agent's
// log. If that hour is too long to read, it returns the counts of its newest part, and a journalCutError.
func observeMemberFailures(ctx context.Context, host checks.Host, _ targetWithoutParams) (memberFailureCounts, error) {
	excerpt, err := readAgentLog(ctx, host)
	if err != nil {
		return nil, err
	}

	failures := countMemberFailures(excerpt.Entries)
	if excerpt.IsCut {
		return failures, journalCutError{excerpt.Covered(time.Now())}
	}
	return failures, nil
}

// countMemberFailures counts the failures in an agent's log. Members have failed together if they did so in quick
// succession, and none came back in between.
func countMemberFailures(entries []journal.Entry) memberFailureCounts {
	failures := memberFailureCounts{}
	var together []string
	var lastFailure time.Time
	endGroup := func() {
		if len(together) > 0 {
			failures[strings.Join(slices.Sorted(slices.Values(together)), " ")]++
		}
		together = nil
	}

	for _, entry := range entries {
		for _, match := range memberEventPattern.FindAllStringSubmatch(entry.Text, -1) {
			hasFailed, member := match[1] == "Failed", match[2]
			if slices.Contains(together, member) || entry.At.Sub(lastFailure) > maxJointFailureGap {
				endGroup()
			}
			if hasFailed {
				together = append(together, member)
				lastFailure = entry.At
			}
		}
	}

	endGroup()
	return failures
}

// nodeIDConflict names the Consul member that has the same node ID as the local agent, if there is one.
type nodeIDConflict struct {
	Member string `json:"member,omitempty"`
}

// nodeIDConflictPattern matches the error with which an agent refuses to join (agent/consul/merge.go in Consul).
var nodeIDConflictPattern = lazyregexp.New(
	`Failed to join \S+ Member '([\w.-]{1,255})' has conflicting node ID '[^']*' with this agent's ID`)

// observeNodeIDConflict returns the conflict that the local agent has logged since it was last started.
func observeNodeIDConflict(ctx context.Context, host checks.Host, _ targetWithoutParams) (nodeIDConflict, error) {
	excerpt, err := readAgentLog(ctx, host)
	log := excerpt.Text()
	sinceStart := log[max(strings.LastIndex(log, "==> Starting Consul agent"), 0):]

	if match := nodeIDConflictPattern.FindStringSubmatch(sinceStart); match != nil {
		return nodeIDConflict{Member: match[1]}, err
	}
	return nodeIDConflict{}, err
}

// readAgentLog returns the last hour of the local agent's log.
func readAgentLog(ctx context.Context, host checks.Host) (journal.Excerpt, error) {
	if host.Machine.UID() != 0 {
		return journal.Excerpt{}, fmt.Errorf("%w: only root can read the service-discover log", fs.ErrPermission)
	}
	return journal.Read(ctx, host, journal.Query{Unit: programs.Consul.Unit, Period: time.Hour, MaxEntries: maxJournalEntries})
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
