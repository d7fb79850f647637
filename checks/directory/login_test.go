package directory

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"io/fs"
	"net"
	"slices"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/platform"
)

const (
	publicName     = "webmail.example.com"
	testSocketPath = "/run/carbonio/run/ldapi"
)

// certificateFor returns a certificate of the platform's CA that is valid now.
func (l *testPlatform) certificateFor(t *testing.T, name string) *tls.Config {
	t.Helper()
	return l.ca.issue(t, time.Now().Add(-time.Hour), time.Now().AddDate(0, 1, 0), name, name)
}

func (l *testPlatform) expiredCertificateFor(t *testing.T, name string) *tls.Config {
	t.Helper()
	return l.ca.issue(t, time.Now().AddDate(0, -2, 0), time.Now().AddDate(0, -1, 0), name, name)
}

func (l *testPlatform) writeFile(path, content string) {
	l.host.Files.(fstest.MapFS)[path[1:]] = &fstest.MapFile{Data: []byte(content)}
}

func (l *testPlatform) setLocalConfig(keysAndValues ...string) {
	l.writeFile("/opt/zextras/conf/localconfig.xml",
		localConfig(append(keysAndValues, "ldap_root_password", rootPassword)...))
}

func encodeCertificate(config *tls.Config) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: config.Certificates[0].Certificate[0]}))
}

// serveSocket starts f as the server behind the probing node's socket, in a process of the given user.
func (l *testPlatform) serveSocket(t *testing.T, f *fakeServer, owner string) {
	t.Helper()

	l.host.Files.(fstest.MapFS)[testSocketPath[1:]] = &fstest.MapFile{Mode: fs.ModeSocket}
	l.host.Owner = func(net.Conn) (string, error) { return owner, nil }

	network := l.host.Network
	l.host.Network = checkstest.FakeNetwork{DialFunc: func(ctx context.Context, kind, to string) (net.Conn, error) {
		if kind == "unix" && to == testSocketPath {
			return pipe.Dialer(f.serveConn)(ctx, "tcp", "127.0.0.1:389")
		}
		return network.Dial(ctx, kind, to)
	}}
}

// plainServer returns the master with index i, with an agreement that uses no TLS, as Carbonio's scripts write it.
func (l *testPlatform) plainServer(t *testing.T, i int, certificate *tls.Config) *fakeServer {
	t.Helper()

	server := l.healthyServer(t, i, nil)
	server.tls = certificate
	server.syncrepl = []string{"{0}rid=100 provider=ldap://" + []string{secondMaster, firstMaster}[i] + ":389/"}
	return server
}

// singleServer returns a server that does not replicate.
func (l *testPlatform) singleServer(t *testing.T, certificate *tls.Config) *fakeServer {
	t.Helper()

	server := l.plainServer(t, 0, certificate)
	server.syncrepl, server.links = nil, nil
	return server
}

func TestOwnServerNeedsNoValidCertificate(t *testing.T) {
	certificates := map[string]func(l *testPlatform) *tls.Config{
		"public name": func(l *testPlatform) *tls.Config { return l.certificateFor(t, publicName) },
		"expired":     func(l *testPlatform) *tls.Config { return l.expiredCertificateFor(t, firstMaster) },
		"none":        func(*testPlatform) *tls.Config { return nil },
		"unknown CA":  func(*testPlatform) *tls.Config { return newTestPlatform(t).certificateFor(t, firstMaster) },
		"public name, unknown CA": func(*testPlatform) *tls.Config {
			return newTestPlatform(t).certificateFor(t, publicName)
		},
	}
	startTLS := []string{"ldap_starttls_supported", "1", "zimbra_require_interprocess_security", "1"}

	tests := []struct {
		certificate string
		config      []string
		want        checks.Status
	}{
		{"public name", nil, checks.Pass},
		{"public name", []string{"ldap_starttls_supported", "0", "ldap_url", "ldap://" + firstMaster}, checks.Pass},
		{"unknown CA", nil, checks.Pass},
		{"none", nil, checks.Pass},
		{"expired", nil, checks.Warn},

		{"public name", startTLS, checks.Fail},
		{"public name", []string{"ldap_url", "ldaps://" + firstMaster + ":636"}, checks.Fail},
		{"public name", []string{"ldap_common_require_tls", "1"}, checks.Fail},
		{"public name", append([]string{"ldap_url", "ldap://" + publicName}, startTLS...), checks.Pass},
		{"public name, unknown CA", startTLS, checks.Fail},
		{"unknown CA", startTLS, checks.Warn},
		{"none", startTLS, checks.Fail},
		{"expired", startTLS, checks.Fail},
	}

	for _, test := range tests {
		t.Run(test.certificate, func(t *testing.T) {
			env := newTestPlatform(t)
			env.scope.Topology.Nodes = env.scope.Topology.Nodes[:1]
			env.setLocalConfig(test.config...)
			onPort := env.singleServer(t, certificates[test.certificate](env))
			env.serve(0, onPort)
			env.serveSocket(t, env.singleServer(t, nil), "zextras")

			snapshot, findings := env.observeAndJudge(t, generousTimeout)
			require.Equal(t, rootDN, snapshot.Members[0].User)
			require.Zero(t, onPort.logins)

			want := map[string]checks.Status{}
			if test.want != checks.Pass {
				want["reachable "+firstMaster] = test.want
			}
			require.Equal(t, want, problemStatuses(findings), "%v\n%s", test.config, checkstest.RenderFindings(findings))
			require.NotContains(t, renderFindingsOf(findings, reachableCheck)[0], "replication")
		})
	}
}

func TestSocketOfAnotherUserGetsNoPassword(t *testing.T) {
	env := newTestPlatform(t)
	env.scope.Topology.Nodes = env.scope.Topology.Nodes[:1]
	env.serve(0, env.singleServer(t, env.certificateFor(t, publicName)))
	impostor := env.singleServer(t, nil)
	env.serveSocket(t, impostor, "nobody")

	snapshot, _ := env.observeAndJudge(t, generousTimeout)
	require.Contains(t, snapshot.Members[0].LoginError.Words, "nobody")

	node := env.scope.Topology.Nodes[0]
	node.ListedIn = []platform.DiscoverySource{platform.DiscoveredOnThisNode}
	_, err := ReadListing(t.Context(), env.host, env.scope, node)
	require.ErrorContains(t, err, "the password was not sent")
	require.Zero(t, impostor.logins)
}

// Under the packaged unit, root may not write to a socket whose mode does not allow it.
func TestSocketThatOnlyZextrasMayUse(t *testing.T) {
	env := newTestPlatform(t)
	env.scope.Topology.Nodes = env.scope.Topology.Nodes[:1]
	env.serve(0, env.singleServer(t, nil))
	env.serveSocket(t, env.singleServer(t, nil), "zextras")

	network := env.host.Network
	env.host.DialAsUser = func(ctx context.Context, user, path string) (net.Conn, error) {
		require.Equal(t, "zextras", user)
		return network.Dial(ctx, "unix", path)
	}
	env.host.Network = checkstest.FakeNetwork{DialFunc: func(ctx context.Context, kind, to string) (net.Conn, error) {
		if kind == "unix" {
			return nil, &net.OpError{Op: "dial", Err: syscall.EACCES}
		}
		return network.Dial(ctx, kind, to)
	}}

	snapshot, _ := env.observeAndJudge(t, generousTimeout)
	require.Equal(t, rootDN, snapshot.Members[0].User)

	env.host.Owner = func(net.Conn) (string, error) { return "nobody", nil }
	snapshot, _ = env.observeAndJudge(t, generousTimeout)
	require.Empty(t, snapshot.Members[0].User)
}

func TestSocketDoesNotHideAClosedPort(t *testing.T) {
	env := newTestPlatform(t)
	env.scope.Topology.Nodes = env.scope.Topology.Nodes[:1]
	env.serveSocket(t, env.singleServer(t, nil), "zextras")

	_, findings := env.observeAndJudge(t, generousTimeout)
	require.Equal(t, checks.Fail, problemStatuses(findings)["reachable "+firstMaster])
}

func TestOtherServerNeedsTheDeployedCertificate(t *testing.T) {
	const slapdCertificate = "/opt/zextras/conf/slapd.crt"

	tests := map[string]struct {
		deploy    func(l *testPlatform, served *tls.Config)
		wantLogin bool
	}{
		"the same": {
			deploy: func(l *testPlatform, served *tls.Config) {
				l.writeFile(slapdCertificate, encodeCertificate(served)+l.ca.pem)
			},
			wantLogin: true,
		},
		"the same, deployed for the MTA": {
			deploy: func(l *testPlatform, served *tls.Config) {
				l.writeFile("/opt/zextras/conf/smtpd.crt", encodeCertificate(served))
			},
			wantLogin: true,
		},
		"none": {deploy: func(*testPlatform, *tls.Config) {}},
		"another one with the same name and issuer": {
			deploy: func(l *testPlatform, _ *tls.Config) {
				l.writeFile(slapdCertificate, encodeCertificate(l.certificateFor(t, publicName)))
			},
		},
		"only further down in the deployed chain": {
			deploy: func(l *testPlatform, served *tls.Config) {
				l.writeFile(slapdCertificate, encodeCertificate(l.certificateFor(t, publicName))+encodeCertificate(served))
			},
		},
		"only further down in the served chain": {
			deploy: func(l *testPlatform, served *tls.Config) {
				deployed := l.certificateFor(t, publicName)
				l.writeFile(slapdCertificate, encodeCertificate(deployed))
				chain := &served.Certificates[0].Certificate
				*chain = append(*chain, deployed.Certificates[0].Certificate[0])
			},
		},
		"the same, but the server lacks its key": {
			deploy: func(l *testPlatform, served *tls.Config) {
				l.writeFile(slapdCertificate, encodeCertificate(served))
				served.Certificates[0].PrivateKey = newTestCA(t).key
			},
		},
		"the same, but only LDAP names the server": {
			deploy: func(l *testPlatform, served *tls.Config) {
				l.writeFile(slapdCertificate, encodeCertificate(served))
				l.scope.Topology.Nodes[1].ListedIn = []platform.DiscoverySource{platform.DiscoveredInLDAP}
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			env := newTestPlatform(t)
			served := env.certificateFor(t, publicName)
			test.deploy(env, served)

			other := env.plainServer(t, 1, served)
			env.serve(1, other)
			env.serve(0, env.plainServer(t, 0, served))
			env.serveSocket(t, env.plainServer(t, 0, nil), "zextras")

			_, findings := env.observeAndJudge(t, generousTimeout)
			require.Equal(t, test.wantLogin, other.logins > 0)
			if test.wantLogin {
				require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
			}
		})
	}
}

func TestWithheldPasswordIsOneEntry(t *testing.T) {
	env := newTestPlatform(t)
	env.serve(0, env.plainServer(t, 0, nil))
	env.serveSocket(t, env.plainServer(t, 0, nil), "zextras")
	env.serve(1, env.plainServer(t, 1, env.certificateFor(t, publicName)))

	_, findings := env.observeAndJudge(t, generousTimeout)
	entries := slices.DeleteFunc(findings, func(f checks.Finding) bool {
		return f.Status == checks.Pass || f.Status == checks.Skip || f.Whole != checks.FindingRef{}
	})
	require.Len(t, entries, 1, checkstest.RenderFindings(entries))
	require.Equal(t, checks.Unknown, entries[0].Status)
	require.Contains(t, checkstest.RenderFindings(entries), "the same certificate on this node and on "+secondMaster)
	require.Contains(t, entries[0].Needs, reachableCheck.Ref(secondMaster), "a failure of the certificate replaces it")
}

func TestAgreementRequiresTheProvidersName(t *testing.T) {
	for agreement, want := range map[string]checks.Status{
		"provider=ldap://" + secondMaster + " starttls=critical": checks.Fail,
		"provider=ldap://" + secondMaster + " starttls=yes":      checks.Fail,
		"provider=ldaps://" + secondMaster:                       checks.Fail,
		"provider=ldap://" + secondMaster + " starttls=no":       "",
		"provider=ldap://" + secondMaster:                        "",
	} {
		env := newTestPlatform(t)
		served := env.certificateFor(t, publicName)
		env.writeFile("/opt/zextras/conf/slapd.crt", encodeCertificate(served))

		consumer := env.plainServer(t, 0, served)
		consumer.syncrepl = []string{"{0}rid=100 " + agreement}
		env.serve(0, consumer)
		env.serve(1, env.plainServer(t, 1, served))

		_, findings := env.observeAndJudge(t, generousTimeout)
		require.Equal(t, want, problemStatuses(findings)["reachable "+secondMaster], agreement)
		require.Empty(t, problemStatuses(findings)["reachable "+firstMaster], agreement)
	}
}
