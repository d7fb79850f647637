package fleetrun

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"carbonio-check/fleet"
	"carbonio-check/internal/cli/app"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// cleanupGracePeriod is the extra time that the playbook gets after the run's deadline, to collect results and
// clean up. A node needs at most three more commands, each limited by GRACE_SECONDS in the collection's action plugin.
const cleanupGracePeriod = time.Minute

// RunPlay runs the playbook in workDir, and shows on a terminal how far the nodes have come.
func RunPlay(ctx context.Context, env app.Env, play fleet.Play, workDir string) (fleet.Outcome, error) {
	screen, isLive := env.LiveTerminal()
	progress := report.NewProgress(io.Discard, 0)
	if isLive {
		progress = report.NewProgress(screen, terminal.DetectWidth(screen))
	}
	defer progress.Stop()

	onCleanup := func() {
		progress.Stop()
		if ctx.Err() != nil {
			// The message explains why Ctrl-C does not end the program at once.
			fmt.Fprintln(env.Stderr, "interrupted: cleaning up on the nodes")
		}
	}

	play.Overtime = cleanupGracePeriod
	outcome, err := play.Run(ctx, workDir, newProgressWatcher(progress, play.Nodes, onCleanup))
	if errors.Is(err, fleet.ErrNoAnsible) {
		err = explainMissingAnsible()
	}
	return outcome, err
}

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
