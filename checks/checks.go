package checks

import (
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/model/stage"
	"carbonio-check/platform"
)

// A Module checks one subject, such as hosts, dns or network. It has no state.
type Module struct {
	// What the module checks. It needs Name and Checks.

	// Name is the module's name, such as "dns". The ID of each of its checks starts with this name.
	Name string
	// Topic names what the module checks, to follow "cannot check" in the subject of a message: "DNS", "the disks".
	// If it is empty, Name is used.
	Topic string
	// Checks lists the module's checks, in the order in which reports show them.
	Checks []*Check
	// Settings are the values that a user can change for this module.
	Settings []AnySetting

	// Its functions, in the order of a run. Most modules have only Judge.

	// SecondLook is set by the module of a cluster, whose members may go on listing one that has died.
	SecondLook *SecondLook
	// AddFacts adds the module's observations about the names and addresses of nodes to facts. It is optional, and runs
	// before any judge; see [Scope.Identity].
	AddFacts func(Scope, Observations, Facts)
	// GuardProbes run on a node in the given phase even if none of the module's checks is selected, because AddFacts
	// learns from them whether the fixes of any module may change the node.
	GuardProbes map[Phase][]AnyProbe
	// Judge derives findings from the observations of all nodes. It must be a pure function.
	Judge func(Scope, Observations) ([]Finding, []Cluster)
	// Conclude derives further findings from the findings of earlier modules and of this module's Judge. It runs before
	// root causes are attributed. For example, the module "upgrade" probes packages and disks itself, and concludes
	// from the findings of other modules whether the clusters can restart.
	Conclude func(Scope, []Finding, []Cluster) []Finding
	// CombineRemedies may replace the remedies of the module's findings, once waivers and root causes are known. It is
	// optional, and serves a module whose checks all change one file. It receives the findings of all modules.
	CombineRemedies func(Scope, Observations, []Finding)
	// Summarize returns the subject's line of facts, such as "Etc/UTC, accurate to 0.1ms", or "" if the run has seen none.
	// It is optional. It receives the module's findings as they are published, and the clusters of all modules.
	Summarize func(Scope, []Finding, []Cluster) string

	// How reports show its findings. All of this is optional.

	// Local is set if each node checks only itself. A report then blames the node that made a finding, even if the
	// finding is about another node. For example, a wrong line for svc2 in the /etc/hosts of svc1 is a fault of svc1.
	Local bool
	// RunsAnywhere is set if the checks also work on a machine outside the platform, such as Ansible's control node.
	RunsAnywhere bool
	// RemedyScope is the part of the platform that the module's remedies change, such as firewalls or disks. When the
	// generated Ansible playbook leaves a remedy to a person, the playbook names this part as the reason.
	RemedyScope RemedyScope
	// ChecksPaths is set if findings describe the network path from the probing node to the target node.
	// Reports draw the connection matrix from those findings.
	ChecksPaths bool
	// BlamesNoNode is set if reports must not blame the node that a finding names as its target.
	// An example is a healthy node that the platform cannot afford to lose.
	BlamesNoNode bool
	// SharedFiles is set if a path in a finding's target is a file of the whole platform, such as the inventory.
	// Otherwise a report blames the node that read the file.
	SharedFiles bool
	// UserNamesTargets is set if the administrator chooses the names of the targets, as for buckets. A report then shows
	// even a name that is a plain word, which it would otherwise take for a label of ours.
	UserNamesTargets bool
	// HasUnstableText is set if the messages of one problem may differ from run to run, such as by a queue ID. Only its
	// status then counts as a change. It is set automatically for a module from outside.
	HasUnstableText bool
	// NeedsMailService is set if users read the subject as "mail works". Reports then mark it as affected while the only
	// mailstore, MTA or proxy is down, even if its own checks pass; see [Finding.AsWaivableOutage].
	NeedsMailService bool
}

// A RemedyScope is the part of the platform that a module's remedies change.
type RemedyScope int

// These are the parts of the platform that a remedy can change. The zero value is the node's own configuration.
const (
	RemedyOnNode      RemedyScope = iota
	RemedyOutsideNode             // changes the inventory, a DNS zone, a load balancer or a bucket
	RemedyInNetwork               // changes firewalls and routes
	RemedyInCluster               // changes a service that several nodes run together
	RemedyOnStorage               // changes disks and the data on them
)

// A Check describes one requirement that carbonio-check verifies.
// The commands "list" and "explain", the reports and the reference pages are all generated from these descriptions.
type Check struct {
	// What users read. Every check has an ID, a Title, a Why and a Remedy.

	// ID is the module's name, a dot and the check's own name, such as "dns.forward".
	ID string
	// Title states the condition under which the check passes: "Every node resolves on every resolver".
	Title string
	// Headline says in a few words that the check has a problem, or has none any more, for the subject of a message.
	// Its problem must be true of every warning and failure. If it is empty, the subject has the ID.
	Headline Headline
	// Why explains what breaks if the check fails.
	Why string
	// Limits states in whole sentences what the check cannot see, and how much it reads at most.
	Limits []string
	// Manual holds the commands with which an administrator would check the same by hand, one a line.
	Manual string
	// Remedy is the general fix. A finding can replace it with a more specific one.
	Remedy Remedy
	// Sources cite the documents that state the requirement.
	Sources []platform.Source

	// Where the check applies. The default is everywhere.

	// Phases limits the check to nodes in one of these phases. If it is empty, the check applies in all phases.
	Phases []Phase
	// ReportsStage is set on the check that reports a partial stage of the installation. It applies in that stage whatever
	// the phase, and runs in place of a requested subject of which the stage leaves nothing to check.
	ReportsStage stage.Stage
	// Components limits the check to nodes with one of these components. If it is empty, the check applies to all.
	Components []platform.Component
	// Scenarios limits the check to platforms of one of these scenarios. If it is empty, the check applies to all.
	Scenarios []Scenario
	// NeedsNode is set on a check that a remote run leaves out; see [Vantage.IsRemote]. It names what is then not
	// checked, such as "HAProxy".
	NeedsNode string

	// What it is judged from. Most checks have only Probes.

	// Probes collect the data that the check is judged from. If a user selects only this check, only these probes run.
	// If the judge returns no finding, the check is skipped when the probes had nothing to examine, and is unknown
	// otherwise. A check without probes gets its findings from [Module.Conclude].
	Probes []AnyProbe
	// Needs lists checks of the same module that must pass on the same target before this one can.
	// If one of them fails, it is reported as the root cause of this check's failure.
	Needs []*Check
	// From lists the IDs of the checks whose findings [Module.Conclude] reads for this check.
	// Selecting this check also selects them.
	From []string
	// Consults lists the IDs of further checks that run with this one. Unless they are selected themselves, their findings
	// are only evidence for the diagnosis: they are not reported, and do not count towards the verdict.
	Consults []string
	// Wants is a setting that only the user can supply and without which there is nothing to probe,
	// such as a bucket or --canary. If it is not set, the check is skipped as not configured.
	Wants AnySetting

	// What its findings carry, and how reports treat them. All of this is optional.

	// Clusters is set if this check also describes a replicated service, by returning a [Cluster].
	// Other modules use those descriptions to work out how many more nodes the platform can lose.
	Clusters bool
	// Lines is set if a target can include a line number, as in "/etc/hosts:2".
	Lines bool
	// Metrics are the numbers that the check's findings can carry.
	Metrics []*Metric
	// Since is the first version of carbonio-check whose probes collect the data that this check needs.
	// For older observations the check is unknown, so that a missing field is not read as a zero.
	// A check that comes with a new probe can leave Since empty.
	Since string
	// Local is set if the check examines the node that runs it; see [Module.Local].
	Local bool
	// FixFirst is set if the remedies of other checks work only after this check's fault is fixed. Reports and the
	// generated Ansible playbook then list this check's problem before those of earlier checks.
	FixFirst bool
	// Plan is set if a pass is a plan that the user wants to read, such as an order of restarts.
	Plan bool
	// Implicit is set if a command adds the check to runs that did not ask for it. Its pass alone does not show that
	// anything was checked.
	Implicit bool
}

// A Headline states a problem and its repair in a few words each; see [Check.Headline].
type Headline = mark.Headline

// A Phase is a stage in the life of a node.
type Phase string

const (
	// Preinstall is the phase of a node on which Carbonio is not installed yet.
	Preinstall Phase = "preinstall"
	// Health is the phase of a node on which Carbonio is installed.
	Health Phase = "health"
	// Upgrade marks checks that apply only if an upgrade is planned; see [Scope.Upgrade].
	// No node is in this phase: the nodes stay installed, so all their health checks apply too.
	Upgrade Phase = "upgrade"
)

// A Cluster describes a service that several nodes run together, and how many of them it needs.
type Cluster struct {
	// Check is the check that reports the cluster's failure tolerance.
	Check *Check
	// Vantage is the node that observed the cluster.
	Vantage string
	// Service names the cluster in reports: "Kafka", "Kafka transactions", "PostgreSQL failover".
	Service string
	// Members are the names of the nodes that run the service.
	Members []string
	// Able lists the members that were observed to be available: they can vote or take over now.
	Able []string
	// Unseen lists the members whose availability is unknown.
	Unseen []string
	// Needs is the quorum: the number of members that must be available.
	Needs int
	// Voters lists the members that count towards the quorum. If it is empty, all members do.
	Voters []string
	// Together lists sets of members, such as the replicas of a Kafka partition, that each need a quorum of their own.
	Together [][]string
	// Least is the quorum of each member set in the field Together: the number of its members that must be available.
	Least int
	// Rests names the services that this service depends on. If one of them stops, this service stops too.
	Rests []string
	// Leader is the leading member. It is empty if there is no leader, or the leader is unknown.
	Leader string
	// Requires lists, for each member, the findings of any module that must not fail if a failover is to rely on that
	// member. If one of them fails, the runner withdraws the pass of Check.
	Requires map[string][]FindingRef
	// Obstacles maps members to a failure that may keep them from taking over. [Module.Conclude] still finds such a
	// member in Able, and the report lists it in Unseen.
	Obstacles map[string]FindingRef
	// Statuses describe the members for people.
	Statuses []member.Status
}
