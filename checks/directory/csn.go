package directory

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// csnPattern matches a change sequence number: a timestamp, a counter, a server ID of three hexadecimal digits, and a
// modification number. Every part has a fixed width, so CSNs with the same server ID sort as strings by their age.
var csnPattern = regexp.MustCompile(`^(\d{14})\.(\d{6})Z#[0-9a-f]{6}#([0-9a-f]{3})#[0-9a-f]{6}$`)

// unsetServerID marks the changes that a server made before it had an ID. Such changes are meaningless between
// masters, and zmreplchk ignores them.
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

// A csnVector maps each server ID to the last CSN that a server has with that ID.
type csnVector map[string]string

// format returns the CSNs in ascending order, one on each line.
func (v csnVector) format() checks.Amount {
	return checks.Amount(strings.Join(slices.Sorted(maps.Values(v)), "\n"))
}

// parseCSNs returns the vector for the values of contextCSN, which may come in any order.
// It ignores invalid values. If two values have the same server ID, the later one wins.
func (s directorySnapshot) parseCSNs(values []string) csnVector {
	isMultiMaster := len(s.masters()) >= 2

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

// latestCSNs returns the vector of the server's last reading.
func (s directorySnapshot) latestCSNs(server *serverState) csnVector {
	return s.parseCSNs(server.Last.CSNs)
}

// convergenceTarget returns the newest CSN of each server ID that any server had at its first reading.
// Every server must have these changes by its last reading.
func (s directorySnapshot) convergenceTarget() csnVector {
	var csns []string
	for _, server := range s.Members {
		if server.First != nil {
			csns = append(csns, server.First.CSNs...)
		}
	}
	return s.parseCSNs(csns)
}

// A csnGap records that a server lacks changes that were made with one server ID.
type csnGap struct {
	serverID string
	// lastCSN is the last CSN that the server has with this ID. It is empty if the server has none.
	lastCSN string
	// isShrinking is set if the server received some of the missing changes while the probe ran.
	isShrinking bool
	// sources holds the servers that have more of these changes.
	sources []*serverState
}

// findGaps returns the changes of target that the server lacked at its last reading, sorted by server ID.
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
			isShrinking: first[serverID] < last[serverID] || server.isRefreshing(),
			sources: xslices.Filter(s.Members, func(other *serverState) bool {
				return other.hasReadableCSNs() && s.latestCSNs(other)[serverID] > last[serverID]
			}),
		})
	}
	return gaps
}

func (g csnGap) isStuck() bool { return !g.isShrinking }

// isOnlyOnOrigin reports whether the changes exist only on the server that made them. They then date from that server's
// setup, or were never replicated. If the only source's IDs are unknown, it is assumed to have made the changes.
func (g csnGap) isOnlyOnOrigin() bool {
	if g.lastCSN != "" || len(g.sources) != 1 {
		return false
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
		if err != nil || number > 0xfff || hasURL && !s.matchesHost(ldapURLHost(ldapURL)) {
			continue
		}
		if id := fmt.Sprintf("%03x", number); !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// hasReadableCSNs reports whether the query for the server's contextCSN succeeded. It may have returned no values.
func (s *serverState) hasReadableCSNs() bool { return s.Last != nil && !isError(s.Last.CSNError) }

// hasNeverSynced reports whether the server has never finished its initial copy of the entries.
// That is certain only if even the root DN, which may read everything, finds no contextCSN.
func (s *serverState) hasNeverSynced() bool {
	return s.User == rootDN && s.hasReadableCSNs() && len(s.Last.CSNs) == 0
}

// isRefreshing reports whether the server is comparing all of its entries with a provider's, and fetching those that
// differ. Its CSNs do not change until that is done, but the time of the link's last contact does.
func (s *serverState) isRefreshing() bool {
	return slices.ContainsFunc(s.Last.Links, func(link replicationLink) bool {
		changedSinceFirstReading := !slices.Contains(s.First.Links, link)
		return link.Connected && !link.isPersisting() && changedSinceFirstReading
	})
}
