package directory

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// judgeEntryCounts checks that all LDAP servers hold the same number of entries. It also checks that no server has glue
// entries, which OpenLDAP creates in place of missing parent entries. The counts are comparable only if the servers
// have all of each other's changes, and received no change during the count.
func (d directoryState) judgeEntryCounts() checks.Finding {
	if slices.ContainsFunc(d.Members, (*serverState).mayBePartialCopy) {
		return d.skipCountOfPartialCopies()
	}

	var counted, uncounted []*serverState
	for _, server := range d.Members {
		if server.isResponding() == cluster.Yes && server.hasReadableCSNs() && server.Last.Entries != nil {
			counted = append(counted, server)
		} else {
			uncounted = append(uncounted, server)
		}
	}

	areComparable := xslices.All(counted, func(server *serverState) bool {
		isOwn := func(gap csnGap) bool { return d.isOwnGap(server, gap) }
		return !server.Last.Busy && xslices.All(counted, func(other *serverState) bool {
			return xslices.All(d.findGaps(server, d.latestCSNs(other)), isOwn)
		})
	})
	if !areComparable {
		return entryCountCheck.Skip(d, directoryTarget,
			"the entry counts cannot be compared, because some changes have not reached every server yet")
	}

	finding := d.compareEntryCounts(counted, uncounted)
	if len(counted) > 0 {
		evidence := checks.TextLines(xslices.Map(counted, func(server *serverState) checks.Text {
			return checks.Textf("%d on %s", server.approximateEntryCount(), server.Name)
		}))
		finding = finding.Got("%s", evidence).WithMeasurement(entryCountMetric, float64(highestEntryCount(counted)))
	}

	for _, server := range d.Members {
		finding = finding.CausedBy(reachableCheck.Ref(server.Name), serverIDCheck.Ref(server.Name),
			checks.DataDiskRef(checks.LDAPData, server.Name))
	}
	return finding
}

// compareEntryCounts returns a finding on whether the servers' entry counts agree. The caller adds the evidence.
func (d directoryState) compareEntryCounts(counted, uncounted []*serverState) checks.Finding {
	if withGlue := xslices.Filter(counted, func(s *serverState) bool { return len(s.GlueEntries) > 0 }); len(withGlue) > 0 {
		return entryCountCheck.Fail(d, directoryTarget,
			"some parent entries are missing on %s, and were replaced by placeholders", formatNodes(withGlue)).
			Want("no placeholders (glue entries)").
			WithEvidence("placeholders", "%s", multiline.Join(withGlue[0].GlueEntries)).
			WithRemedy(differingEntriesRemedy(d.respondingServers(), nil, nil))
	}

	// A server's count may be too high by one if it is unknown whether the server stores the root entry (the empty DN).
	inexact := xslices.Filter(counted, func(server *serverState) bool { return server.StoresRootEntry == nil })
	allowedDifference := int64(min(1, len(inexact)))

	highest := highestEntryCount(counted)
	incomplete := xslices.Filter(counted, func(s *serverState) bool { return s.approximateEntryCount() < highest })
	lacksEntries := func(s *serverState) bool { return highest-s.approximateEntryCount() > allowedDifference }

	switch {
	case slices.ContainsFunc(incomplete, lacksEntries):
		fullest := slices.MaxFunc(counted, compareByEntryCount)
		return entryCountCheck.Fail(d, directoryTarget,
			"%s, although replication appears to be up to date", d.describeMissingEntries(fullest, incomplete)).
			Want("the same number of entries").
			WithRemedy(differingEntriesRemedy(d.respondingServers(), listDifferencesRemedy(fullest, incomplete), d.copyIfRightRemedy(fullest.Name)))
	case len(inexact) > 0:
		return entryCountCheck.Unknown(d, directoryTarget,
			"the LDAP entry counts cannot be compared because %s may be counting an internal entry",
			formatNodes(inexact))
	case len(uncounted) > 0:
		server := uncounted[0]
		reason := server.reasonForMissingData(server.LoginError, server.Last.MonitorError, server.Last.CSNError)
		return entryCountCheck.Unknown(d, directoryTarget,
			"the LDAP entries on %s could not be counted because %s", server.Name, reason)
	}
	return entryCountCheck.Pass(d, directoryTarget, "%s LDAP servers have %s",
		checks.Amount(english.All(len(d.Members))), formatEntryCount(int(highest)))
}

// describeMissingEntries returns a clause on which servers are missing entries. It uses the comparison of the masters'
// entries if that explains every lower count. The comparison covers neither replicas nor recent entries.
func (d directoryState) describeMissingEntries(fullest *serverState, incomplete []*serverState) checks.Text {
	isExplained := xslices.All(incomplete, func(server *serverState) bool {
		shortfall := fullest.approximateEntryCount() - server.approximateEntryCount()
		return slices.ContainsFunc(d.differingMasters(), func(master masterContents) bool {
			return master.Name == server.Name && int64(master.Missing) >= shortfall
		})
	})
	if !isExplained {
		emptiest := slices.MinFunc(incomplete, compareByEntryCount)
		return checks.Textf("LDAP has %s on %s but %d on %s", formatEntryCount(int(emptiest.approximateEntryCount())),
			emptiest.Name, fullest.approximateEntryCount(), fullest.Name)
	}

	var description checks.Text
	for i, master := range xslices.Filter(d.differingMasters(), func(m masterContents) bool { return m.Missing > 0 }) {
		clause := checks.Textf("%s is missing %s", master.Name, formatEntryCount(master.Missing))
		if i > 0 {
			clause = checks.Textf("%s and %s", description, clause)
		}
		description = clause
	}
	return description
}

func compareByEntryCount(a, b *serverState) int {
	return cmp.Compare(a.approximateEntryCount(), b.approximateEntryCount())
}

// approximateEntryCount returns the server's entry count, which may include the root entry.
func (s *serverState) approximateEntryCount() int64 {
	count, _ := s.entryCount()
	return count
}

// highestEntryCount returns the largest entry count among the servers, or 0 if there are no servers.
func highestEntryCount(servers []*serverState) int64 {
	if len(servers) == 0 {
		return 0
	}
	return slices.Max(xslices.Map(servers, (*serverState).approximateEntryCount))
}
