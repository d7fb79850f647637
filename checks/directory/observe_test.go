package directory

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/platform"
)

func TestHealthyServersPass(t *testing.T) {
	l := newTestPlatform(t)
	l.serve(0, l.healthyServer(t, 0, nil))
	l.serve(1, l.healthyServer(t, 1, nil))

	snapshot, findings := l.observeAndJudge(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Equal(t, 1, snapshot.Rounds, "servers that agree are read only once")
	require.Equal(t, rootDN, snapshot.Members[0].User)
	require.Equal(t, syncAgreement{"100", "ldap://" + secondMaster + ":389/", "critical"},
		snapshot.Members[0].Config.Agreements[0])
	require.Len(t, renderFindingsOf(findings, csnCheck), 2)
	require.Len(t, renderFindingsOf(findings, failureToleranceCheck), 1)
}

// A server that is briefly behind is read again, and passes once it has caught up.
func TestCatchesUp(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		ahead := env.healthyServer(t, 0, nil)
		behind := env.healthyServer(t, 1, nil)
		ahead.csns = func(int) []string { return []string{laterCSN2, csn1} }

		behind.csns = func(queries int) []string {
			if queries < 4 { // Each reading queries the CSNs twice.
				return []string{csn1, csn2}
			}
			return []string{csn1, laterCSN2}
		}

		env.serve(0, ahead)
		env.serve(1, behind)

		snapshot, findings := env.observeAndJudge(t, generousTimeout)
		require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
		require.Equal(t, 3, snapshot.Rounds)
	})
}

func TestStaysBehind(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		ahead := env.healthyServer(t, 0, nil)
		behind := env.healthyServer(t, 1, nil)
		ahead.csns = func(int) []string { return []string{laterCSN2, csn1} }
		ahead.ids, behind.ids = behind.ids, ahead.ids
		env.serve(0, ahead)
		env.serve(1, behind)

		_, findings := env.observeAndJudge(t, generousTimeout)
		require.Equal(t, map[string]checks.Status{"csn " + secondMaster: checks.Fail}, problemStatuses(findings),
			checkstest.RenderFindings(findings))
		require.Contains(t, checkstest.RenderFindings(findings), "changes of server ID 2, held by "+firstMaster)
	})
}

// A broken link and missing entries are found even when the CSNs agree, as they do on an idle directory.
func TestLinkDownAndEntriesLost(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		incomplete := env.healthyServer(t, 0, nil)
		incomplete.links = map[string]string{"ldap://10.0.0.2:389/": ""}
		incomplete.entries = "93"
		env.serve(0, incomplete)
		env.serve(1, env.healthyServer(t, 1, nil))

		_, findings := env.observeAndJudge(t, generousTimeout)
		require.Equal(t, map[string]checks.Status{
			"monitor " + firstMaster:     checks.Fail,
			"entries " + directoryTarget: checks.Fail,
		}, problemStatuses(findings), checkstest.RenderFindings(findings))
	})
}

// Without StartTLS the probe still reads the CSNs, but sends no password.
func TestNoStartTLS(t *testing.T) {
	env := newTestPlatform(t)
	plaintext := env.healthyServer(t, 0, nil)
	plaintext.tls = nil
	env.serve(0, plaintext)
	env.serve(1, env.healthyServer(t, 1, nil))

	snapshot, findings := env.observeAndJudge(t, generousTimeout)
	require.Equal(t, checks.Fail, problemStatuses(findings)["reachable "+firstMaster])
	require.Empty(t, snapshot.Members[0].User)
	require.Zero(t, plaintext.logins, "no login must have been attempted")
	require.Len(t, snapshot.Members[0].Last.CSNs, 2)
}

func TestCertificates(t *testing.T) {
	now := time.Now()
	otherCA := newTestCA(t)

	tests := map[string]struct {
		newServer func(l *testPlatform) *fakeServer
		want      checks.Status
	}{
		"expired": {
			newServer: func(l *testPlatform) *fakeServer {
				return l.serverWithCertificate(t, l.ca, now.AddDate(0, -2, 0), now.AddDate(0, -1, 0), firstMaster,
					firstMaster)
			},
			want: checks.Fail,
		},
		"early": {
			newServer: func(l *testPlatform) *fakeServer {
				return l.serverWithCertificate(t, l.ca, now.AddDate(0, 1, 0), now.AddDate(0, 2, 0), firstMaster,
					firstMaster)
			},
			want: checks.Fail,
		},
		"wrong name": {
			newServer: func(l *testPlatform) *fakeServer {
				return l.serverWithCertificate(t, l.ca, now.AddDate(0, -1, 0), now.AddDate(0, 1, 0), secondMaster,
					secondMaster)
			},
			want: checks.Fail, // The other master's agreement requires TLS.
		},
		"stranger": {
			newServer: func(l *testPlatform) *fakeServer {
				return l.serverWithCertificate(t, otherCA, now.AddDate(0, -1, 0), now.AddDate(0, 1, 0), firstMaster,
					firstMaster)
			},
			want: checks.Warn,
		},
		"common name": {
			newServer: func(l *testPlatform) *fakeServer {
				return l.serverWithCertificate(t, l.ca, now.AddDate(0, -1, 0), now.AddDate(0, 1, 0), firstMaster)
			},
			want: "",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			env := newTestPlatform(t)
			server := test.newServer(env)
			env.serve(0, server)
			env.serve(1, env.healthyServer(t, 1, nil))

			snapshot, findings := env.observeAndJudge(t, generousTimeout)
			require.Equal(t, test.want, problemStatuses(findings)["reachable "+firstMaster],
				checkstest.RenderFindings(findings))
			require.Equal(t, test.want == "", snapshot.Members[0].User == rootDN,
				"the password is sent only to a server that proves its identity")
			require.Equal(t, test.want == "", server.logins > 0)
		})
	}
}

func (l *testPlatform) serverWithCertificate(
	t *testing.T, ca testCA, from, until time.Time, commonName string, names ...string,
) *fakeServer {
	t.Helper()
	f := l.healthyServer(t, 0, nil)
	f.tls = ca.issue(t, from, until, commonName, names...)
	return f
}

// Without a known CA, a certificate causes no warning, but the server receives no password either.
func TestNoAuthorityKnown(t *testing.T) {
	env := newTestPlatform(t)
	env.host.Files = checkstest.FakeFiles(nil)
	env.serve(0, env.healthyServer(t, 0, nil))
	env.serve(1, env.healthyServer(t, 1, nil))

	snapshot, findings := env.observeAndJudge(t, generousTimeout)
	require.Empty(t, snapshot.Members[0].User)
	require.Empty(t, problemStatuses(findings)["reachable "+firstMaster], checkstest.RenderFindings(findings))
	require.Equal(t, checks.Unknown, problemStatuses(findings)["serverid "+firstMaster])
}

func TestLogins(t *testing.T) {
	local := func(config string) func(l *testPlatform) {
		return func(l *testPlatform) {
			l.host.Files = checkstest.FakeFiles(map[string]string{
				"opt/zextras/conf/ca/ca.pem":       l.ca.pem,
				"opt/zextras/conf/localconfig.xml": config,
			})
		}
	}

	tests := map[string]struct {
		change     func(l *testPlatform)
		user       string
		wantReason string
	}{
		"of the configuration": {
			change: func(l *testPlatform) {
				loginSetting.Set(l.scope.Settings, platform.Login{User: rootDN, Password: platform.SecretRef{Env: "X"}})
				l.host.Secret = func(platform.SecretRef) (string, error) { return rootPassword, nil }
			},
			user:       rootDN,
			wantReason: "",
		},
		"for a server that only LDAP names": {
			change: func(l *testPlatform) {
				l.scope.Topology.Nodes[0].ListedIn = []platform.DiscoverySource{platform.DiscoveredInLDAP}
			},
			wantReason: "the password was not sent, because the server is not listed in /etc/hosts or another local file",
		},
		"that cannot be fetched": {
			change: func(l *testPlatform) {
				loginSetting.Set(l.scope.Settings, platform.Login{User: rootDN, Password: platform.SecretRef{Env: "X"}})
				l.host.Secret = func(platform.SecretRef) (string, error) { return "", errors.New("X is not set") }
			},
			wantReason: "the password for cn=config cannot be read: X is not set",
		},
		"of the master first": {
			change:     local(localConfig("ldap_root_password", "old", "ldap_master_root_password", rootPassword)),
			user:       rootDN,
			wantReason: "",
		},
		"that is wrong": {
			change:     local(localConfig("ldap_root_password", "wr0ng")),
			wantReason: "login as cn=config failed",
		},
		"that is not there": {
			change:     local(localConfig("ldap_port", "389")),
			wantReason: "the local configuration has no ldap_root_password",
		},
		"of a broken file": {change: local(localConfig("ldap_root_password", "wr0ng<")), wantReason: "XML syntax error"},
		"nowhere": {
			change:     func(l *testPlatform) { l.scope.Vantages[0].Node = "mbox1.example.com" },
			wantReason: "no LDAP login is available",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			env := newTestPlatform(t)
			test.change(env)
			env.serve(0, env.healthyServer(t, 0, nil))
			env.serve(1, env.healthyServer(t, 1, nil))

			snapshot, findings := env.observeAndJudge(t, generousTimeout)
			require.Equal(t, test.user, snapshot.Members[0].User, snapshot.Members[0].LoginError.Words)
			require.Contains(t, snapshot.Members[0].LoginError.Words, test.wantReason)
			require.NotContains(t, snapshot.Members[0].LoginError.Words, "wr0ng")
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

	tests := map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"accepts, and says nothing": {serve: silence, want: "accepts connections but does not respond"},
		"falls silent in the handshake": {
			serve: func(c net.Conn) {
				replyOnce(c, startTLSAccepted)
				silence(c)
			},
			want: "accepts connections but does not respond",
		},
		"hangs up": {serve: func(net.Conn) {}, want: "closes them without a response"},
		"hangs up in the handshake": {
			serve: func(c net.Conn) { replyOnce(c, startTLSAccepted) },
			want:  "closes them without a response\n  seen: the TLS handshake failed: ",
		},
		"claims two gigabytes": {
			serve: func(c net.Conn) { flood(c, []byte{0x30, 0x84, 0x7f, 0xff, 0xff, 0xff}, make([]byte, 4096)) },
			want:  "does not return a valid LDAP response",
		},
		"never ends a string": {
			serve: func(c net.Conn) { flood(c, []byte{0x30, 0x80, 0x04, 0x83, 0x0f, 0xff, 0xff}, make([]byte, 4096)) },
			want:  "does not return a valid LDAP response",
		},
		"nests without end": {
			serve: func(c net.Conn) { flood(c, nil, []byte(strings.Repeat("\x30\x80", 2048))) },
			want:  "nesting depth 32 exceeds maximum 32",
		},
		"answers what nobody asked": {
			serve: func(c net.Conn) { flood(c, nil, unsolicitedResponse()) },
			want:  "belongs to another request",
		},
		"speaks something else": {
			serve: func(c net.Conn) { flood(c, []byte("220 smtp.example.com ESMTP\r\n"), []byte("500 what\r\n")) },
			want:  "does not return a valid LDAP response",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			bubble.Run(t, func(t *testing.T) {
				l := newTestPlatform(t)
				l.servers["10.0.0.1:389"] = test.serve
				l.serve(1, l.healthyServer(t, 1, nil))

				snapshot, findings := l.observeBeforeDeadline(t, timeout)
				require.Equal(t, checks.Fail, problemStatuses(findings)["reachable "+firstMaster],
					checkstest.RenderFindings(findings))
				require.Contains(t, checkstest.RenderFindings(findings), test.want)
				require.NotNil(t, snapshot.Members[1].Last)
				require.Equal(t, checks.Fail, problemStatuses(findings)["tolerance "+directoryTarget])
			})
		})
	}
}

// The probe stops reading from a server that sends data without end, and reports that as the reason.
func TestFlood(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		var sent atomic.Int64

		env.servers["10.0.0.1:389"] = func(c net.Conn) {
			replyOnce(c, startTLSRefused)
			sent.Store(int64(flood(c, nil, unsolicitedResponse())))
		}

		env.serve(1, env.healthyServer(t, 1, nil))
		_, findings := env.observeBeforeDeadline(t, generousTimeout)
		require.Contains(t, checkstest.RenderFindings(findings), "seen: "+ldapclient.ErrTooMuchData.Error())

		const underWay = 1 << 20
		require.Positive(t, sent.Load())
		require.Less(t, sent.Load(), int64(ldapclient.MaxConnectionBytes+underWay))
	})
}

// observeBeforeDeadline calls observeAndJudge and requires it to return before the timeout.
func (l *testPlatform) observeBeforeDeadline(
	t *testing.T, timeout time.Duration,
) (directorySnapshot, []checks.Finding) {
	t.Helper()
	start := time.Now()
	snapshot, findings := l.observeAndJudge(t, timeout)
	require.Less(t, time.Since(start), timeout)

	time.Sleep(time.Second) // Let flood notice the closed connection and return.
	return snapshot, findings
}

// unsolicitedResponse returns a response of 64 KiB to message ID 77, which the probe never uses.
func unsolicitedResponse() []byte {
	return append([]byte{
		0x30, 0x83, 0x01, 0x00, 0x0e, 0x02, 0x01, 77, 0x65, 0x83, 0x01, 0x00, 0x06, 0x0a, 0x01, 0x00,
		0x04, 0x82, 0xff, 0xff,
	}, strings.Repeat("x", 0xffff)...)
}

// replyOnce waits for one request and sends the response.
func replyOnce(c net.Conn, response string) {
	_, _ = c.Read(make([]byte, 1024))
	_, _ = io.WriteString(c, response)
}

// A server is not blamed if it has no address, or if the probing node runs out of file descriptors.
func TestUnprobedServerIsUnknown(t *testing.T) {
	tests := map[string]struct {
		change func(l *testPlatform)
		want   string
	}{
		"no address": {
			change: func(l *testPlatform) { l.scope.Topology.Nodes[0].Address = netip.Addr{} },
			want:   "has no address",
		},
		"no descriptors": {
			change: func(l *testPlatform) { l.dialError = &net.OpError{Op: "dial", Err: syscall.EMFILE} },
			want:   "too busy (too many open files)",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			l := newTestPlatform(t)
			test.change(l)
			l.serve(1, l.healthyServer(t, 1, nil))

			snapshot, findings := l.observeAndJudge(t, generousTimeout)
			require.NotEmpty(t, snapshot.Members[0].LDAP.ProbeError)
			require.Contains(t, renderFindingsOf(findings, reachableCheck)[0], test.want)
			require.Equal(t, map[string]checks.Status{
				"reachable " + firstMaster:     checks.Unknown,
				"tolerance " + directoryTarget: checks.Unknown,
				"entries " + directoryTarget:   checks.Unknown,
				"serverid " + firstMaster:      checks.Unknown,
				"agreements " + firstMaster:    checks.Unknown,
				"csn " + firstMaster:           checks.Unknown,
				"monitor " + firstMaster:       checks.Unknown,
				"serverid " + secondMaster:     checks.Unknown,
				"csn " + secondMaster:          checks.Unknown,
				"space " + firstMaster:         checks.Unknown,
				"writable " + firstMaster:      checks.Unknown,
			}, problemStatuses(findings), checkstest.RenderFindings(findings))
		})
	}
}

// Waiting for an unresponsive server does not end the other sessions, so a lagging server is still read again.
func TestSilentBesideOneThatCatchesUp(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		env.scope.Topology.Nodes = append(env.scope.Topology.Nodes,
			checkstest.Node("ldap3.example.com", "10.0.0.3", platform.ComponentDirectory))
		ahead := env.healthyServer(t, 0, nil)
		behind := env.healthyServer(t, 1, nil)
		ahead.csns = func(int) []string { return []string{laterCSN2, csn1} }

		behind.csns = func(queries int) []string {
			if queries == 0 {
				return []string{csn1, csn2}
			}
			return []string{csn1, laterCSN2}
		}

		env.serve(0, ahead)
		env.serve(1, behind)
		env.servers["10.0.0.3:389"] = func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

		start := time.Now()
		snapshot, findings := env.observeAndJudge(t, 4*time.Second)
		require.Less(t, time.Since(start), 4*time.Second)
		require.NotNil(t, snapshot.Members[1].Last)
		require.Contains(t, snapshot.Members[1].Last.CSNs, laterCSN2)
		require.Equal(t, checks.Unknown, problemStatuses(findings)["csn "+secondMaster],
			"the third server may have newer changes")
	})
}

// Port 636 is optional, but a listener on it must speak TLS.
func TestLDAPS(t *testing.T) {
	tests := map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"nobody":   {nil, "636: refuses connections"},
		"not TLS":  {func(c net.Conn) { _, _ = io.WriteString(c, "220 hello\r\n") }, "the TLS handshake fails"},
		"hangs up": {func(net.Conn) {}, "the TLS handshake fails"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			env := newTestPlatform(t)
			env.serve(0, env.healthyServer(t, 0, nil))
			env.serve(1, env.healthyServer(t, 1, nil))

			if test.serve != nil {
				env.servers["10.0.0.1:636"] = test.serve
			}

			_, findings := env.observeAndJudge(t, generousTimeout)
			require.Contains(t, checkstest.RenderFindings(findings), test.want)
		})
	}
}

// An interrupt ends the wait for a server at once.
func TestInterruptedWhileSilent(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		env.servers["10.0.0.1:389"] = func(c net.Conn) {
			_, _ = c.Read(make([]byte, 1024))
			cancel()
			_, _ = io.Copy(io.Discard, c)
		}

		start := time.Now()
		_, err := observeServers(ctx, env.host, env.target(t))
		require.ErrorIs(t, err, context.Canceled)
		require.Less(t, time.Since(start), 20*time.Second)
	})
}

// flood sends first, and then repeats again until a write fails. It returns the number of bytes sent.
func flood(c net.Conn, first, repeated []byte) (sent int) {
	n, err := c.Write(first)
	for sent = n; err == nil; sent += n {
		time.Sleep(time.Millisecond) // A write to a pipe never blocks, so this is the speed of the link.
		n, err = c.Write(repeated)
	}
	return sent
}

// A server that completes the TLS handshake but answers no search counts as not responding.
func TestMute(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		mute := env.healthyServer(t, 0, nil)
		mute.mute = true
		env.serve(0, mute)
		env.serve(1, env.healthyServer(t, 1, nil))

		_, findings := env.observeBeforeDeadline(t, 4*time.Second)
		require.Contains(t, renderFindingsOf(findings, reachableCheck)[0], "does not respond")
		require.Equal(t, checks.Unknown, problemStatuses(findings)["csn "+firstMaster])
	})
}

// If no server responds, the probe must take long enough for the runner to retry it on an overloaded machine.
func TestMuteForLongEnough(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		for i := range 2 {
			mute := env.healthyServer(t, i, nil)
			mute.mute = true
			env.serve(i, mute)
		}

		target := env.target(t)
		target.Ask.HasLocalLogin = false // The probe then has no login to wait for.
		const whole = 2 * time.Second
		ctx, cancel := context.WithTimeout(t.Context(), whole)
		defer cancel()

		start := time.Now()
		_, err := observeServers(ctx, env.host, target)
		require.NoError(t, err)
		require.GreaterOrEqual(t, time.Since(start), whole*2/5)
	})
}

// An interrupted probe returns an error, so that no server is blamed.
func TestInterrupted(t *testing.T) {
	l := newTestPlatform(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := observeServers(ctx, l.host, l.target(t))
	require.ErrorIs(t, err, context.Canceled)
}
