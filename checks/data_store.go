package checks

// A DataStore is a service that keeps data on a node's disks. The module "storage" knows its directories.
type DataStore string

// The data stores.
const (
	PostgresData  DataStore = "PostgreSQL"
	LDAPData      DataStore = "LDAP"
	ConsulData    DataStore = "Consul"
	KafkaData     DataStore = "Kafka"
	ZooKeeperData DataStore = "ZooKeeper"
	RabbitMQData  DataStore = "RabbitMQ"
	MariaDBData   DataStore = "MariaDB"
	MailboxData   DataStore = "mailbox"
	MailQueueData DataStore = "mail queue"
)

// DataDiskRef returns a reference to any failure of a file system that holds the store's data on a node, such as a
// full or dead disk. Only the module "storage" knows the mount points, so it gives its failures this reference as an
// alias; see [Finding.WithAliases].
func DataDiskRef(store DataStore, node string) FindingRef {
	return newRef(StorageSpaceID, ServiceTarget(string(store), node))
}
