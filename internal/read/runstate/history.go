package runstate

import (
	"context"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// This file reads from the logs what systemd's state does not show.

const (
	// maxRepetitionPeriod is how long a start may repeat an error before it counts as failed. It may be waiting for another
	// service that is starting too.
	maxRepetitionPeriod = time.Minute
	// maxRestartEntries is enough for systemd's messages about all attempts within MaxWait.
	maxRestartEntries = 2000
)

// refusedRequestPattern matches what "echo | netcat" may print if nothing listens. netcat can exit before echo has written.
var refusedRequestPattern = lazyregexp.New(`\becho: (?:I/O error|write error: Broken pipe)$|^Ncat: Connection refused`)

// A History describes the error that a starting unit repeats, or else its latest failures. Observations store it.
type History struct {
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// IsRepeated is set if the lines are an error that the current start repeats.
	IsRepeated bool `json:",omitempty"`
	// StopsStart is set if the start will not get past the repeated error, or if the failed run was active for a moment at most.
	StopsStart bool `json:",omitempty"`
	// LongestUptime is how long the unit has stayed active at most in the latest runs of its restart loop.
	// It is nil if that is unknown.
	LongestUptime *time.Duration `json:"longest_uptime,omitempty"`
	// Failures are the last of the failures after which systemd has retried the unit, from the oldest to the newest.
	Failures []Failure `json:",omitempty"`
	// FirstAttempt is when that series of failures began. It is zero if the journal was not read that far back.
	FirstAttempt time.Time `json:",omitzero"`
	// IsRecovering is set if the program is a database that is repairing its files.
	IsRecovering bool `json:",omitempty"`
	// IsOverdue is set if the unit is the init script's, and has been starting for longer than MaxWait.
	IsOverdue bool `json:",omitempty"`
}

// isOutlivedBy reports whether the unit has been up clearly longer than between its failures. systemd keeps counting the
// restarts if the cause was corrected without a manual restart.
func (h History) isOutlivedBy(unit systemd.UnitDetails) bool {
	return h.LongestUptime != nil && unit.For > 2*(*h.LongestUptime)+Margin
}

// A Failure is the end of a run that has failed.
type Failure struct {
	At time.Time
	// IsSilentPreparation is set if the unit's ExecStartPre has failed without a word. That is how the request to configd
	// ends while nothing listens on its port (carbonio-thirds: the units of nginx, saslauthd and OpenDKIM).
	IsSilentPreparation bool `json:",omitempty"`
}

// Read returns what the local node knows about some programs. It does not read the list of processes, so a program
// that zmcontrol has started counts as stopped.
func Read(ctx context.Context, host checks.Host, wanted ...*programs.Program) (Node, error) {
	node := Node{Histories: map[string]History{}, IsRefusing: map[string]bool{}}
	if err := node.add(ctx, host, append(slices.Clip(wanted), InitScript)); err != nil {
		return node, err
	}

	var needs []*programs.Program
	for _, program := range wanted {
		if hasBeenRetried(node.Unit(program)) {
			needs = xslices.AppendMissing(needs, program.Needs()...)
		}
	}
	if len(needs) == 0 {
		return node, nil
	}

	err := node.add(ctx, host, needs)
	return node, err
}

// add reads the units and the histories of further programs.
func (n *Node) add(ctx context.Context, host checks.Host, wanted []*programs.Program) error {
	units, err := systemd.ShowDetails(ctx, host, xslices.Map(wanted, (*programs.Program).UnitFile)...)
	n.At, n.Units = time.Now(), append(n.Units, units...)

	for _, unit := range xslices.Filter(units, NeedsHistory) {
		n.Histories[programs.ByUnit(unit.Name).Unit], _ = ReadHistory(ctx, host, unit)
	}
	if IsInitScriptOverdue(ctx, host, units) {
		n.Histories[InitScript.Unit] = History{IsOverdue: true}
	}
	if slices.Contains(wanted, programs.MariaDB) && IsMariaDBRecovering(ctx, host) {
		n.Histories[programs.MariaDB.Unit] = History{IsRecovering: true}
	}
	return err
}

// NeedsHistory reports whether the state of a unit may depend on its logs.
func NeedsHistory(unit systemd.UnitDetails) bool {
	return unit.Name != programs.InitScriptUnit && (hasBeenRetried(unit) || unit.Active == "activating")
}

// ReadHistory returns the history of a unit, and whether it shows any failure. If ctx ends meanwhile, it returns none,
// because half a history can make the ordinary retries of a boot look like crashes.
func ReadHistory(ctx context.Context, host checks.Host, unit systemd.UnitDetails) (History, bool) {
	history, hasFailed := readHistory(ctx, host, unit)
	if ctx.Err() != nil {
		return History{}, false
	}
	return history, hasFailed
}

func readHistory(ctx context.Context, host checks.Host, unit systemd.UnitDetails) (History, bool) {
	source := errorlines.SourceOf(programs.ByUnit(unit.Name))

	var history History
	if unit.Active == "activating" && !AwaitsRestart(unit.Unit) {
		lines, duration := errorlines.Repeated(ctx, host, source)
		_, isFinal := FindStartError(source.Unit, lines)
		history = History{ErrorLines: lines, IsRepeated: len(lines) > 0, StopsStart: isFinal || duration >= maxRepetitionPeriod}
		if unit.Restarts == 0 {
			return history, history.IsRepeated // Whoever has started the unit may have corrected its last failure.
		}
	}

	last := errorlines.LastEndedRun(ctx, host, source.Unit)
	last.Entries = xslices.Filter(last.Entries, func(entry journal.Entry) bool { return !refusedRequestPattern.MatchString(entry.Message()) })
	if last.HasFailed && !history.IsRepeated {
		history.ErrorLines = errorlines.OfRun(ctx, host, source, last)
		history.StopsStart = !last.Began.IsZero() && last.Uptime() <= Margin
	}
	if hasBeenRetried(unit) {
		history.readRetries(ctx, host, unit, xslices.All(last.Entries, journal.Entry.IsFromSystemd))
	}
	return history, last.HasFailed || history.IsRepeated || len(history.Failures) > 0
}

// readRetries sets Failures, FirstAttempt and LongestUptime. isSilent tells that the last failed run has logged nothing.
func (h *History) readRetries(ctx context.Context, host checks.Host, unit systemd.UnitDetails, isSilent bool) {
	// A service that has started at last may log so much that a query for all messages would miss the earlier runs.
	query := journal.Query{
		Unit:       programs.ByUnit(unit.Name).Unit,
		Matches:    []string{"_PID=1"},
		Period:     errorlines.SinceBoot(host),
		MaxEntries: maxRestartEntries,
	}
	excerpt, _ := journal.Read(ctx, host, query)

	ended := xslices.Filter(excerpt.Runs(), func(run journal.Run) bool { return !run.Began.IsZero() && !run.Ended.IsZero() })
	series := lastSeries(ended)
	if len(series) == 0 {
		return
	}
	switch first := series[0]; {
	case first.Uptime() >= SteadyUptime:
		h.FirstAttempt = first.Ended.UTC()
	case len(series) < len(ended), !excerpt.IsCut:
		h.FirstAttempt = first.Began.UTC()
	}

	var preparations journal.Excerpt
	if isSilent {
		query.Matches = append(query.Matches, "COMMAND=ExecStartPre")
		preparations, _ = journal.Read(ctx, host, query)
	}

	var longest time.Duration
	for _, run := range series[max(0, len(series)-LoopThreshold):] {
		endsRun := func(entry journal.Entry) bool { return entry.At.Equal(run.Ended) }
		h.Failures = append(h.Failures, Failure{run.Ended.UTC(), run.Ready.IsZero() && slices.ContainsFunc(preparations.Entries, endsRun)})
		if run.Uptime() < SteadyUptime { // A longer run was no part of a loop.
			longest = max(longest, run.Uptime())
		}
	}
	h.LongestUptime = &longest
}

// lastSeries returns the runs since the unit was last started by hand, or since the one that was last steady.
func lastSeries(ended []journal.Run) []journal.Run {
	for i, run := range slices.Backward(ended) {
		switch {
		case i < len(ended)-1 && !run.IsRetried:
			return ended[i+1:]
		case run.Uptime() >= SteadyUptime:
			return ended[i:]
		}
	}
	return ended
}
