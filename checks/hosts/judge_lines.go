package hosts

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// judgeSyntax returns a finding for each line that the system does not read as its author intended.
func (f nodeHostsFile) judgeSyntax() []checks.Finding {
	if f.Missing {
		finding := syntaxCheck.Fail(f, hostsPath, "%s does not exist", hostsPath)
		return []checks.Finding{f.withCorrection(finding, correction{
			advice: checks.Fixf("Create /etc/hosts with a line for localhost, and one for each node."),
			edits:  []edit{{entry: localhostEntry, isHarmless: true}},
		})}
	}
	if f.Flaw != (text.EncodingProblem{}) {
		finding := syntaxCheck.Fail(f, hostsPath, "%s", f.Flaw.DescribeMisreading(hostsPath, "the system"))
		return []checks.Finding{finding.WithRemedy(repairEncodingRemedy(hostsPath, f.Flaw))}
	}

	var problems []checks.Finding
	for _, line := range f.lines {
		if line.Problem != "" {
			problems = append(problems, f.judgeMalformedLine(line))
		}
	}
	return f.problemsOrPass(syntaxCheck, problems, "/etc/hosts is valid (%s checked)", checks.CountOf(len(f.lines), "line"))
}

// syntaxProblemFormats holds the message for each problem. The %s stands for the line number.
var syntaxProblemFormats = map[string]string{
	platform.HostsProblemReversed:   "line %s of /etc/hosts is ignored because the name comes before the address",
	platform.HostsProblemNotAddress: "line %s of /etc/hosts is ignored because it does not start with an address",
	platform.HostsProblemNoName:     "line %s of /etc/hosts is ignored because there is no name after the address",
	platform.HostsProblemBadName:    "line %s of /etc/hosts has an invalid hostname, which cannot be resolved",
}

// expectedLineFormat is the evidence for a malformed line whose right text is unknown.
const expectedLineFormat = "the address, followed by the full name and the short name"

// judgeMalformedLine returns a failure if a malformed line of /etc/hosts contains a node's name, or was clearly meant
// to name a machine, as when the name comes before the address. Any other malformed line may be a comment that lacks
// its "#", so it gets only a warning.
func (f nodeHostsFile) judgeMalformedLine(line platform.HostsLine) checks.Finding {
	if finding, flawed := f.judgeInvisibleCharacter(line); flawed {
		return finding
	}

	want := expectedLineFormat
	c := advise(manualEditRemedy(line))
	switch line.Problem {
	case platform.HostsProblemReversed:
		want, c = f.correctReversedLine(line)
	case platform.HostsProblemBadName:
		want = "names that contain only letters, digits, hyphens and dots, and do not end with a dot"
	}

	serious := line.Problem == platform.HostsProblemReversed || slices.ContainsFunc(line.Names, f.isNodeName)
	finding := chooseFailOrWarn(syntaxCheck, serious)(f, lineLocation(line),
		syntaxProblemFormats[line.Problem], strconv.Itoa(line.Line)).
		Got("%s", formatLines(line)).
		Want("%s", truncateText(want))
	finding = headline.Mark(finding, "the hosts file has an invalid line", "the hosts file is valid again")
	return f.withCorrection(finding, c)
}

// playbookLocalhostPattern is the pattern with which Carbonio's installation playbook counts localhost lines.
// The playbook skips comment lines, but not a comment that follows a name.
var playbookLocalhostPattern = lazyregexp.New(`(?:^|\s)localhost(?:\s|$)`)

// playbookCountsAsLocalhost reports whether the installation playbook counts line as a localhost line.
func playbookCountsAsLocalhost(line platform.HostsLine) bool {
	return strings.Contains(line.Raw, "localhost") && playbookLocalhostPattern.MatchString(line.Raw)
}

func (f nodeHostsFile) judgeLocalhost() checks.Finding {
	correct := xslices.Filter(f.lookup("localhost"), func(line platform.HostsLine) bool {
		return line.Address == localhostEntry.address
	})
	missing := len(correct) == 0
	counted := xslices.Filter(f.lines, playbookCountsAsLocalhost)

	serious, problems := f.localhostProblems(missing, slices.DeleteFunc(slices.Clone(counted), f.isToleratedCoreLine))
	if slices.ContainsFunc(counted, f.isToleratedCoreLine) {
		problems = append(problems, checks.Textf("the package carbonio-core has added localhost to the ::1 line in /etc/hosts, "+
			"but Carbonio's documentation advises against that"))
	}
	if len(problems) == 0 {
		return localhostCheck.Pass(f, "localhost", "localhost resolves only to 127.0.0.1")
	}

	finding := chooseFailOrWarn(localhostCheck, serious)(f, "localhost", "%s", checks.JoinTexts(problems, ", and ")).
		Got("%s", cmp.Or(formatLines(counted...), formatLines(correct...), "no localhost")).
		Want("127.0.0.1 localhost")
	return f.withSyntaxCauses(f.withCorrection(finding, f.correctLocalhost(counted)), "localhost")
}

// coreLocalhostEntry is what the postinst of carbonio-core makes of Ubuntu Server's ::1 line (core/PKGBUILD).
const coreLocalhostEntry = "::1 ip6-localhost ip6-loopback localhost"

// isToleratedCoreLine reports whether the line comes from carbonio-core, and stops nothing. Every default installation
// runs with it, but a playbook that has not finished would stop at it when it is started again.
func (f nodeHostsFile) isToleratedCoreLine(line platform.HostsLine) bool {
	vantage := f.scope.Vantage(f.Vantage)
	isTolerated := vantage.Phase == checks.Health || vantage.Stage.IsPartial() && f.scope.Topology.Inventory == nil
	return isTolerated && entryText(line.Raw) == coreLocalhostEntry
}

// localhostProblems returns the problems of the localhost lines, and whether any of them is serious.
// The argument missing is set if localhost does not resolve to 127.0.0.1.
// The argument counted holds the lines that Carbonio's installation playbook recognizes as localhost lines.
func (f nodeHostsFile) localhostProblems(
	missing bool, counted []platform.HostsLine,
) (serious bool, problems []checks.Text) {
	vantage := f.scope.Vantage(f.Vantage)
	playbookWantsOne := vantage.Release.Requires(platform.GateOneLocalhost)
	addProblem := func(isSerious bool, problem checks.Text, consequence string) {
		if isSerious {
			serious = true
			problem = checks.Textf("%s%s", problem, consequence)
		}
		problems = append(problems, problem)
	}

	if missing {
		breaksZmconfigd := f.scope.Node(f.Vantage).Has(platform.ComponentMailstore) && vantage.Release.Before(platform.Release26_6)
		addProblem(breaksZmconfigd, checks.Textf("/etc/hosts does not map localhost to 127.0.0.1"),
			", so zmconfigd will not start on this mailstore")
	}
	if slices.ContainsFunc(counted, func(line platform.HostsLine) bool { return line.IsUsedByResolver() && line.Address.Is6() }) {
		addProblem(true, checks.Textf("/etc/hosts maps localhost to an IPv6 address"), "")
	}
	if len(counted) == 0 && playbookWantsOne && vantage.Phase == checks.Preinstall {
		problem := checks.Textf("Carbonio's installer will fail because no line contains the exact lowercase word \"localhost\"")
		addProblem(true, problem, "")
	}
	if len(counted) > 1 {
		file := hostsPath
		if len(problems) > 0 {
			file = "it"
		}
		addProblem(playbookWantsOne, checks.Textf("%s has localhost on %d lines", file, len(counted)),
			", but Carbonio's installer allows only one")
	}
	return serious, problems
}

func (f nodeHostsFile) judgeIPv6() []checks.Finding {
	var problems []checks.Finding
	for _, line := range f.lines {
		if line.IsUsedByResolver() && line.Address.Is6() && !isDistroDefaultIPv6Line(line) && !f.isToleratedCoreLine(line) {
			problems = append(problems, f.judgeIPv6Line(line))
		}
	}
	return f.problemsOrPass(ipv6Check, problems, "only the default ip6-* names have IPv6 addresses")
}

// judgeIPv6Line returns a failure if the IPv6 line names a node or localhost, and a warning otherwise.
func (f nodeHostsFile) judgeIPv6Line(line platform.HostsLine) checks.Finding {
	nodeIndex := slices.IndexFunc(line.Names, f.isNodeName)
	name := line.Names[max(nodeIndex, 0)]
	hasLocalhost := lineHasName(line, "localhost")

	report := chooseFailOrWarn(ipv6Check, nodeIndex >= 0 || hasLocalhost)
	finding := report(f, lineLocation(line), "%s has the IPv6 address %s on line %d of /etc/hosts",
		truncateText(name), line.Address, line.Line).
		Got("%s", formatLines(line)).
		Want("IPv4 addresses only")
	finding = f.withCorrection(finding, f.dropIPv6(line, name))

	if hasLocalhost {
		finding = finding.CausedBy(localhostCheck.Ref("localhost"))
	} else if !lineHasName(line, f.Vantage) {
		finding = f.softenForNeighbour(name, finding)
	}
	if isLoopbackLine(line) && lineHasName(line, f.Vantage) {
		finding = finding.CausedBy(ownHostnameCheck.Ref(f.Vantage))
	}
	return finding
}

// stockLocalhostNamePattern matches the names that Ubuntu and RHEL give to ::1, except localhost.
var stockLocalhostNamePattern = lazyregexp.New(`^(localhost6|localhost6?\.localdomain6?|ip6-localhost|ip6-loopback)$`)

// isDistroDefaultIPv6Line reports whether line is one of the harmless IPv6 lines that the distributions ship.
// Examples are `ff02::1 ip6-allnodes` and `::1 ip6-localhost ip6-loopback`, which the Carbonio manual calls correct.
// RHEL's line for ::1 is harmless too, once the name localhost has left it.
func isDistroDefaultIPv6Line(line platform.HostsLine) bool {
	return xslices.All(line.Names, func(name string) bool {
		return strings.HasPrefix(name, "ip6-") || line.Address.IsLoopback() && stockLocalhostNamePattern.MatchString(name)
	})
}
