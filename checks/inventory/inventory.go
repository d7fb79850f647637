// Package inventory checks an Ansible inventory for mistakes that would stop or mislead the Carbonio playbooks.
//
// The parsed inventory is part of the scope, so most checks need no probe. A linter (judge.go) applies the rules for
// each check once for the whole platform, with one judge_*.go file for each topic. The only probe examines the
// generated password files next to the inventory (secrets.go).
package inventory

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module holds the inventory checks and their judge.
var Module = &checks.Module{
	Name:         "inventory",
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
	ID:    "inventory.groups",
	Title: "The inventory declares every group that the playbooks read, with the correct name",
	Why: "The playbooks read each group by name. They stop at a group that is not declared, even if it has no " +
		"hosts, and the hosts of a misspelled group get no component.",
	Manual: "ansible-inventory -i carbonio-inventory --graph",
	Remedy: checks.Fixf("Add the missing group to the inventory, empty if it has no hosts."),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("README, workstreamservers_check"),
		platform.SourceHAPlaybook.WithDetail("CHANGELOG"),
	},
	Probes: inventoryProbes,
}

var groupSizesCheck = &checks.Check{
	ID:    "inventory.sizes",
	Title: "Every group has as many hosts as the playbooks expect",
	Why: "With any other number the playbooks stop or, worse, configure only the first hosts: HAProxy is " +
		"configured for two databases and two directory servers, and the mesh has one or three servers.",
	Manual: "ansible postgresServers:masterDirectoryServers:serviceDiscoverServers -i carbonio-inventory --list-hosts",
	Remedy: checks.Fixf("Correct the hosts of the group in the inventory."),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("pre_installation_checks"),
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg.j2"),
	},
	Needs:  []*checks.Check{groupsCheck},
	Probes: inventoryProbes,
}

var replicationRolesCheck = &checks.Check{
	ID:    "inventory.roles",
	Title: "Databases and directory servers have their roles, and the first host of each group leads",
	Why: "The redundancy playbooks copy data from the first host to the others. If roles are missing, " +
		"duplicated or swapped they stop, or overwrite the platform's data with an empty copy.",
	Manual: "grep -E 'patroni_role|ldap_role' carbonio-inventory",
	Remedy: checks.Fixf("In the inventory, give the first host of [postgresServers] patroni_role=primary and the others " +
		"secondary. Give the first host of [masterDirectoryServers] ldap_role=master and the others mmr."),
	Sources: []platform.Source{platform.SourceManualHAConfiguration, platform.SourceHAPlaybook.WithDetail("README")},
	Needs:   []*checks.Check{groupsCheck},
	Probes:  inventoryProbes,
}

var kafkaBrokerIDsCheck = &checks.Check{
	ID:    "inventory.brokers",
	Title: "There are three Kafka brokers, with IDs that form a quorum",
	Why: "The playbook writes the voters as 1, 2, 3 in the order of the group. With other IDs, another order or " +
		"another number of brokers, the quorum never forms.",
	Manual: "sed -n '/^\\[kafka\\]/,/^\\[postgres/p' carbonio-inventory",
	Remedy: checks.Fixf("In the inventory, list three hosts in [kafka], with broker_id=1, 2 and 3 in that order. " +
		"Before 25.9, also list three in [zookeeper_servers], each with a zookeeper_id."),
	Sources: []platform.Source{
		platform.SourceManualHAConfiguration,
		platform.SourceHAPlaybook.WithDetail("server.properties.j2"),
	},
	Needs:  []*checks.Check{groupsCheck},
	Probes: inventoryProbes,
}

var hostNamesCheck = &checks.Check{
	ID:    "inventory.hosts",
	Title: "Every host is a fully qualified name, listed once per group and always spelled the same",
	Why: "Certificates, the mesh and Kafka take their names from the inventory: an address, a short name or a " +
		"misspelled domain ends up in all of them.",
	Manual:  "ansible all -i carbonio-inventory --list-hosts",
	Remedy:  checks.Fixf("Change the name in the inventory to the output of `hostname -f` on that node."),
	Sources: []platform.Source{platform.SourceManualPreliminaries.WithDetail("naming"), valueValidationSource},
	Probes:  inventoryProbes,
}

var variableValuesCheck = &checks.Check{
	ID:    "inventory.values",
	Title: "The variables that the playbooks read have valid values",
	Why: "They are written to the configuration unchanged: an example copied from the manual, or a comment " +
		"after a value in a :vars section, breaks Postfix, the webmail address or video calls.",
	Manual:  "ansible-inventory -i carbonio-inventory --list | jq ._meta.hostvars",
	Remedy:  checks.Fixf("Correct the value in the inventory. In a :vars section, put comments on lines of their own."),
	Sources: []platform.Source{valueValidationSource, trailingCommentSource},
	Probes:  inventoryProbes,
	Lines:   true,
}

var groupConflictsCheck = &checks.Check{
	ID:    "inventory.conflicts",
	Title: "No host is in two groups that exclude each other",
	Why: "Some components use the same port, or need something that is not installed together with the other: " +
		"one of the two will not start.",
	Manual: "ansible-inventory -i carbonio-inventory --graph",
	Remedy: checks.Fixf("Move one of the two components to another host."),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("install_haproxy, haproxy.cfg.j2"),
		platform.SourceManualScenarioRedundant,
	},
	Probes: inventoryProbes,
}

var secretFilesCheck = &checks.Check{
	ID:    "inventory.secrets",
	Title: "The generated password files are next to the inventory, and only their owner can read them",
	Why: "If a file is missing, playbooks before 25.12 silently generate a new password, which does not match " +
		"the platform's; later ones stop. Whoever can read the files controls the platform.",
	Manual: "ls -l carbonio-inventory_*",
	Remedy: checks.Fixf("Copy the files from the directory that the platform was installed from to the inventory's " +
		"directory, with mode 600."),
	Sources: []platform.Source{
		platform.SourceManualHAConfiguration,
		platform.SourceHAPlaybook.WithDetail("password-checks"),
	},
	Probes: inventoryProbes,
}

var redundancyCheck = &checks.Check{
	ID:      "inventory.redundancy",
	Title:   "Every component of a redundant platform survives the loss of a node",
	Why:     "A component that runs on a single node stops with it, however redundant the others are.",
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
