package report

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/platform"
)

// Platform is what the report is about: its nodes, and the services that several of them
// carry together.
type Platform struct {
	Nodes    []Node    `json:"nodes"`
	Clusters []Cluster `json:"clusters,omitempty"`
}

// A Node is one of the platform, with the names of its components.
type Node struct {
	Name       string   `json:"name"`
	Components []string `json:"components,omitempty"`
}

// A Cluster is a service of several nodes, as all that looked saw it together.
type Cluster struct {
	Service string   `json:"service"`
	Check   string   `json:"check"` // that says what it can lose
	Leader  string   `json:"leader,omitempty"`
	Members []string `json:"members"`
	Able    []string `json:"able"`   // of these, the ones that vote or could take over now
	Unseen  []string `json:"unseen"` // of these, the ones for which that is unknown
	// Spare is how many more it can lose for certain, whichever they are; below zero it has
	// stopped, or may have.
	Spare int `json:"spare"`
}

func newPlatform(nodes []platform.Node, clusters []checks.Cluster) Platform {
	out := Platform{Nodes: make([]Node, len(nodes))}
	for i, n := range nodes {
		one := Node{Name: line(n.Name)}
		for _, c := range n.Components {
			one.Components = append(one.Components, line(c.Title()))
		}
		out.Nodes[i] = one
	}
	for _, c := range cluster.Merge(clusters) {
		spare, _ := cluster.FailureTolerance(c)
		out.Clusters = append(out.Clusters, Cluster{
			Service: line(c.Service), Check: line(c.Check.ID), Leader: line(c.Leader),
			Members: lines(c.Members), Able: lines(c.Able), Unseen: lines(c.Unseen), Spare: spare,
		})
	}
	slices.SortStableFunc(out.Clusters, func(a, b Cluster) int { return strings.Compare(a.Service, b.Service) })
	return out
}
