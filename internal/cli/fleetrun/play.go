package fleetrun

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"carbonio-check/fleet"
	"carbonio-check/internal/cli/app"
	"carbonio-check/runner"
)

// cleanupGracePeriod is the extra time that the playbook gets after the run's deadline, to collect results and
// clean up. A node needs at most three more commands, each limited by GRACE_SECONDS in the collection's action plugin.
const cleanupGracePeriod = time.Minute

// RunPlay runs the playbook in workDir, and shows on a terminal which nodes have not finished yet.
func RunPlay(ctx context.Context, env app.Env, play fleet.Play, workDir string) (fleet.Outcome, error) {
	progress, stopProgress := env.StartProgress()
	defer stopProgress()
	if progress != nil {
		progress.Start(play.Nodes)
	}

	onCleanup := func() {
		stopProgress()
		if ctx.Err() != nil {
			// The message explains why Ctrl-C does not end the program at once.
			fmt.Fprintln(env.Stderr, "interrupted: cleaning up on the nodes")
		}
	}

	play.Overtime = cleanupGracePeriod
	outcome, err := play.Run(ctx, workDir, progressWatcher{progress: progress, onCleanup: onCleanup})
	if errors.Is(err, fleet.ErrNoAnsible) {
		err = explainMissingAnsible()
	}
	return outcome, err
}

// A progressWatcher is a fleet.Watcher that passes the events of a playbook to the progress display.
type progressWatcher struct {
	// progress is nil if standard error is not a terminal.
	progress  runner.Progress
	onCleanup func()
}

// Began shows the host as running.
func (w progressWatcher) Began(host string) {
	if w.progress != nil {
		w.progress.Began(host)
	}
}

// Ended counts the host as finished.
func (w progressWatcher) Ended(host string) {
	if w.progress != nil {
		w.progress.Ended(host)
	}
}

// Cleaning ends the progress display when the cleanup of unfinished hosts starts.
func (w progressWatcher) Cleaning() { w.onCleanup() }

// LeftoverNotes returns a note that names the nodes on which the run's directory could not be removed.
// It returns nil if all nodes were cleaned up.
func LeftoverNotes(outcome fleet.Outcome, runID string) []string {
	if len(outcome.Left) == 0 {
		return nil
	}

	return []string{fmt.Sprintf(
		"the directory .carbonio-check-*-%s may be left on %s (in the home directory, /var/lib or /opt), "+
			"but the next run will remove it",
		runID, strings.Join(outcome.Left, ", "))}
}
