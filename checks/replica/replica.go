// Package replica checks that a second mailstore holds each mailbox and can take over:
// Active Replica, which is called User Mail Replica since Carbonio 25.9. That the mail itself is
// on shared storage is s3.volumes.
package replica

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:        "replica",
	Checks:      catalogue,
	Settings:    []checks.AnySetting{of, lagMost, licenceDays},
	Judge:       judge,
	Conclude:    conclude,
	RemedyScope: checks.RemedyInCluster,
}

var catalogue = []*checks.Check{licensed, brokers, service, accounts, orphans, promotable, notifications, habeat, activate}

var of = &checks.Setting[string]{
	Flag: "of",
	Doc: "The `MAILSTORE` whose accounts replica looks at: the one that would be promoted, even if it is down. " +
		"Without it, each mailstore looks at its own.",
}

var lagMost = &checks.Setting[int]{
	Key:     "policy.replica_lag",
	Default: 100,
	Unit:    "changes",
	Doc: "How many changes of a mailbox its replica may be behind before that is reported. One that stands " +
		"still is a failure, one that is catching up a warning.",
	Sources: []platform.Source{platform.Policy},
	Within:  checks.Between(0, 1_000_000_000),
}

var licenceDays = &checks.Setting[int]{
	Key:     "policy.licence_days",
	Default: 30,
	Unit:    "days",
	Doc:     "How many days before the end of the licence there is a warning.",
	Sources: []platform.Source{platform.Policy},
	Within:  checks.Between(0, 3650),
}

var (
	licences = &checks.Probe[checks.NoParams, licence]{
		Kind:    "licence",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: called("licence"),
		Observe: observeLicence,
		Certain: checks.AlwaysConclusive[licence],
	}
	endpoints = &checks.Probe[checks.NoParams, setting]{
		Kind:    "brokers",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: called("brokers"),
		Observe: observeBrokers,
	}
	administrators = &checks.Probe[checks.NoParams, int]{
		Kind:    "administrators",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: called("administrators"),
		Observe: observeAdministrators,
		Certain: checks.AlwaysConclusive[int],
	}
	modules = &checks.Probe[namespace, state]{
		Kind:    "service",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: moduleTargets,
		Observe: observeModule,
		Certain: checks.AlwaysConclusive[state],
	}
	mailboxes = &checks.Probe[source, roll]{
		Kind:    "accounts",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: accountTargets,
		Observe: observeAccounts,
		Certain: func(r roll) bool { return r.Unlisted == "" && len(r.Worst) == 0 },
	}
	watchers = &checks.Probe[checks.NoParams, watcher]{
		Kind:    "habeat",
		Targets: watcherTargets,
		Observe: observeWatcher,
	}
	scripts = &checks.Probe[checks.NoParams, script]{
		Kind:    "activate",
		Root:    "the timetables of all users are read",
		Targets: scriptTargets,
		Observe: observeScript,
	}

	installed  = []checks.Phase{checks.Health}
	mailstores = []platform.Component{platform.Mailstore}
)

var licensed = &checks.Check{
	ID:         "replica.licence",
	Title:      "The licence includes the replication of mailboxes, and does not end soon",
	Why:        "Without it the service that replicates does not start, and no replica can be promoted.",
	Manual:     "su - zextras -c 'carbonio core getLicenseInfo' | grep -e ZxHA -e ha_basic -A2",
	Remedy:     checks.Advise("extend the subscription with Zextras, then activate its token in the admin panel under Subscriptions"),
	Sources:    []platform.Source{platform.ActiveReplica.On("licensed for enabled accounts"), platform.License},
	Phases:     installed,
	Components: mailstores,
	Probes:     []checks.AnyProbe{licences, endpoints},
}

var brokers = &checks.Check{
	ID:    "replica.brokers",
	Title: "Carbonio knows the platform's Kafka brokers, and this mailstore reaches them",
	Why: "Each change of a mailbox goes to its replica through Kafka. Without brokers nothing is replicated; " +
		"with one of three, replication stops with that one.",
	Manual: "su - zextras -c 'carbonio config get global brokers'\n" +
		"su - zextras -c 'carbonio MailReplica test svc1.example.com:9092,svc2.example.com:9092,svc3.example.com:9092'     # before 25.9: carbonio ha test",
	Remedy:     checks.Advise("list every Kafka broker as HOST:9092, separated by commas, with carbonio config set global brokers"),
	Sources:    []platform.Source{platform.ActiveReplica.On("port 9092 reachable from each mailstore"), platform.HAStatus},
	Phases:     installed,
	Components: mailstores,
	Probes:     []checks.AnyProbe{endpoints},
}

var service = &checks.Check{
	ID:    "replica.service",
	Title: "The service that replicates mailboxes runs on this mailstore",
	Why: "While it is stopped, the changes of this mailstore's accounts reach no replica, and none of the " +
		"replicas that it holds can be promoted.",
	Manual:     "su - zextras -c 'carbonio MailReplica getServices'     # before 25.9: carbonio ha getServices",
	Remedy:     checks.RunHere("su - zextras -c 'carbonio MailReplica doStartService module'     # before 25.9: carbonio ha doStartService module"),
	Sources:    []platform.Source{platform.HAStatus.On("running true"), platform.UserMailReplica},
	Phases:     installed,
	Components: mailstores,
	Probes:     []checks.AnyProbe{modules, endpoints},
}

var accounts = &checks.Check{
	ID:    "replica.accounts",
	Title: "Each account of this mailstore has a replica that is up to date",
	Why: "When the mailstore is lost, an account without a replica has no mail until it is back; one whose " +
		"replica is paused, cut off or behind loses its latest changes.",
	Manual:     "su - zextras -c 'carbonio MailReplica getAccountStatus mailHost mbox1.example.com'     # before 25.9: carbonio ha getAccountStatus",
	Remedy:     checks.Advise("give each account a replica on another mailstore with carbonio MailReplica setAccountDestination (before 25.9: carbonio ha); wait for those that are still catching up"),
	Sources:    []platform.Source{platform.ActiveReplica.On("monitoring"), platform.UserMailReplica.On("monitoring"), platform.Policy.On("how far behind")},
	Phases:     installed,
	Components: mailstores,
	Probes:     []checks.AnyProbe{mailboxes, endpoints},
}

var orphans = &checks.Check{
	ID:    "replica.orphans",
	Title: "Each replica is of an account that exists, on a mailstore that exists",
	Why: "A replica on a mailstore that was removed can never be promoted; one of a deleted account only takes " +
		"room, and counts for the licence.",
	Manual:     "su - zextras -c 'carbonio MailReplica getAccountStatus mailHost mbox1.example.com'     # compare with carbonio prov -l gaa",
	Remedy:     checks.Advise("remove the orphaned replicas with carbonio MailReplica removeAccountDestination (before 25.9: carbonio ha)"),
	Sources:    []platform.Source{platform.ActiveReplica.On("deletion"), platform.HAUtils.On("purgedb.sh")},
	Phases:     installed,
	Components: mailstores,
	Probes:     []checks.AnyProbe{mailboxes, endpoints},
}

var promotable = &checks.Check{
	ID:    "replica.promotable",
	Title: "The replicas of a mailstore could be promoted now",
	Why: "A promotion needs everything at once: the licence, Kafka, the object storage, a directory master that " +
		"accepts changes, PostgreSQL, the mesh, and the replication service at the destination. The day on " +
		"which a mailstore is lost is the wrong one to learn what is missing.",
	Manual:     "carbonio-check replica.promotable --of mbox1.example.com",
	Remedy:     checks.RunHere("carbonio-check replica kafka directory postgres mesh s3     # what is missing, and how to fix it").Repeatable(),
	Sources:    []platform.Source{platform.ActiveReplica.On("promotion"), platform.Habeat},
	Phases:     installed,
	Components: mailstores,
	Probes:     []checks.AnyProbe{mailboxes, endpoints},
	From: []string{
		licensed.ID, service.ID, accounts.ID,
		"kafka.tolerance", "directory.tolerance", "postgres.tolerance", "mesh.tolerance", checks.S3CarbonioID,
	},
}

var notifications = &checks.Check{
	ID:    "replica.notifications",
	Title: "Somebody is notified when a replica is complete, and when it was promoted",
	Why: "Both take long, and end with a notification to the global administrators: without an active one, " +
		"nobody learns how they ended.",
	Manual: "su - zextras -c 'carbonio prov -l sa \"(&(zimbraIsAdminAccount=TRUE)(zimbraAccountStatus=active))\"'\n" +
		"su - zextras -c 'carbonio core getNotification'",
	Remedy:     checks.Advise("make an active account a global administrator, in the admin panel or by its attribute zimbraIsAdminAccount"),
	Sources:    []platform.Source{platform.ActiveReplica.On("the Global Administrator is notified"), platform.Mailbox.On("SearchAccountsCommandHandler")},
	Phases:     installed,
	Components: mailstores,
	Probes:     []checks.AnyProbe{administrators, endpoints},
}

var habeat = &checks.Check{
	ID:    "replica.habeat",
	Title: "habeat would promote the replicas of its mailstore when that is lost, and not before",
	Why: "habeat promotes a whole mailstore at once. If its timer is stopped, or an old lock file is left, it " +
		"does nothing on the day it is needed. If the mesh does not show it the mailstore, a single lost ping " +
		"is enough for a promotion while the mailstore is alive.",
	Manual: "systemctl status habeat.timer\n" +
		"tail /var/log/habeat.log\n" +
		"ls -l /var/tmp/appserver*\n" +
		"curl -s http://127.0.0.1:8500/v1/agent/members     # without a token, as habeat asks",
	Remedy:  checks.Advise("enable habeat.timer; in /etc/habeat/habeat.yml, set appserver_vmname to the full name of the mailstore, as carbonio prov gas prints it"),
	Sources: []platform.Source{platform.Habeat, platform.HAPromotion},
	Phases:  installed,
	Probes:  []checks.AnyProbe{watchers},
}

var activate = &checks.Check{
	ID:    "replica.activate",
	Title: "activateReplica gives each new account a replica",
	Why: "A new account has no replica until somebody sets its destination. The script does that, if it is " +
		"scheduled, and if its file names a mailstore.",
	Manual:  "grep -r activateReplica /etc/cron* /var/spool/cron\ncat /usr/local/sbin/activateReplica.yml",
	Remedy:  checks.RunHere("echo '*/30 * * * * root /usr/local/sbin/activateReplica.pl /usr/local/sbin/activateReplica.yml' > /etc/cron.d/activate-replica     # with the name of its file"),
	Sources: []platform.Source{platform.HAActivation, platform.HAUtils.On("activateReplica.pl")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{scripts},
}

type nowhere = []checks.Target[checks.NoParams]

// called is the one target of what is the same for all mailstores.
func called(name string) func(checks.Scope, checks.Host) (nowhere, error) {
	return func(scope checks.Scope, _ checks.Host) (nowhere, error) {
		if !replicates(scope) {
			return nil, nil
		}
		return nowhere{{Name: name}}, nil
	}
}

// replicates says whether the platform is one that may replicate mailboxes: there is a
// second mailstore, and Kafka. Without an inventory that is not known, and Carbonio is asked.
func replicates(scope checks.Scope) bool {
	t := scope.Topology
	return t.Inventory == nil || len(t.With(platform.Mailstore)) > 1 && len(t.With(platform.Kafka)) > 0
}

// A namespace is what the commands are called on a release.
type namespace struct {
	Command string `json:"command"`
}

func commandOf(scope checks.Scope) string {
	if scope.Self().Release.Before(platform.R25_9) {
		return "ha"
	}
	return "MailReplica"
}

func moduleTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[namespace], error) {
	if !replicates(scope) {
		return nil, nil
	}
	self := scope.Self().Node
	return []checks.Target[namespace]{{Name: self, Node: self, Ask: namespace{commandOf(scope)}}}, nil
}

// A source is a mailstore whose accounts are looked at, and what they are judged by.
type source struct {
	Command string `json:"command"`
	Lag     int    `json:"lag"` // the most changes that a replica may be behind
	// Mailstores are all that there are; none where no inventory names them.
	Mailstores []string `json:"mailstores,omitempty"`
}

// accountTargets is this mailstore, or the one that the user named.
func accountTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[source], error) {
	if !replicates(scope) {
		return nil, nil
	}
	ask, host := source{Command: commandOf(scope), Lag: lagMost.Value(scope)}, scope.Self().Node
	if scope.Topology.Inventory != nil {
		for _, n := range scope.Topology.With(platform.Mailstore) {
			ask.Mailstores = append(ask.Mailstores, n.Name)
		}
	}
	if name := of.Value(scope); name != "" {
		all := ask.Mailstores
		if len(all) == 0 && platform.ValidFQDN(name) {
			all = []string{name}
		}
		i := slices.IndexFunc(all, func(known string) bool { return same(name, known) })
		if i < 0 {
			return nil, fmt.Errorf("--of %s: no such mailstore: want one of %s", name, strings.Join(all, ", "))
		}
		host = all[i]
	}
	return []checks.Target[source]{{Name: host, Node: host, Ask: ask}}, nil
}

// same says whether a word is the name of a node, or its short name.
func same(said, node string) bool {
	short, _, _ := strings.Cut(node, ".")
	return strings.EqualFold(said, node) || strings.EqualFold(said, short)
}

// watcherTargets is the configuration of habeat: where it looks by itself, or the manual's.
func watcherTargets(_ checks.Scope, host checks.Host) (nowhere, error) {
	for _, file := range []string{"/etc/habeat/habeat.yml", "/etc/hamon/habeat.yml"} {
		if there, err := host.Exists(file); err != nil || there {
			return nowhere{{Name: file}}, err
		}
	}
	return nil, nil
}

// scriptTargets is the script, where somebody has installed it.
func scriptTargets(_ checks.Scope, host checks.Host) (nowhere, error) {
	there, err := host.Exists(scriptFile)
	if !there {
		return nil, err
	}
	return nowhere{{Name: scriptFile}}, nil
}
