// Package judged holds what the steps between the judges and the root causes share: the output of a judge, and references
// to its findings.
package judged

import "carbonio-check/checks"

// An Output is what the judge of one module returned.
type Output struct {
	Module   *checks.Module
	Findings []checks.Finding
	Clusters []checks.Cluster
}

// RefOf returns the check and target of the finding.
func RefOf(finding *checks.Finding) checks.FindingRef { return finding.Check.Ref(finding.Target) }

// Ref returns a reference to a finding of another module's check, which is known only by its ID.
func Ref(checkID, target string) checks.FindingRef { return (&checks.Check{ID: checkID}).Ref(target) }

// MailstoreBehindNATRef returns a reference to the failure that Postfix cannot deliver mail to the public address of a
// mailstore. The mail checks report it, and the DNS check of that address names it as its cause.
func MailstoreBehindNATRef(node string) checks.FindingRef {
	return Ref("mail.queue", checks.ServiceTarget("public address", node))
}

// WrongHostnameRef returns a reference to the failure that a node must get another name before the installation.
// A hostname that only /etc/hosts or /etc/hostname gets wrong does not match it.
func WrongHostnameRef(node string) checks.FindingRef {
	return Ref("system.hostname", checks.ServiceTarget("new name", node))
}

// NoWebAccessRef returns a reference to the failure that a firewall keeps a node from all web servers on the Internet.
// It does not match if only some of them are blocked.
func NoWebAccessRef(node string) checks.FindingRef {
	return Ref(checks.NetworkOutboundID, checks.ServiceTarget("web access", node))
}

// NoWayOutRef returns a reference to the failure that a firewall blocks every connection to the Internet that a node
// has tried. That also explains a silent resolver or time server.
func NoWayOutRef(node string) checks.FindingRef {
	return Ref(checks.NetworkOutboundID, checks.ServiceTarget("every connection", node))
}

// OwnStatus returns the status that the judge gave the finding, before it was attributed to a cause.
func OwnStatus(finding *checks.Finding) checks.Status {
	if finding.Original != nil {
		return finding.Original.Status
	}
	return finding.Status
}

// RootCauseOf returns the root cause of the finding, or the finding itself if it has none.
func RootCauseOf(finding *checks.Finding) checks.FindingRef {
	if finding.Cause != nil {
		return *finding.Cause
	}
	return RefOf(finding)
}

// OwnAddressCauses returns the finding on the node's own line in /etc/hosts, unless the node's address in the topology
// is known to be right. That line can also fail for reasons that stop no service, such as the order of its names.
func OwnAddressCauses(scope checks.Scope, node string) []checks.FindingRef {
	if scope.Identity(node).Address == scope.Node(node).Address {
		return nil
	}
	return []checks.FindingRef{checks.HostsSelfRef(node)}
}

// HasTimedOut reports whether the finding is unknown because its probe ran out of time.
func HasTimedOut(finding *checks.Finding) bool {
	return finding.Status == checks.Unknown && finding.ErrorCode == checks.CodeTimeout
}

// SharedMachineRef returns the alias of the failure that the inventory leads to a node's machine under two names.
func SharedMachineRef(node string) checks.FindingRef {
	return Ref("inventory.hosts", checks.ServiceTarget("shared machine", node))
}
