package runner

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/probe/confine"
)

func TestAProblemSurvivesAnIgnoredRefusal(t *testing.T) {
	host := confine.Commands(checks.Host{Zextras: func(context.Context, string, ...string) (string, error) { return "", nil }})
	probe := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
		_, _ = host.Zextras(ctx, "zmcontrol", "status")
		return 1, nil
	})
	judged, unjudged := newCheck("m.judged", probe), newCheck("m.unjudged", probe)

	judge := func(_ checks.Scope, observations checks.Observations) []checks.Finding {
		var findings []checks.Finding
		for result := range probe.Results(observations) {
			findings = append(findings, judged.Pass(result, "pass", "m"), judged.Warn(result, "warn", "m"), judged.Fail(result, "fail", "m"))
		}
		return findings
	}

	statuses := map[string]checks.Status{}
	observations := observeAll(t.Context(), t, probe, Options{})
	for _, finding := range judgeModule(t, newModule(judge, judged, unjudged), testScope, observations...) {
		statuses[finding.Target] = finding.Status
		assert.Equal(t, finding.Status == checks.Skip, finding.Marks.Has(mark.SawNothing), finding.Target)
	}
	assert.Equal(t, map[string]checks.Status{"pass": checks.Skip, "warn": checks.Warn, "fail": checks.Fail, "": checks.Skip}, statuses)
}
