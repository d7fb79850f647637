package report

import (
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// BenchmarkRender draws reports of 10,000 and 100,000 findings. The time for each finding should be the same.
func BenchmarkRender(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		fixture := scenario{run: newRun("svc1")}
		for i := range n {
			status := []checks.Status{
				checks.Pass, checks.Pass, checks.Pass, checks.Fail, checks.Warn, checks.Unknown,
			}[i%6]
			target := fmt.Sprintf("mbox%d.example.com:%d/tcp", i/10, 8000+i%10)
			fixture.add(newFinding(status, fmt.Sprintf("network.port%d", i%10), target, "%s does not answer", target).
				Got("no response within 1 s").Want("open").WithRemedy(remedyAnywhere("nft list ruleset    # on " + target)))
		}

		report := fixture.report(Options{})
		for _, test := range []struct {
			name   string
			render func(io.Writer, Report) error
		}{
			{"json", WriteJSON},
			{"junit", WriteJUnit},
			{"html", WriteHTML},
			{"tty", terminalWriter(terminal.Terminal{Color: true})},
		} {
			b.Run(fmt.Sprintf("%s/%d", test.name, n), func(b *testing.B) {
				perFinding(b, n, func() { require.NoError(b, test.render(io.Discard, report)) })
			})
		}

		b.Run(fmt.Sprintf("new/%d", n), func(b *testing.B) { perFinding(b, n, func() { fixture.report(Options{}) }) })
	}
}

func perFinding(b *testing.B, n int, f func()) {
	b.ReportAllocs()
	for b.Loop() {
		f()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(n), "ns/finding")
}
