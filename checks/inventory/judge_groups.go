package inventory

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/groupnames"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// carbonioGroups lists the names of all inventory groups that the Carbonio playbooks know.
var carbonioGroups = groupnames.All()

// isStandardInstallGroup reports whether the playbook for a standard (non-redundant) installation reads the group.
// The inventory must declare every such group.
func isStandardInstallGroup(group string) bool {
	return group != string(platform.ComponentKafka) && group != string(platform.ComponentZooKeeper)
}

// maxNamesInExample is the most hosts that a remedy repeats as a list of names.
const maxNamesInExample = 5

// missingRolesRemedy returns the remedy for a file that has none of Carbonio's groups.
func (l *linter) missingRolesRemedy() checks.Remedy {
	list := "NAME,NAME"
	if names := platform.NodeNames(l.scope.Topology.Nodes); len(names) > 0 && len(names) <= maxNamesInExample && xslices.All(names, platform.IsValidFQDN) {
		list = names[0] + "," + strings.Join(names[1:], ",")
	}

	return checks.Fixf(`To check the nodes without an inventory, list their full names instead of the file, as in "-i %s". To check `+
		"their components too, use the inventory of Carbonio's installer, or write one from the example "+
		"/usr/share/doc/carbonio-check/docs/inventories/multi-server.", list)
}

// judgeGroups reports groups that are missing, misspelled or unknown to Carbonio.
func (l *linter) judgeGroups() {
	file := l.inventory.File
	l.judgeDuplicateKeys(groupsCheck, platform.KeyKindGroupName)

	if l.hasNoCarbonioGroup() {
		l.addFinding(groupsCheck.Fail(l, file, "%s has no Carbonio groups, so it assigns no components to the nodes", file).
			Want("%s", sectionHeader(strings.Join(xslices.Filter(carbonioGroups, isStandardInstallGroup), "], ["))).
			WithRemedy(l.missingRolesRemedy()))
		return
	}

	// A byte order mark is reported only for INI, because it is harmless in YAML.
	// Observations up to version 0.2.0 record the mark for YAML too.
	if l.inventory.BOM && !l.inventory.YAML {
		mark, _ := text.FindWrongEncodingOrBOM(text.ByteOrderMark)
		l.addFinding(groupsCheck.Fail(l, file,
			"%s begins with a byte order mark, so Ansible cannot read its first line", file).
			WithRemedy(checks.Fixf("Remove the byte order mark.").
				Run("%s", fix.RepairEncoding{Path: file, Problem: mark}.Command())))
	}

	misspellings := groupnames.FindLookalikes(l.inventory)
	named := slices.AppendSeq(slices.Clone(carbonioGroups), maps.Values(misspellings))
	for _, group := range l.inventory.Groups {
		if !slices.Contains(named, group.Name) && len(group.Name) <= groupnames.MaxLength {
			l.judgeCustomGroup(group)
		}
	}

	for _, name := range l.missingGroups {
		l.judgeMissingGroup(name, misspellings[name])
	}
}

// judgeMissingGroup judges a Carbonio group that is not declared.
// The parameter misspelling names a declared group that is probably a typo for the missing one, or is "".
func (l *linter) judgeMissingGroup(name, misspelling string) {
	target := sectionHeader(name)

	required := isStandardInstallGroup(name) &&
		(name != string(platform.ComponentChats) || l.nextPlaybookRelease().Requires(platform.GateChatsGroup))
	switch {
	case misspelling != "" && required:
		failure := groupsCheck.Fail(l, target,
			"%s is missing, and %s is probably a misspelling of it", target, sectionHeader(misspelling)).
			WithRemedy(l.renameGroupRemedy(misspelling, name))
		l.addFinding(headline.Mark(failure, "an inventory group seems misspelled", "the inventory now has the group"))
	case misspelling != "":
		l.addFinding(groupsCheck.Warn(l, target,
			"%s is not a Carbonio group; did you mean %s?", sectionHeader(misspelling),
			target).
			WithRemedy(l.renameGroupRemedy(misspelling, name)))
	case required:
		failure := groupsCheck.Fail(l, target, "the inventory group %s is missing, so Carbonio's installer will fail", target).
			WithRemedy(l.declareGroupRemedy(name))
		l.addFinding(headline.Mark(failure, "the inventory lacks a required group", "the inventory now has the group"))
	case name == string(platform.ComponentZooKeeper) && l.isRedundant() && l.usesKRaft():
		l.addFinding(groupsCheck.Warn(l, target,
			"the inventory group %s is missing, but Carbonio's documentation includes it as an empty group for "+
				"compatibility with older installers", target).
			WithRemedy(l.declareGroupRemedy(name)).
			WithSources(platform.SourceManualRedundantInstallation, zooKeeperRemovalSource))
	}
}

// renameGroupRemedy returns the remedy that corrects a misspelled group name in the headers of its sections.
func (l *linter) renameGroupRemedy(misspelling, name string) checks.Remedy {
	remedy := checks.Fixf("Rename the group %s to %s in the inventory.", misspelling, name)
	if l.inventory.YAML || !shell.IsPlain(misspelling) {
		return remedy
	}

	file := l.inventory.File
	rename := safecmd.Edit(file, `sed -i -E --follow-symlinks 's|^\[%s([]:])|[%s\1|' %s`, misspelling, name, file)
	edit := checks.Edit{Path: file, Old: sectionHeader(misspelling), New: sectionHeader(name), Remark: "the same for its :vars and :children"}
	return remedy.Run("%s", fixtext.AsEdits(rename, edit))
}

// declareGroupRemedy returns the remedy that adds an empty group to the inventory.
func (l *linter) declareGroupRemedy(name string) checks.Remedy {
	file := l.inventory.File
	if l.inventory.YAML {
		return checks.Fixf("In %s, add these lines under all.children, followed by the group's hosts if it has any.", file).
			Run("%s:\n  hosts:", name).AsText()
	}

	add := safecmd.Wrap(shell.Commandf(`grep -q '^\[%s]' %s || printf '\n[%[1]s]\n' >> %[2]s`, name, file))
	return checks.Fixf("Add the missing group to the inventory. If the group has hosts, list them below its name.").
		Run("%s", add.ByHand(fixtext.Editing(checks.Edit{Path: file, New: sectionHeader(name)})))
}

// judgeCustomGroup judges a group that Carbonio does not know.
// Such a group is valid in Ansible, and harmless as long as each of its hosts is also in a Carbonio group.
func (l *linter) judgeCustomGroup(group platform.InventoryGroup) {
	var unassigned []string
	for _, host := range group.Hosts {
		if !l.hasComponent[strings.ToLower(host.Name)] && !l.isLocalhost(host.Name) {
			unassigned = append(unassigned, host.Name)
		}
	}
	target := sectionHeader(group.Name)
	if len(unassigned) == 0 {
		if slices.ContainsFunc(group.Hosts, func(host platform.InventoryHost) bool { return l.isLocalhost(host.Name) }) {
			l.addFinding(groupsCheck.Skip(l, target, "%s has the control node, which %s reports", target, hostNamesCheck.ID))
		}
		return
	}

	var hint string
	if intended := platform.NearestWord(group.Name, carbonioGroups); intended != "" {
		hint = fmt.Sprintf("; did you mean %s?", sectionHeader(intended))
	}

	warning := groupsCheck.Warn(l, target,
		"%s is in %s but not in any Carbonio group, so the installer will run on it without installing a component%s",
		unassigned[0], target, hint).
		Got("%s", strings.Join(unassigned, ", ")).
		WithRemedy(checks.Fixf("Add the hosts to the groups for their components, or remove them from this inventory."))
	warning = headline.Mark(warning, "a host is in no Carbonio group", "every host is in a Carbonio group")
	for _, host := range unassigned {
		warning = fault.Ungrouped.On(host).Mark(warning)
	}
	l.addFinding(warning)
}

// A groupConflictRule names two groups that no host may be in at the same time.
type groupConflictRule struct {
	first, second platform.Component
	applies       func(*linter) bool
	reason        string
	sources       []platform.Source
}

var groupConflictRules = []groupConflictRule{
	{
		first:   platform.ComponentDBConnector,
		second:  platform.ComponentDatabase,
		applies: (*linter).isRedundant,
		reason:  "HAProxy and PostgreSQL both use port 5432",
		sources: haproxySources,
	},
	{
		first:   platform.ComponentDBConnector,
		second:  platform.ComponentDirectory,
		applies: (*linter).isRedundant,
		reason:  "the connectors need HAProxy, which is not installed on LDAP servers",
		sources: []platform.Source{platform.SourceHAPlaybook.WithDetail("install_haproxy")},
	},
	{
		first:   platform.ComponentDirectory,
		second:  platform.ComponentDirectoryReplica,
		applies: appliesAlways,
		reason:  "an LDAP server cannot be both a master and a replica",
		sources: installerSources("README"),
	},
}

// judgeGroupConflicts reports hosts that are in two incompatible groups, and LDAP replicas alongside a second master.
func (l *linter) judgeGroupConflicts() {
	for _, node := range l.scope.Topology.Nodes {
		for _, rule := range groupConflictRules {
			if rule.applies(l) && node.Has(rule.first) && node.Has(rule.second) {
				l.addFinding(groupConflictsCheck.Fail(l, node.Name,
					"%s is in both %s and %s, but %s", node.Name, sectionHeader(rule.first), sectionHeader(rule.second),
					rule.reason).
					WithSources(rule.sources...))
				break
			}
		}
	}

	replicas := l.hostsIn(platform.ComponentDirectoryReplica)
	if len(l.hostsIn(platform.ComponentDirectory)) > 1 && len(replicas) > 0 {
		target := sectionHeader(platform.ComponentDirectoryReplica)
		remedy := checks.Fixf("In the inventory, remove all hosts from %s. To turn an installed replica into a "+
			"master, first promote it with the playbook zxbot.carbonio_ldap.carbonio_promote_mmr, which reconfigures "+
			"the running LDAP servers.", target)
		l.addFinding(groupConflictsCheck.Warn(l, target,
			"%s has %s, but it should be empty when there is a second LDAP master",
			target, formatHostCount(len(replicas))).
			Got("%s", strings.Join(replicas, ", ")).
			WithSources(platform.SourceManualHAInstallation, platform.SourceManualScenarioRedundant).
			WithRemedy(remedy))
	}
}
