package directory

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/fakeldap"
)

// The clock of a synctest bubble starts on 1 January 2000.
const (
	oldCSN    = "19990101000000.000000Z#000000#001#000000"
	newerCSN  = "19990601000000.000000Z#000000#002#000000"
	recentCSN = "19991231235500.000000Z#000000#001#000000"
)

func versionedEntry(name string, uuid int, csn string) fakeldap.Entry {
	return fakeldap.Entry{DN: "cn=" + name + ",cn=zimbra", Attributes: map[string][]string{
		"entryUUID": {fmt.Sprintf("00000000-0000-0000-0000-%012d", uuid)},
		"entryCSN":  {csn},
	}}
}

func rootEntry(csn string) fakeldap.Entry {
	return fakeldap.Entry{Attributes: map[string][]string{"contextCSN": {csn}}}
}

// A guardedConn takes a lock after each read. A fake server then sees all changes that were made under that lock.
type guardedConn struct {
	net.Conn
	lock *sync.Mutex
}

func (c guardedConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)

	c.lock.Lock()
	defer c.lock.Unlock()
	return n, err
}

// compareFakeMasters returns the finding of directory.contents for two masters with the given entries.
// It calls meanwhile after the scans, and before any entry is read again.
func compareFakeMasters(t *testing.T, first, second []fakeldap.Entry, meanwhile func()) (finding checks.Finding) {
	t.Helper()

	synctest.Test(t, func(t *testing.T) {
		var entriesLock sync.Mutex
		env := newTestPlatform(t)
		env.host.Network = checkstest.FakeNetwork{DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
			name, entries := firstMaster, first
			if strings.HasPrefix(address, "10.0.0.2") {
				name, entries = secondMaster, second
			}

			certificate := env.ca.issue(t, time.Now().Add(-time.Hour), time.Now().Add(time.Hour), name, name)
			client, server := net.Pipe()
			options := fakeldap.Options{TLS: certificate, User: rootDN, Password: rootPassword, Entries: entries}
			go options.ServeConn(guardedConn{server, &entriesLock})
			return client, nil
		}}

		targets, err := contentsTargets(env.scope, env.host)
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), contentsProbe.Timeout)
		defer cancel()

		var data contentsComparison
		done := make(chan struct{})
		go func() {
			defer close(done)
			data, err = observeContents(ctx, env.host, targets[0])
		}()
		synctest.Wait()
		entriesLock.Lock()
		meanwhile()
		entriesLock.Unlock()
		synctest.Wait()
		<-done

		require.NoError(t, err)
		require.NotContains(t, string(mustMarshal(t, data)), "cn=zimbra")
		finding = judgeObservation(t, env.scope, contentsProbe, targets[0], data, nil)[0]
	})
	return finding
}

func TestContents(t *testing.T) {
	type entries = []fakeldap.Entry
	root := rootEntry(oldCSN)
	alice, bob := versionedEntry("alice", 1, oldCSN), versionedEntry("bob", 2, oldCSN)

	tests := map[string]struct {
		first, second entries
		status        checks.Status
		text          string
	}{
		"equal":               {entries{root, alice, bob}, entries{root, bob, alice}, checks.Pass, "same version of 2 entries"},
		"outdated":            {entries{root, alice}, entries{root, versionedEntry("alice", 1, newerCSN)}, checks.Fail, firstMaster + " has 0 missing and 1 outdated"},
		"missing":             {entries{root, alice}, entries{root, bob}, checks.Fail, "differ in 2 entries"},
		"recent":              {entries{root, alice, bob}, entries{root, alice, versionedEntry("bob", 2, recentCSN)}, checks.Pass, "1 entry changed in the last 10 minutes"},
		"canary":              {entries{root, alice}, entries{root, alice, versionedEntry(canaryNamePrefix+"x", 3, oldCSN)}, checks.Pass, "1 entry"},
		"imported separately": {entries{root, alice}, entries{root, versionedEntry("alice", 3, newerCSN)}, checks.Warn, "created separately"},
		"deletion on its way": {entries{root, alice, bob}, entries{rootEntry(recentCSN), alice}, checks.Skip, "have not reached"},
		"hidden entryCSN":     {entries{root, alice}, entries{root, versionedEntry("alice", 1, "")}, checks.Skip, "no readable"},
		"nothing visible":     {entries{root}, entries{root}, checks.Unknown, "cannot read"},
	}

	for name, test := range tests {
		finding := compareFakeMasters(t, test.first, test.second, func() {})
		require.Equal(t, test.status, finding.Status, "%s: %s", name, finding.Message)
		require.Contains(t, checkstest.RenderFindings([]checks.Finding{finding}), test.text, name)
	}
}

func TestContentsIgnoresAnEntryThatIsDeletedMeanwhile(t *testing.T) {
	root, alice, bob := rootEntry(oldCSN), versionedEntry("alice", 1, oldCSN), versionedEntry("bob", 2, oldCSN)

	finding := compareFakeMasters(t, []fakeldap.Entry{root, alice, bob}, []fakeldap.Entry{root, alice},
		func() { clear(bob.Attributes) })
	require.Equal(t, checks.Pass, finding.Status, finding.Message)
}

func TestEntryCountNamesTheServerThatIsMissingEntries(t *testing.T) {
	tests := map[string][]masterContents{
		"has 7 entries on b but 9 on a":                             nil,
		"has 7 entries on b but 9 on a,":                            {{Name: "a"}, {Name: "b", Missing: 1}},
		"b is missing 2 entries, although":                          {{Name: "a"}, {Name: "b", Missing: 2}},
		"a is missing 1 entry and b is missing 3 entries, although": {{Name: "a", Missing: 1}, {Name: "b", Missing: 3}},
	}

	for message, masters := range tests {
		state := stateWithInventory(t, serverWithEntries("a", 9, new(true)), serverWithEntries("b", 7, new(true)))
		for _, server := range state.Members {
			server.StoresRootEntry = new(false)
		}
		state.comparisons = []contentsComparison{{Differing: 1, Masters: masters}}

		finding := state.judgeEntryCounts()
		require.Contains(t, finding.Message.String(), message)
		require.Contains(t, finding.Remedy.String(), "diff <(")
	}
}

func TestContentsDoesNotBlameAServerForALoginThatRanOutOfTime(t *testing.T) {
	silent := newProbeError("the server does not respond")
	slowBind := masterContents{Name: "b", LoginError: newProbeError("login as cn=config failed"), LoginTimedOut: true}
	refusedBind := masterContents{Name: "b", LoginError: newProbeError("invalid credentials")}

	tests := map[string]struct {
		masters []masterContents
		contact peer.ContactState // The result of directory.reachable for b, which may not have been selected.
		status  checks.Status
		text    string
	}{
		"slow connection":  {[]masterContents{{Name: "b", LoginError: silent}}, peer.Open, checks.Skip, "may be busy"},
		"slow login":       {[]masterContents{slowBind}, peer.Open, checks.Skip, "may be busy"},
		"wrong password":   {[]masterContents{{Name: "a", LoginError: silent}, refusedBind}, peer.Open, checks.Unknown, "invalid credentials"},
		"silent server":    {[]masterContents{{Name: "b", LoginError: silent}}, peer.NoResponse, checks.Unknown, "does not respond"},
		"no other contact": {[]masterContents{{Name: "b", LoginError: silent}}, "", checks.Unknown, "time for the login ran out"},
	}

	for name, test := range tests {
		state := directoryState{
			Members: newServerStates([]ldapServer{{Name: "a"}, {Name: "b"}}),

			Vantage: firstMaster,
		}
		state.Members[0].LDAP.Contact.State = peer.Open
		state.Members[1].LDAP.Contact.State = test.contact
		if test.contact == "" {
			state.Members = nil
		}

		target := checks.Target[contentsParams]{Name: directoryTarget}
		observations := singleObservation(t, contentsProbe.Kind, target, contentsComparison{Masters: test.masters}, nil)
		for result := range contentsProbe.Results(observations) {
			finding := judgeContents(checks.Scope{}, result, []directoryState{state})
			require.Equal(t, test.status, finding.Status, name)
			require.Contains(t, finding.Message.String(), test.text, name)
		}
	}
}

// A slowConn delays the second write, which begins the TLS handshake.
type slowConn struct {
	net.Conn
	delay  time.Duration
	writes int
}

func (c *slowConn) Write(data []byte) (int, error) {
	if c.writes++; c.writes == 2 {
		time.Sleep(c.delay)
	}
	return c.Conn.Write(data)
}

func TestContentsWaitsLongerForAMasterThatHasResponded(t *testing.T) {
	for delay, timesOut := range map[time.Duration]bool{10 * time.Second: false, 20 * time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			env := newTestPlatform(t)
			certificate := env.ca.issue(t, time.Now().Add(-time.Hour), time.Now().Add(time.Hour), secondMaster, secondMaster)
			env.host.Network = checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				go fakeldap.Options{TLS: certificate, User: rootDN, Password: rootPassword}.ServeConn(server)
				return &slowConn{Conn: client, delay: delay}, nil
			}}

			targets, err := contentsTargets(env.scope, env.host)
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), contentsProbe.Timeout)
			defer cancel()

			data, err := observeContents(ctx, env.host, targets[0])
			require.NoError(t, err)
			require.Equal(t, timesOut, data.Masters[1].hasLoginError(), data.Masters[1].LoginError)
			require.Equal(t, timesOut, data.Masters[1].LoginTimedOut)
		})
	}
}
