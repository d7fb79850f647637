package directory

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/x/xslices"
)

// ldapTimeLayout parses the timestamps in cn=monitor, such as "20261122004858Z".
const ldapTimeLayout = "20060102150405Z"

// A directorySnapshot is the state of all LDAP servers, read at the same time.
type directorySnapshot struct {
	Members []*serverState `json:"members"`
	// Rounds counts how often the servers were read. The probe reads them again while they differ.
	Rounds int `json:"rounds"`
	// CarbonioCAFiles counts the files with Carbonio's own CA certificates that the probe trusted.
	// Without any, the issuer of a server's certificate cannot be judged.
	CarbonioCAFiles int `json:"authorities"`
	// TLSPolicy is nil if the probing node's local configuration was not read.
	TLSPolicy *tlsPolicy `json:"tls_policy,omitempty"`
}

// masters returns the servers that are meant to accept writes.
func (s directorySnapshot) masters() []*serverState {
	return xslices.Filter(s.Members, (*serverState).isMaster)
}

// otherMasters returns all LDAP masters except the given server. The given server may replicate from any of them.
func (s directorySnapshot) otherMasters(server *serverState) []*serverState {
	return xslices.Filter(s.masters(), func(master *serverState) bool { return master != server })
}

// A serverState is everything that the probe read from one LDAP server.
type serverState struct {
	ldapServer
	// Aliases holds the other typed servers that have turned out to be this slapd.
	Aliases []string `json:"aliases,omitempty"`

	LDAP  portResult `json:"ldap"`
	LDAPS portResult `json:"ldaps"`
	// HasLDAPSOnly is set in a remote run if the server takes no connection on port 389, but responds on 636.
	HasLDAPSOnly bool `json:"has_ldaps_only,omitempty"`
	// StartTLSError is the reason why the connection to port 389 is not encrypted.
	StartTLSError string `json:"no_starttls,omitempty"`
	// HasDeployedCertificate is set if port 389 presents the certificate that is deployed on the probing node.
	HasDeployedCertificate bool `json:"has_deployed_certificate,omitempty"`
	// UsesSocket is set if the server was read through its socket, after port 389 had responded.
	UsesSocket bool `json:"uses_socket,omitempty"`
	// ResponseTimes is empty if port 389 did not respond, and in observations of 0.4.0 and earlier.
	ResponseTimes responsetime.Samples `json:"response_times,omitempty"`

	// Suffix is the DN of the directory that was read. Carbonio's is empty, and only --servers looks for another.
	Suffix string `json:"suffix,omitempty"`
	// HasOtherSuffixes is set if the server replicates further directories.
	HasOtherSuffixes bool `json:"has_other_suffixes,omitempty"`

	// User is the DN that the probe logged in as. It is empty if the server was read anonymously.
	User string `json:"user,omitempty"`
	// LoginError is the reason why the server was read anonymously.
	LoginError checks.ProbeError `json:"no_login,omitzero"`

	First *replicationReading `json:"first,omitempty"`
	// Last is the replication state from the last successful read. It equals First if only the first read succeeded.
	Last *replicationReading `json:"last,omitempty"`

	Config      *replicationConfig `json:"config,omitempty"`
	ConfigError checks.ProbeError  `json:"no_config,omitzero"`

	// StoresRootEntry records whether the database stores an entry with the empty DN, which holds only the CSNs.
	// It is nil if that is unknown.
	StoresRootEntry *bool `json:"root,omitempty"`
	// GlueEntries holds the DNs of the server's glue entries. OpenLDAP creates an empty glue entry in place of a parent
	// entry that it lacks.
	GlueEntries []string `json:"glue,omitempty"`
	// Accounts is nil if the accounts were not counted. They are counted only if the servers may hold separate directories.
	Accounts *accountCount `json:"accounts,omitempty"`
	// StartTime is the LDAP timestamp of the server's start, or empty if that is unknown.
	StartTime string `json:"started,omitempty"`

	// Descriptors is read only for the probing node's own server, and only if that does not respond.
	Descriptors descriptorUsage `json:"descriptors,omitzero"`

	// session is the open LDAP connection. It is set only while the probe runs, and only if the connection succeeded.
	session *ldapclient.Session
	// onFirstResponse, which may be nil, is called when port 389 has accepted the request for StartTLS.
	onFirstResponse func(*ldapclient.Session)
	// socketErr is the reason why the socket of the probing node's own server was not used.
	socketErr error
	// isLinkedTo is set by the judge of a remote run if this machine cannot connect to the server, but another server has a
	// link to it. isVouchedFor is also set if that link shows the server to be up.
	isLinkedTo   bool
	isVouchedFor bool
	// neighbors holds the other typed servers on the same host. sharesHost is also set for one that was not typed.
	neighbors  []ldapServer
	sharesHost bool
}

// newServerStates returns an empty state for each server.
func newServerStates(servers []ldapServer) []*serverState {
	return xslices.Map(servers, func(server ldapServer) *serverState { return &serverState{ldapServer: server} })
}

// acceptsButDoesNotRespond reports whether a connection to port 389 was established, but got no response.
func (s *serverState) acceptsButDoesNotRespond() bool {
	return s.LDAP.Contact.State == peer.AcceptsButSilent || s.LDAP.Contact.State == peer.HungUp
}

// connectionError returns the reason why the server cannot be queried, or the zero value if it can.
func (s *serverState) connectionError() checks.ProbeError {
	if isProbeErrorSet(s.LDAP.ProbeError) {
		return s.LDAP.ProbeError
	}
	if problem := s.describeLDAPS(); problem != "" {
		return newProbeError("the server " + problem)
	}
	if s.LDAP.Contact.State != peer.Open {
		return newProbeError("the server " + s.LDAP.Contact.String())
	}
	return checks.ProbeError{}
}

// entryCount returns the number of LDAP entries on the server. It leaves out the root entry (the one with the empty DN)
// and glue entries, which OpenLDAP creates in place of missing parent entries. If isExact is false, the count is
// unknown or may include the root entry.
func (s *serverState) entryCount() (count int64, isExact bool) {
	if s.Last == nil || s.Last.Entries == nil {
		return 0, false
	}

	count = *s.Last.Entries - int64(len(s.GlueEntries))
	if s.StoresRootEntry != nil && *s.StoresRootEntry {
		count--
	}
	return count, s.StoresRootEntry != nil
}

// A portResult is the outcome of connecting to one port of an LDAP server.
type portResult struct {
	Contact peer.Contact `json:"contact,omitzero"`
	// ProbeError is the reason why the probing node could not attempt a connection. The server is not at fault.
	ProbeError  checks.ProbeError `json:"unseen,omitzero"`
	Certificate *peer.Certificate `json:"certificate,omitempty"`
}

// setConnectionResult stores how a connection attempt ended.
// Its arguments are the results of peer.ClassifyDialError or peer.ClassifyIOError.
func (p *portResult) setConnectionResult(contact peer.Contact, err error) {
	p.Contact = contact
	if err != nil {
		p.ProbeError = checks.ClassifyError(err)
	}
}

// A replicationReading is one server's replication state at one moment.
type replicationReading struct {
	At time.Time `json:"at"`
	// CSNs holds the values of contextCSN in the root DSE, in the order in which the server returned them.
	CSNs     []string          `json:"csns,omitempty"`
	CSNError checks.ProbeError `json:"no_csn,omitzero"`
	// DirectoryID is the entryUUID of cn=zimbra. It is empty without a login, and in observations of 0.4.0 and earlier.
	DirectoryID string            `json:"directory_id,omitempty"`
	Links       []replicationLink `json:"links,omitempty"`
	// Entries counts the entries in the main database, which has the empty suffix.
	// The test entries of the option --canary are not counted.
	Entries *int64 `json:"entries,omitempty"`
	// Canaries holds the DNs of the test entries that the option --canary wrote and that are still on the server.
	Canaries     []string          `json:"canaries,omitempty"`
	Databases    []databaseUsage   `json:"databases,omitempty"`
	MonitorError checks.ProbeError `json:"no_monitor,omitzero"`
	// Busy is set if changes arrived while the entries were being counted.
	Busy bool `json:"busy,omitempty"`
}

// A databaseUsage shows how full one of a server's LMDB databases is. All sizes are in pages.
type databaseUsage struct {
	Suffix string `json:"suffix"`
	Max    int64  `json:"max"`
	// Used counts the database pages up to the highest one that was ever used, including pages that are free again.
	Used     int64 `json:"used"`
	Free     int64 `json:"free,omitempty"`
	ReadOnly bool  `json:"read_only,omitempty"`
}

// A replicationLink is a server's connection to a server that it replicates from (a provider), as cn=monitor reports
// it. The time fields are LDAP timestamps.
type replicationLink struct {
	Provider  string `json:"provider"`
	Connected bool   `json:"connected"`
	// Phase is "Persist" once the server has fetched all existing data and only waits for new changes.
	Phase       string `json:"phase,omitempty"`
	LastContact string `json:"last_contact,omitempty"`
	NextConnect string `json:"next_connect,omitempty"`
	// LastConnect is the time of the last attempt to connect. It is recorded only while the replication link is down.
	LastConnect string `json:"last_connect,omitempty"`
}

// isInPersistPhase reports whether the link is connected and has finished fetching the existing data.
func (l replicationLink) isInPersistPhase() bool { return l.Connected && l.Phase == "Persist" }

// replicationConfig holds the replication settings from a server's cn=config.
type replicationConfig struct {
	ServerIDs  []string        `json:"server_ids,omitempty"`
	Agreements []syncAgreement `json:"agreements,omitempty"`
	// MultiMaster is olcMirrorMode or olcMultiProvider, which lets a server accept writes although it replicates.
	MultiMaster       bool               `json:"multi,omitempty"`
	WriteRestrictions []writeRestriction `json:"barred,omitempty"`
	// Polls is set if a typed server has an agreement of the type refreshOnly, which keeps no connection open.
	Polls bool `json:"polls,omitempty"`
}

// A writeRestriction is an olcReadOnly or olcRestrict setting that makes a server refuse writes.
type writeRestriction struct {
	// Entry is the DN that holds the setting, such as "olcDatabase={3}mdb,cn=config".
	Entry     string `json:"entry"`
	Attribute string `json:"attribute"`
	Value     string `json:"value"`
}

// A syncAgreement is a replication agreement, from olcSyncrepl.
// Only these fields are recorded, because the attribute also holds the replication password.
type syncAgreement struct {
	RID      string `json:"rid"`
	Provider string `json:"provider"`
	TLS      string `json:"tls,omitempty"`
}

func newProbeError(message string) checks.ProbeError {
	return checks.ProbeError{Code: checks.CodeOther, Words: message}
}

// isProbeErrorSet reports whether probeErr holds an error. The zero value means success.
func isProbeErrorSet(probeErr checks.ProbeError) bool { return probeErr != checks.ProbeError{} }
