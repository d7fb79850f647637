// Package directory checks the LDAP servers of a platform: whether they
// respond, replicate from each other, and hold the same data.
package directory

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:        "directory",
	Checks:      catalogue,
	Settings:    []checks.AnySetting{login, withCanary, lagWarn, lagFail, aheadFail, usedWarn, usedFail},
	Judge:       judge,
	RemedyScope: checks.RemedyInCluster,
}

var catalogue = []*checks.Check{reachable, passwords, serverID, agreements, writable, space, csn, clock, entries, monitor, tools, canary, tolerance}

// all is the target of what is said of all servers together.
const all = "directory"

const (
	ldapPort  = 389
	ldapsPort = 636
)

var login = checks.LoginSetting("logins.directory",
	"The login for cn=config and cn=monitor of the directory servers, and for the entries that --canary writes. Not needed when run as root or zextras on a directory server: the login for cn=config is then read from Carbonio's local configuration.",
	"{user: cn=config, password: {file: /root/ldap.password}}", platform.CoreUtils.On("replchk.pl"))

var withCanary = &checks.Setting[bool]{
	Flag: "canary",
	Doc: "Write a small entry on each directory master, check that it arrives on every other server, and delete " +
		"it again.",
}

var lagWarn = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_lag_warn",
	Default: platform.Duration(30 * time.Second),
	Unit:    "a duration, such as 30s",
	Doc: "How far a directory server that is receiving changes may be behind another one before there is a " +
		"warning. One that receives none while others have more fails at once.",
	Sources: []platform.Source{platform.Policy},
	Within:  checks.Between(platform.Duration(0), platform.Duration(24*time.Hour)),
}

var lagFail = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_lag_fail",
	Default: platform.Duration(5 * time.Minute),
	Unit:    "a duration, such as 5m",
	Doc:     "How far a directory server that is receiving changes may be behind another one before the check fails.",
	Sources: []platform.Source{platform.Policy},
	Within:  checks.Between(platform.Duration(0), platform.Duration(24*time.Hour)),
}

var aheadFail = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_ahead",
	Default: platform.Duration(5 * time.Second),
	Unit:    "a duration, such as 5s",
	Doc: "How far in the future the last change of the directory may be dated, by the clock of the node that " +
		"looks.",
	Sources: []platform.Source{platform.Policy},
	Within:  checks.Between(platform.Duration(time.Second), platform.Duration(24*time.Hour)),
}

var (
	usedWarn = share("policy.directory_used_warn", 80, "there is a warning")
	usedFail = share("policy.directory_used_fail", 98, "the check fails")
)

func share(key string, most float64, then string) *checks.Setting[float64] {
	return &checks.Setting[float64]{
		Key:     key,
		Default: most,
		Unit:    "per cent",
		Doc:     "How much of its maximum size (olcDbMaxSize) a database of a directory server may use before " + then + ".",
		Sources: []platform.Source{platform.Policy},
		Within:  checks.Between(0.0, 100),
	}
}

var (
	installed = []checks.Phase{checks.Health}
	// directoryNodes: only a directory node knows the login that reads cn=config and
	// cn=monitor.
	directoryNodes = []platform.Component{platform.Directory, platform.Replica}
	// clients: what anybody may read is worth a look from the mailstores as well.
	clients        = append(slices.Clone(directoryNodes), platform.Mailstore)
	afterReachable = []*checks.Check{reachable}
)

// ownLogin is what needs root, unless logins.directory is set.
const ownLogin = "the login of the directory is read from Carbonio's local configuration"

var (
	// Servers can only be compared side by side, so one look reads all of them. Its
	// timeout leaves room for zmlocalconfig, which starts a JVM.
	servers = &checks.Probe[ask, snapshot]{
		Kind:    "servers",
		Root:    ownLogin,
		Timeout: 12 * time.Second,
		Targets: targets,
		Observe: observe,
	}
	// The timeout is for three runs of zmreplchk and one of zmldapmmrtool.
	programs = &checks.Probe[checks.NoParams, outputs]{
		Kind:    "tools",
		Root:    checks.RootForCarbonioCommands,
		Timeout: 40 * time.Second,
		Targets: programTargets,
		Observe: observePrograms,
	}
	canaries = &checks.Probe[ask, []write]{
		Kind:    "canary",
		Root:    ownLogin,
		Timeout: 20 * time.Second,
		Grace:   canaryGrace,
		Targets: canaryTargets,
		Observe: observeCanary,
	}
	trials = &checks.Probe[trial, binds]{
		Kind:    "passwords",
		Root:    ownLogin,
		Timeout: 12 * time.Second,
		Targets: passwordTargets,
		Observe: observePasswords,
	}
	looks = []checks.AnyProbe{servers}
)

var reachable = &checks.Check{
	ID:    checks.DirectoryReachableID,
	Title: "Every directory server responds on port 389 and offers StartTLS",
	Why: "Every Carbonio service looks up users and mail routes in the directory, and service-discover asks it " +
		"whenever it starts: without a response it exits and is started again, every 15 seconds, until there is " +
		"one. Replication between the servers requires StartTLS.",
	Manual: "ldapsearch -x -ZZ -H ldap://svc1.example.com:389 -s base -b '' contextCSN\n" +
		"openssl s_client -starttls ldap -connect svc1.example.com:389 </dev/null | openssl x509 -noout -dates\n" +
		"openssl s_client -connect svc1.example.com:636 </dev/null",
	Remedy: checks.Run(`systemctl status carbonio-openldap     # Ubuntu 22.04, RHEL 8: su - zextras -c 'ldap status'
journalctl -u carbonio-openldap -n 50`),
	Sources:    []platform.Source{platform.Requirements.On("network"), platform.CoreUtils.On("ldap.sh: 389 and ldapi, and 636 only where ldap_url says so")},
	Phases:     installed,
	Components: clients,
	Probes:     looks,
}

var passwords = &checks.Check{
	ID:    checks.DirectoryPasswordsID,
	Title: "The directory accepts the passwords that each node has for it",
	Why: "Every node keeps its own copy of them. One that was restored from an older backup, or forgotten when " +
		"they were changed, works until its services connect again, and then fails alone.",
	Manual: "su - zextras -c 'zmlocalconfig -s zimbra_ldap_password ldap_postfix_password ldap_amavis_password ldap_nginx_password ldap_replication_password'\n" +
		"ldapwhoami -x -ZZ -H ldap://svc1.example.com -D uid=zimbra,cn=admins,cn=zimbra -W",
	Remedy:  setPasswords("zimbra_ldap_password"),
	Sources: []platform.Source{platform.Troubleshooting.On("directory server, update credentials"), platform.Bootstrap.On("checkLdapBind")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{trials},
}

var serverID = &checks.Check{
	ID:    "directory.serverid",
	Title: "Every master has its own server ID",
	Why: "The ID says which master made a change. A master assumes that it made every change with its own ID, " +
		"and never fetches those: when two masters share an ID, entries are lost permanently while everything " +
		"else looks healthy.",
	Manual:     "ldapsearch -x -ZZ -H ldap://svc1.example.com -D cn=config -W -s base -b cn=config olcServerID   # on each master",
	Remedy:     checks.Advise("export every master (zmslapcat), then give each an olcServerID of its own in cn=config, and restart the one that changed"),
	Sources:    []platform.Source{platform.Cluster.On("install_multimaster: IDs 1 and 2"), platform.OpenLDAP.On("multi-provider")},
	Phases:     installed,
	Components: directoryNodes,
	Probes:     looks,
	Needs:      afterReachable,
}

var agreements = &checks.Check{
	ID:    "directory.agreements",
	Title: "Each master replicates from every other master, each replica from a master",
	Why: "An agreement works in one direction. If one is missing, changes made on the other side never arrive " +
		"here, and nothing reports an error.",
	Manual:     "su - zextras -c '/opt/zextras/libexec/zmldapmmrtool -q'   # on each master",
	Remedy:     checks.Advise("on that server, add the missing agreement with zmldapenable-mmr, under a rid that zmldapmmrtool -q does not list"),
	Sources:    []platform.Source{platform.Cluster.On("install_multimaster"), platform.CoreUtils.On("ldapenable-mmr.pl")},
	Phases:     installed,
	Components: directoryNodes,
	Probes:     looks,
	Needs:      afterReachable,
}

var writable = &checks.Check{
	ID:    "directory.writable",
	Title: "No master is set to read-only",
	Why: "A read-only master responds and replicates, so nothing looks wrong until the other master is lost: " +
		"then nobody can change a password, and no account can be created or moved.",
	Manual:     "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=config '(|(olcReadOnly=TRUE)(olcRestrict=*))' olcReadOnly olcRestrict   # on each master",
	Remedy:     checks.Advise("in cn=config of that server, set olcReadOnly to FALSE and delete olcRestrict"),
	Sources:    []platform.Source{platform.OpenLDAP.On("slapd-config: olcReadOnly, olcRestrict"), platform.Cluster.On("haproxy.cfg: the second master is the backup of the first")},
	Phases:     installed,
	Components: directoryNodes,
	Probes:     looks,
	Needs:      afterReachable,
	Since:      "0.2",
}

var space = &checks.Check{
	ID:    "directory.space",
	Title: "No database of a directory server is full",
	Why: "A server whose entries fill their database accepts no changes and gets none from others. One whose " +
		"log of changes is full accepts them, and no other server ever gets them.",
	Manual:     "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(olmMDBPagesMax=*)' namingContexts olmMDBPagesMax olmMDBPagesUsed olmMDBPagesFree",
	Remedy:     checks.Advise("in cn=config of that server, raise olcDbMaxSize of the database"),
	Sources:    []platform.Source{platform.Policy, platform.OpenLDAP.On("slapd-mdb: maxsize; slapd-monitor: olmMDBPages")},
	Phases:     installed,
	Components: directoryNodes,
	Probes:     looks,
	Needs:      afterReachable,
}

var clock = &checks.Check{
	ID:    "directory.clock",
	Title: "No change is dated in the future",
	Why: "Servers order changes by the time of the master that made them. After a change that a wrong clock " +
		"dated in the future, the next ones of that master have earlier numbers, and the other servers ignore " +
		"them.",
	Manual: "date -u; ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -s base -b '' contextCSN",
	Remedy: checks.Run(`timedatectl   # first the clock must be right
carbonio-check directory   # from a node with the login of cn=config: the finding gives the commands for a server ID without such changes`),
	Sources:    []platform.Source{platform.Policy, platform.RFC4533, platform.OpenLDAP.On("replication: the clocks of all masters must agree")},
	Phases:     installed,
	Components: clients,
	Probes:     looks,
}

var lagBehind = &checks.Metric{
	Name: "directory_lag_seconds",
	Doc:  "How much older the last change of the server is than the last that any server has.",
}

var csn = &checks.Check{
	ID:    "directory.csn",
	Title: "Every server has every change that any other server has",
	Why: "A server that is behind routes mail to the old mailstore and rejects new passwords. A second or two " +
		"is normal, so a server that lags is read again before it counts.",
	Manual: "for h in svc1 svc2; do ldapsearch -x -ZZ -LLL -H ldap://$h.example.com -s base -b '' contextCSN; done\n" +
		"su - zextras -c /opt/zextras/libexec/zmreplchk",
	Remedy:     checks.Run(syncreplLog + "   # on the server that is behind"),
	Sources:    []platform.Source{platform.HAStatus.On("zmreplchk"), platform.CoreUtils.On("replchk.pl"), platform.RFC4533},
	Phases:     installed,
	Components: clients,
	Probes:     looks,
	Needs:      afterReachable,
	Metrics:    []*checks.Metric{lagBehind},
}

var mostEntries = &checks.Metric{
	Name: "directory_entries",
	Doc:  "The entries of the directory, on the server that holds most.",
}

var entries = &checks.Check{
	ID:    "directory.entries",
	Title: "All servers hold the same number of entries",
	Why: "Servers can agree on the last change and still hold different data: after a duplicate server ID, or " +
		"an initial copy that was interrupted. This does not repair itself.",
	Manual:     "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(namingContexts=)' olmMDBEntries   # on each server",
	Remedy:     checks.Run("carbonio-check directory   # from a node with the login of cn=config: the finding gives the commands that give each server what it lacks"),
	Sources:    []platform.Source{platform.Policy, platform.OpenLDAP.On("slapd-mdb: olmMDBEntries")},
	Phases:     installed,
	Components: directoryNodes,
	Probes:     looks,
	Metrics:    []*checks.Metric{mostEntries},
}

var monitor = &checks.Check{
	ID:    "directory.monitor",
	Title: "Every replication link is up",
	Why: "While nothing is written, a link that is down looks like one that is idle: the next change does not " +
		"arrive.",
	Manual:     "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(objectClass=olmSyncReplInstance)'",
	Remedy:     checks.Run(syncreplLog + "   # on the server whose link is down"),
	Sources:    []platform.Source{platform.OpenLDAP.On("slapd-monitor: olmSyncReplInstance")},
	Phases:     installed,
	Components: directoryNodes,
	Probes:     looks,
	Needs:      afterReachable,
}

var tools = &checks.Check{
	ID:    "directory.tools",
	Title: "Carbonio's own tools report the directory in sync",
	Why: "They read the local configuration that Carbonio itself uses, so they show when it names the wrong " +
		"servers. Their exit status means nothing: it is 0 even when servers are out of sync.",
	Manual: "su - zextras -c /opt/zextras/libexec/zmreplchk\n" +
		"su - zextras -c '/opt/zextras/libexec/zmldapmmrtool -q'",
	Remedy:     checks.RunHere("su - zextras -c 'zmlocalconfig ldap_master_url ldap_url'   # must name every master, the node's own first").Repeatable(),
	Sources:    []platform.Source{platform.HAStatus, platform.CoreUtils.On("replchk.pl, ldapmmrtool.pl")},
	Phases:     installed,
	Components: []platform.Component{platform.Directory},
	Probes:     []checks.AnyProbe{programs},
}

var canary = &checks.Check{
	ID:    "directory.canary",
	Title: "What is written on one master arrives on every server",
	Why:   "It is the only proof that replication works now, and it shows how long a change takes.",
	Manual: "ldapadd -x -ZZ -H ldap://svc1.example.com -D cn=config -W <<EOF\n" +
		"dn: cn=canary,cn=zimbra\n" +
		"objectClass: organizationalRole\n" +
		"cn: canary\n" +
		"EOF\n" +
		"ldapsearch -x -ZZ -H ldap://svc2.example.com -D cn=config -W -s base -b cn=canary,cn=zimbra\n" +
		"ldapdelete -x -ZZ -H ldap://svc1.example.com -D cn=config -W cn=canary,cn=zimbra",
	Remedy:     checks.Run(syncreplLog + "   # on the server where it did not arrive"),
	Sources:    []platform.Source{platform.Policy, platform.DirectoryReplica.On("a test account is replicated")},
	Phases:     installed,
	Components: clients,
	Probes:     []checks.AnyProbe{canaries},
	Needs:      afterReachable,
	Wants:      withCanary,
}

var tolerance = &checks.Check{
	ID:         "directory.tolerance",
	Title:      "The directory can lose one more server",
	Why:        "Clients use the first server that responds, so one must be up; only a master accepts changes.",
	Manual:     "for h in svc1 svc2; do ldapsearch -x -ZZ -LLL -H ldap://$h.example.com -s base -b '' contextCSN; done",
	Remedy:     checks.Run("carbonio-check directory   # on a directory server: it says which server cannot take over, and why"),
	Sources:    []platform.Source{platform.ScenarioHA, platform.Cluster.On("haproxy.cfg: the second master is the backup of the first")},
	Phases:     installed,
	Components: clients,
	Probes:     looks,
	Clusters:   true,
}

// An ask is what a look needs to know: the servers, and how to log in.
type ask struct {
	Servers []server       `json:"servers"`
	Login   platform.Login `json:"login,omitzero"`
	// Installed says that this node is a directory server itself and knows the
	// login of cn=config.
	Installed bool `json:"installed,omitempty"`
}

// A server is one directory server of the platform.
type server struct {
	Name    string     `json:"node"`
	Address netip.Addr `json:"address,omitzero"`
	Replica bool       `json:"replica,omitempty"`
}

// Node makes a server a member of a cluster.
func (s server) Node() string { return s.Name }

// same says whether a host, as an LDAP URL names it, is this server.
func (s server) same(host string) bool {
	if address, err := netip.ParseAddr(host); err == nil {
		return address == s.Address
	}
	return strings.EqualFold(strings.TrimSuffix(host, "."), s.Name)
}

// serversOf are the directory servers of the platform: the masters first.
func serversOf(t platform.Topology) []server {
	var out []server
	for _, n := range t.With(platform.Directory) {
		out = append(out, server{Name: n.Name, Address: n.Address})
	}
	for _, n := range t.With(platform.Replica) {
		if !n.Has(platform.Directory) {
			out = append(out, server{Name: n.Name, Address: n.Address, Replica: true})
		}
	}
	return out
}

// installedHere says whether this node has any of the components, installed.
func installedHere(scope checks.Scope, any ...platform.Component) bool {
	return scope.Self().Phase == checks.Health && scope.Node(scope.Self().Node).Has(any...)
}

func targets(scope checks.Scope, _ checks.Host) ([]checks.Target[ask], error) {
	a := ask{Servers: serversOf(scope.Topology), Login: login.Value(scope), Installed: installedHere(scope, directoryNodes...)}
	if len(a.Servers) == 0 {
		return nil, nil
	}
	return []checks.Target[ask]{{Name: all, Ask: a}}, nil
}

func canaryTargets(scope checks.Scope, host checks.Host) ([]checks.Target[ask], error) {
	if !withCanary.Value(scope) {
		return nil, nil
	}
	return targets(scope, host)
}

func programTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	if !installedHere(scope, platform.Directory) {
		return nil, nil
	}
	self := scope.Node(scope.Self().Node).Name
	return []checks.Target[checks.NoParams]{{Name: self, Node: self}}, nil
}
