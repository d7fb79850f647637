// Package replica checks that a second mailstore holds a replica of each mailbox and can take over. Carbonio calls
// this Active Replica, or User Mail Replica since 25.9. The check s3.volumes covers the shared storage of the mail.
//
// Each mailstore runs the carbonio command to probe the licence, the Kafka brokers, the replication service and its
// own accounts (observe.go, observe_accounts.go). Any node that has the optional tools habeat or activateReplica
// probes those too. After all modules have been judged, concludePromotability (promotion.go) combines their findings
// into whether the replicas could be promoted now.
//
// This file declares the checks, probes and settings. Start reading at judge in judge.go.
package replica

import (
	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/platform"
)

// Module holds the replica checks, their settings and their judge.
var Module = &checks.Module{
	Name:        checkid.Replica,
	Topic:       "mailbox replication",
	Checks:      allChecks,
	Settings:    []checks.AnySetting{targetMailstoreSetting, maxLagSetting, carbonio.LicenceWarnDaysSetting},
	Judge:       judge,
	Summarize:   summary.Func(summarize),
	Conclude:    concludePromotability,
	RemedyScope: checks.RemedyInCluster,
}

var allChecks = []*checks.Check{
	licenceCheck, brokersCheck, replicationServiceCheck, accountReplicasCheck, orphanedReplicasCheck,
	promotableCheck, notificationsCheck, habeatCheck, activateScriptCheck,
}

var targetMailstoreSetting = &checks.Setting[string]{
	Flag: "of",
	Doc: "Check the replicas of the accounts that belong to `MAILSTORE`, even if MAILSTORE is down. By default, each mailstore " +
		"checks its own accounts.",
}

var maxLagSetting = &checks.Setting[int]{
	Key:     "policy.replica_lag",
	Default: 100,
	Unit:    "changes",
	Doc: "The maximum number of mailbox changes that a replica may lag behind. Above this limit, the check fails if the replica is stalled, " +
		"and warns if the replica is catching up.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(0, 1_000_000_000),
}

var (
	licenceProbe = &checks.Probe[licenceParams, licenceData]{
		Kind:    "licence",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: licenceTargets,
		Observe: observeLicence,
		Certain: checks.AlwaysConclusive[licenceData],
	}
	brokersProbe = &checks.LocalProbe[brokersData]{
		Kind:    "brokers",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: platformWideTargetFunc("brokers"),
		Observe: observeBrokers,
	}
	administratorsProbe = &checks.LocalProbe[int]{
		Kind:    "administrators",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: platformWideTargetFunc("administrators"),
		Observe: countGlobalAdministrators,
		Certain: checks.AlwaysConclusive[int],
	}
	replicationServiceProbe = &checks.Probe[replicationServiceParams, replicationServiceData]{
		Kind:    "service",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: replicationServiceTargets,
		Observe: observeReplicationService,
		Certain: checks.AlwaysConclusive[replicationServiceData],
	}
	accountsProbe = &checks.Probe[accountsParams, accountsData]{
		Kind:    "accounts",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: accountTargets,
		Observe: observeAccounts,
		Certain: func(data accountsData) bool { return data.LDAPError == "" && len(data.Worst) == 0 },
	}
	habeatProbe = &checks.LocalProbe[habeatData]{
		Kind:    "habeat",
		Targets: habeatTargets,
		Observe: observeHabeat,
	}
	activateScriptProbe = &checks.LocalProbe[activateScriptData]{
		Kind:    "activate",
		Root:    "it reads the crontabs of all users",
		Targets: activateScriptTargets,
		Observe: observeActivateScript,
	}

	healthPhaseList        = []checks.Phase{checks.Health}
	mailstoreComponentList = []platform.Component{platform.ComponentMailstore}
)

var licenceCheck = &checks.Check{
	ID:       "replica.licence",
	Title:    "The license includes mailbox replication for every account that has a replica",
	Headline: checks.Headline{Problem: "mailbox replicas are not licensed", Repair: "mailbox replicas are licensed now"},
	Why:      "Without a license for replication, the replication service does not start, and no replica can be promoted.",
	Manual:   "su - zextras -c 'carbonio core getLicenseInfo' | grep -e ZxHA -e ha_basic -e mail_replica -A2",
	Remedy:   checks.Fixf("Extend the subscription with Zextras, then activate its token in the Admin Panel under Subscriptions."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("licensed for enabled accounts"),
		platform.SourceManualLicense,
		cite.Settings(carbonio.LicenceWarnDaysSetting),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{licenceProbe, accountsProbe, brokersProbe},
}

var brokersCheck = &checks.Check{
	ID:       "replica.brokers",
	Title:    "Carbonio is configured with all Kafka brokers, and this mailstore can reach them",
	Headline: checks.Headline{Problem: "replication cannot reach a Kafka broker", Repair: "replication reaches Kafka again"},
	Why: "Mailbox changes reach their replicas through Kafka, so replication stops if no configured broker is " +
		"available. If only one of three brokers is configured, replication stops when that broker fails.",
	Manual: "su - zextras -c 'carbonio config get global brokers'\n" +
		"su - zextras -c 'carbonio MailReplica test svc1.example.com:9092,svc2.example.com:9092,svc3.example.com:9092'     # before 25.9: carbonio ha test",
	Remedy: checks.Fixf("List all Kafka brokers in Carbonio's global setting \"brokers\", as a comma-separated list of HOST:9092 entries."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("port 9092 reachable from each mailstore"),
		platform.SourceManualHAStatus,
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{brokersProbe},
}

var replicationServiceCheck = &checks.Check{
	ID:       checks.ReplicaServiceID,
	Title:    "The mailbox replication service is running on this mailstore",
	Headline: checks.Headline{Problem: "mailbox replication is stopped", Repair: "mailbox replication runs again"},
	Why: "While the service is stopped, this mailstore's accounts are not replicated, and the replicas that it " +
		"holds cannot be promoted.",
	Manual: "su - zextras -c 'carbonio MailReplica getServices'     # before 25.9: carbonio ha getServices",
	Remedy: checks.Fixf("Start the replication service with the doStartService command of the MailReplica module " +
		"(named ha before 25.9)."),
	Sources: []platform.Source{
		platform.SourceManualHAStatus.WithDetail("running true"),
		platform.SourceManualUserMailReplica,
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{replicationServiceProbe, brokersProbe},
}

var accountReplicasCheck = &checks.Check{
	ID:       checkid.ReplicaAccounts,
	Title:    "Each account on this mailstore has an up-to-date replica",
	Headline: checks.Headline{Problem: "mailbox replicas are not in sync", Repair: "mailbox replicas are in sync again"},
	Why: "If the mailstore fails, users whose accounts have no replica cannot access their mail until it is restored. An account whose " +
		"replica is paused, disconnected or behind loses its latest changes.",
	Manual: "su - zextras -c 'carbonio MailReplica getAccountStatus mailHost mbox1.example.com'     # before 25.9: carbonio ha getAccountStatus",
	Remedy: checks.Fixf("Create a replica of each account on another mailstore, with the setAccountDestination " +
		"command of the MailReplica module (named ha before 25.9). Wait for replicas that are still catching up."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("monitoring"),
		platform.SourceManualUserMailReplica.WithDetail("monitoring"),
		cite.Settings(maxLagSetting),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{accountsProbe, brokersProbe},
}

var orphanedReplicasCheck = &checks.Check{
	ID:       "replica.orphans",
	Title:    "Each replica belongs to an existing account and is on an existing mailstore",
	Headline: checks.Headline{Problem: "mailbox replicas are orphaned", Repair: "orphaned replicas are gone"},
	Why: "A replica on a removed mailstore can never be promoted. A replica of a deleted account wastes disk space " +
		"and counts against the license.",
	Manual: "su - zextras -c 'carbonio MailReplica getAccountStatus mailHost mbox1.example.com'     # compare with carbonio prov -l gaa",
	Remedy: checks.Fixf("Find out whether the account or the mailstore has been removed permanently. Do not " +
		"remove the replica until you are sure, because it may be the last copy of the mailbox."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("deletion"),
		platform.SourceHAUtilsRepo.WithDetail("purgedb.sh"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{accountsProbe, brokersProbe},
}

var promotableCheck = &checks.Check{
	ID:       "replica.promotable",
	Title:    "The replicas of a mailstore can be promoted now",
	Headline: checks.Headline{Problem: "mailboxes cannot fail over", Repair: "mailboxes can fail over again"},
	Why: "If any prerequisite is missing when a mailstore fails, its replicas cannot take over and its users cannot access their " +
		"mail. A promotion needs the license, Kafka, the object storage, a writable LDAP master, PostgreSQL, " +
		"Consul, and the replication service on the destination.",
	Manual: "carbonio-check replica.promotable --of mbox1.example.com",
	Remedy: checks.Fixf("Run the checks for the prerequisites, and fix any failures.").
		InspectHere("carbonio-check replica kafka directory postgres mesh s3"),
	Sources:    []platform.Source{platform.SourceManualActiveReplica.WithDetail("promotion"), platform.SourceHabeatRepo},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{accountsProbe, brokersProbe},
	From: []string{
		licenceCheck.ID, replicationServiceCheck.ID, accountReplicasCheck.ID,
		"kafka.tolerance", "directory.tolerance", "postgres.tolerance", "mesh.tolerance", checks.S3CarbonioID,
	},
}

var notificationsCheck = &checks.Check{
	ID:       "replica.notifications",
	Title:    "An administrator is notified when a replication or promotion finishes",
	Headline: checks.Headline{Problem: "no admin is told of mailbox failovers", Repair: "admins are now told of mailbox failovers"},
	Why: "Without an active global administrator, nobody is notified of the result of a replication or promotion. " +
		"Both can take a long time.",
	Manual: "su - zextras -c 'carbonio prov -l sa \"(&(zimbraIsAdminAccount=TRUE)(zimbraAccountStatus=active))\"'\n" +
		"su - zextras -c 'carbonio core getNotification'",
	Remedy: checks.Fixf("Make an active account a global administrator, in the Admin Panel or with the " +
		"zimbraIsAdminAccount attribute."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("the Global Administrator is notified"),
		platform.SourceMailboxRepo.WithDetail("SearchAccountsCommandHandler"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{administratorsProbe, brokersProbe},
}

var habeatCheck = &checks.Check{
	ID:       "replica.habeat",
	Title:    "habeat is set up to promote replicas only when the monitored mailstore fails",
	Headline: checks.Headline{Problem: "mailbox failover may not start", Repair: "mailbox failover is ready again"},
	Why: "A faulty habeat may miss a dead mailstore, or replace a running one. " +
		"habeat does nothing if its timer is stopped or an old lock file remains. If habeat cannot find " +
		"the mailstore in Consul, a single lost ping causes it to promote all of the mailstore's accounts.",
	Manual: "systemctl status habeat.timer\ntail /var/log/habeat.log\nls -l /var/tmp/appserver*\ncurl -s " +
		"http://127.0.0.1:8500/v1/agent/members     # without a token, like habeat",
	Remedy: checks.Fixf("Set appserver_vmname in habeat.yml to the fully qualified name of the mailstore, as it " +
		"appears in LDAP. Enable habeat.timer only while that mailstore is running."),
	Sources: []platform.Source{platform.SourceHabeatRepo, platform.SourceManualHAPromotion},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{habeatProbe},
}

var activateScriptCheck = &checks.Check{
	ID:       "replica.activate",
	Title:    "activateReplica creates a replica for each new account",
	Headline: checks.Headline{Problem: "new accounts get no replica", Repair: "new accounts get replicas again"},
	Why: "New accounts have no replica until a destination is set, so they cannot fail over. The activateReplica " +
		"script sets the destination. The script must be scheduled, and its configuration file must specify a mailstore.",
	Manual: "grep -r activateReplica /etc/cron* /var/spool/cron\ncat /usr/local/sbin/activateReplica.yml",
	Remedy: checks.Fixf("Correct the configuration file of activateReplica.pl, then schedule a cron job that runs the script with that file."),
	Sources: []platform.Source{
		platform.SourceManualReplicaActivation,
		platform.SourceHAUtilsRepo.WithDetail("activateReplica.pl"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{activateScriptProbe},
}
