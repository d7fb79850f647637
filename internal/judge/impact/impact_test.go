package impact_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/judge/impact/impacttest"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// randomPlatform returns the same platform for the same seed, with up to four faults or unusual settings.
func randomPlatform(seed uint64) *impacttest.Platform {
	random := rand.New(rand.NewPCG(seed, 0))
	one := func(role string) string { return role + []string{"1", "2"}[random.IntN(2)] }

	p := impacttest.New()
	changes := []func(){
		func() { p.Stop("carbonio-postfix", one("edge")) },
		func() { p.Stop("carbonio-nginx", one("edge")) },
		func() { p.Stop("carbonio-saslauthd", one("edge")) },
		func() { p.Stop("carbonio-appserver", one("mbox")) },
		func() { p.Stop("carbonio-appserver-db", one("mbox")) },
		func() { p.Stop("carbonio-openldap", one("ldap")) },
		func() { p.Mark(fault.Stopped.OnPort(one("edge"), 389)) },
		func() { p.Block(one("edge"), one("mbox"), 7025, 7072) },
		func() { p.Block(one("mbox"), one("ldap"), 389) },
		func() { p.SetLDAPURL(one("edge"), "ldap://"+one("ldap")) },
		func() { p.SetMX("edge1", "edge2") },
		func() { p.SetAccounts("mbox2", mark.HasNoAccounts) },
	}
	for range random.IntN(5) {
		changes[random.IntN(len(changes))]()
	}
	return p
}

// What the model says would stop without a node is what it says has stopped once that node is off.
func TestForecastComesTrue(t *testing.T) {
	for seed := range uint64(300) {
		for _, node := range platform.NodeNames(impacttest.New().Scope.Topology.Nodes) {
			forecast := randomPlatform(seed).Model().Without(node).Stops()
			outcome := randomPlatform(seed).SwitchOff(node).Model().Without().Stops()

			// A run that has not checked LDAP names it only as the next loss.
			forecast.Clusters = impact.ClusterOutage{}
			require.ElementsMatch(t, outcome.Names(), forecast.Names(), "seed %d without %s", seed, node)
		}
	}
}

func TestLosingANodeMendsNoBrokenService(t *testing.T) {
	brokenServices := func(lost impact.Impact) []string {
		var broken []string
		for _, harm := range lost.Harms {
			if harm.Extent == impact.Everyone && !slices.Contains(broken, harm.Service.Title()) {
				broken = append(broken, harm.Service.Title())
			}
		}
		return broken
	}

	for seed := range uint64(300) {
		model := randomPlatform(seed).Model()
		for _, node := range []string{"ldap1", "ldap2", "mbox1", "mbox2"} {
			require.Subset(t, brokenServices(model.Without(node)), brokenServices(model.Without()), "seed %d without %s", seed, node)
		}
	}
}
