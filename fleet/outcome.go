package fleet

import (
	"bufio"
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"carbonio-check/report/terminal"
)

// An Outcome is what became of the hosts that took part. One that failed after it had said what
// it saw has both a file and a failure.
type Outcome struct {
	Files  map[string]string  // by host: the file with what it saw; beside it may be one with [Heard] or [Alone]
	Failed map[string]Failure // by host
	Left   []string           // the hosts on which the folder of the run may have stayed
}

// A Failure is why a host did not come to its end.
type Failure struct {
	Task   string
	Why    string        // in Ansible's words
	Silent time.Duration // for how long it did not answer, where that is why
}

// The tasks that make the folder of a run on a host, and that remove it.
const (
	first = "Find the program, and a place for this run"
	last  = "Leave nothing behind"
)

// An event is a line of the callback carbonio.check.progress.
type event struct {
	Host  string `json:"host"`
	Task  string `json:"task"`
	State string `json:"state"` // "" at its beginning; "ok", "skipped", "failed" or "unreachable"
	Why   string `json:"why"`
	// Typed are the answers to Ansible's questions for passwords, in a line without a host.
	Typed []string `json:"typed"`
}

func (e event) failed() bool { return e.State == "failed" || e.State == "unreachable" }

// follow reads the events up to the last, and returns what else was said.
func follow(said io.Reader, note func(event)) string {
	others, lines := &tail{}, bufio.NewReader(said)
	for {
		line, err := lines.ReadBytes('\n')
		if e := (event{}); json.Unmarshal(line, &e) == nil {
			note(e)
		} else {
			_, _ = others.Write(line)
		}
		if err != nil {
			return others.String()
		}
	}
}

// A host is how far one has come.
type host struct {
	task    string // that is under way
	since   time.Time
	failure Failure       // the first
	took    time.Duration // the task that failed
	folder  bool          // of the run may be there
	left    bool          // the last task has ended, well or not
}

// timedOut is what Ansible says of a task that its timeout ended, before ansible-core 2.19 and since.
var timedOut = regexp.MustCompile(`failed to execute in the expected time frame|Timed out after \d+ second`)

func (h *host) note(e event) {
	h.task = ""
	switch {
	case e.State == "":
		h.task, h.since = e.Task, time.Now()
		h.folder = h.folder || e.Task == first
	case e.Task == last && e.State != "skipped":
		h.folder, h.left = e.failed(), true
	case e.failed():
		h.folder = h.folder && e.Task != first
		h.fail(e.Task, terminal.Line(e.Why), timedOut.MatchString(e.Why))
	}
}

// fail notes a failure. That of a task with no_log has no reason, until the next task gives it.
func (h *host) fail(task, why string, silent bool) {
	if h.failure.Task == "" {
		h.failure.Task, h.took = task, max(time.Since(h.since).Round(time.Second), time.Second)
	}
	if h.failure.Why == "" && silent {
		h.failure.Silent = h.took
	}
	h.failure.Why = cmp.Or(h.failure.Why, why)
}

func (h *host) ended() bool { return h.left || h.failure.Task != "" }

// hosts are those that take part, by name.
type hosts map[string]*host

// note notes an event of a host.
func (all hosts) note(e event, watcher Watcher) {
	if all[e.Host] == nil {
		all[e.Host] = &host{}
		watcher.Began(e.Host)
	}
	h := all[e.Host]
	before := h.ended()
	if h.note(e); h.ended() && !before {
		watcher.Ended(e.Host)
	}
}

// those are the names of the hosts of which something is true.
func (all hosts) those(is func(*host) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return !is(all[name]) })
}

// outcome is what became of them when ansible-playbook has ended, which wrote their files to a folder.
func (all hosts) outcome(results string) Outcome {
	out := Outcome{Files: map[string]string{}, Failed: map[string]Failure{}}
	for name, h := range all {
		file := filepath.Join(results, filepath.Base(name))
		if _, err := os.Stat(file); err == nil {
			out.Files[name] = file
		}
		switch {
		case h.task != "" && h.task != last:
			h.fail(h.task, "it had not answered when the run ended", true)
		case out.Files[name] == "" || h.failure.Task != "":
			h.fail("", "the run ended before it was done", false)
		default:
			continue
		}
		out.Failed[name] = h.failure
	}
	return out
}
