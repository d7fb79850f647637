package directory

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { checkstest.Main(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// judgeObservation returns the findings for the data and the error of a single probe.
func judgeObservation[Ask, Seen any](t *testing.T, scope checks.Scope, probe *checks.Probe[Ask, Seen], target checks.Target[Ask], seen any, err error) []checks.Finding {
	t.Helper()
	findings, clusters := judgeDirectory(scope, singleObservation(t, probe.Kind, target, seen, err))
	checkstest.RequireValidFindings(t, Module, findings, clusters)
	return findings
}

func singleObservation[Ask any](t *testing.T, kind string, target checks.Target[Ask], seen any, err error) checks.Observations {
	t.Helper()
	o := checks.Observation{Subject: Module.Name, Kind: kind, Vantage: firstMaster, At: time.Now()}
	o.Target = checks.Target[json.RawMessage]{Name: target.Name, Node: target.Node, Ask: mustMarshal(t, target.Ask)}
	if seen != nil {
		o.Data = mustMarshal(t, seen)
	}
	if err != nil {
		why := checks.ClassifyError(err)
		o.Unseen = &why
	}
	return checks.NewObservations([]checks.Observation{o})
}

func mustMarshal(t *testing.T, v any) json.RawMessage {
	t.Helper()
	text, err := json.Marshal(v)
	require.NoError(t, err)
	return text
}

// stateWithInventory returns the state of a directory whose inventory has exactly these servers.
func stateWithInventory(t *testing.T, members ...*serverState) directoryState {
	t.Helper()
	for s := range serversProbe.Results(singleObservation(t, serversProbe.Kind, checks.Target[serversParams]{Name: directoryTarget}, directorySnapshot{Members: members}, nil)) {
		return newDirectoryState(checks.Scope{Topology: platform.Topology{Inventory: &platform.Inventory{}}}, s)
	}
	return directoryState{}
}

func TestTargets(t *testing.T) {
	l := newTestPlatform(t)
	require.Equal(t, []ldapServer{{Name: firstMaster, Address: netip.MustParseAddr("10.0.0.1")}, {Name: secondMaster, Address: netip.MustParseAddr("10.0.0.2")}}, l.target(t).Ask.Servers)
	require.True(t, l.target(t).Ask.HasLocalLogin)
	tools, err := replicationToolsTargets(l.scope, l.host)
	require.NoError(t, err)
	require.Equal(t, []checks.Target[checks.NoParams]{{Name: firstMaster, Node: firstMaster}}, tools)

	canaries, err := canaryTargets(l.scope, l.host)
	require.NoError(t, err)
	require.Empty(t, canaries, "it writes only when asked to")
	canarySetting.Set(l.scope.Settings, true)
	canaries, err = canaryTargets(l.scope, l.host)
	require.NoError(t, err)
	require.Len(t, canaries, 1)

	l.scope.Topology.Nodes = append([]platform.Node{checkstest.Node("r.example.com", "10.0.0.3", platform.ComponentDirectoryReplica)}, l.scope.Topology.Nodes...)
	l.scope.Vantages[0].Node = "mbox1.example.com"
	require.False(t, l.target(t).Ask.HasLocalLogin, "no JVM is started there")
	require.True(t, l.target(t).Ask.Servers[2].Replica, "the masters come first")
	tools, err = replicationToolsTargets(l.scope, l.host)
	require.NoError(t, err)
	require.Empty(t, tools)

	l.scope.Topology.Nodes = nil
	none, err := serversTargets(l.scope, l.host)
	require.NoError(t, err)
	require.Empty(t, none)
}

func TestSettings(t *testing.T) {
	require.NoError(t, loginSetting.Check(platform.Login{}))
	require.NoError(t, loginSetting.Check(platform.Login{User: rootDN, Password: platform.SecretRef{Env: "X"}}))
	require.Error(t, loginSetting.Check(platform.Login{User: rootDN}))
	require.Error(t, loginSetting.Check(platform.Login{Password: platform.SecretRef{Env: "X"}}))
}

func TestHealthyServersPass(t *testing.T) {
	l := newTestPlatform(t)
	l.serve(t, 0, l.healthyServer(t, 0, nil))
	l.serve(t, 1, l.healthyServer(t, 1, nil))
	seen, findings := l.observeAndJudge(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Equal(t, 1, seen.Rounds, "what agrees is read once")
	require.Equal(t, rootDN, seen.Members[0].User)
	require.Equal(t, syncAgreement{"100", "ldap://" + secondMaster + ":389/", "critical"}, seen.Members[0].Config.Agreements[0])
	require.Len(t, renderFindingsOf(findings, csnCheck), 2)
	require.Len(t, renderFindingsOf(findings, failureToleranceCheck), 1)
}

// A server that is briefly behind is read again, and passes once it has caught up.
func TestCatchesUp(t *testing.T) {
	l := newTestPlatform(t)
	ahead, behind := l.healthyServer(t, 0, nil), l.healthyServer(t, 1, nil)
	ahead.csns = func(int) []string { return []string{laterCSN2, csn1} }
	behind.csns = func(asked int) []string {
		if asked < 4 { // Each reading queries the CSNs twice.
			return []string{csn1, csn2}
		}
		return []string{csn1, laterCSN2}
	}

	l.serve(t, 0, ahead)
	l.serve(t, 1, behind)
	seen, findings := l.observeAndJudge(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Equal(t, 3, seen.Rounds)
}

func TestStaysBehind(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	ahead, behind := l.healthyServer(t, 0, nil), l.healthyServer(t, 1, nil)
	ahead.csns = func(int) []string { return []string{laterCSN2, csn1} }
	l.serve(t, 0, ahead)
	l.serve(t, 1, behind)
	_, findings := l.observeAndJudge(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{"csn " + secondMaster: checks.Fail}, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Contains(t, checkstest.RenderFindings(findings), "to "+firstMaster+": -3.100s for server ID 2")
}

// A broken link and missing entries are found even when the CSNs agree, as they do on an idle directory.
func TestLinkDownAndEntriesLost(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	poor := l.healthyServer(t, 0, nil)
	poor.links = map[string]string{"ldap://10.0.0.2:389/": ""}
	poor.entries = "93"
	l.serve(t, 0, poor)
	l.serve(t, 1, l.healthyServer(t, 1, nil))
	_, findings := l.observeAndJudge(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{"monitor " + firstMaster: checks.Fail, "entries " + directoryTarget: checks.Fail}, problemStatuses(findings), checkstest.RenderFindings(findings))
}

// Without StartTLS the probe still reads the CSNs, but sends no password.
func TestNoStartTLS(t *testing.T) {
	l := newTestPlatform(t)
	open := l.healthyServer(t, 0, nil)
	open.tls = nil
	l.serve(t, 0, open)
	l.serve(t, 1, l.healthyServer(t, 1, nil))
	seen, findings := l.observeAndJudge(t, generousTimeout)
	require.Equal(t, checks.Fail, problemStatuses(findings)["reachable "+firstMaster])
	require.Empty(t, seen.Members[0].User)
	require.Empty(t, open.bound, "nobody logged in")
	require.Len(t, seen.Members[0].Last.CSNs, 2)
}

func TestCertificates(t *testing.T) {
	now, other := time.Now(), newTestCA(t)

	for name, c := range map[string]struct {
		make func(l *testPlatform) *fakeServer
		want checks.Status
	}{
		"expired": {func(l *testPlatform) *fakeServer {
			return l.serverWithCertificate(t, l.ca, now.AddDate(0, -2, 0), now.AddDate(0, -1, 0), firstMaster, firstMaster)
		}, checks.Fail},
		"early": {func(l *testPlatform) *fakeServer {
			return l.serverWithCertificate(t, l.ca, now.AddDate(0, 1, 0), now.AddDate(0, 2, 0), firstMaster, firstMaster)
		}, checks.Fail},
		"wrong name": {func(l *testPlatform) *fakeServer {
			return l.serverWithCertificate(t, l.ca, now.AddDate(0, -1, 0), now.AddDate(0, 1, 0), secondMaster, secondMaster)
		}, checks.Warn},
		"stranger": {func(l *testPlatform) *fakeServer {
			return l.serverWithCertificate(t, other, now.AddDate(0, -1, 0), now.AddDate(0, 1, 0), firstMaster, firstMaster)
		}, checks.Warn},
		"common name": {func(l *testPlatform) *fakeServer {
			return l.serverWithCertificate(t, l.ca, now.AddDate(0, -1, 0), now.AddDate(0, 1, 0), firstMaster)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			f := c.make(l)
			l.serve(t, 0, f)
			l.serve(t, 1, l.healthyServer(t, 1, nil))
			seen, findings := l.observeAndJudge(t, generousTimeout)
			require.Equal(t, c.want, problemStatuses(findings)["reachable "+firstMaster], checkstest.RenderFindings(findings))
			require.Equal(t, c.want == "", seen.Members[0].User == rootDN, "the password goes to who proves who it is")
			require.Equal(t, c.want == "", len(f.bound) > 0)
		})
	}
}

func (l *testPlatform) serverWithCertificate(t *testing.T, ca testCA, from, until time.Time, common string, names ...string) *fakeServer {
	t.Helper()
	f := l.healthyServer(t, 0, nil)
	f.tls = ca.issue(t, from, until, common, names...)
	return f
}

// Without a known CA, a certificate causes no warning, but the server receives no password either.
func TestNoAuthorityKnown(t *testing.T) {
	l := newTestPlatform(t)
	l.host.Files = checkstest.FakeFiles(nil)
	l.serve(t, 0, l.healthyServer(t, 0, nil))
	l.serve(t, 1, l.healthyServer(t, 1, nil))
	seen, findings := l.observeAndJudge(t, generousTimeout)
	require.Empty(t, seen.Members[0].User)
	require.Empty(t, problemStatuses(findings)["reachable "+firstMaster], checkstest.RenderFindings(findings))
	require.Equal(t, checks.Unknown, problemStatuses(findings)["serverid "+firstMaster])
}

func TestLogins(t *testing.T) {
	local := func(config string) func(l *testPlatform) {
		return func(l *testPlatform) {
			l.host.Files = checkstest.FakeFiles(map[string]string{"opt/zextras/conf/ca/ca.pem": l.ca.pem, "opt/zextras/conf/localconfig.xml": config})
		}
	}

	for name, c := range map[string]struct {
		change func(l *testPlatform)
		user   string
		why    string
	}{
		"of the configuration": {func(l *testPlatform) {
			loginSetting.Set(l.scope.Settings, platform.Login{User: rootDN, Password: platform.SecretRef{Env: "X"}})
			l.host.Secret = func(platform.SecretRef) (string, error) { return rootPassword, nil }
		}, rootDN, ""},
		"that cannot be fetched": {func(l *testPlatform) {
			loginSetting.Set(l.scope.Settings, platform.Login{User: rootDN, Password: platform.SecretRef{Env: "X"}})
			l.host.Secret = func(platform.SecretRef) (string, error) { return "", errors.New("X is not set") }
		}, "", "the password of cn=config: X is not set"},
		"of the master first": {local(localConfig("ldap_root_password", "old", "ldap_master_root_password", rootPassword)), rootDN, ""},
		"that is wrong":       {local(localConfig("ldap_root_password", "wr0ng")), "", "login as cn=config failed"},
		"that is not there":   {local(localConfig("ldap_port", "389")), "", "the local configuration has no ldap_root_password"},
		"of a broken file":    {local(localConfig("ldap_root_password", "wr0ng<")), "", "cannot be read"},
		"nowhere":             {func(l *testPlatform) { l.scope.Vantages[0].Node = "mbox1.example.com" }, "", "no login is known"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			c.change(l)
			l.serve(t, 0, l.healthyServer(t, 0, nil))
			l.serve(t, 1, l.healthyServer(t, 1, nil))
			seen, findings := l.observeAndJudge(t, generousTimeout)
			require.Equal(t, c.user, seen.Members[0].User, seen.Members[0].LoginError.Words)
			require.Contains(t, seen.Members[0].LoginError.Words, c.why)
			require.NotContains(t, seen.Members[0].LoginError.Words, "wr0ng")
			require.Contains(t, renderFindingsOf(findings, csnCheck)[0], "pass", "anybody may see the changes")
		})
	}
}

// These are the BER encodings of the responses to a StartTLS request.
const (
	startTLSAccepted = "\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x00\x04\x00\x04\x00"
	startTLSRefused  = "\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x02\x04\x00\x04\x00"
)

// A misbehaving server uses at most half of the probe's time, and the other server is still judged.
func TestHostile(t *testing.T) {
	const timeout = 4 * time.Second
	silence := func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

	for name, c := range map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"accepts, and says nothing":     {silence, "accepts connections but does not respond"},
		"falls silent in the handshake": {func(c net.Conn) { replyOnce(c, startTLSAccepted); silence(c) }, "accepts connections but does not respond"},
		"hangs up":                      {func(net.Conn) {}, "closes them without a response"},
		"hangs up in the handshake":     {func(c net.Conn) { replyOnce(c, startTLSAccepted) }, "closes them without a response\n  seen: TLS handshake: "},
		"claims two gigabytes":          {func(c net.Conn) { flood(c, []byte{0x30, 0x84, 0x7f, 0xff, 0xff, 0xff}, make([]byte, 4096)) }, "does not speak LDAP correctly"},
		"never ends a string":           {func(c net.Conn) { flood(c, []byte{0x30, 0x80, 0x04, 0x83, 0x0f, 0xff, 0xff}, make([]byte, 4096)) }, "does not speak LDAP correctly"},
		"nests without end":             {func(c net.Conn) { flood(c, nil, []byte(strings.Repeat("\x30\x80", 2048))) }, "nesting depth 32 exceeds maximum 32"},
		"answers what nobody asked":     {func(c net.Conn) { flood(c, nil, unsolicitedResponse()) }, "is for another request"},
		"speaks something else":         {func(c net.Conn) { flood(c, []byte("220 smtp.example.com ESMTP\r\n"), []byte("500 what\r\n")) }, "does not speak LDAP correctly"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newTestPlatform(t)
			l.listenAddresses["10.0.0.1:389"] = checkstest.Serve(t, c.serve)
			l.serve(t, 1, l.healthyServer(t, 1, nil))
			seen, findings := l.observeBeforeDeadline(t, timeout)
			require.Equal(t, checks.Fail, problemStatuses(findings)["reachable "+firstMaster], checkstest.RenderFindings(findings))
			require.Contains(t, checkstest.RenderFindings(findings), c.want)
			require.NotNil(t, seen.Members[1].Last)
			require.Equal(t, checks.Fail, problemStatuses(findings)["tolerance "+directoryTarget])
		})
	}
}

// The probe stops reading from a server that sends data without end, and reports that as the reason.
func TestFlood(t *testing.T) {
	l := newTestPlatform(t)
	var sent atomic.Int64
	l.listenAddresses["10.0.0.1:389"] = checkstest.Serve(t, func(c net.Conn) {
		replyOnce(c, startTLSRefused)
		sent.Store(int64(flood(c, nil, unsolicitedResponse())))
	})
	l.serve(t, 1, l.healthyServer(t, 1, nil))
	_, findings := l.observeBeforeDeadline(t, generousTimeout)
	require.Contains(t, checkstest.RenderFindings(findings), "seen: "+errTooMuchData.Error())
	const underWay = 32 << 20 // The socket buffers of both ends hold at most this much.
	require.Eventually(t, func() bool { return sent.Load() > 0 }, 10*time.Second, time.Millisecond)
	require.Less(t, sent.Load(), int64(maxConnectionBytes+underWay))
}

// observeBeforeDeadline calls observeAndJudge and requires it to return before the timeout.
func (l *testPlatform) observeBeforeDeadline(t *testing.T, timeout time.Duration) (directorySnapshot, []checks.Finding) {
	t.Helper()
	began := time.Now()
	seen, findings := l.observeAndJudge(t, timeout)
	require.Less(t, time.Since(began), timeout)
	return seen, findings
}

// unsolicitedResponse returns a response of 64 KiB to message ID 77, which the probe never uses.
func unsolicitedResponse() []byte {
	return append([]byte{0x30, 0x83, 0x01, 0x00, 0x0e, 0x02, 0x01, 77, 0x65, 0x83, 0x01, 0x00, 0x06, 0x0a, 0x01, 0x00, 0x04, 0x82, 0xff, 0xff}, strings.Repeat("x", 0xffff)...)
}

// replyOnce waits for one request and sends the response.
func replyOnce(c net.Conn, response string) {
	_, _ = c.Read(make([]byte, 1024))
	_, _ = io.WriteString(c, response)
}

// A server is not blamed if it has no address, or if the probing node runs out of file descriptors.
func TestUnprobedServerIsUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		change func(l *testPlatform)
		want   string
	}{
		"no address":     {func(l *testPlatform) { l.scope.Topology.Nodes[0].Address = netip.Addr{} }, "has no address"},
		"no descriptors": {func(l *testPlatform) { l.dialError = &net.OpError{Op: "dial", Err: syscall.EMFILE} }, "too busy: dial: too many open files"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			c.change(l)
			l.serve(t, 1, l.healthyServer(t, 1, nil))
			seen, findings := l.observeAndJudge(t, generousTimeout)
			require.NotEmpty(t, seen.Members[0].LDAP.ProbeError)
			require.Contains(t, renderFindingsOf(findings, reachableCheck)[0], c.want)
			require.Equal(t, map[string]checks.Status{
				"reachable " + firstMaster: checks.Unknown, "tolerance " + directoryTarget: checks.Unknown, "entries " + directoryTarget: checks.Unknown,
				"serverid " + firstMaster: checks.Unknown, "agreements " + firstMaster: checks.Unknown, "csn " + firstMaster: checks.Unknown, "monitor " + firstMaster: checks.Unknown,
				"serverid " + secondMaster: checks.Unknown, "csn " + secondMaster: checks.Unknown,
				"space " + firstMaster: checks.Unknown, "writable " + firstMaster: checks.Unknown,
			}, problemStatuses(findings), checkstest.RenderFindings(findings))
		})
	}
}

// Waiting for an unresponsive server does not end the other sessions, so a lagging server is still read again.
func TestSilentBesideOneThatCatchesUp(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	l.scope.Topology.Nodes = append(l.scope.Topology.Nodes, checkstest.Node("ldap3.example.com", "10.0.0.3", platform.ComponentDirectory))
	ahead, behind := l.healthyServer(t, 0, nil), l.healthyServer(t, 1, nil)
	ahead.csns = func(int) []string { return []string{laterCSN2, csn1} }
	behind.csns = func(asked int) []string {
		if asked == 0 {
			return []string{csn1, csn2}
		}
		return []string{csn1, laterCSN2}
	}

	l.serve(t, 0, ahead)
	l.serve(t, 1, behind)
	l.listenAddresses["10.0.0.3:389"] = checkstest.Serve(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
	checkstest.RetryIfOverloaded(t, maxSchedulingDelay, func(a *checkstest.Attempt) {
		began := time.Now()
		seen, findings := l.observeAndJudge(t, 4*time.Second)
		require.Less(a, time.Since(began), 4*time.Second)
		require.NotNil(a, seen.Members[1].Last)
		require.Contains(a, seen.Members[1].Last.CSNs, laterCSN2)
		require.Equal(a, checks.Unknown, problemStatuses(findings)["csn "+secondMaster], "the third may have more")
	})
}

// Port 636 is optional, but a listener on it must speak TLS.
func TestLDAPS(t *testing.T) {
	for name, c := range map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"nobody":   {nil, "636: refuses connections"},
		"not TLS":  {func(c net.Conn) { _, _ = io.WriteString(c, "220 hello\r\n") }, "does not speak TLS there"},
		"hangs up": {func(net.Conn) {}, "does not speak TLS there"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			l.serve(t, 0, l.healthyServer(t, 0, nil))
			l.serve(t, 1, l.healthyServer(t, 1, nil))
			if c.serve != nil {
				l.listenAddresses["10.0.0.1:636"] = checkstest.Serve(t, c.serve)
			}
			_, findings := l.observeAndJudge(t, generousTimeout)
			require.Contains(t, checkstest.RenderFindings(findings), c.want)
		})
	}
}

// An interrupt ends the wait for a server at once.
func TestInterruptedWhileSilent(t *testing.T) {
	l := newTestPlatform(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	l.listenAddresses["10.0.0.1:389"] = checkstest.Serve(t, func(c net.Conn) {
		_, _ = c.Read(make([]byte, 1024))
		cancel()
		_, _ = io.Copy(io.Discard, c)
	})
	began := time.Now()
	_, err := observeServers(ctx, l.host, l.target(t))
	require.ErrorIs(t, err, context.Canceled)
	require.Less(t, time.Since(began), 20*time.Second)
}

// flood sends first, and then repeats again until a write fails. It returns the number of bytes sent.
func flood(c net.Conn, first, again []byte) (sent int) {
	n, err := c.Write(first)
	for sent = n; err == nil; sent += n {
		n, err = c.Write(again)
	}
	return sent
}

// A server that completes the TLS handshake but answers no search counts as not responding.
func TestMute(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	mute := l.healthyServer(t, 0, nil)
	mute.mute = true
	l.serve(t, 0, mute)
	l.serve(t, 1, l.healthyServer(t, 1, nil))
	_, findings := l.observeBeforeDeadline(t, 4*time.Second)
	require.Contains(t, renderFindingsOf(findings, reachableCheck)[0], "does not respond")
	require.Equal(t, checks.Unknown, problemStatuses(findings)["csn "+firstMaster])
}

// If no server responds, the probe must take long enough for the runner to retry it on an overloaded machine.
func TestMuteForLongEnough(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	for i := range 2 {
		mute := l.healthyServer(t, i, nil)
		mute.mute = true
		l.serve(t, i, mute)
	}

	target := l.target(t)
	target.Ask.HasLocalLogin = false // The probe then has no login to wait for.
	const whole = 2 * time.Second
	ctx, cancel := context.WithTimeout(t.Context(), whole)
	defer cancel()
	began := time.Now()
	_, err := observeServers(ctx, l.host, target)
	require.NoError(t, err)
	require.GreaterOrEqual(t, time.Since(began), whole*2/5)
}

// An interrupted probe returns an error, so that no server is blamed.
func TestInterrupted(t *testing.T) {
	l := newTestPlatform(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := observeServers(ctx, l.host, l.target(t))
	require.ErrorIs(t, err, context.Canceled)
}

func (l *testPlatform) runCanary(t *testing.T, timeout time.Duration) []checks.Finding {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	seen, err := observeCanary(ctx, l.host, l.target(t))
	require.NoError(t, err)
	return judgeObservation(t, l.scope, canaryProbe, l.target(t), seen, nil)
}

func TestCanary(t *testing.T) {
	l, shared := newTestPlatform(t), &entryStore{entries: map[string]bool{}}
	l.serve(t, 0, l.healthyServer(t, 0, shared))
	l.serve(t, 1, l.healthyServer(t, 1, shared))
	findings := l.runCanary(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Len(t, renderFindingsOf(findings, canaryCheck), 2)
	require.Empty(t, shared.entries, "nothing is left")
	require.Equal(t, 2, shared.deleted)
}

// A canary entry that is not replicated is still deleted.
func TestCanaryDoesNotArrive(t *testing.T) {
	t.Parallel()
	checkstest.RetryIfOverloaded(t, maxSchedulingDelay, func(a *checkstest.Attempt) {
		l, here, there := newTestPlatform(t), &entryStore{entries: map[string]bool{}}, &entryStore{entries: map[string]bool{}}
		l.serve(t, 0, l.healthyServer(t, 0, here))
		l.serve(t, 1, l.healthyServer(t, 1, there))
		findings := l.runCanary(t, 5*time.Second)
		require.Equal(a, map[string]checks.Status{"canary " + firstMaster: checks.Fail, "canary " + secondMaster: checks.Fail}, problemStatuses(findings))
		require.Empty(a, here.entries)
		require.Empty(a, there.entries)
	})
}

// maxSchedulingDelay is how long a short probe may wait for a CPU before its test is retried.
const maxSchedulingDelay = 200 * time.Millisecond

// An interrupted canary probe yields unknown findings and leaves no entry behind.
func TestCanaryInterrupted(t *testing.T) {
	l, here, there := newTestPlatform(t), &entryStore{entries: map[string]bool{}}, &entryStore{entries: map[string]bool{}}
	l.serve(t, 0, l.healthyServer(t, 0, here))
	l.serve(t, 1, l.healthyServer(t, 1, there))
	ctx, cancel := context.WithTimeout(t.Context(), canaryProbe.Timeout)
	defer cancel()
	here.onAdd = cancel
	seen, err := observeCanary(ctx, l.host, l.target(t))
	require.ErrorIs(t, err, context.Canceled)
	require.Empty(t, here.entries)
	require.Empty(t, there.entries)
	require.Positive(t, here.deleted)

	for target, status := range problemStatuses(judgeObservation(t, l.scope, canaryProbe, l.target(t), seen, err)) {
		require.Equal(t, checks.Unknown, status, target)
	}
}

// A canary entry that cannot be deleted is a failure, with the command that deletes it.
func TestCanaryStays(t *testing.T) {
	l, shared := newTestPlatform(t), &entryStore{entries: map[string]bool{}, refusesDeletes: true}
	l.serve(t, 0, l.healthyServer(t, 0, shared))
	l.serve(t, 1, l.healthyServer(t, 1, shared))
	findings := l.runCanary(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{"canary " + firstMaster: checks.Fail, "canary " + secondMaster: checks.Fail}, problemStatuses(findings))
	for dn := range shared.entries {
		require.Contains(t, checkstest.RenderFindings(findings), "-W '"+dn+"'")
	}
}

// If the master that wrote the canary entry cannot delete it, another master does.
func TestCanaryRemovedElsewhere(t *testing.T) {
	l, shared := newTestPlatform(t), &entryStore{entries: map[string]bool{}}
	stubborn := l.healthyServer(t, 0, shared)
	stubborn.refusesDeletes = true
	l.serve(t, 0, stubborn)
	l.serve(t, 1, l.healthyServer(t, 1, shared))
	findings := l.runCanary(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Empty(t, shared.entries)
}

func TestCanaryAlone(t *testing.T) {
	l, shared := newTestPlatform(t), &entryStore{entries: map[string]bool{}}
	l.scope.Topology.Nodes = l.scope.Topology.Nodes[:1]
	l.serve(t, 0, l.healthyServer(t, 0, shared))
	findings := l.runCanary(t, generousTimeout)
	require.Contains(t, renderFindingsOf(findings, canaryCheck)[0], "skip "+firstMaster)
	require.Empty(t, shared.entries)
}

// A server that cannot be queried makes the canary check unknown, not failed.
func TestCanaryNotEverybodyAsked(t *testing.T) {
	l, shared := newTestPlatform(t), &entryStore{entries: map[string]bool{}}
	l.serve(t, 0, l.healthyServer(t, 0, shared))
	findings := l.runCanary(t, generousTimeout)
	require.Contains(t, renderFindingsOf(findings, canaryCheck)[0], "unknown "+firstMaster+": could not check whether the change made on "+firstMaster+" arrived on "+secondMaster+": the server refuses connections")
	require.Contains(t, renderFindingsOf(findings, canaryCheck)[1], "unknown "+secondMaster+": nothing was written")
}

func TestCanaryWithoutLogin(t *testing.T) {
	l, shared := newTestPlatform(t), &entryStore{entries: map[string]bool{}}
	l.host.Files = checkstest.FakeFiles(nil)
	l.serve(t, 0, l.healthyServer(t, 0, shared))
	l.serve(t, 1, l.healthyServer(t, 1, shared))
	findings := l.runCanary(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{"canary " + firstMaster: checks.Unknown, "canary " + secondMaster: checks.Unknown}, problemStatuses(findings))
}

func TestParseReplchk(t *testing.T) {
	const newer, older, other = "20261224101712.739892Z#000000#001#000000", "20261224101637.034830Z#000000#001#000000", "20261224100238.185989Z#000000#002#000000"
	require.Equal(t, []replchkStatus{
		{"Master", "ldap://svc2.example.com:389", "", 4, "Server down", nil},
		{"Master", "ldap://svc1.example.com:389", "1", 6, "0y 0M 0w 0d 0h 0m 35", []string{newer, other}},
		{"Master", "ldap://svc2.example.com:389", "2", 6, "0y 0M 0w 0d 0h 0m 35", []string{older, other}},
		{"Replica", "ldap://svc3.example.com:389", "", 0, "In Sync", []string{newer, other}},
	}, parseReplchk(carbonio.Output("zmreplchk/down")+carbonio.Output("zmreplchk/ahead")))
}

func agreementWith(node string) string {
	return carbonio.Output("zmldapmmrtool/master", "svc2.example.com", node, "TLS: ", "TLS: critical")
}

func TestParseMMR(t *testing.T) {
	require.Equal(t, mmrToolReport{ServerID: "1", Agreements: []syncAgreement{{"100", "ldap://srv2.example.com:389/", "critical"}}},
		parseMMRTool(agreementWith("srv2.example.com")))
	require.Equal(t, mmrToolReport{ServerID: "1", Agreements: []syncAgreement{{"100", "ldap://srv2.example.com:389/", ""}}},
		parseMMRTool(carbonio.Output("zmldapmmrtool/master", "svc2", "srv2")))
	require.Equal(t, mmrToolReport{Error: "No Server ID found.  This does not appear to be a multi-master server."},
		parseMMRTool(carbonio.Output("zmldapmmrtool/single")))
}

func TestTools(t *testing.T) {
	header := func(node, id, code string) string {
		first, _, _ := strings.Cut(carbonio.Output("zmreplchk/in-sync", "svc1.example.com", node, "ID: 1", "ID: "+id, "Code: 0", "Code: "+code), "\n")
		return first + "\n"
	}

	agrees := agreementWith(secondMaster)
	well := header(firstMaster, "1", "0") + csn1 + "\n" + csn2 + "\n" + header(secondMaster, "2", "0") + csn1 + "\n" + csn2 + "\n"

	for name, c := range map[string]struct {
		replchk, mmr string
		want         map[string]checks.Status
	}{
		"well":                {well, agrees, map[string]checks.Status{}},
		"only another order":  {header(firstMaster, "1", "6") + csn1 + "\n" + csn2 + "\n" + header(secondMaster, "2", "6") + csn2 + "\n" + csn1 + "\n", agrees, map[string]checks.Status{}},
		"out of sync":         {header(firstMaster, "1", "6") + csn1 + "\n" + laterCSN2 + "\n" + header(secondMaster, "2", "6") + csn1 + "\n" + csn2 + "\n", agrees, map[string]checks.Status{"tools zmreplchk": checks.Fail}},
		"down":                {header(firstMaster, "1", "0") + csn1 + "\n" + header(secondMaster, "", "4"), agrees, map[string]checks.Status{"tools zmreplchk": checks.Fail}},
		"one in the settings": {"", agrees, map[string]checks.Status{"tools zmreplchk": checks.Fail}},
		"no server ID":        {header(firstMaster, "0", "0") + csn1 + "\n" + header(secondMaster, "2", "0") + csn1 + "\n", agrees, map[string]checks.Status{"tools zmreplchk": checks.Fail}},
		"not multi-master":    {well, carbonio.Output("zmldapmmrtool/single"), map[string]checks.Status{"tools zmldapmmrtool": checks.Fail}},
		"no agreement":        {well, carbonio.Output("zmldapmmrtool/no-agreement"), map[string]checks.Status{"tools zmldapmmrtool": checks.Fail}},
		"another's agreement": {well, strings.ReplaceAll(agrees, secondMaster, "old.example.com"), map[string]checks.Status{"tools zmldapmmrtool": checks.Fail}},
		"not a word":          {well, "", map[string]checks.Status{"tools zmldapmmrtool": checks.Unknown}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			seen := replicationToolsData{Replchk: toolOutput[[]replchkStatus]{Parsed: parseReplchk(c.replchk)}, MMRTool: toolOutput[mmrToolReport]{Parsed: parseMMRTool(c.mmr)}}
			findings := judgeObservation(t, l.scope, replicationToolsProbe, checks.Target[checks.NoParams]{Name: firstMaster}, seen, nil)
			require.Equal(t, c.want, problemStatuses(findings), checkstest.RenderFindings(findings))
		})
	}
}

// A server that zmreplchk reports as behind passes if its CSNs advance between the runs.
func TestToolsInMotion(t *testing.T) {
	const last = "20261122004859.304598Z#000000#002#000000"
	out := func(at string) []replchkStatus {
		return []replchkStatus{{"Master", "ldap://" + firstMaster + ":389", "1", 6, "1s ahead", []string{csn1, laterCSN2}}, {"Master", "ldap://" + secondMaster + ":389", "2", 6, "1s behind", []string{csn1, at}}}
	}

	for name, c := range map[string]struct {
		before []replchkStatus
		want   map[string]checks.Status
	}{
		"moving":   {[]replchkStatus{{URL: "ldap://" + firstMaster + ":389", CSNs: []string{csn1, csn2}}, out(csn2)[1]}, map[string]checks.Status{}},
		"standing": {out(last), map[string]checks.Status{"tools zmreplchk": checks.Fail}},
		"once":     {nil, map[string]checks.Status{"tools zmreplchk": checks.Fail}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			seen := replicationToolsData{Replchk: toolOutput[[]replchkStatus]{Parsed: out(last)}, FirstReplchk: c.before, MMRTool: toolOutput[mmrToolReport]{Parsed: parseMMRTool(agreementWith(secondMaster))}}
			require.Equal(t, c.want, problemStatuses(judgeObservation(t, l.scope, replicationToolsProbe, checks.Target[checks.NoParams]{Name: firstMaster}, seen, nil)))
		})
	}
}

func TestToolsRun(t *testing.T) {
	l := newTestPlatform(t)
	l.host.Zextras = func(_ context.Context, name string, _ ...string) (string, error) {
		if name == zmreplchkPath {
			return "", &checks.ExitError{Name: name, Code: 255, Stderr: strings.TrimSpace(carbonio.Output("zmreplchk/no-password"))}
		}
		return "", &checks.ExitError{Name: name, Code: 127, Stderr: "not found"}
	}
	observeStatuses := func() map[string]checks.Status {
		var target checks.Target[checks.NoParams]
		seen, err := observeReplicationTools(t.Context(), l.host, target)
		require.NoError(t, err)
		return problemStatuses(judgeObservation(t, l.scope, replicationToolsProbe, target, seen, nil))
	}
	require.Equal(t, map[string]checks.Status{"tools zmreplchk": checks.Fail, "tools zmldapmmrtool": checks.Unknown}, observeStatuses())

	l.host.Zextras = checkstest.FakeCommands(nil)
	require.Equal(t, map[string]checks.Status{"tools zmreplchk": checks.Unknown, "tools zmldapmmrtool": checks.Unknown}, observeStatuses())

	l.host.Zextras = func(context.Context, string, ...string) (string, error) { return "", syscall.EMFILE }
	require.Equal(t, map[string]checks.Status{"tools zmreplchk": checks.Unknown, "tools zmldapmmrtool": checks.Unknown}, observeStatuses())
}

func TestVector(t *testing.T) {
	two := directorySnapshot{Members: []*serverState{{}, {}}}
	v := two.parseCSNs([]string{laterCSN2, csn1, csn2, "20261122004857.148561Z#000000#000#000000", "nonsense", "20261122004857.1Z#0#1#0"})
	require.Equal(t, csnVector{"001": csn1, "002": laterCSN2}, v, "the later of two, without 000 and nonsense")
	one := directorySnapshot{Members: []*serverState{{}, {ldapServer: ldapServer{Replica: true}}}}
	require.Len(t, one.parseCSNs([]string{"20261122004857.148561Z#000000#000#000000"}), 1)
}

// firstReadingTime is the time of the first reading of every server that serverWithCSNs returns.
var firstReadingTime = time.Date(2026, 11, 22, 1, 0, 0, 0, time.UTC)

// serverWithCSNs returns a responding server that has the same CSNs in its first and last reading.
func serverWithCSNs(node string, csns ...string) *serverState {
	return &serverState{
		ldapServer: ldapServer{Name: node}, LDAP: portResult{Contact: peer.Contact{State: peer.Open}}, User: rootDN,
		First: &replicationReading{At: firstReadingTime, CSNs: csns}, Last: &replicationReading{At: firstReadingTime.Add(maxConvergenceWait), CSNs: csns},
	}
}

func TestJudgeCSN(t *testing.T) {
	const old, none = "20261122004850.000000Z#000000#002#000000", "20261122004850.000000Z#000000#000#000000"

	for name, c := range map[string]struct {
		members []*serverState
		want    []string
	}{
		"joined without an ID": {
			[]*serverState{serverWithCSNs("a", csn1, csn2), serverWithCSNs("b", csn2, csn1), serverWithCSNs("c", csn1)},
			[]string{"pass a", "pass b", "fail c: c lacks changes that others have, even after 3s; to a: has nothing of server ID 2\nto b: has nothing of server ID 2"},
		},
		"older": {
			[]*serverState{serverWithCSNs("a", csn1, csn2), serverWithCSNs("b", csn2, csn1), serverWithCSNs("c", old, csn1)},
			[]string{"pass a", "pass b", "fail c: c lacks changes that others have, even after 3s; to a: -7.205s for server ID 2\nto b: -7.205s for server ID 2"},
		},
		"parted": {
			[]*serverState{serverWithCSNs("a", csn1, old), serverWithCSNs("b", csn2, "20261122004840.000000Z#000000#001#000000")},
			[]string{
				"fail a: a and b have diverged: each lacks changes of the other, even after 3s; to b: +17.149s for server ID 1, -7.205s for server ID 2",
				"fail b: b and a have diverged: each lacks changes of the other, even after 3s; to a: -17.149s for server ID 1, +7.205s for server ID 2",
			},
		},
		"an ID that nobody wrote under": {[]*serverState{serverWithCSNs("a", csn1), serverWithCSNs("b", csn1)}, []string{"pass a", "pass b"}},
		"only its own": {
			[]*serverState{serverWithCSNs("a", csn1), serverWithCSNs("b", csn1, csn2)},
			[]string{"warn a: a has no changes of server ID 2: b made them when it was set up, or they were never replicated; ", "pass b"},
		},
		"nothing since the IDs": {[]*serverState{serverWithCSNs("a", none), serverWithCSNs("b", none)}, []string{"pass a", "pass b"}},
		"remains of before":     {[]*serverState{serverWithCSNs("a", none, csn1), serverWithCSNs("b", csn1)}, []string{"pass a", "pass b"}},
		"not replicated": {
			[]*serverState{serverWithCSNs("a", csn1, csn2), serverWithCSNs("b")},
			[]string{"pass a", "fail b: b does not replicate: it has no contextCSN; "},
		},
		"nonsense":    {[]*serverState{serverWithCSNs("a", csn1, "20991232004850.000000Z#000000#00g#000000", "\x1b[2J"), serverWithCSNs("b", csn1)}, []string{"pass a", "pass b"}},
		"one and all": {[]*serverState{serverWithCSNs("a", csn1)}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			findings, _ := stateWithInventory(t, c.members...).judgeAllChecks()
			for _, f := range findings {
				if f.Check != csnCheck || f.Status == checks.Skip {
					continue
				}
				line := string(f.Status) + " " + f.Target
				if f.Status != checks.Pass {
					line += ": " + f.Message.String() + "; " + f.Evidence["lag"].String()
				}
				got = append(got, line)
			}
			require.Equal(t, c.want, got)
		})
	}
}

// A broken link explains missing changes only if its provider has those changes.
func TestLagNeeds(t *testing.T) {
	a, b, c := serverWithCSNs("a", csn1, csn2), serverWithCSNs("b", csn1, csn2), serverWithCSNs("c", csn1)
	needs := func(l ...replicationLink) []checks.FindingRef {
		c.Last.Links = l
		v := stateWithInventory(t, a, b, c, downServer("d", false))
		return v.judgeCSN(v.Members[2], v.newestCSNsAtFirstRead()).Needs
	}
	monitor := replicationLinksCheck.Ref("c")
	require.Contains(t, needs(replicationLink{Provider: "ldap://a:389/"}), monitor)
	require.NotContains(t, needs(replicationLink{Provider: "ldap://d:389/"}), monitor)
	require.NotContains(t, needs(replicationLink{Provider: "ldap://a:389/", Connected: true}), monitor)
}

func TestJudgeAgreements(t *testing.T) {
	to := func(hosts ...string) []syncAgreement {
		var out []syncAgreement
		for i, h := range hosts {
			out = append(out, syncAgreement{RID: strconv.Itoa(100 + i), Provider: "ldap://" + h + ":389/"})
		}
		return out
	}

	for name, c := range map[string]struct {
		config replicationConfig
		want   string
		remedy string
	}{
		"all":            {replicationConfig{Agreements: to("b", "c"), MultiMaster: true}, "pass", ""},
		"one missing":    {replicationConfig{Agreements: to("b"), MultiMaster: true}, "fail a does not replicate from c", "-r 101 -m ldap://c:389/"},
		"with itself":    {replicationConfig{Agreements: to("b", "c", "a"), MultiMaster: true}, "warn a replicates from servers that are not other masters of this platform: ldap://a:389/", "zmldapmmrtool -q'\nsu - zextras -c '/opt/zextras/libexec/zmldapmmrtool -d -o 102'"},
		"with a replica": {replicationConfig{Agreements: to("b", "r"), MultiMaster: true}, "fail a does not replicate from c", "-r 102"},
		"two missing":    {replicationConfig{MultiMaster: true}, "fail a does not replicate from b, c", "-r 100 -m ldap://b:389/'\nsu - zextras -c '/opt/zextras/libexec/zmldapenable-mmr -r 101 -m ldap://c:389/"},
		"twice":          {replicationConfig{Agreements: append(to("b"), to("c")...), MultiMaster: true}, "fail a has two agreements with rid 100", "zmldapmmrtool -u -o 100 -r 101'"},
		"a trick":        {replicationConfig{Agreements: append(to("b", "c"), syncAgreement{RID: "7'; reboot", Provider: "ldap://x"}), MultiMaster: true}, "warn a replicates from", "zmldapmmrtool -q'\nsu - zextras -c '/opt/zextras/libexec/zmldapmmrtool -q'"},
		"read only":      {replicationConfig{Agreements: to("b", "c")}, "fail a accepts no changes: it replicates, but olcMirrorMode is not set", "olcMirrorMode: TRUE\n"},
	} {
		t.Run(name, func(t *testing.T) {
			m := serverWithCSNs("a")
			m.Config = &c.config
			v := stateWithInventory(t, m, serverWithCSNs("b"), serverWithCSNs("c"), &serverState{ldapServer: ldapServer{Name: "r", Replica: true}})
			f := v.judgeAgreements(v.Members[0])
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), c.want), f.Message)
			require.Contains(t, f.Remedy.String(), c.remedy)
		})
	}
}

// A remedy never assigns a server ID that another master has, or receives from another remedy.
func TestServerIDRemedy(t *testing.T) {
	with := func(node string, ids ...string) *serverState {
		m := serverWithCSNs(node)
		m.Config = &replicationConfig{ServerIDs: ids}
		return m
	}

	for name, c := range map[string]struct {
		members []*serverState
		want    []string
	}{
		"the same":      {[]*serverState{with("a", "1"), with("b", "1"), with("c", "2")}, []string{"# on b olcServerID: 5", "# on b olcServerID: 5", ""}},
		"all the same":  {[]*serverState{with("a", "3"), with("b", "3"), with("c", "3")}, []string{"# on b olcServerID: 2", "# on b olcServerID: 2", "# on c olcServerID: 6"}},
		"none":          {[]*serverState{with("a"), with("b"), with("c", "1")}, []string{"# on a olcServerID: 4", "# on b olcServerID: 2", ""}},
		"one hidden":    {[]*serverState{with("a", "1"), with("b", "1"), serverWithCSNs("c")}, []string{"# make sure first that c does not have ID 2 # on b olcServerID: 2", "# make sure first that c does not have ID 2 # on b olcServerID: 2", ""}},
		"one of others": {[]*serverState{with("a", "1"), with("b", "2", "3"), with("c", "3")}, []string{"", "# on b olcServerID: 5", "# on c olcServerID: 6"}},
	} {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, c.members...)
			for i, m := range v.Members {
				var got []string
				renumbering := slices.DeleteFunc(v.judgeServerID(m).Remedy, func(s checks.Step) bool { return strings.Contains(s.Run+s.Advice, ldifMergeDir) })
				for line := range strings.Lines(renumbering.String()) {
					if !strings.HasPrefix(line, "# then") && strings.HasPrefix(line, "# ") || strings.HasPrefix(line, "olcServerID: ") {
						got = append(got, strings.TrimSpace(line))
					}
				}
				require.Equal(t, c.want[i], strings.Join(got, " "))
			}
		})
	}
}

func upServer(node string, replica bool) *serverState {
	m := serverWithCSNs(node)
	m.Replica = replica
	return m
}

func downServer(node string, replica bool) *serverState {
	return &serverState{ldapServer: ldapServer{Name: node, Replica: replica}, LDAP: portResult{Contact: peer.Contact{State: peer.NoResponse}}}
}

func unprobedServer(node string, replica bool) *serverState {
	return &serverState{ldapServer: ldapServer{Name: node, Replica: replica}, LDAP: portResult{ProbeError: checks.ProbeError{Code: checks.CodeOverloaded}}}
}

func TestTolerance(t *testing.T) {
	cluster := func(service string, members, able, unseen []string) checks.Cluster {
		return checks.Cluster{
			Check: failureToleranceCheck, Vantage: firstMaster, Service: service, Needs: 1,
			Members: members, Able: append([]string{}, able...), Unseen: append([]string{}, unseen...),
		}
	}

	list := strings.Fields

	for name, c := range map[string]struct {
		members []*serverState
		status  checks.Status
		stopped bool
		want    []checks.Cluster
	}{
		"two":        {[]*serverState{upServer("a", false), upServer("b", false)}, checks.Pass, false, []checks.Cluster{cluster("directory", list("a b"), list("a b"), nil)}},
		"one of two": {[]*serverState{upServer("a", false), downServer("b", false)}, checks.Fail, false, []checks.Cluster{cluster("directory", list("a b"), list("a"), nil)}},
		"none":       {[]*serverState{downServer("a", false), downServer("b", false)}, checks.Fail, true, []checks.Cluster{cluster("directory", list("a b"), nil, nil)}},
		"only the replica": {
			[]*serverState{downServer("a", false), upServer("b", true)},
			checks.Fail, true,
			[]checks.Cluster{cluster("directory", list("a b"), list("b"), nil), cluster("directory writes", list("a"), nil, nil)},
		},
		"one master left": {
			[]*serverState{upServer("a", false), downServer("b", false), upServer("c", true)},
			checks.Fail, false,
			[]checks.Cluster{cluster("directory", list("a b c"), list("a c"), nil), cluster("directory writes", list("a b"), list("a"), nil)},
		},
		"the only master": {
			[]*serverState{upServer("a", false), upServer("b", true)},
			checks.Pass, false,
			[]checks.Cluster{cluster("directory", list("a b"), list("a b"), nil), cluster("directory writes", list("a"), list("a"), nil)},
		},
		"alone":           {[]*serverState{upServer("a", false)}, checks.Skip, false, []checks.Cluster{cluster("directory", list("a"), list("a"), nil)}},
		"one not asked":   {[]*serverState{upServer("a", false), unprobedServer("b", false)}, checks.Unknown, false, []checks.Cluster{cluster("directory", list("a b"), list("a"), list("b"))}},
		"nobody asked":    {[]*serverState{unprobedServer("a", false), unprobedServer("b", false)}, checks.Unknown, false, []checks.Cluster{cluster("directory", list("a b"), nil, list("a b"))}},
		"enough all same": {[]*serverState{upServer("a", false), upServer("b", false), unprobedServer("c", false)}, checks.Pass, false, []checks.Cluster{cluster("directory", list("a b c"), list("a b"), list("c"))}},
		"a master not asked": {
			[]*serverState{unprobedServer("a", false), upServer("b", true), upServer("c", true)},
			checks.Unknown, false,
			[]checks.Cluster{cluster("directory", list("a b c"), list("b c"), list("a")), cluster("directory writes", list("a"), nil, list("a"))},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, clusters := stateWithInventory(t, c.members...).judgeFailureTolerance()
			require.Equal(t, c.status, f.Status, f.Message)
			require.Equal(t, c.stopped, f.Stopped)
			require.Equal(t, c.want, clusters)
		})
	}
}

// Unreachable servers are not an outage if another node reaches one of them.
func TestStopped(t *testing.T) {
	for name, c := range map[string]struct {
		here, there []*serverState
		stopped     bool
	}{
		"nobody sees any":           {[]*serverState{downServer("a", false), downServer("b", false)}, []*serverState{downServer("a", false), downServer("b", false)}, true},
		"another sees one":          {[]*serverState{downServer("a", false), downServer("b", false)}, []*serverState{downServer("a", false), upServer("b", false)}, false},
		"another did not see":       {[]*serverState{downServer("a", false), downServer("b", false)}, []*serverState{unprobedServer("a", false), unprobedServer("b", false)}, true},
		"another sees a master":     {[]*serverState{downServer("a", false), upServer("b", true)}, []*serverState{upServer("a", false), downServer("b", true)}, false},
		"another sees the replica":  {[]*serverState{downServer("a", false), upServer("b", true)}, []*serverState{downServer("a", false), upServer("b", true)}, true},
		"nobody but the other does": {[]*serverState{downServer("a", false), downServer("b", true)}, []*serverState{downServer("a", false), upServer("b", true)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			var seen []checks.Observation
			for vantage, members := range map[string][]*serverState{firstMaster: c.here, secondMaster: c.there} {
				seen = append(seen, checks.Observation{Kind: serversProbe.Kind, Vantage: vantage, Data: mustMarshal(t, directorySnapshot{Members: members})})
			}
			findings, _ := judgeDirectory(newTestPlatform(t).scope, checks.NewObservations(seen))
			i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == failureToleranceCheck && f.Vantage == firstMaster })
			require.Equal(t, checks.Fail, findings[i].Status)
			require.Equal(t, c.stopped, findings[i].Stopped, findings[i].Message)
		})
	}
}

// Without an inventory, the verdicts on the known servers stay the same. Only the failure tolerance becomes unknown.
func TestSeveralWithoutInventory(t *testing.T) {
	unsure := []string{"one_left", "provider_with_a_size_limit", "read_only_master_seen_from_a_mailstore", "stopped_only_from_here"}
	for _, c := range checkstest.ReadCases(t, Module, "testdata") {
		if c.Scope.Topology.Inventory == nil {
			continue
		}
		known, _ := judgeDirectory(c.Scope, checks.NewObservations(c.Seen))
		want := problemStatuses(known)
		if slices.Contains(unsure, c.Name) {
			want["tolerance "+directoryTarget] = checks.Unknown
		}
		c.Scope.Topology.Inventory = nil
		findings, clusters := judgeDirectory(c.Scope, checks.NewObservations(c.Seen))
		require.Equal(t, want, problemStatuses(findings), c.Name)
		require.Empty(t, clusters, c.Name)
		require.NotContains(t, checkstest.RenderFindings(findings), "STOPPED", c.Name)
	}
}

// Without an inventory, an unknown server may be a spare, a master or a provider.
func TestUnlisted(t *testing.T) {
	from := func(m *serverState, host string) *serverState {
		m.Config = &replicationConfig{Agreements: []syncAgreement{{RID: "100", Provider: "ldap://" + host + ":389/"}}, MultiMaster: true}
		return m
	}

	for name, c := range map[string]struct {
		members []*serverState
		judge   func(directoryState) checks.Finding
		want    checks.Status
	}{
		"two at work":             {[]*serverState{upServer("a", false), upServer("b", false)}, toleranceFinding, checks.Pass},
		"one of two":              {[]*serverState{upServer("a", false), downServer("b", false)}, toleranceFinding, checks.Unknown},
		"none of two":             {[]*serverState{downServer("a", false), downServer("b", false)}, toleranceFinding, checks.Unknown},
		"the only known master":   {[]*serverState{upServer("a", false), upServer("b", true)}, toleranceFinding, checks.Unknown},
		"its server ID":           {[]*serverState{upServer("a", false), upServer("b", true)}, func(v directoryState) checks.Finding { return v.judgeServerID(v.Members[0]) }, checks.Unknown},
		"its agreements":          {[]*serverState{upServer("a", false), upServer("b", true)}, agreementsFindingOf(0), checks.Unknown},
		"a replica of it":         {[]*serverState{upServer("a", false), from(upServer("b", true), "a")}, agreementsFindingOf(1), checks.Pass},
		"a replica of another":    {[]*serverState{upServer("a", false), from(upServer("b", true), "c")}, agreementsFindingOf(1), checks.Unknown},
		"with another as well":    {[]*serverState{from(upServer("a", false), "c"), from(upServer("b", true), "a")}, agreementsFindingOf(0), checks.Unknown},
		"not with a known one":    {[]*serverState{from(upServer("a", false), "c"), upServer("b", false)}, agreementsFindingOf(0), checks.Fail},
		"a replica of nobody":     {[]*serverState{upServer("a", false), {ldapServer: ldapServer{Name: "b", Replica: true}, Config: &replicationConfig{}}}, agreementsFindingOf(1), checks.Fail},
		"a replica that is alone": {[]*serverState{upServer("a", true)}, toleranceFinding, checks.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, c.members...)
			v.hasInventory = false
			f := c.judge(v)
			require.Equal(t, c.want, f.Status, f.Message)
			require.False(t, f.Stopped)
		})
	}
}

func toleranceFinding(v directoryState) checks.Finding {
	f, _ := v.judgeFailureTolerance()
	return f
}

func agreementsFindingOf(i int) func(directoryState) checks.Finding {
	return func(v directoryState) checks.Finding { return v.judgeAgreements(v.Members[i]) }
}

// If the probe returned no data, the judge still returns a cluster, with every member unknown.
func TestNothingSeen(t *testing.T) {
	l := newTestPlatform(t)
	findings, clusters := judgeDirectory(l.scope, singleObservation(t, serversProbe.Kind, l.target(t), nil, context.DeadlineExceeded))
	checkstest.RequireValidFindings(t, Module, findings, clusters)
	for _, f := range findings {
		require.Equal(t, checks.Unknown, f.Status, f.Message)
	}
	require.Len(t, clusters, 1)
	require.Equal(t, []string{firstMaster, secondMaster}, clusters[0].Unseen)
	require.Empty(t, clusters[0].Able)
}

func TestIDs(t *testing.T) {
	m := &serverState{ldapServer: ldapServer{Name: firstMaster, Address: netip.MustParseAddr("10.0.0.1")}}
	for _, c := range []struct{ values, want []string }{
		{[]string{"1"}, []string{"001"}},
		{[]string{"0x10"}, []string{"010"}},
		{[]string{"1 ldap://" + firstMaster + ":389/", "2 ldap://" + secondMaster + ":389/"}, []string{"001"}},
		{[]string{"2 ldap://10.0.0.1"}, []string{"002"}},
		{[]string{"4096", "x", ""}, nil},
	} {
		m.Config = &replicationConfig{ServerIDs: c.values}
		require.Equal(t, c.want, m.serverIDs(), c.values)
	}
}

func TestHostOf(t *testing.T) {
	for url, want := range map[string]string{
		"ldap://srv1.example.com:389/": "srv1.example.com", "ldaps://srv1": "srv1", "ldap://[fd00::1]:389": "fd00::1",
		"ldap://a:389 ldap://b:389": "a", "nonsense": "", "": "", "ldap://[": "",
	} {
		require.Equal(t, want, ldapURLHost(url), url)
	}
}

// No part of the replication password is ever parsed as another option.
func FuzzAgreement(f *testing.F) {
	f.Add("hunter2")
	f.Add("a rid=7 provider=b starttls=no")
	f.Fuzz(func(t *testing.T, password string) {
		value := `{0}rid=100 provider=ldap://srv2:389/ credentials="` + strings.ReplaceAll(password, `"`, "") + `" starttls=critical`
		require.Equal(t, syncAgreement{"100", "ldap://srv2:389/", "critical"}, parseAgreement(value))
	})
}

func FuzzReplchk(f *testing.F) {
	f.Add(carbonio.Output("zmreplchk/ahead"))
	f.Fuzz(func(t *testing.T, s string) {
		require.LessOrEqual(t, len(parseReplchk(s)), maxRecordedValues)
		parseMMRTool(s)
	})
}

// The judge returns valid findings for any content of an observations file.
func FuzzJudge(f *testing.F) {
	f.Add([]byte(`{"members":[null,{"node":"a"},{"node":"b","last":{"csns":["x"]},"config":{}}],"rounds":1}`))
	f.Add([]byte(`{"members":[{"node":"a","ldap":{"contact":{"state":"silent"}}}]}`))
	f.Add([]byte(`{"members":[{"node":"a","ldap":{"contact":{"state":"open"}},"last":{"csns":["` + csn1 + `"]}},{"node":"b","ldap":{"contact":{"state":"open"}},"first":{}}]}`))
	f.Add([]byte(`{"members":[{"node":"a","user":"cn=config","glue":["x"],"root":true,"ldap":{"contact":{"state":"open"}},"last":{"entries":3,"databases":[{"suffix":"","max":9,"used":8,"free":-1}],"csns":["29261122004857.148561Z#000000#001#000000"]},"config":{"server_ids":["1"],"agreements":[{"rid":"7","provider":"ldap://b"}],"barred":[{"entry":"cn=config","attribute":"olcReadOnly"}]}},{"node":"b","ldap":{"contact":{"state":"open"}},"last":{}}]}`))
	f.Add([]byte(`[{"node":"a","arrivals":[{"node":"b"},{"node":"c","unasked":{"code":"x"}}]}]`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if !json.Valid(data) {
			return
		}
		var seen []checks.Observation
		for _, kind := range []string{serversProbe.Kind, replicationToolsProbe.Kind, canaryProbe.Kind} {
			seen = append(seen, checks.Observation{Subject: Module.Name, Kind: kind, Vantage: firstMaster, Data: data})
		}
		scope := checkstest.Scope(checkstest.Node(firstMaster, "10.0.0.1", platform.ComponentDirectory), checkstest.Node(secondMaster, "", platform.ComponentDirectory))
		findings, clusters := judgeDirectory(scope, checks.NewObservations(seen))
		checkstest.RequireValidFindings(t, Module, findings, clusters)
	})
}

// A garblingConn corrupts the bytes that it reads. Each pair in changes holds the distance to the next corrupted
// byte, and the value that is added to that byte.
type garblingConn struct {
	net.Conn
	changes []byte
	next    int
}

func (g *garblingConn) Read(p []byte) (int, error) {
	n, err := g.Conn.Read(p)
	at := 0
	for len(g.changes) >= 2 {
		if at += g.next + int(g.changes[0]); at >= n {
			g.next = at - n - int(g.changes[0])
			break
		}
		p[at] += g.changes[1]
		g.changes, g.next = g.changes[2:], 0
	}
	return n, err
}

// The probe and the judge survive any corruption of the servers' responses.
func FuzzResponses(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte{1, 1})
	f.Add([]byte{20, 3, 9, 250, 40, 7})
	f.Add([]byte{60, 127, 60, 127, 60, 127, 60, 127})
	f.Fuzz(func(t *testing.T, changes []byte) {
		l := newTestPlatform(t)
		for i := range 2 {
			server := l.healthyServer(t, i, nil)
			server.tls = nil
			l.serve(t, i, server)
		}
		l.host.Network = checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if l.listenAddresses[address] == "" {
				return nil, l.dialError
			}
			conn, err := (&net.Dialer{}).DialContext(ctx, network, l.listenAddresses[address])
			return &garblingConn{Conn: conn, changes: changes}, err
		}}
		l.observeAndJudge(t, 200*time.Millisecond)
	})
}

// Without Carbonio's CA files, the probing node cannot judge the issuer, so a missing certificate is no warning.
func TestMissingCertificateWithoutKnownCA(t *testing.T) {
	server := serverWithCSNs("a", csn1)
	server.LDAP.Certificate = &peer.Certificate{None: true}
	state := stateWithInventory(t, server)
	require.Equal(t, checks.Pass, state.judgeReachable(state.Members[0]).Status)

	state.CarbonioCAFiles = 1
	require.Equal(t, checks.Warn, state.judgeReachable(state.Members[0]).Status)
}
