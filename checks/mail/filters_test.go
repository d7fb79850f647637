package mail

import (
	"context"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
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
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/x/xslices"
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
	plan, err := check.Probes[0].Plan(scope.WithSelectedChecks(func(id string) bool { return id == check.ID }), host)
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
			Zextras: checkstest.FakeCommands(map[string]string{postqueue.Path + " -j": output}),
		}
		assert.Equal(t, []checks.Status{want}, statusesOnMTA(t, queueCheck, host))
	}
}

func TestOnlyFiltersInUseAreProbed(t *testing.T) {
	mainConfig := map[string]string{
		"smtpd_milters": "inet:[::1]:7026, { inet:scan.example.com:11332, default_action=accept }, unix:/run/milter",
	}

	want := []mailFilter{{Address: "[::1]:7026", Milter: true}, {Address: "scan.example.com:11332", Milter: true}}
	got, err := parseFilters(mainConfig, recorded.Output("postconf/without-opendkim"), nil)
	require.NoError(t, err)
	assert.Equal(t, want, got)

	got, err = parseFilters(mainConfig, recorded.Output("postconf/with-opendkim"), nil)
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
				Files: checkstest.FakeFiles(nil),
				Run: func(_ context.Context, _ string, args ...string) (string, error) {
					return "Id=" + args[2] + "\n" + test.unit, nil
				},
				Zextras: checkstest.FakeCommands(map[string]string{
					mainCommand:                    recorded.Output("postconf/filters"),
					masterCommand:                  recorded.Output("postconf/with-opendkim"),
					carbonio.PostconfPath + " -nx": "",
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

func TestFiltersInAccessTablesAreProbed(t *testing.T) {
	host := checks.Host{
		Run: checkstest.FakeCommands(nil),
		Zextras: checkstest.FakeCommands(map[string]string{
			carbonio.PostconfPath + " -x content_filter smtpd_milters non_smtpd_milters": "content_filter = a:[127.0.0.1]:10024\n" +
				"smtpd_milters =\nnon_smtpd_milters =\n",
			carbonio.PostconfPath + " -Px */*/content_filter */*/smtpd_milters": "",
			carbonio.PostconfPath + " -nx": "header_checks = pcre:/headers\n" +
				"own_class = check_client_access static:{FILTER scan:[::1]:10041}, check_recipient_access proxy:lmdb:/recipients\n" +
				"smtpd_sender_restrictions = check_sender_access regexp:/own.re, permit_mynetworks, " +
				"check_sender_access regexp:/tag_as_foreign.re, check_sender_access lmdb:/missing\n",
		}),
		Files: checkstest.FakeFiles(map[string]string{
			"own.re":            "/^/  FILTER smtp-amavis:[127.0.0.1]:10026\n",
			"tag_as_foreign.re": "# /^/ FILTER old:[127.0.0.1]:10099\n/^/  FILTER smtp-amavis:[127.0.0.1]:10204\n",
			"recipients":        "a.example filter scan:[10.0.0.9]:10040\nb.example FILTER smtp:[relay.example.net]:587\nc.example FILTER slow:\n",
			"headers":           "/^X-Scan:/ FILTER scan:localhost:10042\n",
			"unused.re":         "/^/ FILTER scan:[127.0.0.1]:10098\n",
		}),
		Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			return nil, syscall.ECONNREFUSED
		}},
	}

	messagesByAddress := map[string]string{}
	for _, finding := range findingsOnMTA(t, filtersCheck, host) {
		messagesByAddress[strings.TrimSuffix(finding.Target, " on mta1.example.com")] = finding.Message.String()
		if strings.Contains(finding.Target, ":10204") {
			assert.Equal(t, incomingMail.brokenAt("mta1.example.com", "the filter does not respond"), finding.Effects)
		}
	}

	assert.ElementsMatch(t, []string{"127.0.0.1:10024", "127.0.0.1:10204", "127.0.0.1:10026", "10.0.0.9:10040", "[::1]:10041", "localhost:10042"},
		slices.Collect(maps.Keys(messagesByAddress)))
	assert.Contains(t, messagesByAddress["127.0.0.1:10026"], "amavis")
}

func FuzzFilters(f *testing.F) {
	f.Add(recorded.Output("postconf/with-opendkim", "10032", "10030")) // The filter leads back to itself.
	f.Fuzz(func(t *testing.T, text string) {
		filters, _ := parseFilters(map[string]string{"content_filter": text}, text, parseFilterActions(text))
		require.LessOrEqual(t, len(filters), maxFilters)
	})
}
