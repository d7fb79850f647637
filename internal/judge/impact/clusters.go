package impact

// This file has the third kind of role: clusters, whose modules state their rules.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// MaxClusterMembers limits the size of a cluster whose failures are simulated. It is far above the size of any real
// cluster. Simulating the loss of each member would take too long for the thousands of members that an observation file
// can name.
const MaxClusterMembers = 200

// WithClusters returns the model with the given reports of clusters, in place of those that it had.
func (m Model) WithClusters(reports []checks.Cluster) Model {
	reports = xslices.Filter(reports, func(c checks.Cluster) bool {
		return c.Check != nil && len(c.Members) > 0 && len(c.Members) <= MaxClusterMembers
	})

	m.clusters = cluster.Merge(xslices.Map(reports, WithDisplayNames))
	m.unchecked = m.findUncheckedClusters()
	return m
}

// Clusters returns one cluster for each service, merged from the reports of all probing nodes.
func (m Model) Clusters() []checks.Cluster { return m.clusters }

// WithDisplayNames returns a copy of the cluster in which the services have the names that messages use.
func WithDisplayNames(c checks.Cluster) checks.Cluster {
	c.Service = cluster.DisplayName(c.Service)
	c.Rests = xslices.Map(c.Rests, cluster.DisplayName)
	return c
}

// withAllMembersWorking returns a copy of the cluster as it was designed.
//
// A cluster may list sets of nodes that hold copies of the same data, such as the replicas of a Kafka partition. The
// copy keeps only the sets of full size, which is the size of the largest set and at least two. A smaller set has lost
// replicas, and its original members are unknown.
func withAllMembersWorking(c checks.Cluster) checks.Cluster {
	fullSize := 2
	for _, replicas := range c.Together {
		fullSize = max(fullSize, len(replicas))
	}

	c.Able = c.Members
	c.Unseen = nil
	c.Together = xslices.Filter(c.Together, func(replicas []string) bool { return len(replicas) == fullSize })
	return c
}

// A ClusterOutage lists the clustered services that have stopped.
type ClusterOutage struct {
	// Direct holds those that have too few members left, and Indirect those that depend on a stopped one.
	Direct, Indirect []string
}

// All returns the names of the services.
func (o ClusterOutage) All() []string { return slices.Concat(o.Direct, o.Indirect) }

// IsEmpty reports whether no service has stopped.
func (o ClusterOutage) IsEmpty() bool { return len(o.Direct)+len(o.Indirect) == 0 }

// String returns a list such as "Kafka, Consul, and therefore PostgreSQL".
func (o ClusterOutage) String() string {
	text := strings.Join(o.Direct, ", ")
	if len(o.Indirect) > 0 {
		text += ", and therefore " + strings.Join(o.Indirect, ", ")
	}
	return text
}

// Describe returns the services as part of a sentence, such as "Kafka and Consul (and therefore PostgreSQL)".
func (o ClusterOutage) Describe() string {
	if len(o.Direct) == 0 || len(o.Indirect) == 0 {
		return english.List(o.All())
	}
	return english.List(o.Direct) + " (and therefore " + english.List(o.Indirect) + ")"
}

func (o ClusterOutage) excluding(other ClusterOutage) ClusterOutage {
	return ClusterOutage{Direct: cluster.Difference(o.Direct, other.All()), Indirect: cluster.Difference(o.Indirect, other.All())}
}

// stoppedClusters returns the clusters that stop without the nodes, even if all their unseen members work.
func stoppedClusters(clusters []checks.Cluster, gone []string) ClusterOutage {
	var outage ClusterOutage
	for _, c := range clusters {
		if _, spare := cluster.FailureTolerance(c, gone...); spare < 0 {
			outage.Direct = append(outage.Direct, c.Service)
		}
	}

	isStopped := func(name string) bool { return slices.Contains(outage.All(), name) }
	for changed := true; changed; {
		changed = false
		for _, c := range clusters {
			if !isStopped(c.Service) && slices.ContainsFunc(c.Rests, isStopped) {
				outage.Indirect = append(outage.Indirect, c.Service)
				changed = true
			}
		}
	}
	return outage
}

// harmsOfClusters returns a doubt for each stopped cluster that the web login needs.
func (m Model) harmsOfClusters(outage ClusterOutage) []Harm {
	var harms []Harm
	for _, needed := range clustersOfWebLogin {
		name := cluster.DisplayName(needed.subject)
		if !slices.Contains(outage.All(), name) || !needed.appliesTo(m.scope) {
			continue
		}

		harm := Harm{Service: webmail, Extent: Doubt}
		for _, failure := range m.evidence.outages {
			if checkid.SubjectOf(failure.Check.ID) == needed.subject {
				harm.Faults = append(harm.Faults, Fault{Finding: failure, Evidence: userservice.AsDoubt(name + " has stopped")})
			}
		}
		harms = append(harms, harm)
	}
	return harms
}

// The names of LDAP's two clusters.
var (
	ldapReads  = cluster.DisplayName("directory")
	ldapWrites = cluster.DisplayName("directory writes")
)

// addLDAP adds what the LDAP servers' lane shows about LDAP's clusters, which only LDAP servers and mailstores check. A
// replica is no spare for the writes of the last master, without which nobody can change a password or a setting.
func (m Model) addLDAP(impact *Impact, s lossSimulation) {
	l := m.lane(webmail, ldap)
	isMaster := func(server *member) bool { return m.scope.Node(server.node).Has(platform.ComponentDirectory) }
	isLeft := func(server *member) bool { return !s.severity(server).isDown() }
	if len(s.troubled(l)) == 0 || anyUsed(l, func(server *member) bool { return isLeft(server) && isMaster(server) }) {
		return
	}

	stopped := ldapReads
	if anyUsed(l, isLeft) {
		stopped = ldapWrites
		for i, harm := range impact.Harms {
			if harm.Role == ldap && harm.Service == webmail && harm.Extent == NoSpare && isMaster(l.byNode[harm.Node]) {
				impact.Harms[i].Extent = ReadOnly
			}
		}
	}

	// What has stopped already is the outage of the findings that show it.
	isLostWithNodes := anyUsed(l, func(server *member) bool {
		return s.isGone[server.node] && !server.severity.isDown() && (stopped == ldapReads || isMaster(server))
	})
	if isLostWithNodes && !m.hasClusterOf(checkid.Directory) {
		impact.Clusters.Direct = slices.Insert(impact.Clusters.Direct, 0, stopped)
	}
}

func (m Model) hasClusterOf(subject string) bool {
	return slices.ContainsFunc(m.clusters, func(c checks.Cluster) bool { return checkid.SubjectOf(c.Check.ID) == subject })
}

// An uncheckedCluster is a clustered service of the platform for which no module has reported a cluster. A node that
// runs only Consul, for example, does not query Kafka. A conclusion about the loss of a broker must then say so.
type uncheckedCluster struct {
	name string
	// nodes are the nodes that may be members.
	nodes []string
}

// clusteredComponents lists the components that form a cluster if several nodes have them.
var clusteredComponents = []struct {
	component platform.Component
	subject   string
}{
	{platform.ComponentDirectory, checkid.Directory},
	{platform.ComponentMesh, "mesh"},
	{platform.ComponentDatabase, "postgres"},
	{platform.ComponentKafka, "kafka"},
	{platform.ComponentZooKeeper, "zookeeper"},
}

func (m Model) findUncheckedClusters() []uncheckedCluster {
	topology := m.scope.Topology

	var unchecked []uncheckedCluster
	for _, c := range clusteredComponents {
		name := cluster.DisplayName(c.subject)
		nodes := topology.NodesWith(c.component)
		isNeeded := slices.ContainsFunc(m.clusters, func(other checks.Cluster) bool { return slices.Contains(other.Rests, name) })

		switch {
		case m.hasClusterOf(c.subject):
			continue
		case c.component == platform.ComponentZooKeeper && !isNeeded:
			// An inventory may still list the ZooKeeper servers of a Kafka that has moved to KRaft.
			continue
		case c.component == platform.ComponentDatabase && m.scope.Scenario() == checks.HA && !topology.KnowsAllNodesWith(c.component):
			// A discovery learns the database nodes from an HAProxy, which may be down.
			nodes = topology.Nodes
		}

		if len(nodes) > 1 {
			unchecked = append(unchecked, uncheckedCluster{name: name, nodes: platform.NodeNames(nodes)})
		}
	}
	return unchecked
}

// uncheckedOn returns the names of the unchecked clusters that may stop with the nodes.
func (m Model) uncheckedOn(nodes []string) []string {
	var names []string
	for _, unchecked := range m.unchecked {
		if slices.ContainsFunc(nodes, func(node string) bool { return slices.Contains(unchecked.nodes, node) }) {
			names = append(names, unchecked.name)
		}
	}
	return names
}
