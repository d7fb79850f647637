package hosts

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// judge judges the /etc/hosts of each node, and then whether the files agree with each other.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	tally := scope.NewTally()
	for result := range nsswitchProbe.Results(observations) {
		order, _ := result.Data()
		finding := judgeLookupOrder(result, scope.Topology.MailDomain())
		fix.RedirectTasks(finding.Remedy, nsswitchPath, order.LinkTarget)
		tally.Add(finding)
	}
	for result := range permissionsProbe.Results(observations) {
		tally.Add(judgePermissions(result))
	}

	fleet := collectHostsFiles(scope, observations, tally)
	for result := range bootRewriteProbe.Results(observations) {
		tally.Add(fleet.judgeRewriteAtBoot(result))
	}

	missing := fleet.findMissingNodes(scope)
	for _, file := range fleet.files {
		findings := file.judgeSingleFileChecks()
		if scope.IsSelected(nodeEntriesCheck.ID) {
			findings = append(findings, file.judgeNodes(tally, missing)...)
		}
		for _, finding := range findings {
			fix.RedirectTasks(finding.Remedy, hostsPath, file.LinkTarget)
		}
		tally.Add(file.deferToNewName(findings)...)
	}
	for _, name := range slices.Sorted(maps.Keys(missing.addressless)) {
		tally.Add(missing.addressless[name])
	}

	if scope.IsSelected(crossNodeAgreementCheck.ID) {
		tally.Add(fleet.judgeAgreement(scope.Topology)...)
	}
	return tally.Findings(), nil
}

// allHostsFiles holds the /etc/hosts of every node that was probed.
type allHostsFiles struct {
	files []nodeHostsFile
	// unreadableOn names the nodes whose /etc/hosts could not be read.
	unreadableOn []string
	// interfaceAddresses maps the lower-case name of a probed node to the addresses of its interfaces.
	interfaceAddresses map[string][]netip.Addr
	// leasedAddresses maps the lower-case name of a probed node to its addresses from DHCP.
	leasedAddresses map[string][]netip.Addr
}

// A nodeHostsFile is one node's /etc/hosts, with the context that is needed to judge it.
type nodeHostsFile struct {
	checks.LocalResult[hostsFileData]
	hostsFileData
	hostIdentity
	*hostsIndex

	// machineError is the error of the probe that reads the node's host name and addresses.
	// It is zero if the probe succeeded.
	machineError checks.ProbeError
	scope        checks.Scope
	// interfaceAddresses maps the lower-case name of a probed node to the addresses of its interfaces.
	interfaceAddresses map[string][]netip.Addr
	// corrections receives the correction of each problem. It is nil unless a fix is being planned.
	corrections map[checks.FindingRef]correction
}

// collectHostsFiles returns the parsed /etc/hosts of every node.
// For an unreadable file, it adds findings with the status unknown to the given tally.
func collectHostsFiles(scope checks.Scope, observations checks.Observations, tally *checks.Tally) allHostsFiles {
	machines := map[string]checks.LocalResult[hostIdentity]{}
	for result := range hostIdentityProbe.Results(observations) {
		machines[result.Vantage] = result
	}

	fleet := allHostsFiles{
		interfaceAddresses: map[string][]netip.Addr{},
		leasedAddresses:    map[string][]netip.Addr{},
	}
	nodeNames := newNodeNameIndex(scope.Topology)
	indexByText := map[string]*hostsIndex{} // Most nodes have the same file, which is then parsed only once.
	for result := range hostsFileProbe.Results(observations) {
		data, ok := result.Data()
		if !ok {
			fleet.unreadableOn = append(fleet.unreadableOn, result.Vantage)
			tally.Add(judgeUnreadableFile(result)...)
			continue
		}

		if indexByText[data.Text] == nil {
			indexByText[data.Text] = newHostsIndex(data.Text, nodeNames)
		}
		identity, _ := machines[result.Vantage].Data()
		fleet.interfaceAddresses[strings.ToLower(result.Vantage)] = identity.Addresses
		fleet.leasedAddresses[strings.ToLower(result.Vantage)] = identity.Leased
		fleet.files = append(fleet.files, nodeHostsFile{
			LocalResult:        result,
			hostsFileData:      data,
			hostIdentity:       identity,
			hostsIndex:         indexByText[data.Text],
			machineError:       machines[result.Vantage].ProbeError(),
			scope:              scope,
			interfaceAddresses: fleet.interfaceAddresses,
		})
	}
	return fleet
}

// judgeUnreadableFile returns a finding with the status unknown for each check that needs only this node's /etc/hosts.
func judgeUnreadableFile(result checks.LocalResult[hostsFileData]) []checks.Finding {
	var findings []checks.Finding
	for _, check := range allChecks {
		if check != crossNodeAgreementCheck && slices.Equal(check.Probes, fileAndIdentityProbes) {
			findings = append(findings, check.UnknownFromProbe(result, hostsPath))
		}
	}
	return findings
}

// owningNode returns the node that the file belongs to.
func (f nodeHostsFile) owningNode() platform.Node {
	node := f.scope.Node(f.Vantage)
	node.Name = f.Vantage
	return node
}

// addressesOf returns the addresses of a node's interfaces, or nil if the node was not probed.
func (f nodeHostsFile) addressesOf(node platform.Node) []netip.Addr {
	return f.interfaceAddresses[strings.ToLower(node.Name)]
}

// isOwningNode reports whether name is the name of the node that the file belongs to, ignoring case.
func (f nodeHostsFile) isOwningNode(name string) bool { return strings.EqualFold(name, f.Vantage) }

// judgeSingleFileChecks returns the findings of the checks that do not compare the file with other nodes.
func (f nodeHostsFile) judgeSingleFileChecks() []checks.Finding {
	return slices.Concat(
		f.judgeSyntax(),
		[]checks.Finding{f.judgeLocalhost(), f.withHostsOnLoopback(f.withOwnAddress(f.judgeOwnHostname()))},
		f.judgeDuplicates(),
		f.judgeIPv6(),
	)
}

// withSyntaxCauses returns the finding, linked to the syntax problems that would explain why the given name is not
// found. Either the whole file is missing or misread, or the lines that contain the name are malformed.
func (f nodeHostsFile) withSyntaxCauses(finding checks.Finding, name string) checks.Finding {
	if f.Missing || f.Flaw != (text.EncodingProblem{}) {
		return finding.CausedBy(syntaxCheck.Ref(hostsPath))
	}

	lines := f.malformedByName[strings.ToLower(name)]
	for _, line := range lines[:min(len(lines), maxFindingsPerCheck)] {
		finding = finding.CausedBy(syntaxCheck.Ref(lineLocation(line)))
	}
	return finding
}

// A findingConstructor is a method of a check that makes a finding, such as Fail or Warn.
type findingConstructor func(basis checks.Basis, target, format string, args ...any) checks.Finding

// chooseFailOrWarn returns check.Fail if the problem is serious, and check.Warn otherwise.
func chooseFailOrWarn(check *checks.Check, serious bool) findingConstructor {
	if serious {
		return check.Fail
	}
	return check.Warn
}

// maxFindingsPerCheck limits the findings that one check reports for one file.
// A broken file of 100,000 lines is a single mistake.
const maxFindingsPerCheck = 20

// problemsOrPass returns at most maxFindingsPerCheck problems, followed by a finding that counts the rest.
// If there are no problems, it returns a pass with the given message.
func (f nodeHostsFile) problemsOrPass(
	check *checks.Check, problems []checks.Finding, passFormat string, args ...any,
) []checks.Finding {
	if len(problems) == 0 {
		return []checks.Finding{check.Pass(f, hostsPath, passFormat, args...)}
	}
	omitted := len(problems) - maxFindingsPerCheck
	if omitted <= 0 {
		return problems
	}

	// Sort failures before warnings ("fail" < "warn"), so that warnings are dropped first when the list is cut short.
	slices.SortStableFunc(problems, func(a, b checks.Finding) int { return cmp.Compare(a.Status, b.Status) })

	report := chooseFailOrWarn(check, problems[maxFindingsPerCheck].Status == checks.Fail)
	summary := report(f, hostsPath+" (others)", "/etc/hosts has more problems (%d not shown)", omitted)
	return append(slices.Clip(problems[:maxFindingsPerCheck]), summary)
}
