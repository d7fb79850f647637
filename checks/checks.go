// Package checks is the contract between a subject and everything around it.
//
// A subject looks, and separately it judges. A [Look] does I/O and decides
// nothing; a judge decides and does no I/O: no clock, no network, no file. What
// passes between them is data that survives a file, so a judge cannot tell a
// live run from last week's, one node from fifteen.
//
// The words of the contract:
//
//   - a [Module] is a subject: its checks, its settings and its judge;
//   - a [Check] is an entry of the catalogue, a [Look] is how a target is looked
//     at, a [Setting] is a value that the user may change: all three are
//     package-level values, and everything else refers to them by these values;
//   - a [Host] is the machine that a look is made on, and its way to the network;
//   - a [Target] is one thing to look at, a [Sight] is what came of looking at it, an
//     [Unseen] is why nothing came of it, or not all, and a [Record] is all that was
//     seen of one subject;
//   - a [Scope] is all that a judge may know besides: the platform, the settings,
//     and each [Vantage], a node that looked;
//   - a [Finding] is what a judge says; it rests on a [Basis], a sight or several,
//     whose [Proof] says what was seen, from where and when, and names the findings
//     that would explain it, each a [Need];
//   - a [Metric] is a number that a check measures on the way;
//   - a [platform.Source] is where a requirement is written;
//   - a [Cluster] is what a judge returns for modules that conclude.
//
// A Suite, made by [Assemble], holds the modules and has verified them.
package checks

import "carbonio-check/platform"

// A Module is one subject: hosts, dns, network, … It has no state.
type Module struct {
	// Name is the subject: the first part of the ID of each of its checks.
	Name string
	// Checks is the catalogue, in the order of a report.
	Checks []*Check
	// Settings are the values that a user may change for this subject.
	Settings []AnySetting
	// Judge decides from what was seen, by whomever. It is pure: the same
	// arguments give the same findings.
	Judge func(Scope, Observations) ([]Finding, []Cluster)
	// Conclude judges from what was found before it, by this Judge too: the findings of
	// the run, before consequences are folded, and their clusters. It adds to them.
	Conclude func(Scope, []Finding, []Cluster) []Finding

	// Local is set if each node checks its own machine. A report then blames the node that made a finding,
	// whatever its target: a wrong line for svc2 in the /etc/hosts of svc1 is a fault of svc1.
	Local bool
	// RunsAnywhere is set if the checks also work on a machine outside the platform, such as Ansible's control node.
	RunsAnywhere bool
	// RemedyScope says how far the module's remedies reach. The playbook cites it when it leaves one to a person.
	RemedyScope RemedyScope
	// ChecksPaths is set if findings describe the network path from their vantage to the node in their target.
	// Reports draw the connection matrix from them.
	ChecksPaths bool
	// BlamesNoNode is set if a node in a finding's target is not at fault, such as a healthy node that must not
	// be lost.
	BlamesNoNode bool
	// SharedFiles is set if a path in a finding's target is a file of the whole platform, such as the inventory.
	// Otherwise a report blames the node that read the file.
	SharedFiles bool
}

// A RemedyScope is the part of the platform that a module's remedies change.
type RemedyScope int

// The remedy scopes. The zero value is a change to the node's own configuration.
const (
	RemedyOnNode      RemedyScope = iota
	RemedyOutsideNode             // the inventory, a DNS zone, a load balancer or a bucket
	RemedyInNetwork               // firewalls and routes
	RemedyInCluster               // a service that several nodes run together
	RemedyOnStorage               // disks and the data on them
)

// A Check is an entry of the catalogue. It is documentation: list, explain, the
// reports and the reference page are drawn from it.
type Check struct {
	ID      string // "dns.forward"
	Title   string // what is true when it passes: "Every node resolves on every resolver"
	Why     string // what breaks otherwise
	Manual  string // the command an administrator would type instead; may be several lines
	Remedy  Remedy // what fixes it, ready to paste; a finding may be more specific
	Sources []platform.Source
	// Phases in which the check makes sense; empty: all.
	Phases []Phase
	// Components: the check is only for nodes that hold one of them; empty: all.
	Components []platform.Component
	// Looks are what the check is judged from. When only this check is asked
	// for, only those are made. A check without any is concluded.
	Probes []AnyProbe
	// Looks is the name that Probes had in 0.3.0. Set either one; [Assemble] copies it to the other.
	//
	// Deprecated: Use Probes.
	Looks []AnyProbe
	// Needs are checks of the same subject without which this one cannot pass on
	// the same target. When one of them failed there, a failure here is its
	// consequence.
	Needs []*Check
	// From are the checks that Conclude needs for this one, by their IDs: they are
	// selected along with it.
	From []string
	// Wants is a setting without which there is nothing to look at, and that only
	// the user can give: a bucket, --canary. Without it the check is skipped as
	// not configured.
	Wants AnySetting
	// Clusters: the judge returns a Cluster together with this check, and modules
	// that conclude need it.
	Clusters bool
	// Lines: a target may name a line of a file, as in "/etc/hosts:2".
	Lines bool
	// Metrics are what is measured on the way.
	Metrics []*Metric
	// Since is the first release whose looks see what the check needs, where earlier ones made
	// the same looks: what they did not look for must not pass for what is not there.
	Since string
	// Local is [Module.Local] for a single check.
	Local bool
	// FixFirst is set if the remedies of earlier checks depend on this one, so that the playbook starts with it.
	FixFirst bool

	// assembledProbes is the value of Probes and Looks after the last call of Assemble.
	assembledProbes []AnyProbe
}

// Phase is the moment in the life of a node.
type Phase string

// The phases.
const (
	Preinstall Phase = "preinstall" // Carbonio is not installed yet
	Health     Phase = "health"     // it is
	// Upgrade is for checks that make sense only where an upgrade of what is installed is
	// planned: [Scope.Upgrade]. No node is in it.
	Upgrade Phase = "upgrade"
)

// A Cluster is a service of several nodes, and what it needs to go on.
type Cluster struct {
	// Check is the one that says how much the cluster can lose.
	Check   *Check
	Vantage string
	Service string   // "Kafka", "Kafka transactions", "PostgreSQL failover"
	Members []string // the nodes that carry it
	Able    []string // of these, the ones that were seen to vote or take over now
	Unseen  []string // of these, the ones for which that is unknown
	Needs   int      // how many must be able
	// Voters are the members that Needs counts, where that is not all of them.
	Voters []string
	// Together are sets of members that each need Least able ones, where not just
	// any majority is enough: the replicas of a partition.
	Together [][]string
	Least    int
	// Rests names services without which this one stops too.
	Rests []string
	// Leader is the member that leads; empty where none does, or it is not known.
	Leader string
}
