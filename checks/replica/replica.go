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
	"carbonio-check/platform"
)

// Module holds the replica checks, their settings and their judge.
var Module = &checks.Module{
	Name:        "replica",
	Checks:      allChecks,
	Settings:    []checks.AnySetting{targetMailstoreSetting, maxLagSetting, carbonio.LicenceWarnDaysSetting},
	Judge:       judge,
	Conclude:    concludePromotability,
	RemedyScope: checks.RemedyInCluster,
}

var allChecks = []*checks.Check{
	licenceCheck, brokersCheck, replicationServiceCheck, accountReplicasCheck, orphanedReplicasCheck,
	promotableCheck, notificationsCheck, habeatCheck, activateScriptCheck,
}

var targetMailstoreSetting = &checks.Setting[string]{
	Flag: "of",
	Doc: "The `MAILSTORE` whose accounts replica looks at: the one that would be promoted, even if it is down. " +
		"Without it, each mailstore looks at its own.",
}

var maxLagSetting = &checks.Setting[int]{
	Key:     "policy.replica_lag",
	Default: 100,
	Unit:    "changes",
	Doc: "How many changes of a mailbox its replica may be behind before that is reported. One that stands " +
		"still is a failure, one that is catching up a warning.",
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
		Root:    "the timetables of all users are read",
		Targets: activateScriptTargets,
		Observe: observeActivateScript,
	}

	healthPhaseList        = []checks.Phase{checks.Health}
	mailstoreComponentList = []platform.Component{platform.ComponentMailstore}
)

var licenceCheck = &checks.Check{
	ID:     "replica.licence",
	Title:  "The licence includes the replication of mailboxes, for every account that has a replica",
	Why:    "Without it the service that replicates does not start, and no replica can be promoted.",
	Manual: "su - zextras -c 'carbonio core getLicenseInfo' | grep -e ZxHA -e ha_basic -e mail_replica -A2",
	Remedy: checks.Fixf("Extend the subscription with Zextras, then activate its token in the admin panel under Subscriptions."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("licensed for enabled accounts"),
		platform.SourceManualLicense,
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{licenceProbe, accountsProbe, brokersProbe},
}

var brokersCheck = &checks.Check{
	ID:    "replica.brokers",
	Title: "Carbonio knows the platform's Kafka brokers, and this mailstore reaches them",
	Why: "Each change of a mailbox goes to its replica through Kafka. Without brokers nothing is replicated; " +
		"with one of three, replication stops with that one.",
	Manual: "su - zextras -c 'carbonio config get global brokers'\n" +
		"su - zextras -c 'carbonio MailReplica test svc1.example.com:9092,svc2.example.com:9092,svc3.example.com:9092'     # before 25.9: carbonio ha test",
	Remedy: checks.Fixf("List every Kafka broker as HOST:9092, separated by commas, with carbonio config set global brokers."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("port 9092 reachable from each mailstore"),
		platform.SourceManualHAStatus,
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{brokersProbe},
}

var replicationServiceCheck = &checks.Check{
	ID:    checks.ReplicaServiceID,
	Title: "The service that replicates mailboxes runs on this mailstore",
	Why: "While it is stopped, the changes of this mailstore's accounts reach no replica, and none of the " +
		"replicas that it holds can be promoted.",
	Manual: "su - zextras -c 'carbonio MailReplica getServices'     # before 25.9: carbonio ha getServices",
	Remedy: checks.Fixf("Start the service with carbonio MailReplica doStartService module (before 25.9: carbonio ha)."),
	Sources: []platform.Source{
		platform.SourceManualHAStatus.WithDetail("running true"),
		platform.SourceManualUserMailReplica,
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{replicationServiceProbe, brokersProbe},
}

var accountReplicasCheck = &checks.Check{
	ID:    "replica.accounts",
	Title: "Each account of this mailstore has a replica that is up to date",
	Why: "When the mailstore is lost, an account without a replica has no mail until it is back; one whose " +
		"replica is paused, cut off or behind loses its latest changes.",
	Manual: "su - zextras -c 'carbonio MailReplica getAccountStatus mailHost mbox1.example.com'     # before 25.9: carbonio ha getAccountStatus",
	Remedy: checks.Fixf("Give each account a replica on another mailstore with carbonio MailReplica setAccountDestination (before 25.9: carbonio ha); wait for those that are still catching up."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("monitoring"),
		platform.SourceManualUserMailReplica.WithDetail("monitoring"),
		platform.SourcePolicy.WithDetail("how far behind"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{accountsProbe, brokersProbe},
}

var orphanedReplicasCheck = &checks.Check{
	ID:    "replica.orphans",
	Title: "Each replica is of an account that exists, on a mailstore that exists",
	Why: "A replica on a mailstore that was removed can never be promoted; one of a deleted account only takes " +
		"room, and counts for the licence.",
	Manual: "su - zextras -c 'carbonio MailReplica getAccountStatus mailHost mbox1.example.com'     # compare with carbonio prov -l gaa",
	Remedy: checks.Fixf("Find out whether the account or the mailstore is gone for good. Only then remove the replica, " +
		"because it may be the last copy of the mailbox."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("deletion"),
		platform.SourceHAUtilsRepo.WithDetail("purgedb.sh"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{accountsProbe, brokersProbe},
}

var promotableCheck = &checks.Check{
	ID:    "replica.promotable",
	Title: "The replicas of a mailstore could be promoted now",
	Why: "A promotion needs everything at once: the licence, Kafka, the object storage, a directory master that " +
		"accepts changes, PostgreSQL, the mesh, and the replication service at the destination. The day on " +
		"which a mailstore is lost is the wrong one to learn what is missing.",
	Manual: "carbonio-check replica.promotable --of mbox1.example.com",
	Remedy: checks.Fixf("Check the prerequisites, and fix those that fail.").
		RunHere("carbonio-check replica kafka directory postgres mesh s3").Repeatable(),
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
	ID:    "replica.notifications",
	Title: "Somebody is notified when a replica is complete, and when it was promoted",
	Why: "Both take long, and end with a notification to the global administrators: without an active one, " +
		"nobody learns how they ended.",
	Manual: "su - zextras -c 'carbonio prov -l sa \"(&(zimbraIsAdminAccount=TRUE)(zimbraAccountStatus=active))\"'\n" +
		"su - zextras -c 'carbonio core getNotification'",
	Remedy: checks.Fixf("Make an active account a global administrator, in the admin panel or by its attribute zimbraIsAdminAccount."),
	Sources: []platform.Source{
		platform.SourceManualActiveReplica.WithDetail("the Global Administrator is notified"),
		platform.SourceMailboxRepo.WithDetail("SearchAccountsCommandHandler"),
	},
	Phases:     healthPhaseList,
	Components: mailstoreComponentList,
	Probes:     []checks.AnyProbe{administratorsProbe, brokersProbe},
}

var habeatCheck = &checks.Check{
	ID:    "replica.habeat",
	Title: "habeat would promote the replicas of its mailstore when that is lost, and not before",
	Why: "habeat promotes a whole mailstore at once. If its timer is stopped, or an old lock file is left, it " +
		"does nothing on the day it is needed. If the mesh does not show it the mailstore, a single lost ping " +
		"is enough for a promotion while the mailstore is alive.",
	Manual: "systemctl status habeat.timer\n" +
		"tail /var/log/habeat.log\n" +
		"ls -l /var/tmp/appserver*\n" +
		"curl -s http://127.0.0.1:8500/v1/agent/members     # without a token, as habeat asks",
	Remedy: checks.Fixf("Set appserver_vmname in habeat.yml to the full name of the mailstore, as carbonio prov gas prints it. " +
		"Enable habeat.timer only while that mailstore is running."),
	Sources: []platform.Source{platform.SourceHabeatRepo, platform.SourceManualHAPromotion},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{habeatProbe},
}

var activateScriptCheck = &checks.Check{
	ID:    "replica.activate",
	Title: "activateReplica gives each new account a replica",
	Why: "A new account has no replica until somebody sets its destination. The script does that, if it is " +
		"scheduled, and if its file names a mailstore.",
	Manual: "grep -r activateReplica /etc/cron* /var/spool/cron\ncat /usr/local/sbin/activateReplica.yml",
	Remedy: checks.Fixf("Correct the configuration file of activateReplica.pl, then run the script with that file from cron."),
	Sources: []platform.Source{
		platform.SourceManualReplicaActivation,
		platform.SourceHAUtilsRepo.WithDetail("activateReplica.pl"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{activateScriptProbe},
}
