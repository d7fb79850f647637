package preinstall

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// An essential is something without which READY says little about a server.
type essential struct {
	name    string
	checkID string
	// target selects one of the check's findings. If it is empty, all of them count.
	target string
	// needsDomain is set if the check is skipped on a node whose name has no domain.
	needsDomain bool
}

var essentials = []essential{
	{name: "CPUs", checkID: checkid.SystemCPU},
	{name: "memory", checkID: checkid.SystemMemory},
	{name: "disk size", checkID: checkid.StorageSize},
	{name: "ports in use", checkID: checkid.SystemPorts},
	{name: "MX", checkID: checkid.DNSMX, needsDomain: true},
	{name: "PTR", checkID: checkid.DNSReverse, needsDomain: true},
	{name: "port 25", checkID: checks.NetworkOutboundID, target: checks.OutboundSMTPRef().Target()},
	{name: "repositories", checkID: checks.RepositoryDownloadID},
}

// An Omission is an essential check that was selected but did not run, or a part of a check that was left out.
type Omission struct {
	Name   string `json:"name"`
	Check  string `json:"check"`
	Reason string `json:"reason"`
}

// ListOmissions returns what the judges have marked as unchecked on any node, and then the essential checks that did not
// run on the nodes that are not installed yet. The findings must have their root causes.
func ListOmissions(scope checks.Scope, findings []checks.Finding) []Omission {
	isCandidate := map[string]bool{}
	for _, vantage := range scope.PlatformVantages() {
		if vantage.Phase == checks.Preinstall {
			isCandidate[vantage.Node] = true
			isCandidate[""] = true // A finding about the whole platform counts for every node.
		}
	}

	findingsByCheck := map[string][]*checks.Finding{}
	for i := range findings {
		if finding := &findings[i]; isCandidate[finding.Vantage] && !isAboutNeighbour(scope, finding) {
			findingsByCheck[finding.Check.ID] = append(findingsByCheck[finding.Check.ID], finding)
		}
	}

	omissions := listMarkedOmissions(scope, findings)
	lacksDomain := slices.ContainsFunc(findingsByCheck[checkid.SystemHostname], isFailureOfShortName)
	for _, e := range essentials {
		reason := e.explainOmission(scope, findingsByCheck[e.checkID])
		if reason == "" {
			continue
		}

		if e.needsDomain && lacksDomain {
			reason = "blocked by " + checkid.SystemHostname
		}
		omissions = append(omissions, Omission{Name: e.name, Check: e.checkID, Reason: reason})
	}
	return omissions
}

func isFailureOfShortName(hostname *checks.Finding) bool {
	return hostname.Status == checks.Fail && !strings.Contains(hostname.Vantage, ".")
}

// maxNamedNodes limits the nodes that the reason for an omission names.
const maxNamedNodes = 3

// listMarkedOmissions returns the distinct omissions in the marks of the findings.
func listMarkedOmissions(scope checks.Scope, findings []checks.Finding) []Omission {
	var omissions []Omission
	nodes := map[Omission][]string{}
	for i := range findings {
		finding := &findings[i]
		if marked := finding.Marks.Omission(); marked != nil {
			omission := Omission{Name: marked.Name, Check: finding.Check.ID, Reason: marked.Reason}
			if nodes[omission] == nil {
				omissions = append(omissions, omission)
			}
			nodes[omission] = xslices.AppendMissing(nodes[omission], finding.Vantage)
		}
	}

	if len(scope.Vantages) > 1 {
		for i, omission := range omissions {
			// A finding about the whole platform comes from no node.
			if named := nodes[omission]; named[0] != "" {
				omissions[i].Reason += " on " + english.ListUpTo(named, maxNamedNodes)
			}
		}
	}
	return omissions
}

// isAboutNeighbour reports whether the finding is about a host that is only assumed to be a node, because /etc/hosts
// lists it. Its records prove nothing about this server's.
func isAboutNeighbour(scope checks.Scope, finding *checks.Finding) bool {
	return scope.Topology.InventoryOrList() == nil && finding.Node != "" && finding.Vantage != "" && finding.Node != finding.Vantage
}

// explainOmission returns why the essential did not run, or "" if it ran. The findings are those of its check, so there
// are none if that check was not selected.
func (e essential) explainOmission(scope checks.Scope, findings []*checks.Finding) string {
	var skipReason string
	hasRun := false
	for _, finding := range findings {
		if e.target != "" && finding.Target != e.target && finding.Target != "" {
			continue
		}

		switch status := judged.OwnStatus(finding); {
		case status == checks.Unknown && finding.Marks.Guess() == nil, isAboutWrongName(finding):
			return reasonOf(finding)
		case status == checks.Skip && finding.Marks.Omission() == nil: // A marked omission is listed already.
			skipReason = cmp.Or(skipReason, reasonOf(finding))
		default:
			hasRun = true
		}
	}

	// The inventory of several nodes may show that these nodes have no use for the essential, such as port 25.
	mayBeNeeded := scope.Topology.Inventory == nil || scope.IsSingleServer()
	switch {
	case hasRun, len(findings) == 0:
		return ""
	case skipReason == "" && mayBeNeeded:
		return "it was not tried"
	}
	return skipReason
}

// isAboutWrongName reports whether the finding was judged for a hostname that must be replaced, or for its domain.
func isAboutWrongName(finding *checks.Finding) bool {
	wrongName := fault.WrongHostname.On(finding.Vantage).Ref()
	return finding.Cause != nil && finding.Cause.Check() == checkid.SystemHostname && causes.IsNamedBy(finding, wrongName)
}

func reasonOf(finding *checks.Finding) string {
	if finding.Cause != nil {
		return "blocked by " + finding.Cause.Check()
	}
	return cmp.Or(finding.Reason.String(), finding.Message.String())
}
