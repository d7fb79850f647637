package system

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/machine"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

func TestTimeouts(t *testing.T) {
	for _, l := range Module.Probes() {
		plan, err := l.Plan(checkstest.Scope(checkstest.Node("mbox1.example.com", "")), checks.Host{})
		require.NoError(t, err)
		want := time.Duration(0)
		if l.Name() == "repositories" { // dnf is slow to start.
			want = 20 * time.Second
		}
		require.Equal(t, want, plan[0].Timeout, l.Name())
	}
}

// Every check in the catalogue has a finding on whichever machine runs this test.
func TestThisMachine(t *testing.T) {
	host, err := machine.Local("/", 0)
	require.NoError(t, err)
	os, err := machine.ReadOS(host)
	require.NoError(t, err)
	scope := checks.Scope{Vantages: []checks.Vantage{{Node: "self", Phase: checks.Preinstall, OS: os}}}
	require.Equal(t, []string{"system.release"}, checksWithoutFindings(checkstest.ObserveAndJudge(t, Module, scope, host)))
	scope.Vantages[0].Phase = checks.Health
	require.Empty(t, checksWithoutFindings(checkstest.ObserveAndJudge(t, Module, scope, host)))
}

// With --root on an empty directory, no check may pass on data that the directory does not have.
func TestForeignRoot(t *testing.T) {
	host, err := machine.Local(t.TempDir(), 0)
	require.NoError(t, err)
	rhel := checks.OS{ID: "rhel", Version: "9.4"}
	scope := checks.Scope{Vantages: []checks.Vantage{{Node: "mbox1.example.com", Phase: checks.Preinstall, OS: rhel}}}
	findings := checkstest.ObserveAndJudge(t, Module, scope, host)
	require.Equal(t, []string{"system.release"}, checksWithoutFindings(findings), "it is for nodes with Carbonio")

	for _, f := range findings {
		if f.Check != osCheck {
			require.NotEqual(t, checks.Pass, f.Status, "%s: %s", f.Check.ID, f.Message)
		}
	}
}

// checksWithoutFindings returns the IDs of the catalogue's checks that have no finding.
func checksWithoutFindings(findings []checks.Finding) []string {
	spoken := map[*checks.Check]bool{}
	for _, f := range findings {
		spoken[f.Check] = true
	}

	var out []string
	for _, c := range catalogue {
		if !spoken[c] {
			out = append(out, c.ID)
		}
	}

	return out
}
