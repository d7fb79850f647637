package directory

// The servers of --servers, called typed, may hold any OpenLDAP directory. Only cn=config shows their roles, so each is
// handled as a master until that was read. They may know each other by other names than the user does.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

func (s *serverState) hasKnownRole() bool { return !s.isTyped() || s.Config != nil }

func (s *serverState) polls() bool { return s.Config != nil && s.Config.Polls }

func (s directorySnapshot) knownMasters() []*serverState {
	return xslices.Filter(s.masters(), (*serverState).hasKnownRole)
}

// assignTypedRoles marks the typed servers that only copy changes as replicas. A server from which its own provider
// replicates is meant to be a master, even if it refuses writes.
func (s directorySnapshot) assignTypedRoles() {
	s.findSharedHosts()
	for _, server := range s.Members {
		if !server.isTyped() || server.Config == nil || server.Config.MultiMaster {
			continue
		}

		providers := s.providersOf(server)
		server.Replica = len(providers) > 0 && !slices.ContainsFunc(providers, func(provider *serverState) bool {
			return provider != nil && slices.Contains(s.providersOf(provider), server)
		})
	}
}

// providersOf returns the provider of each known agreement, which is nil if it is not among the servers.
func (s directorySnapshot) providersOf(server *serverState) []*serverState {
	if server.Config == nil {
		return nil
	}
	return xslices.Map(server.Config.Agreements, func(agreement syncAgreement) *serverState { return s.serverAtURL(agreement.Provider) })
}

// otherProviders returns the names of the other servers from which the server replicates.
func (s *serverState) otherProviders() []string {
	return providerNames(slices.DeleteFunc(s.providerURLs(), s.isAtURL))
}

// mayReceiveChanges reports whether a chain of agreements leads from the consumer to the master, or to a server whose
// agreements are unknown.
func (s directorySnapshot) mayReceiveChanges(consumer, master *serverState) bool {
	chain := []*serverState{consumer}
	for i := 0; i < len(chain); i++ {
		if chain[i] == master || chain[i] == nil || chain[i].Config == nil {
			return true
		}
		for _, provider := range s.providersOf(chain[i]) {
			chain = xslices.AppendMissing(chain, provider)
		}
	}
	return false
}

// knowsWriters reports whether it is known which servers should accept writes. A provider that was not typed may be one.
func (s directorySnapshot) knowsWriters() bool {
	return xslices.All(s.Members, func(server *serverState) bool {
		return !server.isTyped() || server.hasKnownRole() && !slices.Contains(s.providersOf(server), nil)
	})
}

// writesWithoutServerID reports whether the changes of typed servers come from a single master that has no server ID.
// That is so if no change has an ID, or if the latest change on a server that also has such changes has none.
func (s directorySnapshot) writesWithoutServerID() bool {
	hasID := func(csn string) bool { return csnServerID(csn) != unsetServerID }

	usesIDs := false
	for _, server := range s.Members {
		if !server.isTyped() {
			return false
		}
		if server.First == nil || !slices.ContainsFunc(server.First.CSNs, hasID) {
			continue
		}

		if !hasID(slices.Max(server.First.CSNs)) {
			return true
		}
		usesIDs = true
	}
	return !usesIDs
}

// hasUnmatchedServerIDs reports whether a typed server picks its ID from a list of URLs, none of which has its typed name.
func (s *serverState) hasUnmatchedServerIDs() bool {
	return s.isTyped() && len(s.serverIDs()) == 0 && len(s.serverIDURLs()) > 0
}

// mayBePartialCopy reports whether the server may copy only some entries on purpose, which Carbonio's servers never do.
func (s *serverState) mayBePartialCopy() bool {
	return s.Suffix != "" && (s.Replica || !s.hasKnownRole())
}

func (d directoryState) skipCountOfPartialCopies() checks.Finding {
	if !xslices.All(d.Members, (*serverState).hasKnownRole) {
		return entryCountCheck.CouldNotCheck(d, directoryTarget, "only cn=config shows which servers are masters")
	}
	return entryCountCheck.Skip(d, directoryTarget, "the entry counts are not compared, because a replica may copy only some entries")
}
