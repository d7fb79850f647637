package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
)

func TestNewsHeadline(t *testing.T) {
	ours := &checks.Check{ID: "mesh.agent", Headline: checks.Headline{Problem: "it fails", Repair: "it works"}}
	mesh := &checks.Module{Name: "mesh", Topic: "Consul"}
	foreign := &checks.Check{ID: "kernel.swap"}
	odd := &checks.Check{ID: "<b>.swap", Headline: checks.Headline{Problem: "ask @all", Repair: "it works"}}

	finding := func(check *checks.Check, status checks.Status) checks.Finding {
		return checks.Finding{Check: check, Status: status}
	}
	starting := headline.Mark(finding(ours, checks.Unknown), "it is starting", "it runs")

	tests := []struct {
		finding         checks.Finding
		module          *checks.Module
		problem, repair string
	}{
		{finding(ours, checks.Fail), mesh, "it fails", "it works"},
		{finding(ours, checks.Unknown), mesh, "cannot check Consul", "can check Consul again"},
		{starting, mesh, "it is starting", "it runs"},
		{finding(foreign, checks.Warn), nil, "kernel.swap reports a problem", "kernel.swap passes again"},
		{finding(foreign, checks.Unknown), nil, "cannot check kernel", "can check kernel again"},
		{finding(odd, checks.Fail), nil, "a check reports a problem", "the check passes again"},
		{finding(odd, checks.Unknown), nil, "a check has no result", "the check has a result again"},
	}

	for _, test := range tests {
		assert.Equal(t, checks.Headline{Problem: test.problem, Repair: test.repair}, newResult(test.finding, test.module).newsHeadline())
	}
}
