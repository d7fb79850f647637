package report

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// A Platform lists the nodes and clusters that a report is about.
type Platform struct {
	Nodes    []Node    `json:"nodes"`
	Clusters []Cluster `json:"clusters,omitempty"`

	// withStatedRoles names the nodes whose components come from --role.
	withStatedRoles []string
}

// A Node is a node of the platform, with the titles of its components.
type Node struct {
	Name       string   `json:"name"`
	Components []string `json:"components,omitempty"`
}

// A Cluster is a service that runs on several nodes. Its state is merged from the observations of all nodes.
type Cluster struct {
	Service string   `json:"service"`
	Check   string   `json:"check"` // the ID of the check that judges the cluster's failure tolerance
	Leader  string   `json:"leader,omitempty"`
	Members []string `json:"members"`
	Able    []string `json:"able"`   // the members that vote, or could take over now
	Unseen  []string `json:"unseen"` // the members whose state is unknown
	// Spare is how many more members, of any role, can fail without stopping the cluster.
	// If it is negative, the cluster has stopped or may have stopped.
	Spare int `json:"spare"`

	statuses []member.Status
}

func newPlatform(nodes []platform.Node, clusters []checks.Cluster) Platform {
	published := Platform{Nodes: make([]Node, len(nodes))}
	for i, node := range nodes {
		published.Nodes[i].Name = terminal.SanitizeLine(node.Name)
		published.Nodes[i].Components = xslices.Map(node.Components, func(component platform.Component) string {
			return terminal.SanitizeLine(component.Title())
		})
		if node.HasStatedRoles {
			published.withStatedRoles = append(published.withStatedRoles, published.Nodes[i].Name)
		}
	}

	for _, merged := range cluster.Merge(clusters) {
		tolerance, _ := cluster.FailureTolerance(merged)
		published.Clusters = append(published.Clusters, Cluster{
			Service: terminal.SanitizeLine(merged.Service),
			Check:   terminal.SanitizeLine(merged.Check.ID),
			Leader:  terminal.SanitizeLine(merged.Leader),
			Members: sanitizeLines(merged.Members),
			Able:    sanitizeLines(merged.Able),
			Unseen:  sanitizeLines(merged.Unseen),
			Spare:   tolerance,
			statuses: xslices.Map(merged.Statuses, func(status member.Status) member.Status {
				sanitizeInPlace(&status.Node, &status.Role, &status.Detail)
				return status
			}),
		})
	}
	slices.SortStableFunc(published.Clusters, func(a, b Cluster) int { return strings.Compare(a.Service, b.Service) })
	return published
}

func (p Platform) nodeNames() []string {
	return xslices.Map(p.Nodes, func(node Node) string { return node.Name })
}

// memberNames returns the members of all clusters. Some are no nodes, such as Kafka's separate controllers.
func (p Platform) memberNames() []string {
	return slices.Concat(xslices.Map(p.Clusters, func(listed Cluster) []string { return listed.Members })...)
}
