package mail

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"io/fs"
	"net"
	"net/http/httptest"
	"net/netip"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/fstest"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/checkstest"
	recorded "carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/remedy/permissions"
)

const ownMailstore = "mbox1.example.com"

// A fakeMailstore is a node whose LDAP has one domain with a user and a system account.
type fakeMailstore struct {
	provisioningtest.Directory
	files    map[string]string
	commands map[string]string
	// servers holds the handlers by address. All other addresses refuse connections.
	servers map[string]func(net.Conn)
}

func newFakeMailstore() *fakeMailstore {
	return &fakeMailstore{
		Global:   provisioningtest.Values{provisioning.SMTPHostname: {sidecarHost}, provisioning.SMTPPort: {"20025"}},
		Servers:  map[string]provisioningtest.Values{ownMailstore: {}},
		Domains:  map[string]provisioningtest.Values{"example.com": {}},
		Accounts: map[string]provisioningtest.Values{spamAccount: provisioningtest.SystemAccount(ownMailstore), "ann@example.com": nil},
		files:    map[string]string{},
		commands: map[string]string{},
		servers:  map[string]func(net.Conn){},
	}
}

func (m *fakeMailstore) host() checks.Host {
	dial := func(_ context.Context, _, address string) (net.Conn, error) {
		handler := m.servers[address]
		switch {
		case strings.Contains(address, ".invalid:"):
			return nil, &net.DNSError{IsNotFound: true}
		case handler == nil:
			return nil, syscall.ECONNREFUSED
		}

		client, server := net.Pipe()
		go func() {
			defer server.Close()
			handler(server)
		}()
		return client, nil
	}

	return provisioningtest.Serve(checks.Host{
		Files:   checkstest.FakeFiles(m.files),
		Run:     checkstest.FakeCommands(m.commands),
		Zextras: checkstest.FakeCommands(m.commands),
		Network: checkstest.FakeNetwork{DialFunc: dial},
		Machine: checkstest.FakeMachine{Links: []checks.Interface{{Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.11/24")}}}},
	}, ownMailstore, m.Directory)
}

// A scriptedServer accepts every command that has no other reply, and records the commands.
type scriptedServer struct {
	replies  map[string]string
	tls      *tls.Config
	lock     sync.Mutex
	commands []string
}

func (s *scriptedServer) serve(conn net.Conn) {
	session := textproto.NewConn(conn)
	for reply := "220 ready"; session.PrintfLine("%s", reply) == nil; {
		if strings.HasSuffix(reply, "TLS") {
			session = textproto.NewConn(tls.Server(conn, s.tls))
		}
		line, err := session.ReadLine()
		if err != nil {
			return
		}

		s.lock.Lock()
		s.commands = append(s.commands, line)
		s.lock.Unlock()

		verb, _, _ := strings.Cut(line, " ")
		if reply = s.replies[verb]; reply == "" {
			reply = "250 OK"
		}
	}
}

func (s *scriptedServer) transcript() string {
	s.lock.Lock()
	defer s.lock.Unlock()
	return strings.Join(s.commands, ", ")
}

func asJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	require.NoError(t, err)
	return string(text)
}

func TestObserveLMTP(t *testing.T) {
	const (
		sender   = "LHLO " + ownMailstore + ", MAIL FROM:<>, "
		envelope = sender + "RCPT TO:<" + spamAccount + ">, QUIT"
		accepted = `{"port":7025,"bind_port":7025,"state":"open","command":"RCPT TO"}`
	)
	setTransport := func(m *fakeMailstore, transport string) {
		m.commands[postmapPath+" -q "+spamAccount+" "+transportTable] = transport + "\n"
	}

	tests := map[string]struct {
		change           func(*fakeMailstore, *scriptedServer)
		transcript, want string
	}{
		"healthy": {func(*fakeMailstore, *scriptedServer) {}, envelope, accepted},
		"an account on this mailstore comes first": {
			func(m *fakeMailstore, _ *scriptedServer) {
				m.Accounts["ham@example.com"] = provisioningtest.SystemAccount("mbox2.example.com")
			}, envelope, accepted,
		},
		"another mailstore has all accounts, and another port": {
			func(m *fakeMailstore, _ *scriptedServer) {
				m.Accounts[spamAccount] = provisioningtest.SystemAccount("mbox2.example.com")
				setTransport(m, "lmtp:mbox2.example.com:7026")
			}, envelope, accepted,
		},
		"the domain is in maintenance": {
			func(m *fakeMailstore, _ *scriptedServer) {
				m.Domains["example.com"][provisioning.DomainStatus] = []string{"maintenance"}
			}, sender + "QUIT", `{"port":7025,"bind_port":7025,"state":"open","command":"MAIL FROM"}`,
		},
		"the reply names the account": {
			func(_ *fakeMailstore, s *scriptedServer) {
				s.replies = map[string]string{"RCPT": "550 5.1.1 No " + spamAccount}
			},
			envelope, `{"port":7025,"bind_port":7025,"state":"open","command":"RCPT TO","refusal":"550 5.1.1 No …"}`,
		},
		"another port": {
			func(m *fakeMailstore, s *scriptedServer) {
				m.Servers[ownMailstore][provisioning.LmtpBindPort] = []string{"7125"}
				m.servers = map[string]func(net.Conn){"10.0.0.11:7125": s.serve}
			}, envelope, `{"port":7125,"bind_port":7125,"state":"open","command":"RCPT TO"}`,
		},
		"Postfix uses another port": {
			func(m *fakeMailstore, _ *scriptedServer) { setTransport(m, "lmtp:"+ownMailstore+":7125") },
			"", `{"port":7125,"bind_port":7025,"state":"refused","command":"connect"}`,
		},
		"frozen": {
			func(m *fakeMailstore, _ *scriptedServer) {
				m.servers["10.0.0.11:7025"] = func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }
			}, "", `{"port":7025,"bind_port":7025,"state":"mute","command":"connect"}`,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				mailstore, server := newFakeMailstore(), &scriptedServer{}
				mailstore.servers["10.0.0.11:7025"] = server.serve
				test.change(mailstore, server)

				data, err := observeLMTP(t.Context(), mailstore.host(), targetWithoutParams{})
				require.NoError(t, err)
				assert.JSONEq(t, test.want, asJSON(t, data))
				assert.Equal(t, test.transcript, server.transcript())
			})
		})
	}
}

func TestLMTPStartsTLSWhereTheMailboxRequiresIt(t *testing.T) {
	certified := httptest.NewTLSServer(nil)
	defer certified.Close()

	server := &scriptedServer{tls: certified.TLS, replies: map[string]string{"STARTTLS": "220 2.0.0 Ready to start TLS"}}
	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"opt/zextras/conf/localconfig.xml": recorded.LocalConfigXML("zimbra_require_interprocess_security", "1"),
		}),
		Network: checkstest.FakeNetwork{},
	}
	address := netip.MustParseAddrPort(checkstest.Serve(t, server.serve))

	data := lmtpData{Port: int(address.Port())}
	require.NoError(t, data.offerMessage(t.Context(), host, address.Addr(), "me", ""))
	assert.True(t, data.hasSucceeded())
	assert.Equal(t, "LHLO me, STARTTLS, LHLO me, MAIL FROM:<>, QUIT", server.transcript())
}

func TestObserveWebmailSMTP(t *testing.T) {
	const sidecar = `{"port":20025,"servers":[{"host":"127.78.0.7","state":"open"}]}`
	postfix := fakemail.Server{Name: "mta1.example.com", Port: smtpPort}.ServeConn
	addDomain := func(m *fakeMailstore, name string, values provisioningtest.Values) {
		m.Domains[name] = values
		m.Accounts["bob@"+name] = nil
	}

	tests := map[string]struct {
		change func(*fakeMailstore)
		want   string
	}{
		"the default":   {func(*fakeMailstore) {}, sidecar},
		"no domain":     {func(m *fakeMailstore) { clear(m.Domains) }, sidecar},
		"LDAP has none": {func(m *fakeMailstore) { clear(m.Global) }, ""},
		"the server's port": {
			func(m *fakeMailstore) { m.Servers[ownMailstore][provisioning.SMTPPort] = []string{"2525"} },
			`{"port":2525,"servers":[{"host":"127.78.0.7","state":"refused"}]}`,
		},
		"the only domain has its own hosts": {
			func(m *fakeMailstore) {
				m.Domains["example.com"][provisioning.SMTPHostname] = []string{"mta2.invalid", "mta1"}
				m.servers["mta1:20025"] = replyAndClose("421 4.3.2 Busy\r\n")
			},
			`{"domain":"example.com","port":20025,"servers":[{"host":"mta1","state":"open","refusal":"421 4.3.2 Busy"},` +
				`{"host":"mta2.invalid","is_unknown_name":true}]}`,
		},
		"two further domains share a port": {
			func(m *fakeMailstore) {
				addDomain(m, "example.net", provisioningtest.Values{provisioning.SMTPPort: {"26"}})
				addDomain(m, "example.org", provisioningtest.Values{provisioning.SMTPPort: {"26"}})
			},
			sidecar + `,{"domain":"example.net","port":26,"servers":[{"host":"127.78.0.7","state":"refused"}]}`,
		},
		"a closed domain has its own port": {
			func(m *fakeMailstore) {
				addDomain(m, "example.net", provisioningtest.Values{provisioning.SMTPPort: {"26"}, provisioning.DomainStatus: {"closed"}})
			}, sidecar,
		},
		"the sidecar first tries an MTA that has stopped": {
			func(m *fakeMailstore) {
				m.servers["127.78.0.7:20025"] = func(net.Conn) { m.servers["127.78.0.7:20025"] = postfix }
			}, sidecar,
		},
	}

	for name, test := range tests {
		mailstore := newFakeMailstore()
		mailstore.servers["127.78.0.7:20025"] = postfix
		test.change(mailstore)

		routes, err := observeWebmailSMTP(t.Context(), mailstore.host(), targetWithoutParams{})
		require.NoError(t, err, name)
		assert.JSONEq(t, "["+test.want+"]", asJSON(t, routes), name)
	}
}

func TestObserveContentFilter(t *testing.T) {
	tests := map[string]struct {
		value, services string
		isMissing       bool
	}{
		"set":                         {"smtp-amavis:[127.0.0.1]:10024", "amavis antispam antivirus", false},
		"empty with the spam scan":    {"", "amavis antispam", true},
		"empty with the virus scan":   {"", "amavis antivirus", true},
		"configd empties it for none": {"", "amavis", false},
		"amavis is off":               {"", "antispam antivirus", false},
	}

	for name, test := range tests {
		mta := newFakeMailstore()
		mta.commands[carbonio.PostconfPath+" -x content_filter"] = "content_filter = " + test.value + "\n"
		mta.Servers[ownMailstore][provisioning.ServiceEnabled] = strings.Fields(test.services)

		data, err := observeContentFilter(t.Context(), mta.host(), targetWithoutParams{})
		require.NoError(t, err, name)
		assert.Equal(t, test.isMissing, data.IsMissing, name)
	}
}

func TestObserveStore(t *testing.T) {
	const (
		writable = "30 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
		readOnly = writable + "31 30 8:1 /opt /opt ro - ext4 /dev/sda1 rw\n"
	)
	closed := func(dirs ...string) storeData {
		data := storeData{Root: storeDir}
		for _, dir := range dirs {
			data.Closed = append(data.Closed, permissions.Target{Path: storeDir + dir})
		}
		return data
	}
	partly, mountedReadOnly := closed("/0"), closed("")
	partly.IsPartlyClosed = true
	mountedReadOnly.ReadOnlyMount = "/opt"

	tests := map[string]struct {
		// listing has the directories below the store, each after a plus sign if zextras can write to it.
		listing, initMounts, ownMounts, volumes string
		owner                                   uint32
		want                                    storeData
	}{
		"healthy":                   {listing: "+ +/incoming +/0 +/0/1", want: closed()},
		"a fresh server":            {listing: "+", want: closed()},
		"a fresh server, closed":    {listing: "-", want: closed("")},
		"only the mount point":      {listing: "- -/lost+found +/incoming +/0 -/0/lost+found -/0/.snapshot", want: closed()},
		"everything in it":          {listing: "+ -/incoming -/0 -/0/1", want: closed("/incoming", "/0")},
		"only incoming":             {listing: "+ -/incoming +/0 +/0/1", want: closed("/incoming")},
		"all mailboxes":             {listing: "+ +/incoming +/0 -/0/1 -/0/2", want: closed("/0")},
		"one mailbox":               {listing: "+ +/incoming +/0 +/0/1 -/0/2", want: partly},
		"only new mailboxes":        {listing: "+ +/incoming -/0 +/0/1", want: partly},
		"incoming and one mailbox":  {listing: "+ -/incoming +/0 +/0/1 -/0/2", want: closed("/incoming", "/0")},
		"behind a closed directory": {want: storeData{Root: storeDir, IsUnreachable: true}},

		"mounted read-only":     {listing: "-", initMounts: readOnly, ownMounts: readOnly, owner: zextrasID, want: mountedReadOnly},
		"in our sandbox":        {listing: "-", initMounts: writable, ownMounts: readOnly, owner: zextrasID, want: closed()},
		"closed in our sandbox": {listing: "-", initMounts: writable, ownMounts: readOnly, want: closed("")},

		"Advanced uses a bucket": {listing: "-", volumes: recorded.Output("carbonio/volumes")},
		"Advanced uses another directory": {
			listing: "-",
			volumes: recorded.Output("carbonio/volumes", `"storeType":"S3"`, `"storeType":"LOCAL","path":"/srv/mail"`),
			want:    storeData{Root: "/srv/mail"},
		},
		"Advanced does not respond": {listing: "-", volumes: "error", want: closed("")},
	}

	for name, test := range tests {
		files := checkstest.FakeFiles(map[string]string{
			"etc/passwd":          "zextras:x:998:998::/:\n",
			"proc/1/mountinfo":    test.initMounts,
			"proc/self/mountinfo": test.ownMounts,
		})
		files[storeDir[1:]] = &fstest.MapFile{Mode: fs.ModeDir | 0o755, Sys: &syscall.Stat_t{Uid: test.owner}}
		if test.volumes != "" {
			files["usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar"] = &fstest.MapFile{}
		}

		run := func(_ context.Context, name string, args ...string) (string, error) {
			switch {
			case name != "find":
				return test.volumes, nil
			case !slices.Contains(args, storeDir):
				return "+" + args[1] + "\x00", nil
			}

			output := ""
			for entry := range strings.FieldsSeq(test.listing) {
				output += entry[:1] + storeDir + entry[1:] + "\x00"
			}
			return output, &checks.ExitError{Name: name, Code: 1, Stderr: "find: Permission denied"}
		}

		data, err := observeStore(t.Context(), checks.Host{Files: files, Zextras: run}, targetWithoutParams{})
		require.NoError(t, err, name)
		for i := range data.Closed {
			data.Closed[i].IsProtected = false
		}
		assert.Equal(t, test.want, data, name)
	}
}

func TestTheIndexIsTestedWithTheStore(t *testing.T) {
	host := checks.Host{
		Files: fstest.MapFS{indexDir[1:] + "/0": {Mode: fs.ModeDir}},
		Zextras: func(context.Context, string, ...string) (string, error) {
			return "+" + storeDir + "\x00+" + indexDir + "\x00+" + indexDir + "/0\x00-" + indexDir + "/0/5\x00", nil
		},
	}

	data, err := observeStore(t.Context(), host, targetWithoutParams{})
	require.NoError(t, err)
	assert.True(t, data.isWritable())
	require.Len(t, data.ClosedIndex, 1)
	assert.Equal(t, indexDir+"/0", data.ClosedIndex[0].Path)
}

func TestAMissingStoreIsNoFaultButABrokenTestIsUnknown(t *testing.T) {
	for stderr, isError := range map[string]bool{"find: No such file or directory": false, "find: Stale file handle": true} {
		host := checks.Host{Files: fstest.MapFS{}, Zextras: func(context.Context, string, ...string) (string, error) {
			return "", &checks.ExitError{Name: "find", Code: 1, Stderr: stderr}
		}}

		data, err := observeStore(t.Context(), host, targetWithoutParams{})
		assert.Zero(t, data)
		assert.Equal(t, isError, err != nil, stderr)
	}
}

func FuzzParseTestedDirs(f *testing.F) {
	f.Add("+/opt/zextras/store\x00-/opt/zextras/store/0\x00")
	f.Fuzz(func(t *testing.T, output string) { assert.NotContains(t, parseTestedDirs(output), "") })
}
