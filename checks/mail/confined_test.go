package mail

import (
	"context"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/confine"
)

func TestALookupThatIsLeftOutShowsNoBrokenResolver(t *testing.T) {
	host := confine.Network(checks.Host{Machine: checkstest.FakeMachine{}}, checks.Scope{})
	assert.False(t, failsToResolveMailProvider(t.Context(), host.Network))
}

func TestAClosedStoreOfAdvancedIsNoAlarmWithoutItsVolumes(t *testing.T) {
	host := confine.Commands(checks.Host{
		Files:   fstest.MapFS{"usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar": {}},
		Zextras: func(context.Context, string, ...string) (string, error) { return "-" + storeDir + "\x00", nil },
	})

	data, err := observeStore(t.Context(), host, targetWithoutParams{})
	assert.Zero(t, data)
	assert.ErrorIs(t, err, confine.ErrLeftOut)
}
