package checks_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

func TestOverloadIsFoundAtAnyDepthOfTheData(t *testing.T) {
	type part struct{ Err *checks.ProbeError }
	type data struct {
		part
		ByPort  map[string][]part
		Text    string
		Scratch part `json:"-"`
	}

	overloaded := part{&checks.ProbeError{Code: checks.CodeOverloaded}}
	timedOut := part{&checks.ProbeError{Code: checks.CodeTimeout}}

	tests := map[string]struct {
		data data
		want bool
	}{
		"no error":           {data{}, false},
		"another error":      {data{part: timedOut}, false},
		"in embedded struct": {data{part: overloaded}, true},
		"in map of slices":   {data{ByPort: map[string][]part{"25": {timedOut, overloaded}}}, true},
		"quoted by a server": {data{Text: `{"code":"starved"}`}, false},
		"not recorded":       {data{Scratch: overloaded}, false},
	}

	for name, test := range tests {
		probe := checks.NewLocalProbe("test", func(context.Context, checks.Host) (data, error) { return test.data, nil })
		plan, err := probe.Plan(checks.Scope{}, checks.Host{})
		require.NoError(t, err)

		output, err := plan[0].Run(t.Context(), checks.Host{})
		require.NoError(t, err)
		assert.Equal(t, test.want, output.Overloaded, name)
	}
}

func TestOnlyLateTimersMakeAFindingTooBusy(t *testing.T) {
	for probeError, want := range map[checks.ProbeError]bool{
		{Words: "in any words", TimersWereLate: true}: true,
		{Words: "delayed by 2s"}:                      true,
		{Words: "its own timers were 2s late"}:        true,
		{Words: "too many open files"}:                false,
	} {
		probeError.Code = checks.CodeOverloaded
		finding := portCheck.Unknown(checks.Inferred("a"), "a", "%s", probeError)
		assert.Equal(t, want, finding.Marks.Has(mark.TooBusy), probeError.Words)
	}
}
