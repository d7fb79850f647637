package cli

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/screen"
	"carbonio-check/history"
	"carbonio-check/runner"
)

// TestSlowAMonthOfNights follows thirty nightly runs with --changes on fifteen nodes: new, fixed and returning
// problems, and a waiver that ends on the 20th. On all other nights nothing is printed.
func TestSlowAMonthOfNights(t *testing.T) {
	suite := assembleSuite(t)
	healthy := demotest.ObserveOnce(t, suite, demo.InstalledWithZooKeeper)
	from := map[string][]runner.Node{}
	for _, single := range demo.SingleFaults() {
		switch name := single.Findings[0]; name {
		case "storage.space /", "mail.antivirus mta2.example.com", "backup.module mbox1.example.com":
			from[name] = demotest.ObserveOnce(t, suite, single.Options).Nodes
		}
	}

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(`policy: {resolver_time: 1m, ping_rtt: 1m, clock_warn: 3s}
loadbalancer: {proxy: mail.example.com, mta: mail.example.com}
waivers:
  - {check: backup.module, accept: fail, reason: the new release is installed on the 20th, until: 2026-07-20}
`), 0o600))
	entryPattern := regexp.MustCompile(`^(?: | \d\.) [✗!?✓] `)
	reported := map[int][]string{}
	for night := 1; night <= 30; night++ {
		var faults []string
		if night >= 3 && night < 14 {
			faults = append(faults, "storage.space /")
		}

		if night >= 8 && night <= 16 && night%2 == 0 {
			faults = append(faults, "mail.antivirus mta2.example.com")
		}
		if night < 26 {
			faults = append(faults, "backup.module mbox1.example.com")
		}

		var file bytes.Buffer
		for _, n := range healthy.Nodes {
			for _, name := range faults {
				if i := slices.IndexFunc(from[name], func(faulty runner.Node) bool { return faulty.Name() == n.Name() }); i >= 0 {
					n = from[name][i]
				}
			}

			n.Run.Started = time.Date(2026, 7, night, 3, 0, 0, 0, time.UTC)
			require.NoError(t, runner.WriteObservations(&file, n))
		}
		require.NoError(t, os.WriteFile(filepath.Join(dir, "seen"), file.Bytes(), 0o600))
		judge := exec.Command("carbonio-check", "judge", "seen", "--changes", "--state", "state", "-c", "config.yaml")
		judge.Dir, judge.Env = dir, append(os.Environ(), "COLUMNS=100")
		out, err := judge.Output()
		var failed *exec.ExitError
		if err != nil {
			require.ErrorAs(t, err, &failed)
			require.Equal(t, 1, failed.ExitCode(), "%s", failed.Stderr)
		}

		section := ""
		changes, _, _ := strings.Cut(string(out), " incoming mail  ")
		lines := slices.Collect(strings.Lines(changes))
		for i, line := range lines[:max(len(lines)-1, 0)] {
			if entryPattern.MatchString(line) {
				reported[night] = append(reported[night], section+" "+screen.Check(strings.Join(lines[i:], "")))
			} else if line[0] != ' ' && line != "\n" {
				section = strings.TrimSpace(line)
			}
		}
	}

	require.Equal(t, map[int][]string{
		3:  {"NEW: WARNINGS storage.space"},
		7:  {"NEW: WARNINGS backup.module"}, // The waiver ends soon.
		8:  {"NEW: PROBLEMS mail.antivirus"},
		9:  {"FIXED mail.antivirus"},
		10: {"NEW: PROBLEMS mail.antivirus", "STILL: WARNINGS storage.space"},
		11: {"FIXED mail.antivirus"},
		12: {"NEW: PROBLEMS mail.antivirus"},
		13: {"FIXED mail.antivirus"},
		14: {"NEW: PROBLEMS mail.antivirus", "STILL: WARNINGS backup.module", "FIXED storage.space"},
		15: {"FIXED mail.antivirus"},
		16: {"NEW: PROBLEMS mail.antivirus"},
		17: {"FIXED mail.antivirus"},
		21: {"NEW: PROBLEMS backup.module"},                            // The waiver has expired.
		26: {"CHANGED: WARNINGS backup.module", "FIXED backup.module"}, // The waiver is no longer needed.
	}, reported)
}

// BenchmarkAYearOfNights measures commands on a state of 400 runs of 70 nodes. The targets are one second for a
// comparison or an age check, five seconds for the charts, and 150 MB of memory.
func BenchmarkAYearOfNights(b *testing.B) {
	dir, program := b.TempDir(), buildBinary(b)
	for name, text := range map[string]string{"hostname": "mbox00.example.com\n", "os-release": "ID=ubuntu\nVERSION_ID=\"24.04\"\n", "hosts": "127.0.0.1 localhost\n"} {
		require.NoError(b, os.MkdirAll(filepath.Join(dir, "root/etc"), 0o755))
		require.NoError(b, os.WriteFile(filepath.Join(dir, "root/etc", name), []byte(text), 0o644))
	}

	store, err := history.Open(filepath.Join(dir, "state"))
	require.NoError(b, err)
	for night := range 400 {
		require.NoError(b, store.Save(newNightlyRun(time.Now().AddDate(0, 0, night-400), 70)))
	}

	store.Close()
	for _, args := range []string{
		"history --max-age 48h", "history", "history --verbose",
		"hosts --root root --phase preinstall --changes", "hosts --root root --phase preinstall --changes -o html=report.html",
	} {
		b.Run(args, func(b *testing.B) {
			for b.Loop() {
				cmd := exec.Command(program, append(strings.Fields(args), "--state", "state")...)
				cmd.Dir = dir
				out, err := cmd.CombinedOutput()
				require.Contains(b, []int{0, 1, 3}, exitCode(err), "%s", out)
				b.ReportMetric(float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1e3, "MB-process")
				b.ReportMetric(cmd.ProcessState.UserTime().Seconds(), "s-CPU")
			}
		})
	}
}

// newNightlyRun returns a stored run of the given number of nodes, each of which has pinged all others.
func newNightlyRun(at time.Time, nodes int) history.Run {
	run := history.Run{Schema: history.Schema, Started: at, Told: at, Verdict: runner.VerdictNotReady}
	for i := range nodes {
		run.Nodes = append(run.Nodes, fmt.Sprintf("mbox%02d.example.com", i))
	}

	for _, node := range run.Nodes {
		for _, other := range run.Nodes {
			run.Measured = append(run.Measured,
				history.Measurement{Metric: "network_rtt_seconds", Target: other, Vantage: node, Value: rand.Float64() / 1e3},
				history.Measurement{Metric: "network_loss_ratio", Target: other, Vantage: node})
		}

		run.Problems = append(run.Problems, history.Problem{
			Since:    at,
			Reported: at,
			Past:     "xxxxxxxxxx",
			Check:    "storage.space",
			Target:   "/opt",
			Vantage:  node,
			Status:   checks.Warn,
			Message:  "/opt is running out of space",
		})
	}

	return run
}
