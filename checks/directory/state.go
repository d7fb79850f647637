package directory

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/x/xslices"
)

type serversResult = checks.ProbeResult[serversParams, directorySnapshot]

// nothingReadError is the fallback reason for missing data. It is used if the probe recorded no error of its own.
var nothingReadError = newProbeError("no data was read")

// A directoryState is the state of all LDAP servers as observed from one node.
type directoryState struct {
	serversResult
	directorySnapshot
	scope checks.Scope
	// knowsAllServers is false if the platform may have more LDAP servers than were probed.
	knowsAllServers bool
	// serversFromAllVantages holds the servers as observed from every node, including this one.
	serversFromAllVantages []*serverState
	// comparisons holds every node's comparison of the masters' entries.
	comparisons []contentsComparison
	// canaryReceivers names the servers on which a test entry has arrived.
	canaryReceivers []string
	// preferredBackends holds, by node, the server to which the node's HAProxy forwards LDAP.
	preferredBackends map[string]haproxy.Server
	// localServers holds what the servers' nodes know about their own slapd.
	localServers map[string]localserver.Data
	// separations lists the servers that do not hold the same directory as the others.
	separations []separation
}

// buildDirectoryStates returns one state for each node that probed the LDAP servers.
func buildDirectoryStates(scope checks.Scope, observations checks.Observations) []directoryState {
	var states []directoryState
	var allServers []*serverState
	for result := range serversProbe.Results(observations) {
		state := newDirectoryState(scope, result)
		states = append(states, state)
		allServers = append(allServers, state.Members...)
	}

	var comparisons []contentsComparison
	for result := range contentsProbe.Results(observations) {
		comparison, _ := result.Data()
		comparisons = append(comparisons, comparison)
	}
	canaryReceivers := findCanaryReceivers(observations)
	preferredBackends := findPreferredBackends(observations)

	for i := range states {
		states[i].comparisons = comparisons
		states[i].canaryReceivers = canaryReceivers
		states[i].preferredBackends = preferredBackends
		states[i].serversFromAllVantages = allServers
		states[i].separations = states[i].findSeparations()
	}
	return states
}

// newDirectoryState returns the state for one probe result, and ensures that each server's Last field is not nil.
// If the probe returned no servers, the state holds the platform's servers, each with the probe's error.
func newDirectoryState(scope checks.Scope, result serversResult) directoryState {
	snapshot, _ := result.Data()
	snapshot.Members = slices.DeleteFunc(snapshot.Members, func(server *serverState) bool { return server == nil })

	if len(snapshot.Members) == 0 {
		emptyObservation := checks.ProbeError{Code: checks.CodeDefect, Words: "the collected data lists no server"}
		snapshot.Members = newServerStates(listLDAPServers(scope.Topology))
		for _, server := range snapshot.Members {
			server.LDAP.ProbeError = cmp.Or(result.ProbeError(), emptyObservation)
		}
	}

	snapshot.fillMissingFields()
	if remote.IsRun(scope) {
		snapshot.interpretForRemoteRun()
	}

	isLoneTypedServer := remote.HasTypedServers(scope) && len(snapshot.Members) == 1
	return directoryState{
		serversResult:     result,
		directorySnapshot: snapshot,
		scope:             scope,
		knowsAllServers:   !isLoneTypedServer && knowsAllServers(scope, slices.ContainsFunc(snapshot.Members, (*serverState).mayReplicate)),
	}
}

// fillMissingFields sets the fields that the judges rely on, because an observation from a file may lack any.
func (s directorySnapshot) fillMissingFields() {
	for _, server := range s.Members {
		if contact := server.LDAP.Contact.State; contact == "" || contact == peer.Open && server.First == nil {
			server.LDAP.ProbeError = cmp.Or(server.LDAP.ProbeError, nothingReadError)
		}
		server.First = cmp.Or(server.First, server.Last)
		server.Last = cmp.Or(server.Last, server.First, &replicationReading{CSNError: nothingReadError})
	}
}

// knowsAllServers reports whether the topology has every LDAP server. A node that has neither an inventory nor a
// discovery, and no other node in /etc/hosts, is taken for a single server, unless there are signs of replication.
func knowsAllServers(scope checks.Scope, mayReplicate bool) bool {
	if remote.HasTypedServers(scope) {
		return len(scope.Topology.Nodes) > 1 // LDAP has no list of members, so the user's list counts.
	}
	return xslices.All(serverComponents, scope.Topology.KnowsAllNodesWith) || scope.IsSingleServer() && !mayReplicate
}

// mayReplicate reports whether the server shows a sign of replication, or could not be read. s.Last must not be nil.
// Only a master among several has a server ID.
func (s *serverState) mayReplicate() bool {
	hasServerID := func(csn string) bool { return !strings.Contains(csn, "#"+unsetServerID+"#") }
	return s.isResponding() != cluster.Yes ||
		len(s.Last.Links) > 0 ||
		s.Config != nil && len(s.Config.Agreements) > 0 ||
		slices.ContainsFunc(s.Last.CSNs, hasServerID)
}

// isResponding reports whether the server responded to an LDAP request, even if with an error.
func (s *serverState) isResponding() cluster.Tristate {
	if isProbeErrorSet(s.LDAP.ProbeError) {
		return cluster.Unknown
	}
	return cluster.FromBool(s.LDAP.Contact.State == peer.Open)
}

// hasMonitorData reports whether the probe has read cn=monitor.
func (s *serverState) hasMonitorData() bool {
	isOpenToAnybody := s.isTyped() && len(s.Last.Databases) > 0
	return s.isResponding() == cluster.Yes && (s.User != "" || isOpenToAnybody) && !isProbeErrorSet(s.Last.MonitorError)
}

// reasonForMissingData returns the server's connection error if the connection failed. Otherwise it returns the first
// non-empty error among the candidates.
func (s *serverState) reasonForMissingData(candidates ...checks.ProbeError) checks.ProbeError {
	return cmp.Or(s.connectionError(), cmp.Or(candidates...), nothingReadError)
}

func (d directoryState) respondingServers() []*serverState {
	return cluster.Poll(d.Members, (*serverState).isResponding).Yes
}

// isOnlyMaster reports whether the server is a master and no other master is known.
func (d directoryState) isOnlyMaster(server *serverState) bool {
	if server.isTyped() {
		return server.Config != nil && len(server.Config.Agreements) == 0 && len(d.knownMasters()) == 1
	}
	return server.isMaster() && len(d.masters()) == 1
}

// hasAgreementWith reports whether consumer is configured to replicate from provider. consumer.Config must not be nil.
func (d directoryState) hasAgreementWith(consumer, provider *serverState) bool {
	return slices.ContainsFunc(consumer.Config.Agreements, func(agreement syncAgreement) bool {
		return d.serverAtURL(agreement.Provider) == provider
	})
}

// stateWithReadableConfig returns a state of the given LDAP server that includes the server's configuration. If the
// given state lacks the configuration, the state that another probing node recorded is used. If no node could read the
// configuration, the given state is returned unchanged.
func (d directoryState) stateWithReadableConfig(server *serverState) *serverState {
	if server.Config != nil {
		return server
	}

	for _, other := range d.serversFromAllVantages {
		if other.Name == server.Name && other.Config != nil {
			return other
		}
	}
	return server
}

// differingMasters returns the result of comparing the masters' entries, if any node found a difference.
func (d directoryState) differingMasters() []masterContents {
	for _, comparison := range slices.Backward(d.comparisons) {
		if comparison.Differing > 0 {
			return comparison.Masters
		}
	}
	return nil
}
