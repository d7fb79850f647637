package packages

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/read/releasesig"
	"carbonio-check/internal/x/xtime"
)

func TestAptDownloadEndsEarlyOnlyIfItsPeerIsSilent(t *testing.T) {
	const never, downloadTime = time.Hour, 17 * time.Second
	type delays map[string]time.Duration

	for name, test := range map[string]struct {
		proxy string
		// delays holds the response times by name or address. The key "" stands for all other names.
		delays    delays
		wantFault DownloadFault
		wantTime  time.Duration
	}{
		"slow download":             {wantTime: downloadTime},
		"slow resolver":             {delays: delays{"": 4 * time.Second}, wantTime: downloadTime},
		"slow zone":                 {delays: delays{"mirror": 12 * time.Second}, wantTime: downloadTime},
		"slow to connect":           {delays: delays{"mirror:443": 7 * time.Second}, wantTime: downloadTime},
		"name in the hosts file":    {delays: delays{"": never, "mirror": 0}, wantTime: downloadTime},
		"only the proxy is reached": {proxy: "http://proxy:3128", delays: delays{"": never, "proxy": 0, "mirror:443": never}, wantTime: downloadTime},
		"silent resolvers":          {delays: delays{"": never}, wantFault: FaultTimeout, wantTime: 5500 * time.Millisecond},
		"silent server":             {delays: delays{"mirror:443": never}, wantFault: FaultUnreachable, wantTime: 8500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				host := checks.Host{
					Files: checkstest.FakeFiles(nil),
					Run: func(ctx context.Context, _ string, _ ...string) (string, error) {
						xtime.Sleep(ctx, downloadTime)
						return "", ctx.Err()
					},
					Network: checkstest.FakeNetwork{
						LookupFunc: func(ctx context.Context, name string) ([]netip.Addr, error) {
							delay, isListed := test.delays[name]
							if !isListed {
								delay = test.delays[""]
							}
							xtime.Sleep(ctx, delay)
							return nil, ctx.Err()
						},
						DialFunc: func(ctx context.Context, _, address string) (net.Conn, error) {
							if !xtime.Sleep(ctx, test.delays[address]) {
								return nil, ctx.Err()
							}
							return nil, syscall.ECONNREFUSED
						},
					},
				}
				source := aptSource{repositoryURL: "https://mirror/", releaseURL: "https://mirror/InRelease"}
				verify := func(context.Context, releasesig.AptRelease) *releasesig.Result { return nil }
				ctx := silence.WithPatience(t.Context(), 5*time.Second)

				started := time.Now()
				download := aptDownloader{host: host}.downloadRelease(ctx, "0", source, aptSettings{"https_proxy": test.proxy}, verify)

				assert.Equal(t, test.wantFault, download.Fault)
				assert.Equal(t, test.wantTime, time.Since(started))
			})
		})
	}
}
