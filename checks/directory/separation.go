package directory

// A server that was installed anew responds and accepts the platform's passwords, but holds a directory of its own.
// With a login, the entryUUID of cn=zimbra shows that. Without one, only the CSNs do. They resemble those of a master
// in a new pair, where each has only the changes of its own setup until the first real write.

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/internal/x/xslices"
)

// maxSetupDuration is how far apart the changes that two masters make during their setup may be. The limit is this
// project's policy.
const maxSetupDuration = time.Hour

// A separation records that a server does not hold the same directory as another one. It does not imply that the other
// one is right; see [separation.isUnused].
type separation struct {
	// server is the one that the problem is reported on.
	server *serverState
	// others hold the other directory, masters first. There is at least one.
	others []*serverState
}

// source returns the server that stands for the other directory.
func (s separation) source() *serverState { return s.others[0] }

// hasOtherDirectoryID reports whether the entryUUIDs of cn=zimbra prove the separation.
func (s separation) hasOtherDirectoryID() bool {
	own, other := s.server.directoryID(), s.source().directoryID()
	return own != "" && other != "" && own != other
}

// isUnused reports whether the server's directory is proven to be the worthless one. It has no accounts except the
// installer's, while the other has some. It must also be the smaller one, because a platform that was just set up may
// have no accounts yet, but has an entry for every node.
func (s separation) isUnused() bool {
	server, source := s.server, s.source()
	return s.hasOtherDirectoryID() && server.hasNoUserAccounts() && source.hasUserAccounts() && server.hasFewerEntriesThan(source)
}

// directoryID returns the entryUUID of cn=zimbra, or "" if it is unknown.
func (s *serverState) directoryID() string {
	if s.Last == nil {
		return ""
	}
	return s.Last.DirectoryID
}

func (s *serverState) hasUserAccounts() bool { return s.Accounts != nil && s.Accounts.Users > 0 }

// hasNoUserAccounts is not the opposite of hasUserAccounts. Only the root DN is sure to see every account.
func (s *serverState) hasNoUserAccounts() bool {
	return s.User == rootDN && s.Accounts != nil && s.Accounts.Users == 0 && !s.Accounts.IsCut
}

// isEmpty reports whether the server is known to have no entries.
func (s *serverState) isEmpty() bool {
	count, isExact := s.entryCount()
	return isExact && count == 0
}

// hasFewerEntriesThan ignores a difference of one, which may be the root entry.
func (s *serverState) hasFewerEntriesThan(other *serverState) bool {
	return s.Last.Entries != nil && other.Last.Entries != nil && s.approximateEntryCount()+1 < other.approximateEntryCount()
}

// separationOf returns the separation that is reported on the named server, and whether there is one.
func (d directoryState) separationOf(node string) (separation, bool) {
	i := slices.IndexFunc(d.separations, func(s separation) bool { return s.server.Name == node })
	if i < 0 {
		return separation{}, false
	}
	return d.separations[i], true
}

// findSeparations returns one separation for each directory except the platform's main one.
func (d directoryState) findSeparations() []separation {
	directories := d.groupByDirectoryID()
	if len(directories) < 2 {
		return d.findSeparationsByCSN()
	}

	main := slices.MaxFunc(directories, compareDirectories)
	var separations []separation
	for _, servers := range directories {
		if servers[0] != main[0] {
			separations = append(separations, separation{server: servers[0], others: main})
		}
	}
	return separations
}

// groupByDirectoryID returns the servers of each directory, masters first. It uses the data of all probing nodes, so
// that they report the same problem, and because a node may be able to log in only to its own server.
func (d directoryState) groupByDirectoryID() [][]*serverState {
	var directories [][]*serverState
	for _, member := range d.Members {
		server := d.stateWithDirectoryID(member)
		if server == nil {
			continue
		}

		i := slices.IndexFunc(directories, func(servers []*serverState) bool {
			return servers[0].directoryID() == server.directoryID()
		})
		if i < 0 {
			directories = append(directories, []*serverState{server})
		} else {
			directories[i] = append(directories[i], server)
		}
	}
	return directories
}

// stateWithDirectoryID returns a state of the server that includes its directory ID, or nil if no node has read that.
// It prefers a state that was read as the root DN.
func (d directoryState) stateWithDirectoryID(server *serverState) *serverState {
	states := xslices.Filter(append(slices.Clip(d.serversFromAllVantages), server), func(state *serverState) bool {
		return state.Name == server.Name && state.directoryID() != ""
	})
	if len(states) == 0 {
		return nil
	}
	return states[max(0, slices.IndexFunc(states, func(state *serverState) bool { return state.User == rootDN }))]
}

// compareDirectories orders directories by how likely they are to be the platform's. That decides only which server the
// problem is reported on.
func compareDirectories(a, b []*serverState) int {
	switch {
	case a[0].hasUserAccounts() && b[0].hasNoUserAccounts():
		return 1
	case b[0].hasUserAccounts() && a[0].hasNoUserAccounts():
		return -1
	case a[0].isMaster() && b[0].Replica:
		return 1
	case b[0].isMaster() && a[0].Replica:
		return -1
	}
	return cmp.Or(cmp.Compare(highestEntryCount(a), highestEntryCount(b)), cmp.Compare(len(a), len(b)))
}

// findSeparationsByCSN returns a separation for each master that has none of the changes of another. If that holds in
// both directions, it is reported on the master with fewer entries.
func (d directoryState) findSeparationsByCSN() []separation {
	var separations []separation
	for _, master := range slices.SortedStableFunc(slices.Values(d.masters()), compareByEntryCount) {
		source := cmp.Or(d.findUnsharedMaster(master), d.findMasterNeverJoined(master))
		isReported := slices.ContainsFunc(separations, func(s separation) bool { return s.server == source })
		if source != nil && !isReported {
			separations = append(separations, separation{server: master, others: []*serverState{source}})
		}
	}
	return separations
}

// findMasterNeverJoined returns a master that has replicated changes, if the given master has neither those nor a
// server ID. Otherwise it returns nil.
func (d directoryState) findMasterNeverJoined(server *serverState) *serverState {
	lacksID := server.Config != nil && !server.hasValidServerID() && !server.hasUnmatchedServerIDs()
	if !lacksID || !server.hasReadableCSNs() || len(d.latestCSNs(server)) > 0 || server.isInSyncreplRefresh() {
		return nil
	}

	for _, other := range d.otherMasters(server) {
		if len(d.latestCSNs(other)) > 0 {
			return other
		}
	}
	return nil
}

// canReplicateSafely reports whether the consumer is known to hold the provider's directory, or nothing at all.
// Otherwise replication could replace its entries with those of a stranger.
func (d directoryState) canReplicateSafely(consumer, provider *serverState) bool {
	own, other := d.stateWithDirectoryID(consumer), d.stateWithDirectoryID(provider)
	if own != nil && other != nil {
		return own.directoryID() == other.directoryID()
	}

	// A server that was installed anew may have its old ID again, but has nothing from a second one.
	providerCSNs := d.latestCSNs(provider)
	sharedIDs := 0
	for id, csn := range d.latestCSNs(consumer) {
		if providerCSNs[id] == csn {
			return true
		}
		if providerCSNs[id] != "" {
			sharedIDs++
		}
	}
	return sharedIDs > 1 || consumer.isEmpty()
}

// findUnsharedMaster returns another master of whose changes the given master has none, although that cannot be due to
// their setup or to a copy in progress. It returns nil if there is none.
func (d directoryState) findUnsharedMaster(server *serverState) *serverState {
	if !server.isMaster() || !server.hasReadableCSNs() || len(server.Last.CSNs) == 0 || server.isInSyncreplRefresh() {
		return nil
	}
	if server.Suffix != "" && server.directoryID() != "" {
		return nil // The entryUUID has shown that it is the same directory, so the server is only behind.
	}
	if server.Last.At.Sub(server.First.At) < maxConvergenceWait/2 || d.hasChangesOfOtherMaster(server) {
		return nil
	}

	for _, gap := range d.findGaps(server, d.newestCSNsAtFirstRead()) {
		for _, source := range gap.sources {
			if gap.lastCSN == "" && source.isMaster() && d.isBeyondSetup(server, source, gap.serverID) {
				return source
			}
		}
	}
	return nil
}

// hasChangesOfOtherMaster reports whether the master has a CSN that it cannot have made itself. Without a login, its
// server ID is unknown, but no other server can be ahead of it in its own changes.
func (d directoryState) hasChangesOfOtherMaster(server *serverState) bool {
	csns := d.latestCSNs(server)
	newest := d.newestCSNsAtFirstRead()
	ownIDs := server.serverIDs()

	for id, csn := range csns {
		if csn < newest[id] || len(ownIDs) > 0 && !slices.Contains(ownIDs, id) {
			return true
		}
	}
	return len(csns) > 1
}

// isBeyondSetup reports whether the server should have received the source's changes with the given server ID by now.
func (d directoryState) isBeyondSetup(server, source *serverState, serverID string) bool {
	sourceCSNs := d.latestCSNs(source)
	writtenAfterSetup := csnTime(sourceCSNs[serverID]).Sub(csnTime(slices.Max(server.Last.CSNs))) > maxSetupDuration

	// Two servers with a CSN in common began as copies of one database. Without one, the server is a stranger if it has
	// never had a server ID and has had time to connect, or if the source has already replicated with some master.
	sharesCSN := slices.ContainsFunc(server.Last.CSNs, func(csn string) bool { return slices.Contains(source.Last.CSNs, csn) })
	isOverdue := server.Last.At.Sub(csnTime(sourceCSNs[serverID])) > maxReconnectDelay
	isStranger := !sharesCSN && (len(d.latestCSNs(server)) == 0 && isOverdue || len(sourceCSNs) > 1)

	return isStranger || writtenAfterSetup || server.hasFewerEntriesThan(source)
}
