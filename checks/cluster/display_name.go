package cluster

import "cmp"

// displayNames holds the product names of the services that are named after their module.
var displayNames = map[string]string{
	"directory":        "LDAP",
	"directory writes": "LDAP writes",
	"kafka":            "Kafka",
	"mesh":             "Consul",
	"postgres":         "PostgreSQL",
	"zookeeper":        "ZooKeeper",
}

// DisplayName returns the name that users see for a cluster's service, such as "Consul" for "mesh".
// The JSON report keeps the original name, because scripts select clusters by it.
func DisplayName(service string) string { return cmp.Or(displayNames[service], service) }
