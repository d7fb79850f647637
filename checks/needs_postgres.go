package checks

// The checks of a database node that others need, by their IDs.
const (
	PatroniID = "postgres.agreement"
	StandbyID = "postgres.replicas"
)

// PatroniOf: Patroni on the node responds, and its PostgreSQL leads or follows.
func PatroniOf(node string) []Need { return []Need{{PatroniID, node}, {StandbyID, node}} }
