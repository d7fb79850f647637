// Package spare names the clusters and roles whose redundancy a message is about.
package spare

import (
	"maps"
	"slices"
)

// The names that are not simply those of a role.
const (
	Platform = "the platform"
	LDAP     = "LDAP"
)

var namesByCheck = map[string]string{
	"directory.tolerance":  LDAP,
	"kafka.tolerance":      "Kafka",
	"mesh.autopilot":       "Consul",
	"mesh.tolerance":       "Consul",
	"postgres.tolerance":   "PostgreSQL",
	"zookeeper.tolerance":  "ZooKeeper",
	"resilience.tolerance": Platform,
}

// CheckedBy returns the name of that whose redundancy a check judges, or "".
func CheckedBy(checkID string) string { return namesByCheck[checkID] }

// IsRole reports whether no check judges the named redundancy by itself.
func IsRole(name string) bool {
	return !slices.Contains(slices.Collect(maps.Values(namesByCheck)), name)
}
