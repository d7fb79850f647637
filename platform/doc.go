// Package platform describes a Carbonio installation. It consists of data tables and pure functions;
// its only I/O is reading inventory files. Every check depends on it.
//
// The tables record facts about Carbonio:
//
//   - components.go lists the roles that a node can have, such as [ComponentMailstore].
//   - ports.go lists the ports of each component, and reachability.go which components must reach them.
//   - Each release_YY_M.go lists the changes of one release, such as [Release25_9].
//   - sources.go lists the documents that checks cite, such as [SourceManualRequirements].
//
// A [Topology] is one concrete installation: its nodes, with their components and addresses. It is built from
// an Ansible [Inventory] or, if there is none, from /etc/hosts and the installed packages.
//
// The inventory parser imitates Ansible, so that a check sees the same hosts and values as the playbooks.
// Start at [ReadInventory]. It finds the files, inventory_ini.go and inventory_yaml.go parse the two formats,
// and inventory_vars.go applies Ansible's variable precedence.
package platform
