package report

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

func fortyProblemsScenario(status checks.Status) scenario {
	fixture := scenario{run: newRun("svc1")}
	for i := range 40 {
		fixture.add(newFinding(status, fmt.Sprintf("a.c%d", i), "x", "::error::a | b, 100 %%\nnext"))
	}
	return fixture
}

// Nagios would read a "|" in a message as performance data, and a second line as details.
func TestNagiosIsOneLineWithOneBar(t *testing.T) {
	output := render(t, WriteNagios, fortyProblemsScenario(checks.Fail).report(Options{}))
	require.Equal(t, 1, strings.Count(output, "|"), output)
	require.Equal(t, 1, strings.Count(output, "\n"), output)
	require.Less(t, len(output), 4096)
}

func TestNagiosCode(t *testing.T) {
	tests := map[string]int{
		"pass":         0,
		"pass warn":    1,
		"warn unknown": 3,
		"unknown fail": 2,
		"skip":         3,
	}

	for statuses, want := range tests {
		fixture := scenario{run: newRun("svc1")}
		for status := range strings.FieldsSeq(statuses) {
			fixture.add(newFinding(checks.Status(status), "a.b", "", "said"))
		}
		require.Equal(t, want, fixture.report(Options{}).NagiosExitCode(), statuses)
	}
}

// Consul keeps only the last 4,096 bytes. A literal \n breaks a line for Checkmk, which then discards all local
// checks of the node.
func TestMonitorsGetWholeLines(t *testing.T) {
	fixture := scenario{run: newRun("svc1")}

	for i := range 40 {
		fixture.add(newFinding(checks.Fail, fmt.Sprintf("a%d.b", i%3), fmt.Sprint(i), "%s",
			strings.Repeat(`é|\n"' `, 1000)))
	}

	fixture.add(newBlocked("c.d", "x", "a1.b", "1"), newFinding(checks.Skip, "e.f", "", "does not apply"))
	nagios := render(t, WriteNagios, fixture.report(Options{}))
	require.Less(t, len(nagios), 4096)
	require.True(t, utf8.ValidString(nagios))
	require.Contains(t, nagios, " | causes=3;;0 ")
	require.Less(t, len(renderNotRun(t, NotRun.WriteNagios, strings.Repeat("x|", 4000))), 4096)

	checkmk := render(t, WriteCheckmk, fixture.report(Options{}))
	checkmk, found := strings.CutPrefix(checkmk, "<<<local:sep(0)>>>\n")
	require.True(t, found)
	require.Equal(t, 6, strings.Count(checkmk, "\n"), "the verdict, and five subjects")

	for line := range strings.Lines(checkmk) {
		require.Regexp(t, `^cached\(1782898202,86400\) ([23] "Carbonio( [a-c]\d?)?"|0 "Carbonio e") - [^|]+\n$`, line)
		require.NotContains(t, line, `\n`)
	}

	require.Contains(t, checkmk, `3 "Carbonio c" - affected by a1.b 1`)
	require.Contains(t, checkmk, `0 "Carbonio e" - does not apply: does not apply`)
}

// GitHub shows ten annotations of each level, and silently drops the rest.
func TestGitHubShowsTen(t *testing.T) {
	for status, command := range map[checks.Status]string{checks.Fail: "::error ", checks.Warn: "::warning "} {
		output := render(t, WriteGitHub, fortyProblemsScenario(status).report(Options{}))
		require.Equal(t, 10, strings.Count("\n"+output, "\n"+command), output)
		require.Contains(t, output, "and 31 more")
		require.Len(t, regexp.MustCompile(`(?m)^(error|warning) in a\.c\d+: `).FindAllString(output, -1), 31, "the log has the rest")
		for line := range strings.Lines(output) {
			require.Regexp(t, `^(::(error|warning|notice) title=|(error|warning) in a\.c\d+: |  \| )`, line, "text from a finding starts a line")
		}
	}
}

// The number of series must not grow with the platform, and a timestamp would make the collector skip the file.
func TestPrometheusIsBounded(t *testing.T) {
	fixture := scenario{run: newRun("svc1", "svc2")}
	for i := range 1000 {
		fixture.add(newFinding(checks.Fail, "network.port", fmt.Sprint(i), `closed "now"`))
	}

	output := render(t, WritePrometheus, fixture.report(Options{}))
	require.Less(t, strings.Count(output, "\n"), 40)

	for line := range strings.Lines(output) {
		if !strings.HasPrefix(line, "#") {
			require.Len(t, strings.Fields(line), 2, line)
		}
	}
}

// A metric for every pair of nodes does not displace the other metrics, and no series appears twice.
func TestPrometheusMeasured(t *testing.T) {
	rtt := &checks.Metric{Name: "network_rtt_seconds", Doc: "The round trip."}
	free := &checks.Metric{Name: "storage_free_bytes", Doc: "The free space."}
	fixture := scenario{run: newRun("svc1")}

	for i := range 1200 {
		fixture.add(newFinding(checks.Pass, "network.ping", fmt.Sprint(i), "responds").WithMeasurement(rtt, 0.001))
	}

	for range 2 {
		fixture.add(newFinding(checks.Pass, "storage.space", `/a"b`, "free").WithMeasurement(free, 1.5e9))
	}

	output := render(t, WritePrometheus, fixture.report(Options{}))
	require.Equal(t, 1,
		strings.Count(output,
			"\ncarbonio_check_storage_free_bytes{target=\"/a\\\"b\",vantage=\"svc1.example.com\"} 1.5e+09\n"),
		output)
	require.Equal(t, 999, strings.Count(output, "\ncarbonio_check_network_rtt_seconds{"))
	require.Contains(t, output, "\ncarbonio_check_omitted_measurements 201\n")
}

// Text from a server can neither become markup nor end a code block.
func TestMarkdownIsText(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.add(newFinding(checks.Fail, "a.b", "x", "<script> *bold* [link](http://x) @all").
		Got("```\n# a heading").
		WithRemedy(remedyAnywhere("echo ````")))

	output := render(t, WriteMarkdown, s.report(Options{}))
	require.Contains(t, output, `\<script\> \*bold\* \[link\](http://x) \@all`)
	require.Contains(t, output, " ```` ``` ````<br>` # a heading `\n")
	require.Contains(t, output, "\n`````\necho ````\n`````\n")
}

func TestGitHubLogHasNoCommand(t *testing.T) {
	text := annotation{"site.command", "a ##[error]b\n  ::error::c\r::error::d"}.logText("error")
	require.Equal(t, "error in site.command: a ## [error]b\n  |   ::error::c ::error::d\n", text)
}
