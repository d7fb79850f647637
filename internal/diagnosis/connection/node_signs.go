package connection

// This file collects what a run shows about each node.

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
)

// nodeSigns holds what the findings of all probing nodes show about one node.
type nodeSigns struct {
	name string
	// isInstalled is set for a known node of an installed platform. Only such a node must have programs that listen.
	isInstalled bool
	problems    map[symptom][]*checks.Finding

	// What the node says about itself.

	hasSentData bool
	// uptimes holds those of its units, if it has read them.
	uptimes   map[string]time.Duration
	isStarved bool

	// What the others find.

	// isRunning is as in [runEvidence].
	isRunning, repliesToPing, losesPackets bool
	// isListedAsUp is set if Consul or another cluster hears from the node.
	isListedAsUp bool
	// hasAnswered is set if any program has answered any probe.
	hasAnswered bool
	ports       map[mark.Reaction][]int
	// silentMembers holds the failures to connect to its clusters' members, unless network.ping reports on the node.
	silentMembers []*checks.Finding
	// slowSubjects are its clustered services that are slow. isOtherNodeSlow is set if anything is slow elsewhere.
	slowSubjects    []string
	isOtherNodeSlow bool
}

// portsThat returns the ports with any of the reactions, sorted.
func (n *nodeSigns) portsThat(reactions ...mark.Reaction) []int {
	var ports []int
	for _, reaction := range reactions {
		ports = append(ports, n.ports[reaction]...)
	}
	return xslices.SortedUnique(ports)
}

// platformSigns holds the signs of each node of a platform.
type platformSigns map[string]*nodeSigns

// collectSigns returns nothing for a single server. It ignores the findings of an isolated node, which sees all others fail.
func (r Run) collectSigns(evidence runEvidence) platformSigns {
	if len(r.Scope.Topology.Nodes) < 2 {
		return nil
	}

	signs := r.newSigns(evidence)
	slowNodes := map[*nodeSigns]bool{}
	for output, finding := range r.findings() {
		if evidence.isolated[finding.Vantage] {
			continue
		}

		signs.addContact(finding, evidence)
		signs.addMarks(finding, r.IsSelected(finding.Check.ID))
		signs.addSymptoms(finding, reportsClusters(output))

		n := signs[finding.Target]
		if n == nil || n.name == finding.Vantage {
			continue
		}

		n.addResult(finding, r.IsSelected)
		if n.isRunning && showsSlowness(finding, n.name) {
			slowNodes[n] = true
			if reportsClusters(output) {
				n.slowSubjects = xslices.SortedUnique(append(n.slowSubjects, checkid.SubjectOf(finding.Check.ID)))
			}
		}
	}

	for n := range slowNodes {
		n.isOtherNodeSlow = len(slowNodes) > 1
	}
	return signs
}

func (r Run) newSigns(evidence runEvidence) platformSigns {
	signs := platformSigns{}
	for _, node := range r.Scope.Topology.Nodes {
		signs[node.Name] = &nodeSigns{
			name:         node.Name,
			isInstalled:  r.isInstalled(node.Name) && len(node.Components) > 0,
			problems:     map[symptom][]*checks.Finding{},
			isRunning:    evidence.isRunning[node.Name],
			isListedAsUp: evidence.isAliveInConsul[node.Name],
			ports:        map[mark.Reaction][]int{},
		}
	}

	for _, vantage := range r.Scope.Vantages {
		if n := signs[vantage.Node]; n != nil {
			n.hasSentData = true
		}
	}
	return signs
}

// addResult records a finding of another node whose target is this one.
func (n *nodeSigns) addResult(finding *checks.Finding, isSelected func(checkID string) bool) {
	id := finding.Check.ID
	switch {
	case id == checks.NetworkPingID:
		n.repliesToPing = n.repliesToPing || works(finding)
	case programs.UnitOfMemberCheck(id) == "":
	case finding.Marks.Has(mark.ListedAsUp):
		n.isListedAsUp = true
	case works(finding), finding.Status == checks.Fail && finding.Marks.Contact() == nil:
		n.hasAnswered = true
	case isDropped(finding) && isSelected(id) && !isSelected(checks.NetworkPingID):
		n.silentMembers = append(n.silentMembers, finding)
	}
}

// addContact records how a port has reacted.
func (s platformSigns) addContact(finding *checks.Finding, evidence runEvidence) {
	contact := finding.Marks.Contact()
	// A probing node whose own firewall blocks TCP finds all ports of all nodes dropped.
	if contact == nil || contact.Reaction == mark.Dropped && !evidence.connectsToSomeNode[finding.Vantage] {
		return
	}

	if n := s[contact.Node]; n != nil && !slices.Contains(n.ports[contact.Reaction], contact.Port) {
		n.hasAnswered = n.hasAnswered || contact.Reaction == mark.Answered
		n.ports[contact.Reaction] = append(n.ports[contact.Reaction], contact.Port)
	}
}

// addMarks records the uptimes of a node, and the faults that are states by themselves. Those must be reported to be an entry.
func (s platformSigns) addMarks(finding *checks.Finding, isReported bool) {
	if n := s[finding.Vantage]; n != nil && len(finding.Marks.Uptimes()) > 0 {
		n.uptimes = finding.Marks.Uptimes()
	}

	for _, shown := range finding.Marks.Faults() {
		if n := s[shown.Node]; n != nil && n.isInstalled && isReported {
			n.isStarved = n.isStarved || fault.Kind(shown.Kind) == fault.Starved
			n.losesPackets = n.losesPackets || fault.Kind(shown.Kind) == fault.BadLink
		}
	}
}
