package observe

// This file decides when a run uses the test account.

import (
	"context"
	"errors"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/tripstate"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/runner"
)

var errNoTestAccount = errors.New(`--mail-flow needs the setting "mailbox" in the configuration file; see "carbonio-check test-account --help"`)

// NewRoundTrips returns the state that keeps the test accounts' limits for a run of the named checks. A person who has just
// repaired something needs a new answer, and asks for it with --mail-flow, or by naming the check or its subject on a terminal.
func NewRoundTrips(env app.Env, opts Options, stateDir string, names []string) *tripstate.State {
	selection, _ := runner.Select(env.Suite, names) // The run itself reports a wrong name.
	isNamed := !selection.IsAll() && selection.IsRequested(checkid.AccessRoundTrip)

	isAskedFor := isNamed && (output.IsTerminal(env.Stdout) || output.IsTerminal(env.Stderr))
	if opts.FleetRequest != nil {
		isAskedFor = opts.FleetRequest.TestsAccountNow // Ansible may give any command a terminal.
	}
	return tripstate.New(stateDir, isAskedFor || opts.hasMailFlow(), env.Warn)
}

func (o Options) hasMailFlow() bool {
	return testaccount.MailFlow.Value(checks.Scope{Settings: o.FlagSettings})
}

// AddMailFlow returns the names of the checks to run, with that of the round trip if --mail-flow asks for it.
func (o Options) AddMailFlow(names []string) []string {
	if !o.hasMailFlow() || len(names) == 0 {
		return names
	}
	return xslices.AppendMissing(slices.Clip(names), checkid.AccessRoundTrip)
}

// listOutageLogins returns the round trip's check if a run of "outages" makes its logins.
func (o Options) listOutageLogins(scope checks.Scope) []string {
	if mailbox := testaccount.Setting.Value(scope); o.IsScheduled && mailbox.RoundTrip && mailbox.OutageLogins {
		return []string{checkid.AccessRoundTrip}
	}
	return nil
}

// ReviewRefusals judges the observations of a run that makes no report, if a test account was refused. A fault of the platform
// would otherwise pause the logins for as long as a wrong password does.
func (o *Observer) ReviewRefusals(ctx context.Context, node runner.Node) {
	if !o.opts.RoundTrips.HasRefusals() {
		return
	}
	if record, err := mergedRunForNode(records.Merger{}, node); err == nil {
		reviewRefusals(ctx, o.opts.RoundTrips, runner.Judge(o.env.Suite, record))
	}
}

// reviewRefusals is [tripstate.State.Review] for a judgement.
func reviewRefusals(ctx context.Context, trips *tripstate.State, judgement runner.Judgement) (mayRetry bool) {
	return trips.HasRefusals() && trips.Review(ctx, report.New(report.RunInfo{}, nil, judgement, report.Options{}))
}
