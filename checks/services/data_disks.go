package services

import (
	"maps"
	"slices"

	"carbonio-check/checks"
)

// dataStoresByUnit maps a unit to the stores whose disks it needs. The mailbox also needs MariaDB's disk, and zmcontrol
// reports the two as one service.
var dataStoresByUnit = map[string][]checks.DataStore{
	mailboxUnit:          {checks.MailboxData, checks.MariaDBData},
	mariaDBUnit:          {checks.MariaDBData},
	ldapUnit:             {checks.LDAPData},
	meshAgentUnit:        {checks.ConsulData},
	brokerUnit:           {checks.RabbitMQData},
	kafkaJournal:         {checks.KafkaData},
	patroniJournal:       {checks.PostgresData},
	postgresService:      {checks.PostgresData},
	"carbonio-zookeeper": {checks.ZooKeeperData},
	"carbonio-postfix":   {checks.MailQueueData},
}

// dataDiskRefs returns the findings on the disks that hold a unit's data on a node.
func dataDiskRefs(unit, node string) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, store := range dataStoresByUnit[unit] {
		refs = append(refs, checks.DataDiskRef(store, node))
	}
	return refs
}

// dataDiskRefsOfUnits is like dataDiskRefs, for those of a node's units that the references point to.
func dataDiskRefsOfUnits(unitRefs []checks.FindingRef, node string) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, unit := range slices.Sorted(maps.Keys(dataStoresByUnit)) {
		if slices.Contains(unitRefs, checks.UnitRef(unit, node)) {
			refs = append(refs, dataDiskRefs(unit, node)...)
		}
	}
	return refs
}
