package system

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/machine"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// Every check in the catalogue has a finding on whichever machine runs this test.
func TestThisMachine(t *testing.T) {
	host, err := machine.Local("/", 0)
	require.NoError(t, err)

	system, err := machine.ReadOS(host)
	require.NoError(t, err)

	scope := checks.Scope{Vantages: []checks.Vantage{{Node: "self", Phase: checks.Preinstall, OS: system}}}
	require.Equal(t, []string{"system.release"},
		checksWithoutFindings(checkstest.ObserveAndJudge(t, Module, scope, host)))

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
	require.Equal(t, []string{"system.release"}, checksWithoutFindings(findings),
		"system.release applies only to nodes with Carbonio")

	for _, finding := range findings {
		if finding.Check != osCheck {
			require.NotEqual(t, checks.Pass, finding.Status, "%s: %s", finding.Check.ID, finding.Message)
		}
	}
}

// checksWithoutFindings returns the IDs of the catalogue's checks that have no finding.
func checksWithoutFindings(findings []checks.Finding) []string {
	hasFinding := map[*checks.Check]bool{}
	for _, finding := range findings {
		hasFinding[finding.Check] = true
	}

	var ids []string
	for _, check := range catalogue {
		if !hasFinding[check] {
			ids = append(ids, check.ID)
		}
	}

	return ids
}
