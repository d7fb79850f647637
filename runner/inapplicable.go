package runner

import (
	"context"
	"slices"

	"carbonio-check/checks"
)

// Inapplicable says which of the selected checks a run would skip, and why. It asks the judges of
// a run that stops before it probes anything: only whether this is a control node is looked at.
// A check that must look before it can tell is not among them.
func Inapplicable(ctx context.Context, suite checks.Suite, sel Selection, scope checks.Scope, host checks.Host, opts Options) (map[*checks.Check]string, error) {
	plan, self := NewPlan(ctx, suite, sel, scope, host, opts.withDefaults().Timeout), scope.Self().Node
	made := Plan{failed: plan.failed}
	for _, l := range plan.looks {
		if slices.Contains(anywhere, l.subject) && l.here() && l.Target.Node == "" {
			made.looks = append(made.looks, l)
			continue
		}
		made.failed = append(made.failed, checks.Observation{
			Subject: l.subject, Kind: l.Kind, Target: l.Target, Vantage: self, Unseen: &checks.ProbeError{Code: checks.CodeInterrupted},
		})
	}
	record, err := Merge([]Node{{Asked: sel, Scope: scope, Planned: plan.Planned(), Observations: Observe(ctx, made, host, self, opts)}})
	if err != nil {
		return nil, err
	}
	record.Scope.Settings = scope.Settings
	outcomes := map[*checks.Check]outcome{}
	for _, f := range Judge(suite, record).Findings {
		outcomes[f.Check] = outcomes[f.Check].with(&f)
	}
	reasons := map[*checks.Check]string{}
	for c, o := range outcomes {
		if concluded(c) { // from what was not probed
			reasons[c] = notApplicable(c, sel, scope, scope.Self())
		} else if !o.looked && !o.unseen {
			reasons[c] = o.reason
		}
	}
	return reasons, nil
}
