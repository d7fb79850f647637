package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
)

// A controllerResult describes the Ansible installation on one machine, which may or may not be the control node.
type controllerResult struct {
	checks.ProbeResult[controllerParams, controllerData]
	controllerData
	scope checks.Scope
	// skipReason explains why the playbooks are not run from this machine. It is empty for a control node.
	skipReason string
}

func (m controllerResult) hasData() bool {
	_, ok := m.Data()
	return ok
}

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	machines := collectControllerResults(scope, observations)

	refusals := findRootRefusals(scope, observations)
	unknownKeys := findUnknownHostKeys(observations)

	triedLogins := map[string]bool{}
	for result := range loginProbe.Results(observations) {
		if machines[result.Vantage].skipReason == "" {
			triedLogins[result.Vantage] = true
			keyVerdict := verdictForPlaybookBlocker(scope, result.Vantage, sshCheck)
			finding := judgeLogin(result, refusals, unknownKeys[result.Vantage], keyVerdict)
			findings = append(findings, markContact(refusals.deferToVisit(result, finding), result))
		}
	}

	inventories := map[string]inventoryResult{}
	for result := range inventoryProbe.Results(observations) {
		inventories[result.Vantage] = result
	}

	for _, vantage := range slices.Sorted(maps.Keys(machines)) {
		machine := machines[vantage]
		findings = append(findings, machine.judgeInventory(inventories))
		findings = append(findings, machine.judgeAnsibleAndCollections()...)
		if !triedLogins[vantage] {
			findings = append(findings, machine.explainMissingLogins()...)
		}
	}

	unverified := listUnverifiedNodes(observations)
	for result := range fleetVisitProbe.Results(observations) {
		// Up to version 0.4.0, fleet also visited 127.0.0.1.
		if _, isNode := scope.Topology.Node(result.Target.Name); isNode || !xnetip.IsLocalhost(result.Target.Name) {
			findings = append(findings, withVisitHeadline(judgeFleetVisit(scope, result, refusals, unverified), result.Target.Ask))
		}
	}
	return append(findings, judgeUnprivilegedVisits(scope, observations)...), nil
}

// judgeAnsibleAndCollections returns the findings of the checks control.ansible and control.collections.
func (m controllerResult) judgeAnsibleAndCollections() []checks.Finding {
	switch {
	case !m.hasData():
		return []checks.Finding{
			ansibleCheck.UnknownFromProbe(m, m.Vantage),
			collectionsCheck.UnknownFromProbe(m, m.Vantage),
		}
	case m.skipReason != "":
		return []checks.Finding{
			m.skip(ansibleCheck),
			m.skip(collectionsCheck),
		}
	}
	return append([]checks.Finding{m.judgeAnsible()}, m.judgeCollections()...)
}

// explainMissingLogins returns a finding of the check control.ssh that says why this machine attempted no SSH logins.
// It returns nil if there is nothing to explain.
func (m controllerResult) explainMissingLogins() []checks.Finding {
	switch {
	case !m.hasData():
		return []checks.Finding{sshCheck.UnknownFromProbe(m, m.Vantage)}
	case m.skipReason != "" || m.scope.Topology.Inventory == nil:
		return []checks.Finding{m.skip(sshCheck)}
	}
	return nil
}

// collectControllerResults returns the state of each observed machine by name, and decides which ones are control
// nodes. After "carbonio-check fleet", only the machine that ran that command counts as a control node.
func collectControllerResults(scope checks.Scope, observations checks.Observations) map[string]controllerResult {
	fleetVantage := ""
	for result := range fleetVisitProbe.Results(observations) {
		fleetVantage = result.Vantage
	}

	machines := map[string]controllerResult{}
	foundCollections := false
	for result := range controllerProbe.Results(observations) {
		data, ok := result.Data()
		machine := controllerResult{ProbeResult: result, controllerData: data, scope: scope}
		if ok {
			machine.skipReason = data.notControlNodeReason(scope, result.Vantage)
		}
		if ok && fleetVantage != "" && fleetVantage != result.Vantage {
			machine.skipReason = notControlNodeMessage
		}

		machines[result.Vantage] = machine
		foundCollections = foundCollections || machine.skipReason == "" && len(data.Collections) > 0
	}

	// If any machine has the Carbonio collections, a machine that lacks them is no control node; it has Ansible for
	// another purpose.
	for vantage, machine := range machines {
		if foundCollections && machine.hasData() && machine.skipReason == "" && len(machine.Collections) == 0 {
			machine.skipReason = notControlNodeMessage
			machines[vantage] = machine
		}
	}
	return machines
}

// skip returns the finding of a check that needs a control node with an inventory.
func (m controllerResult) skip(check *checks.Check) checks.Finding {
	finding := check.Skip(m, m.Vantage, "%s", cmp.Or(m.skipReason, "no inventory was given with -i"))
	if m.skipReason == "" || m.skipReason == notControlNodeMessage {
		return pernode.NotApplicable(finding)
	}
	return finding
}

// A verdictFunc is a method of a check that creates a finding, such as Warn or Fail.
type verdictFunc func(basis checks.Basis, target, format string, args ...any) checks.Finding

// verdictForPlaybookBlocker returns the method that reports a problem which would keep a playbook from running.
// That is check.Fail before an installation or an upgrade, and check.Warn on a running platform.
func verdictForPlaybookBlocker(scope checks.Scope, vantage string, check *checks.Check) verdictFunc {
	if scope.Vantage(vantage).Phase == checks.Health && scope.Upgrade.IsZero() {
		return check.Warn
	}
	return check.Fail
}

const notControlNodeMessage = "this is not an Ansible control node"

// notControlNodeReason returns why the playbooks are not run on this machine by this user, or "" if they are.
func (d controllerData) notControlNodeReason(scope checks.Scope, vantage string) string {
	_, isPlatformNode := scope.Topology.Node(vantage)

	switch {
	case len(d.Collections) > 0 && !d.NoPersonalCollections:
		return ""
	case len(d.OtherUsers) > 0:
		return fmt.Sprintf("the Carbonio collections belong to %s, so run the control checks as that user", strings.Join(d.OtherUsers, " or "))
	case d.Program == "" || scope.Topology.Inventory == nil:
		return notControlNodeMessage
	case isPlatformNode && scope.Vantage(vantage).Phase == checks.Health:
		// A running Carbonio node may have Ansible installed for another purpose.
		return notControlNodeMessage
	case d.NoPersonalCollections:
		return fmt.Sprintf("%s has no Carbonio collections, so run the control checks as the user who runs the playbooks", d.User)
	}
	return ""
}

// The Carbonio manual requires at least these versions on the control node.
const (
	minAnsibleCoreVersion = "2.15.13"
	minPythonVersion      = "3.9"
)

// cannotInstallOnRHEL8 reports whether the version is ansible-core 2.17 to 2.20. Their module dnf restarts itself in
// RHEL 8's own Python 3.6, which cannot parse it. A newer Python on the node does not change that.
func cannotInstallOnRHEL8(coreVersion string) bool {
	return compareVersions(coreVersion, "2.17") >= 0 && compareVersions(coreVersion, "2.21") < 0
}

// isRHEL8Node reports whether the vantage is a node of the platform that runs RHEL 8 or a rebuild of it.
func (m controllerResult) isRHEL8Node(vantage checks.Vantage) bool {
	_, isPlatformNode := m.scope.Topology.Node(vantage.Node)
	major, _, _ := strings.Cut(vantage.OS.Version, ".")
	return isPlatformNode && vantage.OS.Family() == "rhel" && major == "8"
}

func (m controllerResult) judgeAnsible() checks.Finding {
	ansible := m.Ansible
	coreVersion := cmp.Or(ansible.Core, ansible.Bundle)
	lacksNetaddr := ansible.Virtualenv && !ansible.HasNetaddr

	blocked := verdictForPlaybookBlocker(m.scope, m.Vantage, ansibleCheck)
	reinstall := m.reinstallAnsibleRemedy()
	installNetaddr := checks.Fixf("Install netaddr in Ansible's virtual environment.").
		RunHere("%s -m pip install netaddr", ansible.Interpreter)

	switch {
	case m.Program == "":
		return ansibleCheck.Warn(m, m.Vantage,
			"%s is not in %s's PATH, although that user has the Carbonio collections", ansiblePlaybookProgram, m.User).
			Want("an installed Ansible, or an activated virtual environment").
			WithRemedy(reinstall)
	case m.VersionErr.Code != "":
		return ansibleCheck.Unknown(m, m.Vantage, "could not determine the version of %s because %s", m.Program, m.VersionErr)
	case coreVersion == "":
		return ansibleCheck.Unknown(m, m.Vantage,
			"could not determine the version of %s because %s does not report it", m.Program, ansible.Interpreter)

	case compareVersions(ansible.Python, minPythonVersion) < 0:
		return blocked(m, m.Vantage, "Ansible is using Python %s, which is too old", ansible.Python).
			Got("version %s at %s", ansible.Python, ansible.Interpreter).
			Want("%s or newer", minPythonVersion).
			WithRemedy(reinstall)
	case compareVersions(coreVersion, minAnsibleCoreVersion) < 0:
		return blocked(m, m.Vantage, "ansible-core %s is too old for the Carbonio playbooks", coreVersion).
			Got("version %s at %s", coreVersion, m.Program).
			Want("%s or newer", minAnsibleCoreVersion).
			WithRemedy(reinstall)
	case cannotInstallOnRHEL8(coreVersion) && slices.ContainsFunc(m.scope.Vantages, m.isRHEL8Node):
		return blocked(m, m.Vantage, "ansible-core %s cannot install packages on RHEL 8", coreVersion).
			Got("%s", m.Program).
			Want("ansible-core %s to 2.16", minAnsibleCoreVersion).
			WithRemedy(reinstall)
	case lacksNetaddr && m.needsNetaddrPackage():
		return blocked(m, m.Vantage, "netaddr is missing from Ansible's virtual environment, so Carbonio's installer will fail").
			Got("no netaddr for %s", ansible.Interpreter).
			Want("the Python package netaddr").
			WithSources(platform.SourceInstallPlaybookDevel.WithDetail("ansible_controller_dependencies")).
			WithRemedy(installNetaddr)

	case ansible.Bundle == "":
		return ansibleCheck.Warn(m, m.Vantage, "only ansible-core is installed, so modules that the playbooks need may be missing").
			Got("ansible-core %s", ansible.Core).
			Want("the full ansible package, which includes the collections").
			WithRemedy(reinstall)
	case lacksNetaddr:
		return ansibleCheck.Warn(m, m.Vantage,
			"netaddr is missing from Ansible's virtual environment, and the playbooks for Carbonio 26.6 and later need it").
			Got("no netaddr for %s", ansible.Interpreter).
			Want("the Python package netaddr").
			WithSources(platform.SourceHAPlaybook.WithDetail("ansible_controller_dependencies")).
			WithRemedy(installNetaddr)
	}

	return ansibleCheck.Pass(m, m.Vantage,
		"Ansible %s is installed (ansible-core %s, Python %s)", ansible.Bundle, ansible.Core, ansible.Python)
}

// reinstallAnsibleRemedy returns a remedy that installs a supported Ansible, with a newer Python if necessary.
func (m controllerResult) reinstallAnsibleRemedy() checks.Remedy {
	// Ubuntu 20.04 offers Python 3.9 next to its older default python3.
	if m.Ansible.Python != "" && compareVersions(m.Ansible.Python, minPythonVersion) < 0 {
		return installAnsibleRemedy("python" + minPythonVersion)
	}
	return installAnsibleRemedy("python3")
}

// needsNetaddrPackage reports whether an upcoming playbook stops if Ansible's virtual environment lacks the netaddr
// package. Outside a virtual environment, the playbook installs netaddr itself.
func (m controllerResult) needsNetaddrPackage() bool {
	return slices.ContainsFunc(m.requiredCollections(), func(name string) bool {
		active, _ := m.findCollectionCopies(name)
		return active.validatesInventory()
	})
}
