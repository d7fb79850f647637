package dns

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/identity"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A nodeRecordsJudge judges the A and PTR records of every node, as seen by each probing node in turn.
// When most nodes lack a record for the same reason, it combines their findings into one finding about the DNS zone.
type nodeRecordsJudge struct {
	scope checks.Scope
	tally *checks.Tally
	// expected holds the DNS name and address that each node should have, in the order of the topology's nodes.
	expected []expectedRecord
	gaps     []*missingZoneRecords
	// buffer is reused for the findings of each probing node, which the tally copies.
	buffer []checks.Finding
}

// An expectedRecord is the lower-case name and the address that a node should have in DNS. The address is empty if it
// is not known, or if it must not go into a DNS record, as with a loopback address.
type expectedRecord struct{ name, address string }

func newNodeRecordsJudge(scope checks.Scope, tally *checks.Tally, vantages []probingNode) *nodeRecordsJudge {
	j := &nodeRecordsJudge{scope: scope, tally: tally}
	if len(vantages) == 0 {
		return j
	}

	for _, node := range vantages[0].topology.Nodes {
		record := expectedRecord{name: strings.ToLower(node.Name)}
		if node.Address.IsGlobalUnicast() && !isAddress(node.Name) && !vantages[0].interfacesContradictAddress(node) {
			record.address = node.Address.String()
		}
		j.expected = append(j.expected, record)
	}
	return j
}

// judgeFromProbingNode adds one probing node's findings about A records, PTR records and their agreement with
// /etc/hosts to the report. On a large platform, records that are exactly as expected are only counted, which is much
// faster.
func (j *nodeRecordsJudge) judgeFromProbingNode(v probingNode) {
	platformNames := v.allowedPTRNames()
	dnsBasis := checks.Combine(v.Members...)
	dnsAndHostsBasis := checks.Combine(dnsBasis, v.hostsFile.Proof())
	hostsFile, _ := v.hostsFile.Data()

	findings := j.buffer[:0]
	missingA := missingRecordsByReason{}
	missingPTR := missingRecordsByReason{}
	for i, node := range v.topology.Nodes {
		want := j.expected[i]

		forwardIsExact := v.allResolversReturn(dnsQuestion{"A", want.name}, want.address)
		if !forwardIsExact || !j.tally.CountPasses(forwardLookupCheck, dnsBasis, 1) {
			replies, basis := v.repliesTo("A", node.Name)
			missingA.addIfMissing(replies, missingRecord{nodeIndex: i, findingIndex: len(findings)})
			findings = append(findings, j.inViewOfSingleServer(v, node, j.deferToNameQuestion(node, v.judgeForwardLookup(node, replies, basis))))
		}

		bothAreExact := forwardIsExact && slices.Equal(hostsFile[want.name], []string{want.address})
		if !bothAreExact || !j.tally.CountPasses(hostsFileAgreementCheck, dnsAndHostsBasis, 1) {
			findings = append(findings, j.inViewOfSingleServer(v, node, v.judgeHostsAgreement(node)))
		}

		reverseIsExact := forwardIsExact && v.setup.server == nil && v.allResolversReturn(dnsQuestion{"PTR", want.address}, want.name)
		if !reverseIsExact || !j.tally.CountPasses(reverseLookupCheck, dnsBasis, 1) {
			finding := v.judgeNodePTR(node, platformNames)
			hasPublicAddress := xnetip.IsPublic(node.Address) || v.publicAddressBesidePrivate(node).IsValid() && !v.setup.isOnlyServer(node.Name)
			if finding.Status != checks.Skip && !hasPublicAddress {
				replies, _ := v.repliesTo("PTR", want.address)
				missingPTR.addIfMissing(replies, missingRecord{nodeIndex: i, findingIndex: len(findings)})
			}
			findings = append(findings, soleserver.AboutNode(j.scope, node.Name, j.deferToNameQuestion(node, finding)))
		}
	}

	for _, byReason := range []missingRecordsByReason{missingA, missingPTR} {
		// The random map order does not matter. The call acts only on a failure reason that most nodes share, and there
		// can be only one such reason.
		for reason, missing := range byReason {
			j.groupIfMostNodesLackRecord(v, findings, reason, missing)
		}
	}
	j.tally.Add(v.withPremises(findings)...)
	j.buffer = findings
}

// inViewOfSingleServer returns a finding about a node's name, adapted to a platform that is or may be a single server.
func (j *nodeRecordsJudge) inViewOfSingleServer(v probingNode, node platform.Node, finding checks.Finding) checks.Finding {
	if v.setup.isServer(node.Name) {
		return v.withServerNameCauses(finding)
	}
	return soleserver.AboutNode(j.scope, node.Name, finding)
}

// deferToNameQuestion returns the finding about a node's record. If the node's name may be a typo, the remedy asks for
// the right name, because the usual one would put the typo into DNS.
func (j *nodeRecordsJudge) deferToNameQuestion(node platform.Node, finding checks.Finding) checks.Finding {
	if !isProblem(finding) || !identity.HasUnconfirmedName(j.scope.Identity(node.Name)) {
		return finding
	}
	return finding.WithRemedy(fix.IdentityConflictRemedy(j.scope, node.Name)).CausedBy(checks.HostsSelfRef(node.Name))
}

// allResolversReturn reports whether every resolver answers the question with exactly the given value, and at least one
// of them does so from DNS and not from /etc/hosts.
func (v probingNode) allResolversReturn(question dnsQuestion, value string) bool {
	fromDNS := false
	for i := range v.Members {
		resolver := &v.Members[i]
		answer, _ := resolver.answerTo(question)
		if value == "" || answer.Rcode != "NOERROR" || len(answer.Values) != 1 || answer.Values[0] != value {
			return false
		}
		fromDNS = fromDNS || !resolver.answeredWithoutDNS(answer)
	}
	return fromDNS
}

// A missingRecord identifies a node that lacks a DNS record, and the finding that reports the missing record.
type missingRecord struct{ nodeIndex, findingIndex int }

// missingRecordsByReason groups missing records by how the lookup failed, such as "REFUSED".
// The key is "" if the resolvers state that there is no record.
type missingRecordsByReason map[string][]missingRecord

// addIfMissing adds the DNS record to the map, under the reason why its lookup failed. It does so only if no resolver
// returned a value and all resolvers gave the same reason.
func (m missingRecordsByReason) addIfMissing(replies []resolverReply, record missingRecord) {
	if len(replies) == 0 {
		return
	}

	reason := replies[0].failureReason()
	if xslices.All(replies, func(r resolverReply) bool { return len(r.Values) == 0 && r.failureReason() == reason }) {
		m[reason] = append(m[reason], record)
	}
}

// A missingZoneRecords value describes a set of resolvers that lack the A records, or the PTR records, of most nodes.
// Either the zone was never filled, or these resolvers do not know it or cannot reach its server.
type missingZoneRecords struct {
	check   *checks.Check
	servers string
	// failureReason is how the lookups fail, such as "REFUSED". It is empty if the records just do not exist.
	failureReason string
	basis         checks.Provenance
	// nodeIndexes holds the positions in the topology of the nodes that lack the record.
	nodeIndexes map[int]bool
	// hasFailure is set if at least one of the findings about the missing records is a failure rather than a warning.
	hasFailure bool
}

// findingTarget returns the name under which the missing records are reported together, such as "nodes at 10.0.0.2
// (REFUSED)".
func (g *missingZoneRecords) findingTarget() string {
	if g.failureReason != "" {
		return "nodes at " + g.servers + " (" + g.failureReason + ")"
	}
	return "nodes at " + g.servers
}

// groupIfMostNodesLackRecord puts the findings about missing records under one summary finding, if most
// nodes lack the record. It modifies findings in place. Probing nodes that use the same resolvers share one summary.
func (j *nodeRecordsJudge) groupIfMostNodesLackRecord(
	v probingNode, findings []checks.Finding, reason string, missing []missingRecord,
) {
	if len(missing) < 2 || 2*len(missing) <= len(j.expected) {
		return
	}

	resolvers := v.effectiveResolvers()
	gap := j.findOrAddZoneGap(&missingZoneRecords{
		check:         findings[missing[0].findingIndex].Check,
		servers:       strings.Join(cluster.NodeNames(resolvers), ", "),
		failureReason: reason,
		basis:         checks.Combine(resolvers...),
		nodeIndexes:   map[int]bool{},
	})
	gap.basis = checks.Combine(gap.basis, checks.Combine(v.Members...))

	for _, record := range missing {
		finding := &findings[record.findingIndex]
		finding.Whole = gap.check.Ref(gap.findingTarget())
		finding.Needs = nil
		gap.nodeIndexes[record.nodeIndex] = true
		gap.hasFailure = gap.hasFailure || finding.Status == checks.Fail
	}
}

// findOrAddZoneGap records a gap, which is a set of node records that certain resolvers lack. If a gap with the same
// check, resolvers and failure reason is already recorded, it returns that earlier gap. Otherwise it stores and returns
// the given gap.
func (j *nodeRecordsJudge) findOrAddZoneGap(gap *missingZoneRecords) *missingZoneRecords {
	for _, known := range j.gaps {
		if known.check == gap.check && known.findingTarget() == gap.findingTarget() {
			return known
		}
	}
	j.gaps = append(j.gaps, gap)
	return gap
}

// reportZoneGaps reports one summary finding for each set of resolvers that lacks the records of most nodes.
// The finding's remedy lists the missing records.
func (j *nodeRecordsJudge) reportZoneGaps(topology platform.Topology) {
	for _, gap := range j.gaps {
		recordType := "PTR"
		if gap.check == forwardLookupCheck {
			recordType = "A"
		}

		share := checks.Amount(english.All(len(j.expected)))
		if len(gap.nodeIndexes) != len(j.expected) {
			share = checks.Amount(fmt.Sprintf("%d of the %d", len(gap.nodeIndexes), len(j.expected)))
		}

		var finding checks.Finding
		var remedy checks.Remedy
		report := chooseFailOrWarn(gap.check, gap.hasFailure)
		if gap.failureReason == "" {
			finding = report(gap.basis, gap.findingTarget(),
				"DNS is missing the %s records for %s nodes", recordType, share).
				Got("no record on %s", gap.servers)
			remedy = checks.Fixf("Add these records on the DNS server. If the records already exist, the nodes " +
				"are using the wrong resolvers.")
		} else {
			finding = report(gap.basis, gap.findingTarget(),
				"%s record lookups are failing for %s nodes (%s)", recordType, share, gap.failureReason).
				Got("%s from %s", gap.failureReason, gap.servers)
			remedy = checks.Fixf("Configure the resolvers to serve the zone with these records, or to forward queries " +
				"to a server that has the zone.")
		}

		var records []shell.Command
		for i, record := range j.expected {
			if topology.Nodes[i].HasGuessedAddress() && recordType == "A" {
				record.address = ""
			}
			if gap.nodeIndexes[i] && shell.IsPlain(record.name) && !identity.HasUnconfirmedName(j.scope.Identity(record.name)) {
				records = append(records, record.zoneFileLine(recordType))
			}
		}

		if len(records) > 0 {
			remedy = remedy.Run("%s", shell.Lines(records...)).AsText()
		}
		if soleserver.AreNodesGuessed(j.scope) {
			remedy = remedy.Then(soleserver.HowToNameNodes)
		}
		j.tally.Add(finding.Want("a record for each node").WithRemedy(remedy).AsGroup())
	}
}

// zoneFileLine returns the A or PTR record in zone file syntax as a shell comment, or a hint if the address is not known.
func (r expectedRecord) zoneFileLine(recordType string) shell.Command {
	if !shell.IsPlain(r.address) {
		return shell.Commandf("# %s (use its address in your own network)", r.name)
	}
	if recordType == "PTR" {
		reverse, _ := toWireQuestion(dnsQuestion{"PTR", r.address})
		return shell.Commandf("# %s IN PTR %s.", reverse.Name, r.name)
	}
	return shell.Commandf("# %s. IN A %s", r.name, r.address)
}
