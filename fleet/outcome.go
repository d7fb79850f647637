package fleet

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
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
	// Task is the name of the Ansible task that failed, or of the part of it that timed out.
	Task string
	// Why is Ansible's error message, on one line.
	Why string
	// Silent is how long the host did not respond. It is zero unless the failure is a timeout.
	Silent time.Duration
}

// A runDirState is the state of the run's directory on a host, as the action plugin carbonio.check.node reports it.
type runDirState string

const (
	runDirPresent runDirState = "present" // The directory may exist, and no cleanup has been tried.
	runDirRemoved runDirState = "removed"
	runDirLeft    runDirState = "left" // The cleanup has failed.
)

// A taskEvent is one line of output of the Ansible callback plugin carbonio.check.progress, or a stage that the action
// plugin announces.
type taskEvent struct {
	Host string `json:"host"`
	Task string `json:"task"`
	// State is empty when the task starts, and "ok", "skipped", "failed" or "unreachable" when it ends.
	State   string `json:"state"`
	Message string `json:"why"`
	// SilentSeconds is the time limit that the host exceeded. It is zero unless the task timed out.
	SilentSeconds int `json:"silent_seconds"`
	// RunDir is empty if the task does not affect the run's directory, and "absent" if it did not create it.
	RunDir runDirState `json:"directory"`
	// Stage is set in the events of the action plugin, which have only a host besides.
	Stage string `json:"stage"`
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
	firstFailure Failure

	runDir runDirState
}

// applyEvent updates the host's state with one of its events.
func (h *hostProgress) applyEvent(event taskEvent) {
	h.runningTask = ""
	h.runDir = cmp.Or(event.RunDir, h.runDir)

	switch {
	case event.State == "":
		h.runningTask = event.Task
		h.taskStarted = time.Now()

	case event.isFailure():
		h.recordFailure(Failure{
			Task:   event.Task,
			Why:    terminal.SanitizeLine(event.Message),
			Silent: time.Duration(event.SilentSeconds) * time.Second,
		})
	}
}

// recordFailure records the failure, unless the host has failed before.
func (h *hostProgress) recordFailure(failure Failure) {
	if !h.hasFailed() {
		h.firstFailure = failure
	}
}

func (h *hostProgress) hasFailed() bool { return h.firstFailure != Failure{} }

func (h *hostProgress) hasEnded() bool {
	return h.runDir == runDirRemoved || h.runDir == runDirLeft || h.hasFailed()
}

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

	stageWatcher, watchesStages := watcher.(StageWatcher)
	if event.Stage != "" {
		if watchesStages {
			stageWatcher.Entered(event.Host, event.Stage)
		}
		return
	}

	hadEnded := host.hasEnded()
	host.applyEvent(event)
	if hadEnded || !host.hasEnded() {
		return
	}

	if watchesStages && host.hasFailed() {
		stageWatcher.Failed(event.Host, event.State == "unreachable")
	}
	watcher.Ended(event.Host)
}

// namesWhere returns the sorted names of the hosts for which matches returns true.
func (t hostTracker) namesWhere(matches func(*hostProgress) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(name string) bool { return !matches(t[name]) })
}

// namesWithRunDir returns the sorted names of the hosts on which the run's directory may exist.
func (t hostTracker) namesWithRunDir() []string {
	return t.namesWhere(func(host *hostProgress) bool { return host.runDir == runDirPresent || host.runDir == runDirLeft })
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
		case host.runningTask != "":
			host.recordFailure(Failure{
				Task:   host.runningTask,
				Why:    "the node had not responded when the run ended",
				Silent: max(time.Since(host.taskStarted).Round(time.Second), time.Second),
			})
		case !hasFile:
			host.recordFailure(Failure{Why: "the run ended before the node had finished"})
		}

		if host.hasFailed() {
			outcome.Failed[name] = host.firstFailure
		}
	}
	return outcome
}
