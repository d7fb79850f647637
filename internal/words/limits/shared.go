package limits

// This file holds the limits that several subjects share, and those that are enforced outside the subject.

// MaxMailDomains limits the domains that the DNS checks examine, because each takes several queries to every resolver.
const MaxMailDomains = 20

// MaxFirewallRules limits the size of an observation. Tools that ban addresses can add many thousands of rules.
const MaxFirewallRules = 2000

// FirewallRules is the limit of the checks that read a node's firewall. Each check adds what follows for it.
var FirewallRules = Sentence("The firewall counts as unreadable if it has more than %s rules, or if ufw is enabled, its "+
	"unit is not active, and iptables-save does not show its rules. Policies and direct rules of firewalld are not "+
	"evaluated, and neither are rules with an IP set, a MAC address or a negation.", MaxFirewallRules)

// SlowMembers is the limit of the checks that compare the response times of a cluster's members.
const SlowMembers = "A server is timed again only if its first response is slow, so one that stalls only at times can " +
	"be missed. There is no warning if all servers are slow."

// These are the limits of the checks that count how many members a cluster can lose.
const (
	OwnConnections = "A node sees only its own connections, not a firewall between other members. Use fleet to check " +
		"from every node."
	Spares = "A member counts as a standby only while its disk, its replication, the paths to it and the services that " +
		"a failover needs all work. A waived failure counts too."
)

// HeldPackages is the limit of the checks that look for packages which cannot be installed or upgraded.
const HeldPackages = "Packages that an apt pin or a dnf module holds back are not reported. The dnf options exclude " +
	"and includepkgs of a repository are evaluated only for the repositories of Carbonio and PostgreSQL."

// DuplicatePackages is the limit of the checks that look for RPM packages which are installed twice.
const DuplicatePackages = "A package whose name starts with kernel may be installed in several versions, so a " +
	"duplicate of kernel-tools is not reported."

// CommunitySize is the limit of the checks that compare a node with the minimum hardware.
const CommunitySize = "The smaller size of Community Edition applies only to a single server. The nodes of a larger " +
	"platform need the sizes of their components in every edition."

// OwnFloors follows the limits that state the sizes below which a node fails.
const OwnFloors = "The sizes below which a node fails are carbonio-check's own. They never exceed those in your policy.profiles."
