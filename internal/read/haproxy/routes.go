package haproxy

// The ports that Carbonio's playbook lets HAProxy forward (install_haproxy, haproxy.cfg).
const (
	LDAPPort     = 389
	PostgresPort = 5432
)

// ServiceOn returns the name of the service that HAProxy forwards on the port, or "".
func ServiceOn(port int) string {
	return map[int]string{LDAPPort: "LDAP", PostgresPort: "PostgreSQL"}[port]
}
