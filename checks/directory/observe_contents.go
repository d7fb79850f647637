package directory

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/platform"
)

// The masters' entries are compared in three steps:
//
//  1. Every master is scanned for the entryUUID and entryCSN of its entries.
//  2. The scans take time, so an entry may differ only because it was changed or deleted meanwhile. If any entry
//     differs, the probe waits until every master has received all changes made up to the end of the scans.
//  3. The differing entries are read again. An entry counts only if it is still as the scans found it.

const (
	scanPageSize = 500
	// maxScannedEntries limits the memory for one master's scan, in which an entry takes 32 bytes.
	maxScannedEntries = 500_000
	// maxRereadEntries limits how many differing entries are read again.
	maxRereadEntries = 1_000
	// rereadBatchSize is the number of entries that one search reads again. It is below ldapclient.DefaultMaxResults.
	rereadBatchSize = 50
	// rereadDelay lets a change reach the database, which may happen just after it has appeared in contextCSN.
	rereadDelay = 500 * time.Millisecond
)

// contentsParams lists the masters to compare.
type contentsParams struct {
	serversParams
	// MinAge is how long ago an entry must have been changed to be compared.
	MinAge time.Duration `json:"min_age"`
}

// contentsComparison is the result of comparing the masters' entries. It holds counts, and nothing about any entry.
type contentsComparison struct {
	// HasUnknownRoles is set if some typed servers were left out because they may be replicas.
	HasUnknownRoles bool `json:"has_unknown_roles,omitempty"`
	// Compared counts the entries that were compared, and Recent those that were changed too recently.
	Compared int `json:"compared"`
	Recent   int `json:"recent,omitempty"`

	// Differing counts the entries that are missing or outdated on at least one master.
	Differing int `json:"differing,omitempty"`
	// Recreated counts the entryUUIDs that a master is missing although it has an entry with the same DN.
	Recreated int `json:"recreated,omitempty"`
	// NotReread counts the entries that differed in the scans, and were too many to be read again.
	NotReread int `json:"not_reread,omitempty"`
	// Unsettled is set if entries differed, but could not be read again because some master had not caught up.
	Unsettled bool `json:"unsettled,omitempty"`

	Masters []masterContents `json:"masters"`
	// Connections is set only in a remote run; see [remoteState].
	Connections []*serverState `json:"connections,omitempty"`
}

// masterContents is the part of a comparison that concerns one master.
type masterContents struct {
	Name string `json:"node"`
	// LoginError is the reason why the probe could not connect or log in.
	LoginError checks.ProbeError `json:"no_login,omitzero"`
	// LoginTimedOut is set if the time for connecting had run out when the login failed.
	LoginTimedOut bool `json:"login_timed_out,omitempty"`
	// ReadError is the reason why the master's entries were not read to the end.
	ReadError checks.ProbeError `json:"cut_short,omitzero"`

	Scanned int `json:"scanned"`
	Missing int `json:"missing,omitempty"`
	// Outdated counts the entries of which another master has a newer version.
	Outdated int `json:"outdated,omitempty"`
	// Behind counts the entries of any age that were missing or outdated in the scan. They were not read again, so only
	// a count of 0 proves anything. It is nil after a failed scan, and in observations of 0.7.0 and earlier.
	Behind *int `json:"behind,omitempty"`
}

// An entryVersion is one entry in a master's scan. The zero value stands for a missing entry.
type entryVersion struct {
	uuid entryUUID
	// changedAt is the time in the entryCSN, in microseconds since 1970.
	changedAt int64
	csnHash   [8]byte
}

type entryUUID [16]byte

func (u entryUUID) String() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
}

func (u entryUUID) compare(other entryUUID) int { return bytes.Compare(u[:], other[:]) }

// A differingEntry holds the versions of an entry that the masters disagree on, in the order of the masters.
type differingEntry struct {
	uuid     entryUUID
	versions []entryVersion
}

// contentsTargets returns a single target with all masters, if there are several and the local node is one of them.
// A remote run has that target too.
func contentsTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[contentsParams], error) {
	masters := xslices.Filter(listLDAPServers(scope.Topology), ldapServer.isMaster)
	isRemote := remote.IsRun(scope)
	if len(masters) < 2 && !remote.HasTypedServers(scope) || !isRemote && !isInstalledLocally(scope, platform.ComponentDirectory) {
		return nil, nil
	}

	params := contentsParams{
		Servers:       masters,
		Login:         loginSetting.Value(scope),
		HasLocalLogin: !isRemote,
		IsRemote:      isRemote,
		LocalNode:     scope.Self().Node,
		MinAge:        time.Duration(minEntryAgeSetting.Value(scope)),
	}
	return []checks.Target[contentsParams]{{Name: directoryTarget, Ask: params}}, nil
}

// observeContents compares the entries of all masters.
func observeContents(
	ctx context.Context, host checks.Host, target checks.Target[contentsParams],
) (contentsComparison, error) {
	pool := newSessionPool(ctx, host, target.Ask.serversParams)
	defer pool.closeAll()
	if _, err := pool.loadLogin(); err != nil && !pool.isRemote {
		return contentsComparison{}, err
	}

	// A master that has responded once is alive, so it gets more time for the login than a silent one.
	defer pool.limitConnecting(ctx, 0.15)()
	loginCtx, cancelLogin := checks.WithTimeFraction(ctx, 0.5)
	defer cancelLogin()

	var comparer contentsComparer
	comparer.Masters = make([]masterContents, len(pool.Members))
	forEachConcurrently(pool.Members, func(i int, master *serverState) {
		result := &comparer.Masters[i]
		defer recoverIntoProbeError(&result.LoginError)

		result.Name = master.Name
		master.onFirstResponse = func(session *ldapclient.Session) { session.UseDeadlineOf(loginCtx) }
		pool.connect(master)
		result.LoginError = cmp.Or(master.connectionError(), master.LoginError)
		result.LoginTimedOut = result.hasLoginError() && pool.isConnectingOver()
		if master.session != nil {
			master.session.ClearDeadline()
		}
	})

	pool.mergeAliases()
	comparer.masters = pool.Members
	comparer.Connections = pool.connectionsOfRemoteRun()
	if _, failed := comparer.findMaster(masterContents.hasLoginError); !failed && comparer.keepKnownMasters() {
		comparer.compare(ctx, time.Now().Add(-target.Ask.MinAge))
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return contentsComparison{}, ctx.Err()
	}
	return comparer.contentsComparison, nil
}

func (m masterContents) hasLoginError() bool { return isProbeErrorSet(m.LoginError) }

// hasLoginTimeout reports whether the login ran out of time. Older observations record that only in the error.
func (m masterContents) hasLoginTimeout() bool {
	return m.LoginTimedOut || m.LoginError == newProbeError("the server does not respond")
}

func (m masterContents) hasReadError() bool { return isProbeErrorSet(m.ReadError) }

// findMaster returns the first master that matches, and whether there is one.
func (c contentsComparison) findMaster(matches func(masterContents) bool) (masterContents, bool) {
	if i := slices.IndexFunc(c.Masters, matches); i >= 0 {
		return c.Masters[i], true
	}
	return masterContents{}, false
}

// A contentsComparer fills in a comparison, using a logged-in session with each master.
type contentsComparer struct {
	contentsComparison
	masters []*serverState
}

// compare compares the entries that no master has changed after the cutoff.
func (c *contentsComparer) compare(ctx context.Context, cutoff time.Time) {
	scanCtx, cancelScan := checks.WithTimeFraction(ctx, 0.7)
	defer cancelScan()

	scans := make([][]entryVersion, len(c.masters))
	scanned := c.readEachMaster(scanCtx, func(i int, session *ldapclient.Session) (err error) {
		scans[i], err = scanEntries(session, c.masters[i].Suffix)
		c.Masters[i].Scanned = len(scans[i])
		return err
	})
	if !scanned {
		return
	}

	differing := c.findDifferingEntries(scans, cutoff)
	if len(differing) == 0 {
		return
	}

	// Stop before the probe's deadline, so that there is time to return the result.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()
	if c.Unsettled = !c.waitForReplication(ctx); c.Unsettled {
		return
	}
	for batch := range slices.Chunk(differing, rereadBatchSize) {
		if !c.confirmDifferences(ctx, batch) {
			return
		}
	}
}

// readEachMaster calls read for all masters at once, records their errors, and reports whether all calls succeeded.
func (c *contentsComparer) readEachMaster(ctx context.Context, read func(i int, session *ldapclient.Session) error) bool {
	forEachConcurrently(c.masters, func(i int, master *serverState) {
		defer recoverIntoProbeError(&c.Masters[i].ReadError)

		master.session.UseDeadlineOf(ctx)
		err := read(i, master.session)
		if scanErr, ok := errors.AsType[scanError](err); ok {
			c.Masters[i].ReadError = newProbeError(string(scanErr))
		} else if err != nil {
			c.Masters[i].ReadError = master.session.ToProbeError(err)
		}
		master.session.ClearDeadline()
	})

	_, failed := c.findMaster(masterContents.hasReadError)
	return !failed
}

// findDifferingEntries merges the sorted scans, counts their entries, and returns the first maxRereadEntries that differ.
// It empties the scans.
func (c *contentsComparer) findDifferingEntries(scans [][]entryVersion, cutoff time.Time) []differingEntry {
	for i := range c.Masters {
		c.Masters[i].Behind = new(0)
	}

	var differing []differingEntry
	versions := make([]entryVersion, len(scans))
	for {
		uuid, found := takeNextEntry(scans, versions)
		if !found {
			return differing
		}

		newest := newestVersion(versions)
		for i, master := range c.Masters {
			if versions[i] != newest {
				*master.Behind++
			}
		}
		if newest.changedAt > cutoff.UnixMicro() {
			c.Recent++
			continue
		}

		c.Compared++
		switch {
		case xslices.All(versions, func(version entryVersion) bool { return version == versions[0] }):
		case len(differing) < maxRereadEntries:
			differing = append(differing, differingEntry{uuid: uuid, versions: slices.Clone(versions)})
		default:
			c.NotReread++
		}
	}
}

// takeNextEntry removes the entry with the lowest UUID from the sorted scans, and stores each scan's version of it in
// versions. It returns false if all scans are empty.
func takeNextEntry(scans [][]entryVersion, versions []entryVersion) (lowest entryUUID, found bool) {
	for _, scan := range scans {
		if len(scan) > 0 && (!found || scan[0].uuid.compare(lowest) < 0) {
			lowest, found = scan[0].uuid, true
		}
	}

	for i, scan := range scans {
		versions[i] = entryVersion{}
		if len(scan) > 0 && scan[0].uuid == lowest {
			versions[i], scans[i] = scan[0], scan[1:]
		}
	}
	return lowest, found
}

func newestVersion(versions []entryVersion) entryVersion {
	return slices.MaxFunc(versions, func(a, b entryVersion) int { return cmp.Compare(a.changedAt, b.changedAt) })
}

// waitForReplication waits until every master has all changes that any of them has now, and reports whether that
// happened in time.
func (c *contentsComparer) waitForReplication(ctx context.Context) bool {
	waitCtx, cancel := context.WithTimeout(ctx, maxConvergenceWait)
	defer cancel()

	snapshot := directorySnapshot{Members: c.masters}
	hasCaughtUp := func(master *serverState) bool {
		// A master fetches its own changes only in a refresh; see judge_own_csn.go.
		isRefreshing := slices.ContainsFunc(master.Last.Links, func(link replicationLink) bool {
			return link.Connected && !link.isInPersistPhase()
		})
		isOwn := func(gap csnGap) bool { return master.writesAs(gap.serverID) && !isRefreshing }
		return master.hasReadableCSNs() && len(master.Last.CSNs) > 0 &&
			xslices.All(snapshot.findGaps(master, snapshot.newestCSNsAtFirstRead()), isOwn)
	}
	addReading := func(i int, session *ldapclient.Session) error {
		if c.masters[i].First == nil {
			c.masters[i].readConfig()
		}

		reading := &replicationReading{}
		reading.CSNs, reading.CSNError = readCSNs(session, c.masters[i].Suffix)
		reading.readMonitor(session, c.masters[i].Suffix)
		c.masters[i].First = cmp.Or(c.masters[i].First, reading)
		c.masters[i].Last = reading
		return session.ConnectionErr
	}

	for c.readEachMaster(ctx, addReading) {
		if xslices.All(c.masters, hasCaughtUp) {
			return xtime.Sleep(ctx, rereadDelay)
		}
		if !xtime.Sleep(waitCtx, rereadInterval) {
			break
		}
	}
	return false
}

// confirmDifferences reads the entries again, and counts those that are unchanged on every master.
// It reports whether all masters could be read.
func (c *contentsComparer) confirmDifferences(ctx context.Context, entries []differingEntry) bool {
	current := make([]map[entryUUID]namedEntry, len(c.masters))
	ok := c.readEachMaster(ctx, func(i int, session *ldapclient.Session) (err error) {
		current[i], err = readEntries(session, c.masters[i].Suffix, entries)
		return err
	})

	for _, entry := range entries {
		if !ok {
			break
		}

		var dn string
		isUnchanged := true
		for i, version := range entry.versions {
			isUnchanged = isUnchanged && current[i][entry.uuid].entryVersion == version
			dn = cmp.Or(dn, current[i][entry.uuid].dn)
		}
		if isUnchanged {
			ok = c.countDifference(ctx, entry, dn)
		}
	}
	return ok
}

// countDifference adds an entry to the counts, and reports whether all masters could be read.
//
// Masters that imported the same data separately have the same DNs with different UUIDs. Their entries may well be
// equal, so they are counted apart.
func (c *contentsComparer) countDifference(ctx context.Context, entry differingEntry, dn string) bool {
	hasOtherUUID := make([]bool, len(c.masters))
	ok := c.readEachMaster(ctx, func(i int, session *ldapclient.Session) (err error) {
		if entry.versions[i] == (entryVersion{}) {
			hasOtherUUID[i], err = session.EntryExists(dn)
		}
		return err
	})
	if !ok {
		return false
	}

	newest := newestVersion(entry.versions)
	differs := false
	for i, version := range entry.versions {
		switch {
		case version == newest || hasOtherUUID[i]:
			continue
		case version == entryVersion{}:
			c.Masters[i].Missing++
		default:
			c.Masters[i].Outdated++
		}
		differs = true
	}

	if differs {
		c.Differing++
	} else {
		c.Recreated++
	}
	return true
}

// A scanError is a reason to give up a scan although the server responds.
type scanError string

func (e scanError) Error() string { return string(e) }

// scanEntries returns the versions of all entries, sorted by UUID. After an error it returns those read so far.
func scanEntries(s *ldapclient.Session, suffix string) ([]entryVersion, error) {
	query := ldapclient.Subtree(suffix, "(entryUUID=*)", "entryUUID", "entryCSN")

	var versions []entryVersion
	for page, err := range s.SearchPages(query, scanPageSize) {
		if err != nil {
			return versions, err
		}

		for _, entry := range xslices.Filter(page, isComparedEntry) {
			version, ok := parseEntryVersion(entry)
			if !ok {
				return versions, scanError("an entry has no readable entryUUID or entryCSN")
			}
			versions = append(versions, version)
		}
		if len(versions) > maxScannedEntries {
			return versions, scanError(fmt.Sprintf("at most %d entries are compared", maxScannedEntries))
		}
	}

	slices.SortFunc(versions, func(a, b entryVersion) int { return a.uuid.compare(b.uuid) })
	return slices.CompactFunc(versions, func(a, b entryVersion) bool { return a.uuid == b.uuid }), nil
}

// isComparedEntry reports whether an entry should be the same on all masters. Each server has its own root entry, and
// may keep a test entry of the option --canary.
func isComparedEntry(entry *ldapclient.Entry) bool {
	return entry.DN != "" && !canaryDNPattern.MatchString(entry.DN)
}

func parseEntryUUID(entry *ldapclient.Entry) (entryUUID, bool) {
	uuid, err := hex.DecodeString(strings.ReplaceAll(entry.GetAttributeValue("entryUUID"), "-", ""))
	if err != nil || len(uuid) != len(entryUUID{}) {
		return entryUUID{}, false
	}
	return entryUUID(uuid), true
}

func parseEntryVersion(entry *ldapclient.Entry) (entryVersion, bool) {
	uuid, hasUUID := parseEntryUUID(entry)
	csn := entry.GetAttributeValue("entryCSN")
	if !hasUUID || csn == "" {
		return entryVersion{}, false
	}

	hash := sha256.Sum256([]byte(csn))
	return entryVersion{
		uuid:      uuid,
		changedAt: max(csnTime(csn).UnixMicro(), 1), // An entry that exists is newer than a missing one.
		csnHash:   [8]byte(hash[:]),
	}, true
}

// A namedEntry is the version of an entry together with its DN.
type namedEntry struct {
	entryVersion
	dn string
}

// readEntries returns the server's current versions of the entries. An entry that the server is missing is left out.
func readEntries(s *ldapclient.Session, suffix string, entries []differingEntry) (map[entryUUID]namedEntry, error) {
	terms := xslices.Map(entries, func(entry differingEntry) string { return "(entryUUID=" + entry.uuid.String() + ")" })
	filter := "(|" + strings.Join(terms, "") + ")"

	s.RenewSizeLimit()
	found, err := s.Search(ldapclient.Subtree(suffix, filter, "entryUUID", "entryCSN"))
	if err != nil {
		return nil, err
	}

	current := map[entryUUID]namedEntry{}
	for _, entry := range found {
		if version, ok := parseEntryVersion(entry); ok {
			current[version.uuid] = namedEntry{entryVersion: version, dn: entry.DN}
		}
	}
	return current, nil
}
