// Package inventory checks an Ansible inventory for mistakes that would stop or mislead the Carbonio playbooks.
//
// The parsed inventory is part of the scope, so most checks need no probe. A linter (judge.go) applies the rules for
// each check once for the whole platform, with one judge_*.go file for each topic. The only probe examines the
// generated password files next to the inventory (secrets.go).
package inventory

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/platform"
)

// Module holds the inventory checks and their judge.
var Module = &checks.Module{
	Name:         "inventory",
	Topic:        "the inventory",
	Checks:       catalogue,
	Judge:        judge,
	RunsAnywhere: true,
	SharedFiles:  true,
	RemedyScope:  checks.RemedyOutsideNode,
}

var catalogue = []*checks.Check{
	groupsCheck, groupSizesCheck, replicationRolesCheck, kafkaBrokerIDsCheck, hostNamesCheck, variableValuesCheck,
	groupConflictsCheck,
	secretFilesCheck, redundancyCheck,
}

var secretFilesProbe = &checks.Probe[inventoryParams, secretFilesData]{
	Kind:    "folder",
	Targets: inventoryTargets,
	Observe: observeSecretFiles,
}

var inventoryProbes = []checks.AnyProbe{secretFilesProbe}

var groupsCheck = &checks.Check{
	ID:       checkid.InventoryGroups,
	Title:    "The inventory declares every group that Carbonio's installer needs",
	Headline: checks.Headline{Problem: "the inventory's groups are wrong", Repair: "the inventory's groups are correct"},
	Why: "Carbonio's installer stops if a group is not declared, and installs nothing on the hosts of a misspelled " +
		"group. A group must be declared even if it has no hosts.",
	Manual: "ansible-inventory -i carbonio-inventory --graph",
	Remedy: checks.Fixf("Add the missing group to the inventory, even if it has no hosts."),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("README, workstreamservers_check"),
		platform.SourceHAPlaybook.WithDetail("CHANGELOG"),
	},
	Probes: inventoryProbes,
}

var groupSizesCheck = &checks.Check{
	ID:       "inventory.sizes",
	Title:    "Every group has the number of hosts that Carbonio's installer expects",
	Headline: checks.Headline{Problem: "an inventory group has the wrong size", Repair: "inventory groups have the right size"},
	Why: "If a group has the wrong number of hosts, Carbonio's installer stops or configures only some of the hosts. " +
		"HAProxy is configured for two PostgreSQL servers and two LDAP servers, and Consul needs one or three " +
		"servers.",
	Manual: "ansible postgresServers:masterDirectoryServers:serviceDiscoverServers -i carbonio-inventory --list-hosts",
	Remedy: checks.Fixf("Correct the group's host list in the inventory."),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("pre_installation_checks"),
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg.j2"),
	},
	Needs:  []*checks.Check{groupsCheck},
	Probes: inventoryProbes,
}

var replicationRolesCheck = &checks.Check{
	ID:       "inventory.roles",
	Title:    "PostgreSQL and LDAP servers have valid roles, with the leader listed first",
	Headline: checks.Headline{Problem: "the inventory has a wrong role", Repair: "the inventory's roles are valid"},
	Why: "If roles are missing, duplicated or swapped, Carbonio's HA playbooks stop or overwrite your data with an " +
		"empty copy. They copy the data from the first host of a group to the others.",
	Manual: "grep -E 'patroni_role|ldap_role' carbonio-inventory",
	Remedy: checks.Fixf("In the inventory, set patroni_role to \"primary\" for the first PostgreSQL host and to \"secondary\" for " +
		"the other PostgreSQL hosts. Set ldap_role to \"master\" for the first LDAP host and to \"mmr\" for the other LDAP hosts."),
	Sources: []platform.Source{platform.SourceManualHAConfiguration, platform.SourceHAPlaybook.WithDetail("README")},
	Needs:   []*checks.Check{groupsCheck},
	Probes:  inventoryProbes,
}

var kafkaBrokerIDsCheck = &checks.Check{
	ID:       "inventory.brokers",
	Title:    "There are three Kafka brokers, with IDs that form a quorum",
	Headline: checks.Headline{Problem: "the inventory lists Kafka wrongly", Repair: "the inventory lists Kafka correctly"},
	Why: "Kafka cannot form a quorum unless there are three brokers with the IDs 1, 2 and 3, listed in that order. " +
		"Carbonio's HA playbook numbers the voters by their position in the group.",
	Manual: "sed -n '/^\\[kafka\\]/,/^\\[postgres/p' carbonio-inventory",
	Remedy: checks.Fixf("In the inventory, list three hosts in [kafka] with the broker_id values 1, 2 and 3, in that order. " +
		"Before Carbonio 25.9, also list three hosts in [zookeeper_servers], each with a zookeeper_id."),
	Sources: []platform.Source{
		platform.SourceManualHAConfiguration,
		platform.SourceHAPlaybook.WithDetail("server.properties.j2"),
	},
	Needs:  []*checks.Check{groupsCheck},
	Probes: inventoryProbes,
}

var hostNamesCheck = &checks.Check{
	ID:       "inventory.hosts",
	Title:    "Every hostname is fully qualified, spelled consistently and listed once per group",
	Headline: checks.Headline{Problem: "an inventory hostname looks wrong", Repair: "the inventory's hostnames are valid"},
	Why:      "Carbonio's installer runs on every host of the inventory, and puts its name into certificates, Consul and Kafka.",
	Manual:   "ansible all -i carbonio-inventory --list-hosts",
	Remedy:   checks.Fixf("In the inventory, use the node's fully qualified hostname."),
	Sources:  []platform.Source{platform.SourceManualPreliminaries.WithDetail("naming"), valueValidationSource},
	Probes:   inventoryProbes,
}

var variableValuesCheck = &checks.Check{
	ID:       "inventory.values",
	Title:    "The inventory variables have valid values",
	Headline: checks.Headline{Problem: "an inventory variable looks wrong", Repair: "the inventory's variables are valid"},
	Why: "Carbonio's installer copies these values into the configuration, so a wrong value breaks mail, webmail or " +
		"video calls. Common mistakes are a placeholder from the documentation, and a comment after a value in a " +
		":vars section.",
	Manual:  "ansible-inventory -i carbonio-inventory --list | jq ._meta.hostvars",
	Remedy:  checks.Fixf("Correct the value in the inventory, and make sure that each comment in a :vars section is on a separate line."),
	Sources: []platform.Source{valueValidationSource, trailingCommentSource},
	Probes:  inventoryProbes,
	Lines:   true,
}

var groupConflictsCheck = &checks.Check{
	ID:       "inventory.conflicts",
	Title:    "No host is in two incompatible groups",
	Headline: checks.Headline{Problem: "the inventory's groups conflict", Repair: "no inventory groups conflict"},
	Why: "If incompatible components share a host, one of them does not start. They either use the same port, or " +
		"one needs software that is not installed with the other.",
	Manual: "ansible-inventory -i carbonio-inventory --graph",
	Remedy: checks.Fixf("Move one of the two components to another host."),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("install_haproxy, haproxy.cfg.j2"),
		platform.SourceManualScenarioRedundant,
	},
	Probes: inventoryProbes,
}

var secretFilesCheck = &checks.Check{
	ID:       "inventory.secrets",
	Title:    "The generated password files are next to the inventory, and only their owner can read them",
	Headline: checks.Headline{Problem: "a password file is missing or unsafe", Repair: "the password files are safe"},
	Why: "Carbonio's installer needs these passwords for later runs, and anyone who can read them controls the " +
		"platform. If a file is missing, installers before 25.12 silently generate a new password that does not " +
		"work, and later ones stop.",
	Manual: "ls -l carbonio-inventory_*",
	Remedy: checks.Fixf("Copy the password files from the directory that was used for the installation to the inventory's " +
		"directory, and set their mode to 600."),
	Sources: []platform.Source{
		platform.SourceManualHAConfiguration,
		platform.SourceHAPlaybook.WithDetail("password-checks"),
	},
	Probes: inventoryProbes,
}

var redundancyCheck = &checks.Check{
	ID:       "inventory.redundancy",
	Title:    "Every component of a redundant platform survives the loss of a node",
	Headline: checks.Headline{Problem: "a component has no redundancy", Repair: "every component is redundant"},
	Why: "A component that runs on only one node is unavailable when that node fails, even if the other " +
		"components are redundant.",
	Manual:  "ansible-inventory -i carbonio-inventory --graph",
	Remedy:  checks.Fixf("Add a second host to the group in the inventory, and install the component there."),
	Sources: []platform.Source{platform.SourceManualScenarioHA, platform.SourceManualScenarioRedundant},
	Probes:  inventoryProbes,
}

// These sources are cited by several inventory rules.
var (
	haproxySources              = []platform.Source{platform.SourceHAPlaybook.WithDetail("haproxy.cfg.j2")}
	dbConnectorPlacementSources = []platform.Source{
		platform.SourceManualHAConfiguration,
		platform.SourceHAPlaybook.WithDetail("README"),
	}
	valueValidationSource  = platform.SourceInstallPlaybookDevel.WithDetail("inventory_values_checks")
	trailingCommentSource  = platform.SourceInstallPlaybook.WithDetail("CHANGELOG 26.3.1")
	zooKeeperRemovalSource = platform.SourceHAPlaybook.WithDetail("CHANGELOG 25.9")
	singleServerSources    = []platform.Source{platform.SourceInstallPlaybookDevel.WithDetail("single_server_checks")}
)
