package subjects

// Describe returns a phrase for the help and the manual that says what a subject covers.
func Describe(subject string) string { return descriptions[subject] }

var descriptions = map[string]string{
	"inventory":    "The Ansible inventory and its groups and variables",
	"control":      "The Ansible control node and its SSH access",
	"hosts":        "Node names and addresses in /etc/hosts",
	"system":       "Operating system, hostname, locale, CPUs and memory",
	"storage":      "Disks, mounts and free space",
	"repository":   "Package repositories, channels and signing keys",
	"clock":        "Time synchronization and clock offset",
	"dns":          "Resolvers, node records and mail domain records",
	"network":      "Connections between nodes and to external hosts",
	"services":     "Carbonio's systemd units, ports, logs and packages",
	"advanced":     "The Carbonio Advanced license and modules",
	"certificate":  "TLS certificates, their chains and expiry dates",
	"s3":           "Access to S3 object storage, and its speed",
	"backup":       "Carbonio's backup on the mailstores",
	"directory":    "LDAP servers and their replication",
	"mesh":         "The Consul service mesh",
	"postgres":     "PostgreSQL and Patroni failover",
	"zookeeper":    "The ZooKeeper ensemble",
	"kafka":        "Kafka brokers, partitions and quorum",
	"mail":         "Mail acceptance, delivery, queues and filters",
	"access":       "Webmail, mail clients and external directories",
	"loadbalancer": "Load balancers in front of the proxies and MTAs",
	"video":        "The video servers",
	"replica":      "Active Replica between mailstores",
	"site":         "Your own custom checks",
	"resilience":   "Redundancy, and a safe order for restarts",
	"upgrade":      "Readiness for a Carbonio upgrade",
}
