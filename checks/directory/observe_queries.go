package directory

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// maxRecordedValues limits the values that a probe records of one attribute or list.
// For example, there is one CSN for each server ID, and a platform has two or three.
const maxRecordedValues = 64

// truncateValueList returns the first maxRecordedValues values.
func truncateValueList(values []string) []string { return values[:min(len(values), maxRecordedValues)] }

// readReplicationState reads the server's replication state into s.Last and, on the first call, also into s.First.
// If a later call fails, the previous state is kept.
func (s *serverState) readReplicationState() {
	session := s.session
	reading := &replicationReading{At: time.Now().UTC()}

	reading.CSNs, reading.CSNError = readCSNs(session, s.Suffix)
	if session.ConnectionErr != nil && s.First == nil {
		s.LDAP.setConnectionResult(session.ClassifyConnectionError(session.ConnectionErr))
	}

	if s.User != "" || s.isTyped() {
		reading.DirectoryID = readDirectoryID(session, s.topDN())
	}

	reading.readMonitor(session, s.Suffix)
	if reading.Entries != nil {
		reading.subtractCanaryEntries(session, s.topDN())

		// Read the change sequence numbers (CSNs) again. If they differ from the first read, changes arrived while the
		// entries were counted, and the count is unreliable.
		csnsAfterCount, _ := readCSNs(session, s.Suffix)
		reading.Busy = !slices.Equal(csnsAfterCount, reading.CSNs)
	}

	if s.First == nil {
		s.First, s.Last = reading, reading
	} else if session.ConnectionErr == nil && !isProbeErrorSet(reading.CSNError) {
		s.Last = reading
	}
}

// readCSNs returns the values of contextCSN. Carbonio's suffix is empty, so they are in the root DSE.
// The attribute is operational, so the server returns it only if it is requested by name.
func readCSNs(s *ldapclient.Session, suffix string) ([]string, checks.ProbeError) {
	read := func(query ldapclient.Query) ([]string, checks.ProbeError) {
		entries, probeErr := s.Read(query)
		if len(entries) == 0 {
			return nil, probeErr
		}
		return truncateValueList(entries[len(entries)-1].GetAttributeValues("contextCSN")), probeErr
	}

	csns, probeErr := read(ldapclient.EntryAt(suffix, "contextCSN"))
	if len(csns) > 0 || suffix != "" || isProbeErrorSet(probeErr) {
		return csns, probeErr
	}

	// Only the overlay syncprov puts the attribute into the root DSE. A consumer without it has the values in the root entry
	// of its database, which most logins may not read.
	storedRoot := ldapclient.Subtree("", "(entryDN=)", "contextCSN")
	storedRoot.IncludesGlue = true
	csns, _ = read(storedRoot)
	return csns, probeErr
}

// readMonitor reads the replication links, the entry count and the database sizes from cn=monitor. The search starts
// below cn=Monitor, because Carbonio lets its administrators read that entry's children but not the entry itself.
func (r *replicationReading) readMonitor(session *ldapclient.Session, suffix string) {
	entries, probeErr := session.Read(ldapclient.Subtree("cn=Databases,cn=Monitor",
		"(|(objectClass=olmSyncReplInstance)(olmMDBEntries=*))",
		"olmSRProviderURIList", "olmSRConnection", "olmSRSyncPhase",
		"olmSRLastContact", "olmSRNextConnect", "olmSRLastConnect",
		"olmMDBEntries", "namingContexts", "olmMDBPagesMax", "olmMDBPagesUsed", "olmMDBPagesFree", "readOnly"))
	r.MonitorError = probeErr

	for _, entry := range entries {
		if link := parseReplicationLink(entry); link.Provider != "" {
			r.Links = append(r.Links, link)
		}

		suffixes := entry.GetAttributeValues("namingContexts")
		count, err := strconv.ParseInt(entry.GetAttributeValue("olmMDBEntries"), 10, 64)
		if err == nil && slices.Contains(suffixes, suffix) {
			r.Entries = &count
		}

		if maxPages := parsePageCount(entry, "olmMDBPagesMax"); maxPages > 0 && len(suffixes) > 0 {
			r.Databases = append(r.Databases, databaseUsage{
				Suffix:   suffixes[0],
				Max:      maxPages,
				Used:     parsePageCount(entry, "olmMDBPagesUsed"),
				Free:     parsePageCount(entry, "olmMDBPagesFree"),
				ReadOnly: entry.GetAttributeValue("readOnly") == "TRUE",
			})
		}
	}

	slices.SortStableFunc(r.Links, func(a, b replicationLink) int { return strings.Compare(a.Provider, b.Provider) })
	slices.SortStableFunc(r.Databases, func(a, b databaseUsage) int { return strings.Compare(a.Suffix, b.Suffix) })
}

// parseReplicationLink returns the link that an entry of cn=monitor describes.
// If the entry does not describe a link, the result's Provider field is empty.
func parseReplicationLink(entry *ldapclient.Entry) replicationLink {
	link := replicationLink{
		Provider:    entry.GetAttributeValue("olmSRProviderURIList"),
		Connected:   entry.GetAttributeValue("olmSRConnection") != "",
		Phase:       entry.GetAttributeValue("olmSRSyncPhase"),
		LastContact: entry.GetAttributeValue("olmSRLastContact"),
		NextConnect: entry.GetAttributeValue("olmSRNextConnect"),
	}
	if !link.Connected {
		link.LastConnect = entry.GetAttributeValue("olmSRLastConnect")
	}
	return link
}

// parsePageCount returns the attribute's value as a number, or 0 if it is missing, invalid or negative.
func parsePageCount(entry *ldapclient.Entry, attribute string) int64 {
	count, err := strconv.ParseInt(entry.GetAttributeValue(attribute), 10, 64)
	if err != nil {
		return 0
	}
	return max(count, 0)
}

// subtractCanaryEntries subtracts the test entries that the option --canary wrote from the server's entry count. A test
// entry can stay behind on a server that catches up from two masters at once, because the server may receive the
// deletion before the addition. The server's count then differs from the others', although no data was lost.
func (r *replicationReading) subtractCanaryEntries(session *ldapclient.Session, parentDN string) {
	canaries, _ := session.Read(ldapclient.Children(parentDN, "(cn="+canaryNamePrefix+"*)", "cn"))

	r.Canaries = truncateValueList(xslices.Map(canaries, func(entry *ldapclient.Entry) string { return entry.DN }))
	*r.Entries -= int64(len(canaries))
}

// readStartTime reads when the server was started, which needs a login. The start time shows whether a replication link
// to the server is down only because of a restart. If the time is unknown, no restart is assumed.
func (s *serverState) readStartTime() {
	if s.User == "" {
		return
	}

	entries, _ := s.session.Read(ldapclient.EntryAt("cn=Start,cn=Time,cn=Monitor", "monitorTimestamp"))
	for _, entry := range entries {
		s.StartTime = entry.GetAttributeValue("monitorTimestamp")
	}
}

// readGlueEntries reads the server's glue entries, which OpenLDAP creates in place of missing parent entries. It also
// reads whether the database stores a root entry (the one with the empty DN). The server counts both kinds as entries,
// so they could hide the loss of an ordinary entry.
func (s *serverState) readGlueEntries() {
	if s.User == "" {
		return
	}

	query := ldapclient.Subtree(s.Suffix, "(|(entryDN=)(objectClass=glue))", "entryDN", "contextCSN")
	query.IncludesGlue = true
	entries, err := s.session.Search(query)
	if err != nil && !ldapclient.IsCut(err) {
		return
	}
	// Only the root DN may read everything. For any other login, an empty result may mean that entries are hidden.
	if s.User != rootDN && s.Suffix == "" && len(entries) == 0 {
		return
	}

	storesRoot := false
	for _, entry := range entries {
		if entry.DN == "" {
			storesRoot = isStoredRootEntry(entry)
		} else {
			s.GlueEntries = append(s.GlueEntries, entry.DN)
		}
	}
	s.StoresRootEntry = &storesRoot
	s.GlueEntries = truncateValueList(s.GlueEntries)
}

// isStoredRootEntry reports whether the entry with the empty DN comes from the database.
//
// A server that fetched its entries by replication stores this entry to hold its CSNs. A server that was loaded from a
// file stores none until its first checkpoint, and slapd generates one for each search (back-mdb/id2entry.c). Only the
// order of the attributes tells the two apart: a stored contextCSN comes before entryDN, and a generated one after it.
func isStoredRootEntry(entry *ldapclient.Entry) bool {
	position := func(name string) int {
		return slices.IndexFunc(entry.Attributes, func(a *ldapclient.Attribute) bool { return a.Name == name })
	}

	csnPosition := position("contextCSN")
	return csnPosition >= 0 && csnPosition < position("entryDN")
}

// readConfig reads the replication settings from cn=config.
// It stores them in s.Config, or the reason for a failure in s.ConfigError.
func (s *serverState) readConfig() {
	if s.User == "" {
		s.ConfigError = s.LoginError
		return
	}

	entries, probeErr := s.session.Read(ldapclient.Subtree("cn=config",
		"(|(objectClass=olcGlobal)(olcSyncrepl=*)(olcReadOnly=TRUE)(olcRestrict=*))",
		"olcServerID", "olcSyncrepl", "olcMirrorMode", "olcMultiProvider", "olcReadOnly", "olcRestrict", "olcSuffix"))
	if isProbeErrorSet(probeErr) {
		s.ConfigError = probeErr
		return
	}

	config := &replicationConfig{}
	for _, entry := range entries {
		config.ServerIDs = append(config.ServerIDs, truncateValueList(entry.GetAttributeValues("olcServerID"))...)

		// The agreements of database 0 replicate cn=config itself, and not Carbonio's data.
		if strings.HasPrefix(strings.ToLower(entry.DN), "olcdatabase={0}config,") {
			continue
		}
		if s.isTyped() && entry.GetAttributeValue("olcSuffix") != "" && !hasSuffix(entry, s.Suffix) {
			continue
		}
		for _, value := range truncateValueList(entry.GetAttributeValues("olcSyncrepl")) {
			config.Agreements = append(config.Agreements, parseAgreement(value))
			config.Polls = config.Polls || s.isTyped() && !strings.Contains(strings.ToLower(value), "refreshandpersist")
		}
		if entry.GetAttributeValue("olcMirrorMode") == "TRUE" || entry.GetAttributeValue("olcMultiProvider") == "TRUE" {
			config.MultiMaster = true
		}
		config.WriteRestrictions = append(config.WriteRestrictions, parseWriteRestrictions(entry, s.Suffix)...)
	}
	s.Config = config
}

// hasSuffix reports whether an entry of cn=config describes the database with the suffix.
func hasSuffix(entry *ldapclient.Entry, suffix string) bool {
	return slices.Contains(entry.GetAttributeValues("olcSuffix"), suffix)
}

// restrictableWriteOperations lists the values of olcRestrict that prevent changes to the directory.
var restrictableWriteOperations = []string{"all", "write", "add", "delete", "modify"}

// parseWriteRestrictions returns the settings in an entry of cn=config that prevent changes to Carbonio's data.
// Such settings can be on the whole server, on the frontend, or on the database with the suffix.
func parseWriteRestrictions(entry *ldapclient.Entry, suffix string) []writeRestriction {
	dn := strings.ToLower(entry.DN)
	isServerWide := dn == "cn=config" || dn == "olcdatabase={-1}frontend,cn=config"
	if !isServerWide && !hasSuffix(entry, suffix) {
		return nil
	}

	var restrictions []writeRestriction
	if value := entry.GetAttributeValue("olcReadOnly"); value == "TRUE" {
		restrictions = append(restrictions, writeRestriction{Entry: entry.DN, Attribute: "olcReadOnly", Value: value})
	}

	isWrite := func(operation string) bool { return slices.Contains(restrictableWriteOperations, operation) }
	for _, value := range truncateValueList(entry.GetAttributeValues("olcRestrict")) {
		if slices.ContainsFunc(strings.Fields(value), isWrite) {
			restrictions = append(restrictions, writeRestriction{Entry: entry.DN, Attribute: "olcRestrict", Value: value})
		}
	}
	return restrictions
}

// syncreplOptionPattern matches one key=value option in olcSyncrepl. The value may be in double quotes.
var syncreplOptionPattern = lazyregexp.New(`([\w-]+)=("[^"]*"|\S*)`)

// parseAgreement returns the agreement in a value of olcSyncrepl. It drops all other options, including the password.
func parseAgreement(value string) syncAgreement {
	options := map[string]string{}
	for _, match := range syncreplOptionPattern.FindAllStringSubmatch(value, -1) {
		options[strings.ToLower(match[1])] = strings.Trim(match[2], `"`)
	}
	return syncAgreement{RID: options["rid"], Provider: options["provider"], TLS: options["starttls"]}
}
