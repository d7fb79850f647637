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
// separation.go finds the servers that hold another directory altogether. remote_judge.go adapts the findings to a
// remote run, and typed_servers.go has the rules for a directory that need not be Carbonio's.
package directory

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the LDAP checks, their settings and their judge.
var Module = &checks.Module{
	Name:   "directory",
	Topic:  "LDAP",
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
	Summarize:   summarize,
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
	ldapPort  = ldapclient.Port
	ldapsPort = ldapclient.TLSPort
)

var loginSetting = checks.LoginSetting("logins.directory",
	"The LDAP login for reading cn=config, cn=monitor and the entries, and for writing the --canary test "+
		"entries. It is not needed if you run as root or zextras on an LDAP server, because the cn=config login is "+
		"then read from Carbonio's local configuration.",
	"{user: cn=config, password: {file: /root/ldap.password}}", platform.SourceCoreUtilsRepo.WithDetail("replchk.pl"))

var canarySetting = &checks.Setting[bool]{
	Flag: "canary",
	Doc:  "Write a test entry on each LDAP master, check that it reaches every other server, and then delete it.",
}

var lagWarnSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_lag_warn",
	Default: platform.Duration(30 * time.Second),
	Unit:    "a duration, such as 30s",
	Doc: "Warn if an LDAP server is receiving changes, but the newest one that it is missing was made more than this long " +
		"after the last one that arrived. A server that is missing changes and receives none always fails the check.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(0), platform.Duration(24*time.Hour)),
}

var lagFailSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_lag_fail",
	Default: platform.Duration(5 * time.Minute),
	Unit:    "a duration, such as 5m",
	Doc: "Fail if an LDAP server is receiving changes, but the newest one that it is missing was made more than this long " +
		"after the last one that arrived.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(0), platform.Duration(24*time.Hour)),
}

var futureCSNToleranceSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.directory_ahead",
	Default: platform.Duration(5 * time.Second),
	Unit:    "a duration, such as 5s",
	Doc: "Fail if the latest LDAP change is dated further in the future than this, according to the clock of the " +
		"node that runs the check.",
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
	databaseUsageWarnSetting = newDatabaseUsageSetting("policy.directory_used_warn", 80, "Warn")
	databaseUsageFailSetting = newDatabaseUsageSetting("policy.directory_used_fail", 98, "Fail")
)

// newDatabaseUsageSetting returns a setting for how full an LDAP database may be.
// The argument consequence becomes the start of the setting's description.
func newDatabaseUsageSetting(key string, defaultPercent float64, consequence string) *checks.Setting[float64] {
	return &checks.Setting[float64]{
		Key:     key,
		Default: defaultPercent,
		Unit:    "percent",
		Doc:     consequence + " if an LDAP database uses this percentage of its maximum size (olcDbMaxSize).",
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
const needsRootReason = "the LDAP login is read from Carbonio's local configuration"

// serversProbe reads all LDAP servers in one probe, because they can only be compared at the same moment.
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
var replicationToolsProbe = &checks.Probe[toolsParams, replicationToolsData]{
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

// clientToolsNote precedes the LDAP commands of a check that also runs on other nodes than LDAP servers.
// Since its version 4.5.12, carbonio-core no longer depends on the package that has those commands.
const clientToolsNote = "# Run the ldap commands on an LDAP server. Other nodes may lack them.\n"

// nodeSetup names the checks of a node's own files and programs, which a remote run leaves out.
const nodeSetup = "local LDAP setup"

var serversProbeList = []checks.AnyProbe{serversProbe}

var localServerProbe = localserver.NewProbe(programs.LDAP, programs.LDAP.Components...)

var reachableCheck = &checks.Check{
	ID:       checks.DirectoryReachableID,
	Title:    "Every LDAP server responds on port 389, with working TLS where that is required",
	Headline: checks.Headline{Problem: "secure LDAP connections may fail", Repair: "secure LDAP connections work again"},
	Why: "Without LDAP, users cannot log in and mail cannot be routed. service-discover also queries LDAP when it " +
		"starts, and restarts every 15 seconds until LDAP responds. By default Carbonio uses no TLS towards LDAP, so " +
		"a fault of the certificate fails only if localconfig.xml or a replication agreement requires TLS. " + responsetime.Rule,
	Manual: clientToolsNote +
		"ldapsearch -x -ZZ -H ldap://svc1.example.com:389 -s base -b '' contextCSN\n" +
		"openssl s_client -starttls ldap -connect svc1.example.com:389 </dev/null | openssl x509 -noout -dates\n" +
		"openssl s_client -connect svc1.example.com:636 </dev/null",
	Remedy: checks.Fixf("Check whether slapd is running on that server, and read its log.").Inspect("pgrep -a slapd\n%s", showLogCommand),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("network"),
		platform.SourceCoreUtilsRepo.WithDetail("ldap.sh: 389 and ldapi, and 636 only where ldap_url says so"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{serversProbe, localServerProbe},
	Limits: []string{
		"The check needs port 389, so it fails for a server that listens only for ldaps://.",
		limits.SlowMembers,
		"TLS counts as required if localconfig.xml sets ldap_starttls_supported or ldap_common_require_tls or has an " +
			"ldaps:// URL, or if a replication agreement uses TLS. Then a refused StartTLS, a wrong name and an expired " +
			"certificate fail, and an unknown CA warns. Otherwise only an expired certificate warns.",
		"If localconfig.xml cannot be read, as without root, the result for a refused StartTLS or a wrong name is " +
			"unknown.",
		"In a remote run, certificates and response times fail nothing. --servers can change the port, but " +
			"does not support LDAPS. It recognizes LDAPS on the named port, and on 636 if 389 refuses connections.",
		"In a remote run, a server that cannot be reached is unknown if cn=monitor on another shows a replication " +
			"connection to the same name or address, because such a connection can outlast a power cut. It counts as up only " +
			"if it was not named with --servers, and the other server hears from it during the check.",
	},
}

var passwordsCheck = &checks.Check{
	ID:       checks.DirectoryPasswordsID,
	Title:    "LDAP accepts the passwords that are stored on each node",
	Headline: checks.Headline{Problem: "LDAP rejects a service password", Repair: "LDAP accepts the password again"},
	Why: "With an outdated LDAP password, a node's services fail the next time they connect to LDAP. Each node " +
		"stores a copy of the passwords, which becomes outdated if the node is restored from an old backup or " +
		"missed during a password change. Where user management has an LDAP account, its password in Consul is tried too.",
	Manual: "su - zextras -c 'zmlocalconfig -s zimbra_ldap_password ldap_postfix_password ldap_amavis_password ldap_nginx_password ldap_replication_password'\n" +
		clientToolsNote +
		"ldapwhoami -x -ZZ -H ldap://svc1.example.com -D uid=zimbra,cn=admins,cn=zimbra -W",
	Remedy: checks.Fixf("Look up the correct passwords on " + lookUpOnMaster + ", store them on this node with zmlocalconfig, and restart Carbonio."),
	Sources: []platform.Source{
		platform.SourceManualTroubleshooting.WithDetail("directory server, update credentials"),
		platform.SourceBootstrapScript.WithDetail("checkLdapBind"),
	},
	Phases:    healthPhaseOnly,
	Probes:    []checks.AnyProbe{passwordsProbe},
	NeedsNode: nodeSetup,
	Limits: []string{
		"No check sends a password to an LDAP server on another node whose certificate neither includes its name nor " +
			"is the one deployed on this node.",
		"If the password in Consul cannot be read, only those in the local configuration are tested, and the message " +
			"says so.",
	},
}

var serverIDCheck = &checks.Check{
	ID:       "directory.serverid",
	Title:    "Every LDAP master has a unique server ID",
	Headline: checks.Headline{Problem: "LDAP servers share one ID", Repair: "LDAP server IDs are unique now"},
	Why: "If two masters share a server ID, changes are lost permanently although everything looks healthy. The ID " +
		"identifies the master that made a change, and a master never fetches changes that carry its own ID.",
	Manual: "ldapsearch -x -ZZ -H ldap://svc1.example.com -D cn=config -W -s base -b cn=config olcServerID   # on each master",
	Remedy: checks.Fixf("Export every master with zmslapcat. Then follow %s, and give each master a unique olcServerID during that procedure.",
		repairProcedure),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("install_multimaster: IDs 1 and 2"),
		cite.Page(platform.SourceOpenLDAPDocs, "replication.html", "multi-provider"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
}

var syncAgreementsCheck = &checks.Check{
	ID:       checkid.DirectoryAgreements,
	Title:    "Each LDAP master replicates from all other masters, and each replica replicates from a master",
	Headline: checks.Headline{Problem: "LDAP does not copy from a master", Repair: "LDAP copies from all masters again"},
	Why: "If a replication agreement is missing, changes from the other server never arrive, and no error is " +
		"logged. Each agreement works in one direction only.",
	Manual: "su - zextras -c '/opt/zextras/libexec/zmldapmmrtool -q'   # on each master",
	Remedy: checks.Fixf("On that server, add the missing replication agreement with zmldapenable-mmr, using a replica ID " +
		"(rid) that is not in use yet."),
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
	ID:       "directory.writable",
	Title:    "No LDAP master is set to read-only",
	Headline: checks.Headline{Problem: "LDAP is read-only", Repair: "LDAP accepts changes again"},
	Why: "Every change that reaches this master fails, such as a new password or account. " +
		"It still responds and replicates, so neither Carbonio nor a load balancer switches to another master.",
	Manual: "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=config '(|(olcReadOnly=TRUE)(olcRestrict=*))' olcReadOnly olcRestrict   # on each master",
	Remedy: checks.Fixf("In that server's cn=config, set olcReadOnly to FALSE and delete olcRestrict."),
	Sources: []platform.Source{
		cite.ManPage("slapd-config", 5).WithDetail("slapd-config(5), olcReadOnly and olcRestrict"),
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg: the second master is the backup of the first"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
	Since:      "0.2",
}

var databaseSpaceCheck = &checks.Check{
	ID:       "directory.space",
	Title:    "No LDAP database is full",
	Headline: checks.Headline{Problem: "an LDAP database is almost full", Repair: "LDAP has free space again"},
	Why: "A server with a full LDAP database cannot store changes or pass them on, so password and account changes " +
		"fail or are lost. If the main database is full, the server accepts no changes from clients or other " +
		"servers. If the access log is full, the server accepts changes, but they never reach the other servers.",
	Manual: "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(olmMDBPagesMax=*)' namingContexts olmMDBPagesMax olmMDBPagesUsed olmMDBPagesFree",
	Remedy: checks.Fixf("In that server's cn=config, increase the database's olcDbMaxSize."),
	Sources: []platform.Source{
		cite.Settings(databaseUsageWarnSetting, databaseUsageFailSetting),
		cite.ManPage("slapd-mdb", 5).WithDetail("slapd-mdb(5), maxsize"),
		cite.Page(cite.OpenLDAPCode, "servers/slapd/back-mdb/monitor.c", "olmMDBPages"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
}

var futureCSNCheck = &checks.Check{
	ID:       "directory.clock",
	Title:    "No LDAP change is dated in the future",
	Headline: checks.Headline{Problem: "an LDAP change has a future date", Repair: "LDAP's change dates are valid again"},
	Why: "After a master has dated a change in the future, the other servers ignore its later changes. LDAP orders " +
		"changes by the clock of the master that made them, so the later changes look older once the clock is " +
		"corrected.",
	Manual: clientToolsNote +
		"date -u; ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -s base -b '' contextCSN",
	Remedy: checks.Fixf("First correct the clock on every master.").
		Inspect("timedatectl").
		Then(checks.Fixf(
			"Then run the checks as root on an LDAP server, to get the commands that give the master a new server ID.").
			Inspect("carbonio-check directory")),
	Sources: []platform.Source{
		cite.Settings(futureCSNToleranceSetting),
		platform.SourceRFC4533,
		cite.Page(platform.SourceOpenLDAPDocs, "replication.html", "the clocks of all masters must agree"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     serversProbeList,
	Limits: []string{
		"A remote run only warns, because the clock of the checking machine may be the wrong one. A master's clock shows " +
			"only in its changes, and only if it is ahead.",
	},
}

var lagMetric = &checks.Metric{
	Name: "directory_lag_seconds",
	Doc: "The longest time between the last change that the LDAP server has from a master and that master's newest change. " +
		"It does not grow while nothing is written, so it is not the time for which changes have been missing.",
	Noise: 10,
}

var csnCheck = &checks.Check{
	ID:       "directory.csn",
	Title:    "Every LDAP server has received the latest change from every master",
	Headline: checks.Headline{Problem: "LDAP replication is behind", Repair: "LDAP replication has caught up"},
	Why: "An LDAP server that is behind, or holds other data, misroutes mail and rejects valid passwords. A delay of a " +
		"second or two is normal, so a server that is behind is queried again before it is reported. This check " +
		"compares only the latest changes (contextCSN); directory.contents compares the entries. It also fails for a " +
		"server that holds a separate directory, such as one that was installed anew. The sign of that is another " +
		"entryUUID on cn=zimbra, or a master that has none of the other masters' changes.",
	Manual: clientToolsNote +
		"for h in svc1 svc2; do ldapsearch -x -ZZ -LLL -H ldap://$h.example.com -s base -b '' contextCSN; done\n" +
		"su - zextras -c /opt/zextras/libexec/zmreplchk",
	Remedy: checks.Fixf("Read the replication log on the server that is behind.").Inspect("%s", showSyncreplLogCommand),
	Sources: []platform.Source{
		platform.SourceManualHAStatus.WithDetail("zmreplchk"),
		platform.SourceCoreUtilsRepo.WithDetail("replchk.pl"),
		platform.SourceRFC4533,
		cite.Settings(lagWarnSetting, lagFailSetting),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     serversProbeList,
	Needs:      dependsOnReachable,
	Metrics:    []*checks.Metric{lagMetric},
	Limits: []string{
		limits.Sentence("Without a login, masters that each have only their own changes, made within %s of each other, "+
			"look like a new pair. That is only a warning.", maxSetupDuration),
		"The fix refills a rebuilt server only if the run logged in as cn=config, that server has no accounts but the " +
			"installer's, and another master has some. Otherwise it exports both, and you decide.",
		"A server that only polls for changes (refreshOnly) fails while a change waits for the next poll.",
		"Without a login, stopped replication shows only once a change is missing.",
		"After a crash, a master's contextCSN can lack its own last changes. The check then passes if directory.contents " +
			"finds the same entries on all masters, fails if an entry differs, and is otherwise unknown.",
		"Without a login, server IDs cannot be read, so the masters are assumed to have the IDs 1, 2 and so on in the order " +
			"of their names. If they have others, such a crash fails the check, and stopped replication may be unknown instead.",
		"A consumer without the overlay syncprov is unknown, unless the login may read the root entry of its database.",
		"The attribute contextCSN dates only the newest missing change and the last one that arrived, so changes may have been missing for " +
			"longer than is shown. The dates are by the clock of the master that made the change, and an age is wrong by as " +
			"much as that clock differs from the checking machine's.",
		"With --servers, only one suffix is compared: the empty one, or else the first in alphabetical order that has a contextCSN.",
		"One slapd that --servers names by two addresses or ports counts once if cn=monitor shows its connections, which " +
			"usually needs a login, or if they are localhost and another address of this machine with one port. Otherwise it is " +
			"compared with itself.",
	},
}

var entryCountMetric = &checks.Metric{
	Name:           "directory_entries",
	Doc:            "The highest number of entries on any LDAP server.",
	IsHigherBetter: true,
}

var entryCountCheck = &checks.Check{
	ID:       "directory.entries",
	Title:    "All LDAP servers have the same number of entries",
	Headline: checks.Headline{Problem: "an LDAP server lacks entries", Repair: "LDAP servers have all entries again"},
	Why: "Accounts and settings that are missing on one LDAP server do not work for the clients of that server. " +
		"Entries can be missing although the servers agree on the latest change, for example after a duplicate " +
		"server ID or an interrupted initial copy. Replication does not repair this.",
	Manual: "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(namingContexts=)' olmMDBEntries   # on each server",
	Remedy: checks.Fixf("Export every LDAP server with zmslapcat. Then follow %s.", repairProcedure),
	Sources: []platform.Source{
		platform.SourcePolicy,
		cite.Page(cite.OpenLDAPCode, "servers/slapd/back-mdb/monitor.c", "olmMDBEntries"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serversProbeList,
	Metrics:    []*checks.Metric{entryCountMetric},
}

var contentsCheck = &checks.Check{
	ID:       "directory.contents",
	Title:    "All LDAP masters have the same version of every entry",
	Headline: checks.Headline{Problem: "LDAP masters' data may differ", Repair: "LDAP masters' data match again"},
	Why: "If the masters differ, a password or an account setting depends on which master handles the request. " +
		"Replication does not repair such differences, which can appear after a master is restored from a snapshot. " +
		"The check compares entryUUID and entryCSN, and ignores entries that were changed in the last ten minutes " +
		"(policy.directory_entry_age).",
	Manual: "ldapsearch -x -ZZ -LLL -o ldif-wrap=no -H ldap://svc1.example.com -D cn=config -W -b '' entryUUID entryCSN | " +
		"paste - - - - | sort   # on each master, then compare",
	Remedy: checks.Fixf("Export every LDAP server with zmslapcat. Then follow %s.", repairProcedure),
	Sources: []platform.Source{
		cite.Settings(minEntryAgeSetting),
		platform.SourceRFC4533,
	},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDirectory},
	Probes:     []checks.AnyProbe{contentsProbe},
	Limits: []string{
		"Only masters are compared, not replicas.",
		"Values are not compared. If two masters change one entry at the same moment, they can keep different values " +
			"with the same entryCSN.",
		limits.Sentence("The check is skipped if a master has more than %s entries, needs most of the check's %s to list "+
			"them, or limits the search results of the login account. Then only directory.csn shows whether the servers "+
			"have the same latest changes.", maxScannedEntries, contentsProbe.Timeout),
		"It is also skipped if a busy node does not finish the login in time, while directory.reachable gets a response.",
		"The fix that lists the differences between servers needs a valid certificate on each.",
	},
}

var replicationLinksCheck = &checks.Check{
	ID:       "directory.monitor",
	Title:    "Every LDAP replication connection is up",
	Headline: checks.Headline{Problem: "LDAP is not replicating yet", Repair: "LDAP is replicating now"},
	Why: "While a replication connection is down, new passwords and accounts do not reach that server. As long as " +
		"nothing changes, a broken connection looks the same as an idle one.",
	Manual:     "ldapsearch -x -ZZ -LLL -H ldap://svc1.example.com -D cn=config -W -b cn=Databases,cn=Monitor '(objectClass=olmSyncReplInstance)'",
	Remedy:     checks.Fixf("Read the replication log on the server whose connection is down.").Inspect("%s", showSyncreplLogCommand),
	Sources:    []platform.Source{cite.Page(cite.OpenLDAPCode, "servers/slapd/syncrepl.c", "olmSyncReplInstance")},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     []checks.AnyProbe{serversProbe, localServerProbe},
	Needs:      dependsOnReachable,
}

var replicationToolsCheck = &checks.Check{
	ID:       "directory.tools",
	Title:    "Carbonio's replication tools report that LDAP is in sync",
	Headline: checks.Headline{Problem: "LDAP's replication test fails", Repair: "LDAP's replication test passes again"},
	Why: "If these tools report a problem, LDAP is out of sync or Carbonio is configured with the wrong LDAP " +
		"servers. zmreplchk and zmldapmmrtool read the same local configuration as Carbonio. Their exit status is 0 " +
		"even if the servers are out of sync, so their output is checked instead.",
	Manual: "su - zextras -c /opt/zextras/libexec/zmreplchk\n" +
		"su - zextras -c '/opt/zextras/libexec/zmldapmmrtool -q'",
	Remedy: checks.Fixf("Check that the local configuration lists every master, with this node first.").
		InspectHere("%s", fix.AsZextras("zmlocalconfig ldap_master_url ldap_url")),
	Sources: []platform.Source{
		platform.SourceManualHAStatus,
		platform.SourceCoreUtilsRepo.WithDetail("replchk.pl, ldapmmrtool.pl"),
	},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDirectory},
	Probes:     []checks.AnyProbe{replicationToolsProbe},
	NeedsNode:  nodeSetup,
}

var canaryCheck = &checks.Check{
	ID:       "directory.canary",
	Title:    "A test entry that is written on one LDAP master reaches every server",
	Headline: checks.Headline{Problem: "the LDAP write test failed", Repair: "the LDAP write test passes again"},
	Why: "If the test entry does not arrive, new passwords and accounts do not reach that server either. Only " +
		"this test proves that replication works right now, and it also measures how long a change takes.",
	Manual: clientToolsNote +
		"ldapadd -x -ZZ -H ldap://svc1.example.com -D cn=config -W <<EOF\n" +
		"dn: cn=canary,cn=zimbra\n" +
		"objectClass: organizationalRole\n" +
		"cn: canary\n" +
		"EOF\n" +
		"ldapsearch -x -ZZ -H ldap://svc2.example.com -D cn=config -W -s base -b cn=canary,cn=zimbra\n" +
		"ldapdelete -x -ZZ -H ldap://svc1.example.com -D cn=config -W cn=canary,cn=zimbra",
	Remedy: checks.Fixf("Read the replication log on the server where the entry did not arrive.").Inspect("%s", showSyncreplLogCommand),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceManualDirectoryReplica.WithDetail("a test account is replicated"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{canaryProbe},
	Needs:      dependsOnReachable,
	Wants:      canarySetting,
	Limits: []string{
		"The test entry may remain on a server that was not replicating. directory.entries lists it, and does not " +
			"count it.",
	},
}

var failureToleranceCheck = &checks.Check{
	ID:       "directory.tolerance",
	Title:    "LDAP keeps working if one more server fails",
	Headline: checks.Headline{Problem: "LDAP has no server to spare", Repair: "LDAP is redundant again"},
	Why: "If the last LDAP server fails, Carbonio stops, and if the last master fails, accounts and passwords " +
		"cannot be changed. Clients use the first server that responds, but only a master accepts changes.",
	Manual: clientToolsNote +
		"for h in svc1 svc2; do ldapsearch -x -ZZ -LLL -H ldap://$h.example.com -s base -b '' contextCSN; done",
	Remedy: checks.Fixf("Run the checks as root on an LDAP server, to find out which server cannot take over and why.").
		Inspect("carbonio-check directory"),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA,
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg: the second master is the backup of the first"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{serversProbe, forwarding.Probe},
	Clusters:   true,
	Limits: []string{
		limits.OwnConnections,
		limits.Spares,
		"The check states that LDAP can lose a server only if there are several masters, and each server has an open " +
			"replication connection in cn=monitor or has received a test entry of --canary. Both usually need a login. " +
			"Otherwise it passes without that promise.",
		"A replication connection that a firewall has cut looks open until a change is missing.",
	},
}
