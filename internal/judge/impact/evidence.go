package impact

import (
	"iter"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
)

// EvidenceChecks lists the checks that show whether an MTA, a proxy or a mailstore is up.
var EvidenceChecks = []string{
	checks.NetworkPingID, checks.NetworkPortID, checks.DNSResolversID, checkid.DNSMX, checks.DNSPublicID,
	checks.ServicesUnitsID, checks.ServicesPortsID, checks.CertificateExpiryID, checks.DirectoryPasswordsID,
	checkid.MeshServices, checkid.PostgresHAProxy, checkid.MailAccepts, checkid.MailLookups, checkid.MailFilters,
	checkid.AccessWebmail, checkid.ReplicaAccounts,
}

// evidence is an index of the findings of a run.
type evidence struct {
	problems *causes.Findings
	// passed holds the ports, nodes and units that were found in order, and the nodes that respond to something else
	// than a ping.
	passed map[checks.FindingRef]bool
	// withEffects holds the findings whose judges have said what they mean for a service.
	withEffects []*checks.Finding
	// outages holds the failures that say that something has stopped.
	outages []*checks.Finding

	// isProbing holds the nodes that ran probes, and hasCheckedItself those that have checked their own programs.
	isProbing, hasCheckedItself map[string]bool
	// hasUsedLDAP is set if a node has logged in to LDAP. Behind HAProxy, it cannot tell on which server.
	hasUsedLDAP bool
	// failsRequests holds the nodes with [fault.FailsRequests].
	failsRequests map[string]bool
	// wasUsed holds the units whose programs have served a test.
	wasUsed map[checks.FindingRef]bool
	// worksThrough holds where a service was seen to work.
	worksThrough map[serviceOnNode]bool
	// isHealthyInConsul holds the instances of services whose health checks pass.
	isHealthyInConsul map[mark.Instance]bool

	// entrances holds where DNS leads the clients of a service.
	entrances map[userservice.Service][]mark.Entrance
	// traits holds the traits of the findings, with the nodes of their targets.
	traits map[traitOnNode]bool
}

type traitOnNode struct {
	trait mark.Trait
	node  string
}

type serviceOnNode struct {
	service userservice.Service
	node    string
}

func collectEvidence(scope checks.Scope, findings iter.Seq[*checks.Finding]) *evidence {
	e := &evidence{
		problems:          causes.IndexOf(findings),
		passed:            map[checks.FindingRef]bool{},
		isProbing:         map[string]bool{},
		hasCheckedItself:  map[string]bool{},
		failsRequests:     map[string]bool{},
		wasUsed:           map[checks.FindingRef]bool{},
		worksThrough:      map[serviceOnNode]bool{},
		isHealthyInConsul: map[mark.Instance]bool{},
		entrances:         map[userservice.Service][]mark.Entrance{},
		traits:            map[traitOnNode]bool{},
	}
	for _, vantage := range scope.Vantages {
		e.isProbing[vantage.Node] = true
	}

	for finding := range findings {
		e.addStatus(finding)
		e.addEffects(finding)
		e.addMarks(finding)
	}
	return e
}

func (e *evidence) addStatus(finding *checks.Finding) {
	id, status := finding.Check.ID, finding.Status

	if finding.Stopped {
		e.outages = append(e.outages, finding)
	}

	switch id {
	case checks.DirectoryPasswordsID:
		e.hasUsedLDAP = e.hasUsedLDAP || status == checks.Pass
	case checks.ServicesUnitsID, checks.ServicesPortsID:
		if status == checks.Pass || status == checks.Fail {
			e.hasCheckedItself[finding.Vantage] = true
		}
		fallthrough
	case checks.NetworkPortID, checks.NetworkPingID, checks.DirectoryReachableID:
		if status == checks.Pass || status == checks.Warn && id == checks.NetworkPingID {
			for _, name := range fault.NamesOf(finding) {
				e.passed[name] = true
			}
		}
	}
}

func (e *evidence) addEffects(finding *checks.Finding) {
	if len(finding.Effects) > 0 {
		e.withEffects = append(e.withEffects, finding)
	}
	for _, effect := range finding.Effects {
		if effect.State == userservice.Works {
			e.worksThrough[serviceOnNode{effect.Service, effect.Node}] = true
		}
	}
}

func (e *evidence) addMarks(finding *checks.Finding) {
	for _, trait := range finding.Marks.Traits() {
		e.traits[traitOnNode{trait, checks.ParseTargetName(finding.Target).Node}] = true
	}
	if unit := finding.Marks.UsedUnit(); unit != "" {
		e.wasUsed[checks.UnitRef(unit, finding.Vantage)] = true
	}
	for _, shown := range finding.Marks.Faults() {
		if fault.Kind(shown.Kind) == fault.FailsRequests {
			e.failsRequests[shown.Node] = true
		}
	}

	layout := finding.Marks.Layout()
	if layout == nil {
		return
	}
	for _, instance := range layout.HealthyInstances {
		e.isHealthyInConsul[instance] = true
	}
	if entrance := layout.Entrance; entrance != nil {
		e.entrances[entrance.Service] = append(e.entrances[entrance.Service], *entrance)
	}
}

// has reports whether a finding on the node has the trait.
func (e *evidence) has(trait mark.Trait, node string) bool {
	return e.traits[traitOnNode{trait, node}]
}

// failures returns the failures that have the name.
func (e *evidence) failures(name checks.FindingRef) []*checks.Finding {
	return e.problems.Find(name, checks.Fail)
}

// isIsolated reports whether the probing node reaches no other node. It then claims nothing about the others.
func (e *evidence) isIsolated(vantage string) bool {
	return slices.ContainsFunc(e.failures(checks.PingRef(vantage)), func(finding *checks.Finding) bool {
		isSummaryOfAll := finding.Vantage == "" && finding.Peer == "" && e.isProbing[vantage]
		return finding.Vantage == vantage || isSummaryOfAll
	})
}

// hasOtherCause reports whether one of the possible causes of a failure has failed too, such as a wrong address.
func (e *evidence) hasOtherCause(failure *checks.Finding) bool {
	isOther := func(cause *checks.Finding) bool { return cause.Check.ID != checks.NetworkPingID }
	return len(slices.Collect(e.problems.Causes(failure, isOther, checks.Fail))) > 0
}

// isReachable reports whether any other node reaches the node. The passes of a large platform are only counted, so a node
// that ran probes is reachable unless it is isolated.
func (e *evidence) isReachable(node string) bool {
	return e.passed[checks.PingRef(node)] || e.isProbing[node] && !e.isIsolated(node)
}
