package inventory

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// judgeHosts reports host names that are invalid, duplicated or probably misspelled.
func (l *linter) judgeHosts() {
	// firstSpelling maps a lower-case host name to the form in which it first appeared.
	firstSpelling := map[string]string{}
	judged := map[string]bool{}
	hostsByDomain := map[string][]string{}

	for _, group := range l.inventory.Groups {
		firstListing := map[string]platform.InventoryHost{}
		for _, host := range group.Hosts {
			l.judgeHostListedTwice(group.Name, host, firstListing)
			if judged[host.Name] {
				continue
			}
			judged[host.Name] = true

			if l.isLocalhost(host.Name) {
				l.addFinding(l.judgeLocalhost(host))
				continue
			}

			lower := strings.ToLower(host.Name)
			if problem, want := l.hostNameProblem(host.Name, firstSpelling[lower]); problem != "" {
				l.addFinding(hostNamesCheck.Fail(l, host.Name, "%s %s", host.Name, problem).
					Got("%s:%d: %s", l.fileOrMainInventory(host.File), host.Line, host.Name).
					Want("%s", want))
			} else {
				_, domain, _ := strings.Cut(lower, ".")
				hostsByDomain[domain] = append(hostsByDomain[domain], host.Name)
			}
			firstSpelling[lower] = cmp.Or(firstSpelling[lower], host.Name)
		}
	}

	l.judgeDuplicateKeys(hostNamesCheck, platform.KeyKindHostName)
	l.judgeDomainTypos(hostsByDomain)
	l.judgeSharedAddresses()
}

// judgeHostListedTwice reports a host that one inventory file lists twice in the same group. It records each host's
// first appearance in the map firstListing. A second appearance in another file is fine: that file may give the host
// variables, and Ansible counts the host only once.
func (l *linter) judgeHostListedTwice(
	group string, host platform.InventoryHost, firstListing map[string]platform.InventoryHost,
) {
	first, isRepeated := firstListing[host.Name]
	switch {
	case !isRepeated:
		firstListing[host.Name] = host
	case first.File == host.File && first.Line > 0:
		l.reportHostListedTwice(host.Name, group, first.Line, host.Line)
		// Clear the recorded file and line of the host, so that a host listed three times is reported only once.
		firstListing[host.Name] = platform.InventoryHost{}
	}
}

func (l *linter) reportHostListedTwice(host, group string, firstLine, secondLine int) {
	if l.isLocalhost(host) {
		return
	}

	section := sectionHeader(group)
	l.addFinding(hostNamesCheck.Warn(l, host+" in "+section,
		"%s is listed twice in %s, so one of the entries may have the wrong hostname", host, section).
		Got("lines %d and %d", firstLine, secondLine))
}

// judgeSharedAddresses reports hosts with the same ansible_host and port, which usually results from a copied line.
// Hosts with different ports are fine, because several machines may share one address.
func (l *linter) judgeSharedAddresses() {
	addresses := l.inventory.KnownValuesByHost("ansible_host")
	ports := l.inventory.KnownValuesByHost("ansible_port")

	hostByEndpoint := map[string]string{}
	for _, node := range l.scope.Topology.Nodes {
		address := addresses[node.Name]
		if address == "" {
			continue
		}

		endpoint := strings.ToLower(address) + " " + cmp.Or(ports[node.Name], "22")
		other := hostByEndpoint[endpoint]
		if other == "" {
			hostByEndpoint[endpoint] = node.Name
			continue
		}

		failure := hostNamesCheck.Fail(l, node.Name,
			"%s has the same ansible_host as %s, so both would be installed on one machine", node.Name, other).
			Got("%s", address).
			Want("a different address for each host").
			WithRemedy(checks.Fixf("In the inventory, correct the ansible_host value that is wrong."))
		failure = fault.SharedMachine.On(node.Name).Mark(failure)
		l.addFinding(fault.SharedMachine.On(other).Mark(failure))
	}
}

// hostNameProblem returns the problem with a host name and the expected form, or two empty strings if it is valid.
// The parameter earlierSpelling is set if the same name appeared earlier with other capitalisation.
func (l *linter) hostNameProblem(name, earlierSpelling string) (problem, want string) {
	_, addressErr := netip.ParseAddr(name)
	fromFirstInvalid := strings.TrimLeftFunc(name, isHostNameChar)

	switch {
	case earlierSpelling != "":
		return fmt.Sprintf("is also spelled %s, so Ansible treats it as two hosts", earlierSpelling), earlierSpelling
	case addressErr == nil:
		problem = "is an IP address, but Carbonio's installer would use it as the hostname"
	case platform.IsValidFQDN(name):
		return l.playbookHostNameProblem(name)
	case fromFirstInvalid != "":
		invalid, _ := utf8.DecodeRuneInString(fromFirstInvalid)
		problem = fmt.Sprintf("contains %c (%U), which is not allowed in a hostname", invalid, invalid)
	case !strings.Contains(name, "."):
		problem = "is not a fully qualified hostname"
	default:
		problem = "is not a valid hostname"
	}
	return problem, "a fully qualified name, such as host.example.com"
}

func isHostNameChar(r rune) bool {
	return r == '.' || r == '-' || r <= 'z' && (unicode.IsLetter(r) || unicode.IsDigit(r))
}

var topLevelDomainPattern = lazyregexp.New(`\.[a-z]{2,}$`)

// playbookHostNameProblem checks a host name against the rules of the Carbonio playbook, which are stricter than DNS.
// It returns why the playbook would reject the name, and the form that the playbook expects. It returns two empty
// strings if the name is accepted, or if no installation or upgrade is planned.
//
// The rules are those of fqdn_check in the Ansible collection zxbot.sps_ansible_addons.
func (l *linter) playbookHostNameProblem(name string) (problem, want string) {
	playbookWillRun := l.isFreshInstall || !l.scope.Upgrade.IsZero()
	if !playbookWillRun || !l.nextPlaybookRelease().Requires(platform.GateLowerCaseNames) {
		return "", ""
	}

	lower := strings.ToLower(name)
	switch {
	case !topLevelDomainPattern.MatchString(lower):
		return "does not end in a top-level domain of two or more letters, so Carbonio's installer will fail",
			"a top-level domain with only the letters a to z"
	case name != lower:
		return "contains uppercase letters, so Carbonio's installer will fail", lower
	}
	return "", ""
}

// maxDomainsComparedForTypos limits how many common domains a possibly misspelled domain is compared with.
const maxDomainsComparedForTypos = 100

// judgeDomainTypos reports a probable typo: a domain that only one host uses, and that resembles a domain of several
// hosts. An example in the Carbonio manual has such a typo, proxy2.example.con.
func (l *linter) judgeDomainTypos(hostsByDomain map[string][]string) {
	domains := slices.SortedStableFunc(maps.Keys(hostsByDomain), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(hostsByDomain[b]), len(hostsByDomain[a])), cmp.Compare(a, b))
	})
	firstRare := slices.IndexFunc(domains, func(domain string) bool { return len(hostsByDomain[domain]) == 1 })
	if firstRare < 0 {
		return
	}

	commonDomains := domains[:min(firstRare, maxDomainsComparedForTypos)]
	for _, rare := range domains[firstRare:] {
		i := slices.IndexFunc(commonDomains, func(common string) bool { return isDomainTypo(rare, common) })
		if i < 0 {
			continue
		}

		intended := commonDomains[i]
		host := hostsByDomain[rare][0]
		shortName, _, _ := strings.Cut(host, ".")
		l.addFinding(hostNamesCheck.Warn(l, host, "%s may be misspelled (it is the only host in %s, while %s are in %s)",
			host, rare, formatHostCount(len(hostsByDomain[intended])), intended).
			Got("%s", host).
			Want("%s.%s", shortName, intended))
	}
}

var digitsPattern = lazyregexp.New(`[0-9]+`)

// isDomainTypo reports whether two domains differ only in a few letters of one label.
// Labels that differ only in a number, such as dc1 and dc2, are not typos.
func isDomainTypo(a, b string) bool {
	labelsA, labelsB := strings.Split(a, "."), strings.Split(b, ".")
	if len(labelsA) != len(labelsB) {
		return false
	}

	differing := 0
	for i, labelA := range labelsA {
		labelB := labelsB[i]
		if labelA == labelB {
			continue
		}

		onlyNumbersDiffer := digitsPattern.ReplaceAllString(labelA, "") == digitsPattern.ReplaceAllString(labelB, "")
		if onlyNumbersDiffer || platform.NearestWord(labelA, []string{labelB}) == "" {
			return false
		}
		differing++
	}
	return differing == 1
}
