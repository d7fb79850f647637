package directory

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// csnPattern matches a change sequence number (CSN): a timestamp, a counter, a server ID of three hexadecimal digits,
// and a modification number.
// Every part has a fixed width, so CSNs with the same server ID sort as strings by their age.
var csnPattern = lazyregexp.New(`^(\d{14})\.(\d{6})Z#[0-9a-f]{6}#([0-9a-f]{3})#[0-9a-f]{6}$`)

// unsetServerID is the server ID on the changes that an LDAP server made before it was given an ID.
// Such changes are irrelevant when masters are compared, and Carbonio's tool zmreplchk ignores them.
const unsetServerID = "000"

// csnServerID returns the three-digit server ID in a CSN, or "" if csn is not a valid CSN.
func csnServerID(csn string) string {
	if match := csnPattern.FindStringSubmatch(csn); match != nil {
		return match[3]
	}
	return ""
}

// csnTime returns the time in a CSN, or the zero time if csn is not a valid CSN.
func csnTime(csn string) time.Time {
	timestamp, _, _ := strings.Cut(csn, "Z")
	at, _ := time.Parse("20060102150405.000000", timestamp)
	return at
}

// formatServerID returns a hexadecimal server ID in decimal, as administrators write it: "16" for "010".
func formatServerID(serverID string) string {
	number, _ := strconv.ParseUint(serverID, 16, 16)
	return strconv.FormatUint(number, 10)
}

// A csnVector maps each master's server ID to the newest change sequence number (CSN) received from that master.
// It describes how far one LDAP server has replicated.
type csnVector map[string]string

// format returns the CSNs in ascending order, one on each line.
func (v csnVector) format() multiline.Amount {
	return multiline.Amount(multiline.Join(slices.Sorted(maps.Values(v))))
}

// parseCSNs returns the change sequence numbers by server ID, from the values of the attribute contextCSN, which may
// come in any order. It ignores invalid values. If two values have the same server ID, the later one wins.
func (s directorySnapshot) parseCSNs(values []string) csnVector {
	isMultiMaster := len(s.masters()) >= 2 && !s.writesWithoutServerID()

	vector := csnVector{}
	for _, csn := range values {
		serverID := csnServerID(csn)
		if serverID == "" || serverID == unsetServerID && isMultiMaster {
			continue
		}
		vector[serverID] = max(vector[serverID], csn)
	}
	return vector
}

// latestCSNs returns the change sequence numbers that the server had when the probe last read it.
func (s directorySnapshot) latestCSNs(server *serverState) csnVector {
	return s.parseCSNs(server.Last.CSNs)
}

// newestCSNsAtFirstRead returns, for each server ID, the newest change sequence number that any server had when the
// probe first read it. A healthy server has received all of these changes by the end of the probe.
func (s directorySnapshot) newestCSNsAtFirstRead() csnVector {
	var csns []string
	for _, server := range s.Members {
		if server.First != nil {
			csns = append(csns, server.First.CSNs...)
		}
	}
	return s.parseCSNs(csns)
}

// A csnGap records that an LDAP server lacks some of the changes that one master, identified by its server ID, made.
type csnGap struct {
	serverID string
	// lastCSN is the newest change that the lagging server has from this master. It is empty if the server has none.
	lastCSN string
	// newestCSN is the newest missing change. The dates of the missing changes before it are unknown.
	newestCSN string
	// isShrinking is set if the server received some of the missing changes while the probe ran.
	isShrinking bool
	// sources holds the other servers that already have some of the missing changes.
	sources []*serverState
}

// findGaps returns the changes that the server still lacked when the probe last read it, sorted by server ID. The
// argument target holds, for each master, the change sequence number that the server should have reached.
func (s directorySnapshot) findGaps(server *serverState, target csnVector) []csnGap {
	first := s.parseCSNs(server.First.CSNs)
	last := s.latestCSNs(server)

	var gaps []csnGap
	for _, serverID := range slices.Sorted(maps.Keys(target)) {
		if last[serverID] >= target[serverID] {
			continue
		}
		gaps = append(gaps, csnGap{
			serverID:    serverID,
			lastCSN:     last[serverID],
			newestCSN:   target[serverID],
			isShrinking: first[serverID] < last[serverID] || server.isInSyncreplRefresh(),
			sources: xslices.Filter(s.Members, func(other *serverState) bool {
				return other.hasReadableCSNs() && s.latestCSNs(other)[serverID] > last[serverID]
			}),
		})
	}
	return gaps
}

// describe returns which changes are missing. Its dates are by the clock of the master that made the changes.
func (g csnGap) describe() checks.Text {
	formatDate := func(csn string) string { return csnTime(csn).Format(time.DateTime) + " UTC" }

	arrived := "none has arrived"
	if g.lastCSN != "" {
		arrived = "the last that arrived is dated " + formatDate(g.lastCSN)
	}
	return checks.Textf("changes of server ID %s, held by %s; the newest is dated %s, and %s",
		formatServerID(g.serverID), formatNodes(g.sources), checks.Amount(formatDate(g.newestCSN)), checks.Amount(arrived))
}

func (g csnGap) isStuck() bool { return !g.isShrinking }

// existsOnlyOnWriter reports whether the lagging server has no change at all from one master, and only that master has
// those changes. Such changes date from the master's setup, or were never replicated. If the only server with the
// changes has an unknown server ID, it is assumed to be the master that made them.
func (g csnGap) existsOnlyOnWriter() bool {
	if g.lastCSN != "" || len(g.sources) != 1 {
		return false
	}

	if g.sources[0].Suffix != "" {
		return false // It is Carbonio's setup that leaves such changes.
	}

	ids := g.sources[0].serverIDs()
	return len(ids) == 0 || slices.Contains(ids, g.serverID)
}

// serverIDs returns the server's configured IDs in the three-digit form that CSNs use. A value of olcServerID that
// includes a URL, such as "1 ldap://srv1:389", counts only if the URL points to this server.
func (s *serverState) serverIDs() []string {
	if s.Config == nil {
		return nil
	}

	var ids []string
	for _, value := range s.Config.ServerIDs {
		text, ldapURL, hasURL := strings.Cut(strings.TrimSpace(value), " ")
		number, err := strconv.ParseUint(text, 0, 16)
		if err != nil || number > 0xfff || hasURL && !s.isAtURL(ldapURL) {
			continue
		}
		if id := fmt.Sprintf("%03x", number); !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// writesAs reports whether the server is known to be a master that puts the server ID on its changes.
func (s *serverState) writesAs(serverID string) bool {
	if s.Config == nil || !s.isMaster() {
		return false
	}
	return slices.Contains(s.serverIDs(), serverID) || len(s.Config.ServerIDs) == 0 && serverID == unsetServerID
}

// hasValidServerID reports whether the server is known to have exactly one ID, of 1 or higher.
func (s *serverState) hasValidServerID() bool {
	ids := s.serverIDs()
	return len(ids) == 1 && ids[0] != unsetServerID
}

// hasReadableCSNs reports whether the query for the server's contextCSN succeeded. It may have returned no values.
func (s *serverState) hasReadableCSNs() bool {
	return s.Last != nil && !isProbeErrorSet(s.Last.CSNError)
}

// hasNeverSynced reports whether the server has never finished its initial copy of the entries.
// That is certain only if even the root DN, which may read everything, finds no contextCSN. A stored root entry has one,
// although observations of 0.9.0 and earlier lack its values.
func (s *serverState) hasNeverSynced() bool {
	storesCSNs := s.StoresRootEntry != nil && *s.StoresRootEntry
	return s.User == rootDN && s.Suffix == "" && s.hasReadableCSNs() && len(s.Last.CSNs) == 0 && !storesCSNs
}

// isInSyncreplRefresh reports whether the server is in a refresh. In a refresh, a server compares all of its entries
// with those of the server that it replicates from, and fetches the entries that differ. The sign of a refresh is that
// the server's change sequence numbers stay the same, while the time of the last contact between the two servers
// advances.
func (s *serverState) isInSyncreplRefresh() bool {
	return slices.ContainsFunc(s.Last.Links, func(link replicationLink) bool {
		changedSinceFirstReading := !slices.Contains(s.First.Links, link)
		return link.Connected && !link.isInPersistPhase() && changedSinceFirstReading
	})
}
