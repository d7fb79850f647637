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
	said "carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/platform"
)

// verdicts are those of one check on an MTA.
func verdicts(t *testing.T, check *checks.Check, host checks.Host) (out []checks.Status) {
	t.Helper()
	scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.21", platform.MTA))
	plan, err := check.Probes[0].Plan(scope, host)
	require.NoError(t, err)
	data, err := plan[0].Observe(t.Context(), host) // checkstest.Observe would not wait for a silent server
	why := checks.ClassifyError(err)
	findings, _ := judge(scope, checks.NewObservations([]checks.Observation{{Kind: plan[0].Kind, Target: plan[0].Target, At: time.Now(), Data: data, Unseen: &why}}))
	for _, f := range findings {
		out = append(out, f.Status)
	}
	return out
}

func TestMaildrop(t *testing.T) {
	for arrival, want := range map[int64]checks.Status{1: checks.Warn, time.Now().Unix(): checks.Pass} {
		listed := said.Says("postqueue/maildrop", "1798107107", strconv.FormatInt(arrival, 10))
		host := checks.Host{Files: checkstest.FakeFiles(nil), Zextras: checkstest.FakeCommands(map[string]string{postqueue + " -j": listed})}
		assert.Equal(t, []checks.Status{want}, verdicts(t, queues, host))
	}
}

func TestLookups(t *testing.T) {
	for words, want := range map[string]checks.Status{
		"":                               checks.Pass,
		said.Says("postmap/query-error"): checks.Fail,
		"postmap: warning: main.cf, line 9: overriding earlier entry":           checks.Pass,
		"postmap: fatal: open /opt/zextras/conf/ldap-vmd.cf: Permission denied": checks.Unknown,
	} {
		host := checks.Host{Zextras: func(context.Context, string, ...string) (string, error) {
			return "", &checks.ExitError{Name: postmap, Code: 1, Stderr: words}
		}}
		assert.Equal(t, []checks.Status{want}, verdicts(t, lookups, host), words)
	}
}

func TestOnlyFiltersInUseAreAsked(t *testing.T) {
	main := map[string]string{"smtpd_milters": "inet:[::1]:7026, { inet:scan.example.com:11332, default_action=accept }, unix:/run/milter"}
	want := []filter{{Address: "[::1]:7026", Milter: true}, {Address: "scan.example.com:11332", Milter: true}}
	got, err := parseFilters(main, said.Says("postconf/without-opendkim"))
	require.NoError(t, err)
	assert.Equal(t, want, got)
	got, err = parseFilters(main, said.Says("postconf/with-opendkim"))
	require.NoError(t, err)
	assert.Equal(t, append(want, filter{Address: "127.0.0.1:10032"}, filter{Address: "localhost:8465", Milter: true}), got)
}

func TestFilters(t *testing.T) {
	hang := func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }
	for name, c := range map[string]struct {
		amavis, opendkim func(net.Conn)
		unit             string
		want             []checks.Status
	}{
		"healthy":    {fakemail.Amavis, fakemail.Milter, "", []checks.Status{checks.Pass, checks.Pass, checks.Pass}},
		"stopped":    {nil, nil, "", []checks.Status{checks.Fail, checks.Fail, checks.Fail}},
		"silent":     {hang, hang, "", []checks.Status{checks.Warn, checks.Warn, checks.Fail}},
		"starting":   {nil, nil, "ActiveState=activating\nSubState=start\n", []checks.Status{checks.Unknown, checks.Unknown, checks.Unknown}},
		"restarting": {fakemail.Amavis, nil, "ActiveState=activating\nSubState=auto-restart\n", []checks.Status{checks.Pass, checks.Pass, checks.Fail}},
	} {
		synctest.Test(t, func(t *testing.T) {
			assert.Equal(t, c.want, verdicts(t, filters, checks.Host{
				Run: func(context.Context, string, ...string) (string, error) { return "Id=a.service\n" + c.unit, nil },
				Zextras: checkstest.FakeCommands(map[string]string{
					carbonio.PostconfPath + " -x content_filter smtpd_milters non_smtpd_milters": said.Says("postconf/filters"),
					carbonio.PostconfPath + " -Px */*/content_filter */*/smtpd_milters":          said.Says("postconf/with-opendkim"),
				}),
				Network: checkstest.FakeNetwork{DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
					talk := c.amavis
					if address == "localhost:8465" {
						talk = c.opendkim
					}
					if talk == nil {
						return nil, syscall.ECONNREFUSED
					}
					ours, theirs := net.Pipe()
					go func() { talk(theirs); theirs.Close() }()
					return ours, nil
				}},
			}), name)
		})
	}
}

func FuzzFilters(f *testing.F) {
	f.Add(said.Says("postconf/with-opendkim", "10032", "10030")) // a loop
	f.Fuzz(func(t *testing.T, text string) {
		found, _ := parseFilters(map[string]string{"content_filter": text}, text)
		require.LessOrEqual(t, len(found), maxFilters)
	})
}
