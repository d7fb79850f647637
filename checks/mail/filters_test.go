package mail

import (
	"context"
	"io"
	"net"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/checkstest"
	recorded "carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// statusesOnMTA runs the first probe of a check on an MTA, and returns the status of each finding.
func statusesOnMTA(t *testing.T, check *checks.Check, host checks.Host) []checks.Status {
	t.Helper()
	return xslices.Map(findingsOnMTA(t, check, host), func(finding checks.Finding) checks.Status { return finding.Status })
}

// findingOnMTA is like findingsOnMTA for a check that has one finding.
func findingOnMTA(t *testing.T, check *checks.Check, host checks.Host) checks.Finding {
	t.Helper()
	findings := findingsOnMTA(t, check, host)
	require.Len(t, findings, 1)
	return findings[0]
}

// findingsOnMTA runs the first probe of a check on an MTA, and returns the findings.
func findingsOnMTA(t *testing.T, check *checks.Check, host checks.Host) []checks.Finding {
	t.Helper()

	scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.21", platform.ComponentMTA),
		checkstest.Node("mbox1.example.com", "10.0.0.11", platform.ComponentMailstore))
	plan, err := check.Probes[0].Plan(scope, host)
	require.NoError(t, err)

	// The probe is run directly, because checkstest.Observe would not wait for a silent server.
	data, err := plan[0].Observe(t.Context(), host)
	probeErr := checks.ClassifyError(err)

	observation := checks.Observation{
		Kind:   plan[0].Kind,
		Target: plan[0].Target,
		At:     time.Now(),
		Data:   data,
		Unseen: &probeErr,
	}

	findings, _ := judge(scope, checks.NewObservations([]checks.Observation{observation}))
	return findings
}

func TestMaildrop(t *testing.T) {
	for arrival, want := range map[int64]checks.Status{1: checks.Warn, time.Now().Unix(): checks.Pass} {
		output := recorded.Output("postqueue/maildrop", "1798107107", strconv.FormatInt(arrival, 10))
		host := checks.Host{
			Files:   checkstest.FakeFiles(nil),
			Zextras: checkstest.FakeCommands(map[string]string{postqueuePath + " -j": output}),
		}
		assert.Equal(t, []checks.Status{want}, statusesOnMTA(t, queueCheck, host))
	}
}

func TestLookups(t *testing.T) {
	tests := map[string]checks.Status{
		"":                                     checks.Pass,
		recorded.Output("postmap/query-error"): checks.Fail,
		"postmap: warning: main.cf, line 9: overriding earlier entry":           checks.Pass,
		"postmap: fatal: open /opt/zextras/conf/ldap-vmd.cf: Permission denied": checks.Unknown,
	}

	for stderr, want := range tests {
		host := checks.Host{Zextras: func(context.Context, string, ...string) (string, error) {
			return "", &checks.ExitError{Name: postmapPath, Code: 1, Stderr: stderr}
		}}
		assert.Equal(t, []checks.Status{want}, statusesOnMTA(t, ldapLookupsCheck, host), stderr)
	}
}

func TestOnlyFiltersInUseAreProbed(t *testing.T) {
	mainConfig := map[string]string{
		"smtpd_milters": "inet:[::1]:7026, { inet:scan.example.com:11332, default_action=accept }, unix:/run/milter",
	}

	want := []mailFilter{{Address: "[::1]:7026", Milter: true}, {Address: "scan.example.com:11332", Milter: true}}
	got, err := parseFilters(mainConfig, recorded.Output("postconf/without-opendkim"))
	require.NoError(t, err)
	assert.Equal(t, want, got)

	got, err = parseFilters(mainConfig, recorded.Output("postconf/with-opendkim"))
	require.NoError(t, err)
	assert.Equal(t,
		append(want, mailFilter{Address: "127.0.0.1:10032"}, mailFilter{Address: "localhost:8465", Milter: true}), got)
}

func TestFilters(t *testing.T) {
	mainCommand := carbonio.PostconfPath + " -x content_filter smtpd_milters non_smtpd_milters"
	masterCommand := carbonio.PostconfPath + " -Px */*/content_filter */*/smtpd_milters"
	hang := func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

	tests := map[string]struct {
		amavis, opendkim func(net.Conn)
		unit             string
		want             []checks.Status
	}{
		"healthy": {
			amavis:   fakemail.ServeAmavis,
			opendkim: fakemail.ServeMilter,
			want:     []checks.Status{checks.Pass, checks.Pass, checks.Pass},
		},
		"stopped": {want: []checks.Status{checks.Fail, checks.Fail, checks.Fail}},
		"silent":  {amavis: hang, opendkim: hang, want: []checks.Status{checks.Warn, checks.Warn, checks.Fail}},
		"starting": {
			unit: "ActiveState=activating\nSubState=start\n",
			want: []checks.Status{checks.Unknown, checks.Unknown, checks.Unknown},
		},
		"restarting": {
			amavis: fakemail.ServeAmavis,
			unit:   "ActiveState=activating\nSubState=auto-restart\n",
			want:   []checks.Status{checks.Pass, checks.Pass, checks.Fail},
		},
	}

	for name, test := range tests {
		synctest.Test(t, func(t *testing.T) {
			assert.Equal(t, test.want, statusesOnMTA(t, filtersCheck, checks.Host{
				Run: func(context.Context, string, ...string) (string, error) {
					return "Id=a.service\n" + test.unit, nil
				},
				Zextras: checkstest.FakeCommands(map[string]string{
					mainCommand:   recorded.Output("postconf/filters"),
					masterCommand: recorded.Output("postconf/with-opendkim"),
				}),
				Network: checkstest.FakeNetwork{DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
					serve := test.amavis
					if address == "localhost:8465" {
						serve = test.opendkim
					}

					if serve == nil {
						return nil, syscall.ECONNREFUSED
					}

					client, server := net.Pipe()
					go func() {
						serve(server)
						server.Close()
					}()

					return client, nil
				}},
			}), name)
		})
	}
}

func FuzzFilters(f *testing.F) {
	f.Add(recorded.Output("postconf/with-opendkim", "10032", "10030")) // The filter leads back to itself.
	f.Fuzz(func(t *testing.T, text string) {
		filters, _ := parseFilters(map[string]string{"content_filter": text}, text)
		require.LessOrEqual(t, len(filters), maxFilters)
	})
}
