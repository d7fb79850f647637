package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/runner"
)

// betweenLooks is how long to wait before looking again at what failed.
const betweenLooks = 10 * time.Second

// again looks at what failed once more, so many times: what only happened to be away while we
// looked is no failure, and noted.
func (f *flags) again(ctx context.Context, watcher io.Writer, node runner.Node, look func(runner.Selection) runner.Node) (runner.Record, error) {
	record, err := f.record(node)
	if f.retry == 0 && f.wait == 0 || err != nil {
		return record, err
	}
	first := runner.Judge(f.suite, record)
	last := first
	for try := 0; f.retry == 0 || try < f.retry; try++ {
		failing, pause := last.Failing(), f.pause
		if f.wait > 0 {
			pause = min(pause, f.wait-time.Since(node.Run.Started))
		}
		if failing == nil || f.wait > 0 && pause <= 0 {
			break
		}
		fmt.Fprintf(watcher, "retrying in %v: %s\n", pause.Round(time.Second), strings.Join(failing, ", "))
		if !wait(ctx, pause) {
			break
		}
		later := look(node.Asked.Again(failing))
		if ctx.Err() != nil { // it saw less than the look before
			break
		}
		node.Retried(later)
		if record, err = f.record(node); err != nil {
			return record, err
		}
		last = runner.Judge(f.suite, record)
	}
	record.Run.Took, record.Run.Interrupted = time.Since(node.Run.Started), errors.Is(ctx.Err(), context.Canceled)
	record.Notes = append(record.Notes, passedLater(first.Findings, last.Findings)...)
	return record, nil
}

// wait says whether the time passed before the run was over.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// passedLater names what failed at first and is right now, with what was seen then.
func passedLater(first, last []checks.Finding) []string {
	type key struct {
		check           *checks.Check
		target, vantage string
	}
	wrong := map[key]bool{}
	for _, f := range last {
		wrong[key{f.Check, f.Target, f.Vantage}] = f.Status != checks.Pass
	}
	var out []string
	for _, f := range first {
		if f.Status == checks.Fail && !wrong[key{f.Check, f.Target, f.Vantage}] {
			out = append(out, fmt.Sprintf("%s failed, then passed: %s", f.Check.ID, f.Message))
		}
	}
	return out
}
