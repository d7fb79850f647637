package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

func TestAFixIsPrintedOnce(t *testing.T) {
	run := func(node, command string) checks.Remedy { return checks.Remedy{{Node: node, Run: command}} }
	edit := func(name string) checks.Remedy {
		return checks.Remedy{}.DoOn("a", fix.SetHostname{Name: name})
	}
	stop, start, reload, repair := run("a", "stop"), run("a", "start"), run("a", "reload"), run("a", "repair")
	type entry = []checks.Remedy

	for name, test := range map[string]struct {
		entries []entry
		want    string // the last entry's fix
	}{
		"the same fix":               {[]entry{{stop.Then(start)}, {stop.Then(start)}}, "See the fix for number 1 above."},
		"a part of a fix":            {[]entry{{stop.Then(start)}, {start}}, "See the fix for number 1 above."},
		"more than a fix":            {[]entry{{start}, {start.Then(repair)}}, "After the fix for number 1 above, do the following. repair"},
		"two fixes":                  {[]entry{{edit("x")}, {edit("y")}, {edit("y"), edit("x")}}, "See the fixes for numbers 1 and 2 above."},
		"another node":               {[]entry{{start}, {run("b", "start")}}, "start"},
		"a common first step":        {[]entry{{stop.Then(start)}, {stop.Then(repair, start)}}, "stop repair start"},
		"a reload after a change":    {[]entry{{reload}, {repair.Then(reload)}}, "repair reload"},
		"a reload after a remedy":    {[]entry{{reload}, {repair, reload}}, "repair reload"},
		"a reload above its edit":    {[]entry{{reload}, {edit("x")}, {edit("x"), reload}}, "After the fix for number 2 above, do the following. reload"},
		"a remedy that was left out": {[]entry{{stop, start, repair}, {repair}}, "repair"},
	} {
		d := newDescriber(reportOnNodes(nil, []string{"a", "b"}))

		var printed printedFixes
		var blocks []fixtext.Block
		for i, remedies := range test.entries {
			blocks, _ = printed.arrangeOnce(d, i+1, remedies, 2)
		}

		texts := xslices.Map(blocks, func(block fixtext.Block) string { return block.Prose + " " + strings.Join(block.Lines, " ") })
		assert.Equal(t, test.want, screen.Unwrap(strings.Join(texts, " ")), name)
	}
}

func TestOnlyFormatsForReadingShareAFix(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	for i := range 3 {
		remedy := checks.Fixf("Wait.").Inspect("uptime")
		s.add(newFinding(checks.Warn, fmt.Sprint("a.b", i), "", "%s", strings.Repeat("x", i+1)).WithRemedy(remedy))
	}
	r := s.report(Options{})

	var alert strings.Builder
	require.NoError(t, WriteChanges(&alert, r, time.Time{}, Compare(nil, r), terminal.Terminal{}))

	assert.Equal(t, 1, strings.Count(detailsOf(renderOnScreen(t, s)), "uptime"))
	assert.Equal(t, 1, strings.Count(render(t, WriteMarkdown, r), "uptime"))
	assert.Equal(t, 3, strings.Count(detailsOf(alert.String()), "uptime"))
}

func TestNoEntryRefersToTheFixOfAShortWarning(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.run.FailingMethods = []preinstall.FailingMethod{{Method: preinstall.Manual, Checks: []string{"a.c"}}}
	s.add(newFinding(checks.Fail, "a.a", "", "it is broken"))
	s.add(newFinding(checks.Warn, "a.b", "", "it is slow").WithRemedy(adviceRemedy("Add it.")))
	s.add(newFinding(checks.Warn, "a.c", "", "it is missing").WithRemedy(adviceRemedy("Add it.")))

	assert.Regexp(t, `(?s)it is slow.*it is missing.*Add it\.`, renderOnScreen(t, s))
}
