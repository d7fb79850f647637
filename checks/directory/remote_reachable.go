package directory

// This file decides which servers are up in a remote run.

import (
	"fmt"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/ldapclient"
)

// interpretForRemoteRun changes the states of the servers whose data means something else from outside the platform.
func (s directorySnapshot) interpretForRemoteRun() {
	s.findSharedHosts()
	for _, server := range s.Members {
		if server.LDAP.ProbeError.Code == checks.CodeNoAddress {
			server.LDAP = portResult{Contact: peer.Contact{State: peer.Unreachable, Words: "its name " + remoteview.DoesNotResolve}}
		}

		// The probe tries port 636 of every server in an inventory.
		if !server.isTyped() && server.couldNotConnect() && server.LDAPS.Certificate != nil {
			server.HasLDAPSOnly = true
		}

		// In both cases the server is not known to be down.
		server.isLinkedTo, server.isVouchedFor = s.hasLinkToSilent(server), s.vouchesFor(server)
		if server.isLinkedTo {
			server.LDAP.ProbeError = newProbeError("this machine cannot reach the server")
		} else if server.speaksOnlyLDAPS() {
			server.LDAP.ProbeError = server.connectionError()
		}

		// An access rule hides an attribute without an error.
		if server.hasReadableCSNs() && len(server.Last.CSNs) == 0 && !server.hasNeverSynced() && !server.isInSyncreplRefresh() {
			server.Last.CSNError = newProbeError("the server returns no contextCSN")
		}

		// The suffix of the other server may be among those that were not read here.
		hasAnotherSuffix := func(other *serverState) bool { return other.hasReadableCSNs() && other.Suffix != server.Suffix }
		if server.HasOtherSuffixes && slices.ContainsFunc(s.Members, hasAnotherSuffix) {
			server.Last = &replicationReading{CSNError: newProbeError("the servers hold different sets of suffixes, which is not supported")}
			server.First = server.Last
		}
	}
}

func (s *serverState) couldNotConnect() bool {
	contact := s.LDAP.Contact
	return s.isResponding() == cluster.No && (!contact.ReachedHost() || contact.State == peer.Refused)
}

// hasLinkToSilent reports whether another server has a link to a server to which this machine could not connect. A server
// that has accepted the connection does not count, because a hung slapd keeps its old ones.
func (s directorySnapshot) hasLinkToSilent(server *serverState) bool {
	return server.couldNotConnect() && slices.ContainsFunc(s.Members, func(other *serverState) bool {
		_, isLinked := s.findOpenLink(other.Last, server)
		return isLinked
	})
}

// vouchesFor reports whether another server has heard from a silent server since this machine tried to connect to it.
// An open link is not enough, because a connection to a host without power stays for hours. A typed server must respond
// itself, because the user has asked about it.
func (s directorySnapshot) vouchesFor(server *serverState) bool {
	return !server.isTyped() && server.couldNotConnect() && slices.ContainsFunc(s.Members, func(other *serverState) bool {
		first, wasLinked := s.findOpenLink(other.First, server)
		last, isLinked := s.findOpenLink(other.Last, server)
		return wasLinked && isLinked && last.LastContact > first.LastContact
	})
}

// findOpenLink returns the link in the Persist phase that leads to the provider, and whether the reading has one.
// The reading may be nil.
func (s directorySnapshot) findOpenLink(reading *replicationReading, provider *serverState) (replicationLink, bool) {
	if reading == nil {
		return replicationLink{}, false
	}

	for _, link := range reading.Links {
		if link.isInPersistPhase() && s.serverAtURL(link.Provider) == provider {
			return link, true
		}
	}
	return replicationLink{}, false
}

func (s *serverState) speaksOnlyLDAPS() bool { return s.describeLDAPS() != "" }

// describeLDAPS returns the words that follow the name of a server that has responded only with LDAPS, or "".
func (s *serverState) describeLDAPS() string {
	switch {
	case s.HasLDAPSOnly:
		return fmt.Sprintf("offers only LDAPS (port %d), which carbonio-check does not support", ldapsPort)
	case s.isTyped() && s.LDAPS.Certificate != nil:
		return fmt.Sprintf("expects LDAPS on port %d, which carbonio-check does not support", s.port())
	}
	return ""
}

// silence returns why this machine has no response from the server.
func (s *serverState) silence() remoteview.Silence {
	silence := remoteview.NewSilence(s.Name, int(s.port()), s.LDAP.Contact)
	switch {
	case !s.Address.IsValid():
		silence.Problem = remoteview.DoesNotResolve
	case s.speaksOnlyLDAPS():
		silence.Problem, silence.HasAnswered = s.describeLDAPS(), true
	case s.LDAP.Contact.State == peer.ConnectionBroken:
		silence.Problem, silence.HasAnswered = fmt.Sprintf("responds on port %d, but not with valid LDAP", s.port()), true
	case s.isResponding() == cluster.Unknown && !s.isLinkedTo:
		silence.Problem = fmt.Sprintf("was not queried (%s)", s.LDAP.ProbeError)
	}
	return silence
}

// judgeReachableRemotely checks that a server responds. Its certificate and its response time fail nothing, because they
// would be judged by this machine's CAs, clock and network.
func (d directoryState) judgeReachableRemotely(server *serverState) checks.Finding {
	node := server.Name
	switch {
	case server.isVouchedFor:
		return remoteview.OutOfReach(reachableCheck, d, remote.LDAP, server.silence())
	case server.isResponding() == cluster.Unknown:
		return d.unknownForServer(reachableCheck, server)
	case server.isResponding() == cluster.No:
		return reportSilence(reachableCheck, d, server)
	}

	finding := reachableCheck.Pass(d, node, "LDAP on %s responds on port %s", node, strconv.Itoa(int(server.port())))
	switch {
	case server.isTyped():
		finding = remoteview.NotChecked(finding, "LDAPS", remoteview.OnlyOnNode)
	case server.StartTLSError == "":
		finding = d.judgeLDAPSPort(server)
	case len(d.tlsClientsOf(server)) > 0:
		return d.judgeRefusedStartTLS(server)
	}

	certificate := server.LDAP.Certificate
	if flaw := ldapclient.CertificateFault(certificate, server.host(), d.At); flaw == peer.Expired || flaw == peer.NotYetValid {
		finding.Notes = []string{fmt.Sprintf("by this machine's clock, the LDAP certificate on %s %s", node, certificate.DescribeFault(d.At, server.host()))}
	}
	return finding
}

// reportSilence returns the failure of a server that does not respond, and for which no other server vouches.
func reportSilence(check *checks.Check, basis checks.Basis, server *serverState) checks.Finding {
	silence := server.silence()
	finding := check.Fail(basis, server.Name, "the LDAP server %s %s", server.Name, silence.Problem).WithRemedy(silenceRemedy(server))
	return headline.Mark(silence.Mark(finding), "LDAP does not respond", "LDAP responds again")
}

func silenceRemedy(server *serverState) checks.Remedy {
	if !server.Address.IsValid() {
		return checks.Fixf("Check the spelling of %s, or give the server's IP address.", server.host())
	}
	if server.silence().HasAnswered {
		return checks.Fixf("Check which program listens on that port, and name slapd's port with --servers HOST:PORT.")
	}
	return checks.Fixf("Check whether slapd runs on %s, and read its log. If it works there, only this machine cannot reach it.", server.Name).
		InspectOn(server.host(), "pgrep -a slapd\n%s", showLogCommand)
}
