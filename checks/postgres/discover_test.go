package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestNoLoginForANodeThatOnlyPatroniNames(t *testing.T) {
	member := checkstest.Node("svc2.example.com", "10.0.0.2", platform.ComponentDatabase)
	member.ListedIn = []platform.DiscoverySource{platform.DiscoveredInPatroni}
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.1"), member)
	loginSetting.Set(scope.Settings, platform.Login{User: "carbonio_adm", Password: platform.SecretRef{Env: "PASSWORD"}})

	// The host has no network, so an attempt to connect would panic.
	host := checks.Host{
		Machine: checkstest.FakeMachine{},
		Secret:  func(platform.SecretRef) (string, error) { return "hunter2", nil },
	}
	targets, err := loginTargets(scope, host)
	require.NoError(t, err)
	require.Len(t, targets, 1)

	_, err = observeLogin(t.Context(), host, targets[0])
	require.ErrorContains(t, err, "the login was not sent")
}
