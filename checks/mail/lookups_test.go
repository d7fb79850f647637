package mail

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/checkstest"
	recorded "carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/platform"
)

const (
	zextrasID, postfixID = 998, 997
	tableDir             = "opt/zextras/conf"
	spamAccount          = "spam.x7@example.com"
)

// lookupMTA is a fake MTA with LDAP tables. Its postmap exits as that of Postfix 3.7 does.
type lookupMTA struct {
	files      fstest.MapFS
	parameters map[string]string
	// keysByTable holds what Postfix's LDAP account finds in each table.
	keysByTable map[string][]string
	// value is the result for each of those keys.
	value     string
	directory provisioningtest.Directory

	isRoot, isLDAPDown, isAdminLoginDown, hasACL, isPostmapUntrusted bool
	// errorsByKey holds the standard error of postmap for the keys whose query ends with an error.
	errorsByKey map[string]string
	// postmapUsers collects the users who have queried an LDAP table.
	postmapUsers []string
}

func newLookupMTA() *lookupMTA {
	m := &lookupMTA{
		isRoot: true,
		files: checkstest.FakeFiles(map[string]string{
			"etc/passwd": "root:x:0:0::/:\nzextras:x:998:998::/:\npostfix:x:997:997::/:\n",
			"etc/group":  "root:x:0:\nzextras:x:998:\npostfix:x:997:zextras\n",
		}),
		parameters:  map[string]string{"mail_owner": "postfix"},
		keysByTable: map[string][]string{"vmd": {"example.com"}, "vmm": {spamAccount}, "transport": {spamAccount}},
		directory: provisioningtest.Directory{
			Domains:  map[string]provisioningtest.Values{},
			Accounts: map[string]provisioningtest.Values{spamAccount: provisioningtest.SystemAccount("mbox1.example.com")},
		},
	}
	m.setDomain("example.com", "local", "enabled")

	for parameter, table := range map[string]string{
		"virtual_mailbox_domains": "vmd", "virtual_mailbox_maps": "vmm", "transport_maps": "transport", "canonical_maps": "canonical",
	} {
		m.parameters[parameter] = "proxy:ldap:/" + tableDir + "/ldap-" + table + ".cf"
		m.setTable(table, postfixID, 0o640)
	}
	return m
}

func (m *lookupMTA) setTable(name string, gid uint32, mode fs.FileMode) {
	m.files[tableDir+"/ldap-"+name+".cf"] = &fstest.MapFile{Mode: mode, Sys: &syscall.Stat_t{Uid: zextrasID, Gid: gid}}
}

func (m *lookupMTA) setDomain(name, kind, mailStatus string) {
	m.directory.Domains[name] = provisioningtest.Values{provisioning.DomainType: {kind}, provisioning.MailStatus: {mailStatus}}
}

func (m *lookupMTA) canRead(user, path string) bool {
	file := m.files[path[1:]]
	dir := m.files[tableDir]
	isOpen := file.Sys.(*syscall.Stat_t).Gid == postfixID && file.Mode&0o040 != 0 && (dir == nil || dir.Mode&0o001 != 0)
	return user == "zextras" || isOpen || m.hasACL
}

func (m *lookupMTA) commandAs(user string) checks.Command {
	return func(_ context.Context, name string, args ...string) (string, error) {
		failure := &checks.ExitError{Name: name, Code: 1}

		switch {
		case user != "zextras" && (!m.isRoot || m.isPostmapUntrusted && name == postmapPath):
			return "", fs.ErrPermission
		case name == "test" && m.canRead(user, args[1]), name == postmapPath && strings.HasPrefix(args[2], "static:"):
			return "", nil
		case name == postmapPath:
			if err := m.queryTable(user, args[1], args[2]); err != nil {
				return "", err
			}
			return m.value, nil
		case name == carbonio.PostconfPath && args[0] == "-x":
			output := ""
			for _, parameter := range args[1:] {
				output += parameter + " = " + m.parameters[parameter] + "\n"
			}
			return output, nil
		case name == carbonio.PostconfPath:
			return "", nil
		}
		return "", failure
	}
}

func (m *lookupMTA) queryTable(user, key, table string) error {
	m.postmapUsers = append(m.postmapUsers, user)
	path := strings.TrimPrefix(table, "ldap:")
	if m.isLDAPDown || !m.canRead(user, path) {
		return &checks.ExitError{Name: postmapPath, Code: 1, Stderr: recorded.Output("postmap/query-error")}
	}

	if stderr, fails := m.errorsByKey[key]; fails {
		return &checks.ExitError{Name: postmapPath, Code: 1, Stderr: stderr}
	}

	name := strings.TrimSuffix(strings.TrimPrefix(path, "/"+tableDir+"/ldap-"), ".cf")
	if slices.Contains(m.keysByTable[name], key) {
		return nil
	}
	return &checks.ExitError{Name: postmapPath, Code: 1, Stderr: "postmap: warning: main.cf, line 9: overriding earlier entry"}
}

func (m *lookupMTA) host() checks.Host { return m.hostWith(checkstest.FakeNetwork{}) }

func (m *lookupMTA) hostWith(network checks.Network) checks.Host {
	host := provisioningtest.Serve(checks.Host{
		Network: network,
		Files:   m.files,
		Zextras: m.commandAs("zextras"),
		Plugin:  m.commandAs,
		Machine: checkstest.FakeMachine{
			Name:  "mta1.example.com",
			Links: []checks.Interface{{Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.21/24")}}},
		},
	}, "mta1.example.com", m.directory)

	if m.isAdminLoginDown {
		host.Network = checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			return nil, syscall.ECONNREFUSED
		}}
	}
	return host
}

// guardedChange returns the command that sets a file's group and mode, as a rendered finding has it.
func guardedChange(path, group, mode string) string {
	change := permissions.Change{Targets: []permissions.Target{{Path: path}}, Group: group, Mode: mode}
	return strings.ReplaceAll(change.Command().String(), "\n", "\n    ")
}

func TestLookups(t *testing.T) {
	const findsAll = "finds the domain example.com, a mailbox"
	loseGroup := func(m *lookupMTA) { m.setTable("vmd", zextrasID, 0o640) }

	tests := map[string]struct {
		change func(*lookupMTA)
		want   checks.Status
		text   string // text is a part of the rendered finding.
	}{
		"healthy":      {func(*lookupMTA) {}, checks.Pass, findsAll},
		"LDAP is down": {func(m *lookupMTA) { m.isLDAPDown = true }, checks.Fail, "cannot query LDAP"},

		"a table has lost its group": {loseGroup, checks.Fail, "ldap-vmd.cf with owner zextras, group zextras and mode 0640"},
		"a table that may be empty is closed": {
			func(m *lookupMTA) { m.setTable("canonical", postfixID, 0o600) }, checks.Fail,
			guardedChange("/opt/zextras/conf/ldap-canonical.cf", "postfix", "g+r"),
		},
		"the directory is closed": {
			func(m *lookupMTA) {
				m.files[tableDir] = &fstest.MapFile{Mode: fs.ModeDir | 0o750, Sys: &syscall.Stat_t{Uid: zextrasID, Gid: zextrasID}}
			},
			checks.Fail, guardedChange("/opt/zextras/conf", "", "go+x") + " &&\n",
		},
		"an access control list opens a table": {func(m *lookupMTA) { loseGroup(m); m.hasACL = true }, checks.Pass, findsAll},
		"Postfix opens a table as root": {
			func(m *lookupMTA) {
				loseGroup(m)
				m.parameters["virtual_mailbox_domains"] = "ldap:/opt/zextras/conf/ldap-vmd.cf"
			},
			checks.Pass, findsAll,
		},
		"an unused table is closed": {func(m *lookupMTA) { m.setTable("splitdomain", zextrasID, 0o600) }, checks.Pass, findsAll},

		"healthy, without root":      {func(m *lookupMTA) { m.isRoot = false }, checks.Pass, findsAll},
		"a lost group, without root": {func(m *lookupMTA) { loseGroup(m); m.isRoot = false }, checks.Unknown, "as root"},
		"a lost group, and zextras owns postmap": {
			func(m *lookupMTA) { loseGroup(m); m.isPostmapUntrusted = true }, checks.Fail, "cannot read the LDAP tables",
		},

		"only the query for an account fails": {
			func(m *lookupMTA) {
				m.errorsByKey = map[string]string{spamAccount: recorded.Output("postmap/query-error")}
			},
			checks.Fail, "gets an error from virtual_mailbox_maps and transport_maps",
		},
		"postmap breaks down at the domain": {
			func(m *lookupMTA) { m.errorsByKey = map[string]string{"example.com": "postmap: fatal: out of memory"} },
			checks.Unknown, "out of memory",
		},

		"Postfix may read nothing": {func(m *lookupMTA) { clear(m.keysByTable) }, checks.Fail, "cannot find the domain example.com"},
		"no mailbox is found":      {func(m *lookupMTA) { delete(m.keysByTable, "vmm") }, checks.Fail, "does not find a mailbox"},
		"no transport is found":    {func(m *lookupMTA) { delete(m.keysByTable, "transport") }, checks.Fail, "does not find the mailstore"},
		"the domain table is not used": {
			func(m *lookupMTA) { m.parameters["virtual_mailbox_domains"] = "" }, checks.Fail, "cannot find the domain",
		},
		"the domains are in a plain file": {
			func(m *lookupMTA) { m.parameters["virtual_mailbox_domains"] = "/etc/domains" }, checks.Pass, "can query LDAP",
		},

		"no system account is enabled": {func(m *lookupMTA) { clear(m.directory.Accounts) }, checks.Pass, "finds the domain example.com\n"},
		"no system account, and Postfix may read nothing": {
			func(m *lookupMTA) { clear(m.directory.Accounts); clear(m.keysByTable) }, checks.Fail, "cannot find the domain",
		},
		"the only domain is closed": {
			func(m *lookupMTA) {
				m.directory.Domains["example.com"][provisioning.DomainStatus] = []string{"closed"}
				clear(m.keysByTable)
			},
			checks.Pass, "found no open domain",
		},
		"neither an account nor any domain": {func(m *lookupMTA) { m.directory = provisioningtest.Directory{} }, checks.Pass, "can query LDAP"},
		"the default domain is an alias": {
			func(m *lookupMTA) {
				clear(m.directory.Accounts)
				m.setDomain("example.com", "alias", "enabled")
				clear(m.keysByTable)
			},
			checks.Pass, "can query LDAP",
		},
		"mail is disabled for the only domain": {
			func(m *lookupMTA) { m.setDomain("example.com", "local", "disabled"); clear(m.keysByTable) }, checks.Pass, "can query LDAP",
		},
		"the first system account is in a disabled domain": {
			func(m *lookupMTA) {
				m.directory.Accounts["galsync@old.example"] = m.directory.Accounts[spamAccount]
				m.setDomain("old.example", "local", "disabled")
			},
			checks.Pass, findsAll,
		},
		"a system account has an internationalized domain": {
			func(m *lookupMTA) {
				m.directory.Accounts["galsync@münchen.example"] = m.directory.Accounts[spamAccount]
				m.setDomain("münchen.example", "local", "enabled")
			},
			checks.Pass, findsAll,
		},
		"the administrator's login fails": {func(m *lookupMTA) { m.isAdminLoginDown = true }, checks.Unknown, "LDAP cannot be read"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			mta := newLookupMTA()
			test.change(mta)

			finding := findingOnMTA(t, ldapLookupsCheck, mta.host())
			rendered := checkstest.RenderFindings([]checks.Finding{finding})
			assert.Equal(t, test.want, finding.Status, rendered)
			assert.Contains(t, rendered, test.text)
			assert.NotContains(t, rendered, spamAccount)
		})
	}
}

func TestTablesAreQueriedAsTheMailOwnerButNeverAsRoot(t *testing.T) {
	for owner, want := range map[string]string{"postfix": "postfix", "root": "zextras"} {
		mta := newLookupMTA()
		mta.parameters["mail_owner"] = owner

		findingOnMTA(t, ldapLookupsCheck, mta.host())
		assert.Equal(t, []string{want}, slices.Compact(mta.postmapUsers))
	}
}

// hostThatRefuses returns the MTA's host with an SMTP server that answers every recipient with the reply.
func (m *lookupMTA) hostThatRefuses(t *testing.T, reply string) checks.Host {
	t.Helper()
	server := checkstest.Serve(t, func(conn net.Conn) {
		fmt.Fprintf(conn, "220 mta1\r\n250 mta1\r\n250 Ok\r\n%s\r\n221 Bye\r\n", reply)
		_, _ = io.Copy(io.Discard, conn)
	})

	return m.hostWith(checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, server)
	}})
}

func TestAnUnknownRecipientFailsOnlyIfLDAPHasIt(t *testing.T) {
	const reply = "550 5.1.1 <" + spamAccount + ">: Recipient address rejected: User unknown in virtual mailbox table"

	mta := newLookupMTA()
	finding := findingOnMTA(t, acceptanceCheck, mta.hostThatRefuses(t, reply))
	assert.Equal(t, checks.Fail, finding.Status)
	assert.NotContains(t, checkstest.RenderFindings([]checks.Finding{finding}), spamAccount)

	clear(mta.directory.Accounts)
	assert.Equal(t, checks.Skip, findingOnMTA(t, acceptanceCheck, mta.hostThatRefuses(t, reply)).Status)
}

func TestARefusalIsNoSecondOutageBesideFailedLookups(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.21", platform.ComponentMTA))
	observation := func(kind, data string) checks.Observation {
		target := checks.Target[json.RawMessage]{Name: "mta1.example.com"}
		return checks.Observation{Kind: kind, Target: target, Data: json.RawMessage(data)}
	}

	for lookup, isOutage := range map[string]bool{`{}`: true, `{"failed": true}`: false} {
		findings, _ := judge(scope, checks.NewObservations([]checks.Observation{
			observation("accepts", `{"address": "10.0.0.21", "state": "open", "command": "RCPT TO", "reply": "451 4.3.0 Temporary lookup failure"}`),
			observation("lookup", lookup),
		}))

		require.Equal(t, acceptanceCheck, findings[0].Check)
		assert.Equal(t, isOutage, findings[0].Stopped, lookup)
	}
}

func TestPostfixMustFindTheOwnerOfAnAddress(t *testing.T) {
	const table = "proxy:ldap:/" + tableDir + "/ldap-slm.cf"

	for _, test := range []struct {
		restrictions, tables, owners string
		want                         checks.Status
	}{
		{"permit_mynetworks, reject_sender_login_mismatch", table, "spam.x7, " + spamAccount + "\n", checks.Pass},
		{"reject_sender_login_mismatch", table, "105d9521-fa4f\n", checks.Fail},
		{"permit_mynetworks, reject_sender_login_mismatch", table, "", checks.Fail},
		{"reject_authenticated_sender_login_mismatch", table, "", checks.Fail},
		{"reject_unauthenticated_sender_login_mismatch", table, "", checks.Pass},
		{"reject_sender_login_mismatch", "", "", checks.Pass},
		{"reject_sender_login_mismatch", table + ", lmdb:/opt/zextras/conf/slm", "", checks.Pass},
	} {
		m := newLookupMTA()
		m.setTable("slm", postfixID, 0o640)
		m.parameters["smtpd_sender_restrictions"], m.parameters[ownersParameter] = test.restrictions, test.tables
		if m.value = test.owners; m.value != "" {
			m.keysByTable["slm"] = []string{spamAccount}
		}

		assert.Equal(t, test.want, findingsOnMTA(t, ldapLookupsCheck, m.host())[0].Status, test)
	}
}
