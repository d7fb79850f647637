package fleet

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"carbonio-check/report/terminal"
)

// An Outcome holds the result of a playbook run for each host that took part. A host appears in both Files and Failed
// if it failed after it had sent its results.
type Outcome struct {
	// Files maps each host to the path of its result file. Beside that file there may be others, whose names end
	// in [ListenerFileSuffix] or [SoloBenchmarkFileSuffix].
	Files map[string]string
	// Failed maps each host that did not finish to the reason.
	Failed map[string]Failure
	// Left names the hosts on which the run's directory may still exist.
	Left []string
}

// A Failure describes why a host did not finish the playbook.
type Failure struct {
	// Task is the name of the Ansible task that failed.
	Task string
	// Why is Ansible's error message, on one line.
	Why string
	// Silent is how long the host did not respond. It is zero unless the failure is a timeout.
	Silent time.Duration
}

// These task names must match those in the embedded Ansible playbooks.
const (
	// prepareTaskName is the task that creates the run's directory on a host.
	prepareTaskName = "Find the program, and a place for this run"
	// cleanupTaskName is the last task, which removes the run's directory from a host.
	cleanupTaskName = "Leave nothing behind"
)

// taskTimeoutPattern matches Ansible's message for a task that timed out, both before ansible-core 2.19 and since.
var taskTimeoutPattern = regexp.MustCompile(`failed to execute in the expected time frame|Timed out after \d+ second`)

// A taskEvent is one line of output of the Ansible callback plugin carbonio.check.progress.
type taskEvent struct {
	Host string `json:"host"`
	Task string `json:"task"`
	// State is empty when the task starts, and "ok", "skipped", "failed" or "unreachable" when it ends.
	State   string `json:"state"`
	Message string `json:"why"`
	// TypedPasswords holds the passwords that the user typed at Ansible's prompts. They come in an event without a host.
	TypedPasswords []string `json:"typed"`
}

func (e taskEvent) isFailure() bool { return e.State == "failed" || e.State == "unreachable" }

// A hostProgress is the progress of one host through the playbook.
type hostProgress struct {
	// runningTask is the name of the task that the host is running. It is empty between tasks.
	runningTask string
	taskStarted time.Time

	// firstFailure is the host's first failure. Later failures are consequences of it.
	firstFailure       Failure
	failedTaskDuration time.Duration

	// mayHaveRunDir is set while the run's directory may exist on the host.
	mayHaveRunDir bool
	// hasRunCleanup is set once the cleanup task has ended, whether or not it succeeded.
	hasRunCleanup bool
}

// applyEvent updates the host's state with one of its events.
func (h *hostProgress) applyEvent(event taskEvent) {
	h.runningTask = ""

	switch {
	case event.State == "":
		h.runningTask = event.Task
		h.taskStarted = time.Now()
		if event.Task == prepareTaskName {
			h.mayHaveRunDir = true
		}

	case event.Task == cleanupTaskName && event.State != "skipped":
		h.mayHaveRunDir = event.isFailure()
		h.hasRunCleanup = true

	case event.isFailure():
		if event.Task == prepareTaskName {
			h.mayHaveRunDir = false
		}
		h.recordFailure(event.Task, terminal.SanitizeLine(event.Message), taskTimeoutPattern.MatchString(event.Message))
	}
}

// recordFailure records the name of the host's first failed task, and the first error message. The name and the message
// may come from different tasks: a task with Ansible's no_log option fails without a message, and the next task then
// reports the message.
func (h *hostProgress) recordFailure(task, message string, isTimeout bool) {
	if !h.hasFailed() {
		h.firstFailure.Task = task
		h.failedTaskDuration = max(time.Since(h.taskStarted).Round(time.Second), time.Second)
	}

	if h.firstFailure.Why == "" {
		h.firstFailure.Why = message
		if isTimeout {
			h.firstFailure.Silent = h.failedTaskDuration
		}
	}
}

func (h *hostProgress) hasFailed() bool { return h.firstFailure.Task != "" }

func (h *hostProgress) hasEnded() bool { return h.hasRunCleanup || h.hasFailed() }

// A hostTracker holds the state of each host that has started a task, by name.
type hostTracker map[string]*hostProgress

// recordEvent updates the recorded progress of the host that the event is about. It calls watcher.Began for the host's
// first event, and watcher.Ended when the host has finished the playbook or failed.
func (t hostTracker) recordEvent(event taskEvent, watcher Watcher) {
	host := t[event.Host]
	if host == nil {
		host = &hostProgress{}
		t[event.Host] = host
		watcher.Began(event.Host)
	}

	hadEnded := host.hasEnded()
	host.applyEvent(event)
	if host.hasEnded() && !hadEnded {
		watcher.Ended(event.Host)
	}
}

// namesWhere returns the sorted names of the hosts for which matches returns true.
func (t hostTracker) namesWhere(matches func(*hostProgress) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(name string) bool { return !matches(t[name]) })
}

// namesWithRunDir returns the sorted names of the hosts on which the run's directory may exist.
func (t hostTracker) namesWithRunDir() []string {
	return t.namesWhere(func(host *hostProgress) bool { return host.mayHaveRunDir })
}

// playOutcome returns the hosts' files and failures after ansible-playbook has exited.
// resultsDir is the directory to which the playbook wrote the files.
func (t hostTracker) playOutcome(resultsDir string) Outcome {
	outcome := Outcome{Files: map[string]string{}, Failed: map[string]Failure{}}

	for name, host := range t {
		path := filepath.Join(resultsDir, filepath.Base(name))
		_, err := os.Stat(path)
		hasFile := err == nil
		if hasFile {
			outcome.Files[name] = path
		}

		switch {
		case host.runningTask != "" && host.runningTask != cleanupTaskName:
			host.recordFailure(host.runningTask, "it had not answered when the run ended", true)
		case !hasFile || host.hasFailed():
			host.recordFailure("", "the run ended before it was done", false)
		default:
			continue
		}
		outcome.Failed[name] = host.firstFailure
	}
	return outcome
}
