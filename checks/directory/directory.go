// Package directory checks the platform's LDAP servers: whether they respond, replicate from each other, and hold the
// same data.
//
// The main probe (observe.go) reads all servers at the same time, and reads them again while they differ. Its result
// becomes one directoryState for each node that ran the probe (state.go), on which most checks are judged. Other
// probes compare the masters' entries (observe_contents.go), try the node's LDAP passwords, run Carbonio's own
// replication tools, and write a test entry (the canary). Start reading at judgeDirectory in judge.go.
//
// A master accepts writes, and a replica only copies them. A server fetches changes from a provider according to a
// replication agreement, over a connection called a link. Every change has a change sequence number (CSN), and a
// server's contextCSN attribute holds the last CSN that it has from each master. csn.go compares these.
package directory

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/platform"
)

// Module holds the LDAP checks, their settings and their judge.
var Module = &checks.Module{
	Name:   "directory",
	Checks: allChecks,
	Settings: []checks.AnySetting{
		loginSetting,
		canarySetting,
		lagWarnSetting,
		lagFailSetting,
		futureCSNToleranceSetting,
		minEntryAgeSetting,
		databaseUsageWarnSetting,
		databaseUsageFailSetting,
	},
	Judge:       judgeDirectory,
	RemedyScope: checks.RemedyInCluster,
}

var allChecks = []*checks.Check{
	reachableCheck, passwordsCheck, serverIDCheck, syncAgreementsCheck, writableCheck,
	databaseSpaceCheck, csnCheck, futureCSNCheck, entryCountCheck, contentsCheck, replicationLinksCheck,
	replicationToolsCheck, canaryCheck, failureToleranceCheck,
}

// directoryTarget is the name that a finding shows in place of a node name if it is about all LDAP servers together.
const directoryTarget = "directory"

const (
	ldapPort  = 389
	ldapsPort = 636
)

var loginSetting = checks.LoginSetting("logins.directory",
	"The login for cn=config and cn=monitor of the directory servers, and for the entries that --canary writes. Not needed when run as root or zextras on a directory server: the login for cn=config is then read from Carbonio's local configuration.",
	"{user: cn=config, password: {file: /root/ldap.password}}", platform.SourceCoreUtilsRepo.WithDetail("replchk.pl"))

var canarySetting = &checks.Setting[bool]{
	Flag: "canary",
	Doc: "Write a small entry on each directory master, check that it arrives on every other server, and delete " +
		"it again.",
}

var lagWarnSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_lag_warn",
	Default: platform.Duration(30 * time.Second),
	Unit:    "a duration, such as 30s",
	Doc: "How far a directory server that is receiving changes may be behind another one before there is a " +
		"warning. One that receives none while others have more fails at once.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(0), platform.Duration(24*time.Hour)),
}

var lagFailSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_lag_fail",
	Default: platform.Duration(5 * time.Minute),
	Unit:    "a duration, such as 5m",
	Doc:     "How far a directory server that is receiving changes may be behind another one before the check fails.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(0), platform.Duration(24*time.Hour)),
}

var futureCSNToleranceSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_ahead",
	Default: platform.Duration(5 * time.Second),
	Unit:    "a duration, such as 5s",
	Doc: "How far in the future the last change of the directory may be dated, by the clock of the node that " +
		"looks.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Second), platform.Duration(24*time.Hour)),
}

var minEntryAgeSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_entry_age",
	Default: platform.Duration(10 * time.Minute),
	Unit:    "a duration, such as 10m",
	Doc:     "LDAP entries that were changed more recently than this are not compared between the masters.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(0), platform.Duration(24*time.Hour)),
}

var (
	databaseUsageWarnSetting = newDatabaseUsageSetting("policy.directory_used_warn", 80, "there is a warning")
	databaseUsageFailSetting = newDatabaseUsageSetting("policy.directory_used_fail", 98, "the check fails")
)

// newDatabaseUsageSetting returns a setting for how full an LDAP database may be.
// The argument consequence becomes the end of the setting's description.
func newDatabaseUsageSetting(key string, defaultPercent float64, consequence string) *checks.Setting[float64] {
	return &checks.Setting[float64]{
		Key:     key,
		Default: defaultPercent,
		Unit:    "per cent",
		Doc:     "How much of its maximum size (olcDbMaxSize) a database of a directory server may use before " + consequence + ".",
		Sources: []platform.Source{platform.SourcePolicy},
		Within:  checks.Between(0.0, 100),
	}
}

var (
	healthPhaseOnly = []checks.Phase{checks.Health}

	// serverComponents lists the components that make a node an LDAP server. Some checks run only on such nodes,
	// because no other node knows the login for cn=config and cn=monitor.
	serverComponents = []platform.Component{platform.ComponentDirectory, platform.ComponentDirectoryReplica}
	// clientComponents lists the LDAP servers and the mailstores.
	// Their nodes run the checks that also work with anonymous LDAP access.
	clientComponents = append(slices.Clone(serverComponents), platform.ComponentMailstore)

	dependsOnReachable = []*checks.Check{reachableCheck}
)

// needsRootReason is the message that explains why a probe must run as root.
// Root is not needed if the setting logins.directory provides the LDAP login.
const needsRootReason = "the login of the directory is read from Carbonio's local configuration"

// serversProbe reads all LDAP servers in one probe, because they can only be compared at the same moment.
// Its timeout leaves room for zmlocalconfig, which starts a JVM.
var serversProbe = &checks.Probe[serversParams, directorySnapshot]{
	Kind:    "servers",
	Root:    needsRootReason,
	Timeout: 12 * time.Second,
	Targets: serversTargets,
	Observe: observeServers,
}

// contentsProbe compares the masters' entries. A timeout only cuts the comparison short, so its data is always certain.
var contentsProbe = &checks.Probe[contentsParams, contentsComparison]{
	Kind:    "contents",
	Root:    needsRootReason,
	Timeout: 30 * time.Second,
	Targets: contentsTargets,
	Observe: observeContents,
	Certain: checks.AlwaysConclusive[contentsComparison],
}

// replicationToolsProbe runs Carbonio's replication tools.
// Its timeout allows three runs of zmreplchk and one of zmldapmmrtool.
var replicationToolsProbe = &checks.Probe[checks.NoParams, replicationToolsData]{
	Kind:    "tools",
	Root:    checks.RootForCarbonioCommands,
	Timeout: 40 * time.Second,
	Targets: replicationToolsTargets,
	Observe: observeReplicationTools,
}

var canaryProbe = &checks.Probe[serversParams, []canaryWrite]{
	Kind:    "canary",
	Root:    needsRootReason,
	Timeout: 20 * time.Second,
	Grace:   canaryCleanupGrace,
	Targets: canaryTargets,
	Observe: observeCanary,
}

var passwordsProbe = &checks.Probe[passwordParams, passwordData]{
	Kind:    "passwords",
	Root:    needsRootReason,
	Timeout: 12 * time.Second,
	Targets: passwordTargets,
	Observe: observePasswords,
}

var serversProbeList = []checks.AnyProbe{serversProbe}

var reachableCheck = &checks.Check{
	ID:    checks.DirectoryReachableID,
	Title: "Every directory server responds on port 389 and offers StartTLS",
	Why: "Every Carbonio service looks up users and mail routes in the directory, and service-discover asks it " +
		"whenever it starts: without a response it exits and is started again, every 15 seconds, until there is " +
		"one. Replication between the servers requires StartTLS.",
	Manual: "ldapsearch -x -ZZ -H ldap://svc1.example.com:389 -s base -b '' contextCSN\n" +
		"openssl s_client -starttls ldap -connect svc1.example.com:389 </dev/null | openssl x509 -noout -dates\n" +
		"openssl s_client -connect svc1.example.com:636 </dev/null",
	Remedy: checks.Fixf("Check on that server whether slapd runs, and read its log.").Run("pgrep -a slapd\n%s", showLogCommand),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("network"),
		platform.SourceCoreUtilsRepo.WithDetail("ldap.sh: 389 and ldapi, and 636 only where ldap_url says so"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     serversProbeList,
}

var passwordsCheck = &checks.Check{
	ID:    checks.DirectoryPasswordsID,
	Title: "The directory accepts the passwords that each node has for it",
	Why: "Every node keeps its own copy of them. One that was restored from an older backup, or forgotten when " +
		"they were changed, works until its services connect again, and then fails alone.",
	Manual: "su - zextras -c 'zmlocalconfig -s zimbra_ldap_password ldap_postfix_password ldap_amavis_password ldap_nginx_password ldap_replication_password'\n" +
		"ldapwhoami -x -ZZ -H ldap://svc1.example.com -D uid=zimbra,cn=admins,cn=zimbra -W",
	Remedy: setPasswordsRemedy("zimbra_ldap_password"),
	Sources: []platform.Source{
		platform.SourceManualTroubleshooting.WithDetail("directory server, update credentials"),
		platform.SourceBootstrapScript.WithDetail("checkLdapBind"),
	},
	Phases: healthPhaseOnly,
	Probes: []checks.AnyProbe{passwordsProbe},
}

var serverIDCheck = &checks.Check{
	ID:    "directory.serverid",
	Title: "Every master has its own server ID",
	Why: "The ID says which master made a change. A master assumes that it made every change with its own ID, " +
		"and never fetches those: when two masters share an ID, entries are lost permanently while everything " +
		"else looks healthy.",
	Manual: "ldapsearch -x -ZZ -H ldap://svc1.example.com -D cn=config -W -s base -b cn=config olcServerID   # on each master",
	Remedy: checks.Fixf("Export every master with zmslapcat. Then give each its own olcServerID in cn=config, and restart the one that changed."),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("install_multimaster: IDs 1 and 2"),
		platform.SourceOpenLDAPDocs.WithDetail("multi-provider"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
}

var syncAgreementsCheck = &checks.Check{
	ID:    "directory.agreements",
	Title: "Each master replicates from every other master, each replica from a master",
	Why: "An agreement works in one direction. If one is missing, changes made on the other side never arrive " +
		"here, and nothing reports an error.",
	Manual: "su - zextras -c '/opt/zextras/libexec/zmldapmmrtool -q'   # on each master",
	Remedy: checks.Fixf("On that server, add the missing agreement with zmldapenable-mmr, under a rid that zmldapmmrtool -q does not list."),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("install_multimaster"),
		platform.SourceCoreUtilsRepo.WithDetail("ldapenable-mmr.pl"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
}

var writableCheck = &checks.Check{
	ID:    "directory.writable",
	Title: "No master is set to read-only",
	Why: "A read-only master responds and replicates, so nothing looks wrong until the other master is lost: " +
		"then nobody can change a password, and no account can be created or moved.",
	Manual: "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=config '(|(olcReadOnly=TRUE)(olcRestrict=*))' olcReadOnly olcRestrict   # on each master",
	Remedy: checks.Fixf("In cn=config of that server, set olcReadOnly to FALSE and delete olcRestrict."),
	Sources: []platform.Source{
		platform.SourceOpenLDAPDocs.WithDetail("slapd-config: olcReadOnly, olcRestrict"),
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg: the second master is the backup of the first"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
	Since:      "0.2",
}

var databaseSpaceCheck = &checks.Check{
	ID:    "directory.space",
	Title: "No database of a directory server is full",
	Why: "A server whose entries fill their database accepts no changes and gets none from others. One whose " +
		"log of changes is full accepts them, and no other server ever gets them.",
	Manual: "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(olmMDBPagesMax=*)' namingContexts olmMDBPagesMax olmMDBPagesUsed olmMDBPagesFree",
	Remedy: checks.Fixf("In cn=config of that server, raise olcDbMaxSize of the database."),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceOpenLDAPDocs.WithDetail("slapd-mdb: maxsize; slapd-monitor: olmMDBPages"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
}

var futureCSNCheck = &checks.Check{
	ID:    "directory.clock",
	Title: "No change is dated in the future",
	Why: "Servers order changes by the time of the master that made them. After a change that a wrong clock " +
		"dated in the future, the next ones of that master have earlier numbers, and the other servers ignore " +
		"them.",
	Manual: "date -u; ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -s base -b '' contextCSN",
	Remedy: checks.Fixf("Correct the clock of every master first.").
		Run("timedatectl").
		Then(checks.Fixf("Then check as root on a directory server, to get the commands that give the master a new server ID.").
			Run("carbonio-check directory")),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceRFC4533,
		platform.SourceOpenLDAPDocs.WithDetail("replication: the clocks of all masters must agree"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     serversProbeList,
}

var lagMetric = &checks.Metric{
	Name: "directory_lag_seconds",
	Doc:  "How much older the last change of the server is than the last that any server has.",
}

var csnCheck = &checks.Check{
	ID:    "directory.csn",
	Title: "Every server has every change that any other server has",
	Why: "A server that is behind routes mail to the old mailstore and rejects new passwords. A second or two " +
		"is normal, so a server that lags is read again before it counts.",
	Manual: "for h in svc1 svc2; do ldapsearch -x -ZZ -LLL -H ldap://$h.example.com -s base -b '' contextCSN; done\n" +
		"su - zextras -c /opt/zextras/libexec/zmreplchk",
	Remedy: checks.Fixf("Read the replication log on the server that is behind.").Run("%s", showSyncreplLogCommand),
	Sources: []platform.Source{
		platform.SourceManualHAStatus.WithDetail("zmreplchk"),
		platform.SourceCoreUtilsRepo.WithDetail("replchk.pl"),
		platform.SourceRFC4533,
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
	Metrics:    []*checks.Metric{lagMetric},
}

var entryCountMetric = &checks.Metric{
	Name: "directory_entries",
	Doc:  "The entries of the directory, on the server that holds most.",
}

var entryCountCheck = &checks.Check{
	ID:    "directory.entries",
	Title: "All servers hold the same number of entries",
	Why: "Servers can agree on the last change and still hold different data: after a duplicate server ID, or " +
		"an initial copy that was interrupted. This does not repair itself.",
	Manual: "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(namingContexts=)' olmMDBEntries   # on each server",
	Remedy: checks.Fixf("Check as root on a directory server, to get the commands that restore the missing entries.").
		Run("carbonio-check directory"),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceOpenLDAPDocs.WithDetail("slapd-mdb: olmMDBEntries"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Metrics:    []*checks.Metric{entryCountMetric},
}

var contentsCheck = &checks.Check{
	ID:    "directory.contents",
	Title: "All LDAP masters have the same version of every entry",
	Why: "If the masters differ, a password or an account setting depends on which master handles the request. " +
		"Replication does not repair such differences, which can appear after a master is restored from a snapshot. " +
		"The check compares entryUUID and entryCSN, and ignores entries that were changed in the last ten minutes " +
		"(policy.directory_entry_age). It is skipped if reading takes over 20 seconds, or with over 500,000 entries.",
	Manual: "ldapsearch -x -ZZ -LLL -o ldif-wrap=no -H ldap://svc1.example.com -D cn=config -W -b '' entryUUID entryCSN | " +
		"paste - - - - | sort   # on each master, then compare",
	Remedy: checks.Fixf("Export the entries of every master, merge the exports, and reload the masters."),
	Sources: []platform.Source{
		platform.SourcePolicy.WithDetail(minEntryAgeSetting.Key),
		platform.SourceRFC4533,
	},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDirectory},
	Probes:     []checks.AnyProbe{contentsProbe},
}

var replicationLinksCheck = &checks.Check{
	ID:    "directory.monitor",
	Title: "Every replication link is up",
	Why: "While nothing is written, a link that is down looks like one that is idle: the next change does not " +
		"arrive.",
	Manual:     "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(objectClass=olmSyncReplInstance)'",
	Remedy:     checks.Fixf("Read the replication log on the server whose link is down.").Run("%s", showSyncreplLogCommand),
	Sources:    []platform.Source{platform.SourceOpenLDAPDocs.WithDetail("slapd-monitor: olmSyncReplInstance")},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
}

var replicationToolsCheck = &checks.Check{
	ID:    "directory.tools",
	Title: "Carbonio's own tools report the directory in sync",
	Why: "They read the local configuration that Carbonio itself uses, so they show when it names the wrong " +
		"servers. Their exit status means nothing: it is 0 even when servers are out of sync.",
	Manual: "su - zextras -c /opt/zextras/libexec/zmreplchk\n" +
		"su - zextras -c '/opt/zextras/libexec/zmldapmmrtool -q'",
	Remedy: checks.Fixf("Check that the local configuration names every master, and the node's own first.").
		RunHere("%s", fix.AsZextras("zmlocalconfig ldap_master_url ldap_url")).
		Repeatable(),
	Sources: []platform.Source{
		platform.SourceManualHAStatus,
		platform.SourceCoreUtilsRepo.WithDetail("replchk.pl, ldapmmrtool.pl"),
	},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDirectory},
	Probes:     []checks.AnyProbe{replicationToolsProbe},
}

var canaryCheck = &checks.Check{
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
	Remedy: checks.Fixf("Read the replication log on the server where the entry did not arrive.").Run("%s", showSyncreplLogCommand),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceManualDirectoryReplica.WithDetail("a test account is replicated"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{canaryProbe},
	Needs:      dependsOnReachable,
	Wants:      canarySetting,
}

var failureToleranceCheck = &checks.Check{
	ID:     "directory.tolerance",
	Title:  "The directory can lose one more server",
	Why:    "Clients use the first server that responds, so one must be up; only a master accepts changes.",
	Manual: "for h in svc1 svc2; do ldapsearch -x -ZZ -LLL -H ldap://$h.example.com -s base -b '' contextCSN; done",
	Remedy: checks.Fixf("Check as root on a directory server, to find out which server cannot take over and why.").
		Run("carbonio-check directory"),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA,
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg: the second master is the backup of the first"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     serversProbeList,
	Clusters:   true,
}
