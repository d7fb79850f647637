package storage

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/model/mark"
)

func TestWarningsOnFreeSpaceStateTheirReserve(t *testing.T) {
	healthy := checkstest.ReadCase(t, Module, "healthy") // /opt has 640 of 800 GB free.
	opt := growth.Filesystem{Node: "mbox1.example.com", Point: "/opt"}
	judgeOpt := func(scope checks.Scope) mark.Set {
		findings, _ := checkstest.RunJudge(Module, scope, healthy.Seen)
		return findings[slices.IndexFunc(findings, func(f checks.Finding) bool {
			return f.Check == freeSpaceCheck && f.Vantage == opt.Node && f.Target == opt.Point
		})].Marks
	}
	assert.Nil(t, judgeOpt(healthy.Scope).Reserve())

	strict := healthy.Scope
	strict.Settings = checks.Settings{spaceFreeSetting.Key: 90.0}
	assert.Equal(t, &mark.Reserve{Bytes: 640e9}, judgeOpt(strict).Reserve())

	history := growth.History{Now: time.Date(2026, 12, 30, 6, 0, 0, 0, time.UTC), Samples: map[growth.Filesystem][]growth.Sample{}}
	for daysAgo := 7; daysAgo > 0; daysAgo-- {
		sample := growth.Sample{At: history.Now.AddDate(0, 0, -daysAgo), FreeBytes: 640e9 + 100e9*float64(daysAgo)}
		history.Samples[opt] = append(history.Samples[opt], sample)
	}
	growing := healthy.Scope
	growth.Input.Set(&growing.Inputs, history)

	marks := judgeOpt(growing)
	assert.Equal(t, &mark.Reserve{Bytes: 640e9, IsRunningOut: true}, marks.Reserve())
	assert.Equal(t, "/opt will be full on 5 Jan", marks.Headline().Problem)
}
