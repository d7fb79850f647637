// Package mail checks whether mail flows through Postfix.
//
// Each MTA probes itself: whether it accepts mail, its queues, its log, its LDAP lookups, its filters and policy
// services, its virus scanner and its DNS blocklists.
// Each mailstore probes its message store, its LMTP server and the SMTP server of its webmail.
// MTAs and mailstores also probe their Unix sockets, and every node tries to relay through the other MTAs.
//
// This file declares the checks, probes and settings. The probes are in the observe_*.go files and the judges in the
// judge_*.go files, unless a small check has both in one. Start reading at judge in judge.go. Package postfixlog analyzes the log.
package mail

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Module holds the mail checks, their settings and their judge.
var Module = &checks.Module{
	Name:   "mail",
	Topic:  "mail delivery",
	Checks: allChecks,
	Settings: []checks.AnySetting{
		deferredWarnSetting, deferredFailSetting, incomingAgeWarnSetting, heldWarnSetting,
		stalledAgeSetting, stalledMessagesSetting, throttledMessagesSetting, dominantSenderSetting,
		refusedClientsSetting, bouncedRecipientsSetting, hourlyRecipientsSetting,
		streak.FailedAttempts, streak.FailedPeople, streak.RepeatedFailures, failedProvidersSetting, restartGraceSetting,
		signatureAgeWarnSetting, signatureAgeFailSetting, testaccount.Setting,
	},
	Judge:            judge,
	Summarize:        summary.Func(summarize),
	NeedsMailService: true,
}

var allChecks = []*checks.Check{
	acceptanceCheck,
	queueCheck,
	trafficCheck,
	sendersCheck,
	ldapLookupsCheck,
	filtersCheck,
	policyServicesCheck,
	mailstoreCheck,
	unixSocketsCheck,
	antivirusCheck,
	openRelayCheck,
	blocklistsCheck,
}

// These are the ports of Postfix, the mailstore and ClamAV, and the paths of Carbonio's Postfix.
const (
	smtpPort     = delivery.SMTPPort
	lmtpPort     = delivery.LMTPPort
	clamdPort    = 3310
	clamdAddress = "127.0.0.1:3310"
	spoolDir     = "/opt/zextras/data/postfix/spool"
)

var (
	deferredWarnSetting = streak.NewCountSetting("policy.mail_deferred_warn", 500, 0, "messages",
		"Warn if an MTA has more deferred messages than this. A few are normal, because some remote servers are always down.")
	deferredFailSetting = streak.NewCountSetting("policy.mail_deferred_fail", 5000, 0, "messages",
		"Fail if an MTA has more deferred messages than this.")
	heldWarnSetting = streak.NewCountSetting("policy.mail_held", 0, 0, "messages",
		"Warn if an MTA has more messages on hold than this.")
	stalledMessagesSetting = streak.NewCountSetting("policy.mail_stalled_messages", 10, 1, "messages",
		"If the mail log is inconclusive, a mailstore, filter or relay host is considered stalled when this many messages are waiting for it.")
	throttledMessagesSetting = streak.NewCountSetting("policy.mail_throttled", 20, 1, "messages",
		"Warn if one email provider keeps deferring at least this many messages with the same status code.")
	dominantSenderSetting = streak.NewCountSetting("policy.mail_one_sender", 500, minMessagesForDominantSender, "messages",
		"Warn if at least this many messages are deferred or on hold, and one local sender has sent most of them.")
	refusedClientsSetting = streak.NewCountSetting("policy.mail_refused_clients", 5, 1, "clients",
		"Incoming mail is broken if Postfix refused at least this many external clients with a temporary error (4.3.x) in the last hour, "+
			"and has accepted none since.")
	bouncedRecipientsSetting = streak.NewCountSetting("policy.mail_bounced_recipients", 5, 1, "recipients",
		"Incoming mail is broken if a mailstore bounced mail for at least this many recipients in the last hour, and accepted none. "+
			"With another value, it counts the recipients since the last delivery, and a provider that bounces as many is a warning.")
	hourlyRecipientsSetting = streak.NewCountSetting("policy.mail_hourly_recipients", 1000, 2*postfixlog.MinBusyRecipients, "recipients",
		"Warn if one account, or one client without a login, has written to more different external recipients than this in an hour.")
	failedProvidersSetting = streak.NewCountSetting("policy.mail_failed_providers", 3, postfixlog.MinProviders, "providers",
		"Outgoing mail is broken if new messages to this many unrelated providers have failed since another server last accepted one. "+
			"With the default, it is not enough that they all refuse the same few messages.")
)

const day = 24 * time.Hour

var (
	incomingAgeWarnSetting = newAgeSetting("policy.mail_incoming", 15*time.Minute,
		"Warn if a new message waits longer than this before Postfix first tries to deliver it.",
		platform.SourcePolicy)
	stalledAgeSetting = newAgeSetting("policy.mail_stalled", time.Hour,
		"How long mail may wait for a mailstore, filter or relay host that is not accepting mail. "+
			"Unless this is set, failed attempts in the mail log are a failure at once, and the default applies only to the age of queued mail.",
		platform.SourcePolicy)
	restartGraceSetting = newAgeSetting("policy.mail_restart_grace", 5*time.Minute,
		"If you set this, the failures before a restart of Postfix, a mailstore or a filter are not reported for this long. "+
			"Otherwise they are a warning until a new attempt fails or succeeds, and the default is only the time that a mailstore gets to start.",
		platform.SourcePolicy)
	signatureAgeWarnSetting = newAgeSetting("policy.signatures_warn", 3*day,
		"Warn if the virus signatures are older than this. New signatures are published almost every day.",
		platform.SourcePolicy)
	signatureAgeFailSetting = newAgeSetting("policy.signatures_fail", 7*day,
		"Fail if the virus signatures are older than this.",
		cite.Page(cite.ClamAVCode, "libclamav/cvd.c", "a database older than 7 days is outdated"))
)

type ageSetting = checks.Setting[platform.Duration]

// newAgeSetting returns a setting that limits an age. Its value must be between one minute and one year.
func newAgeSetting(key string, limit time.Duration, doc string, source platform.Source) *ageSetting {
	return &ageSetting{
		Key:     key,
		Default: platform.Duration(limit),
		Unit:    "a duration, such as 48h",
		Doc:     doc,
		Sources: []platform.Source{source},
		Within:  checks.Between(platform.Duration(time.Minute), platform.Duration(365*day)),
	}
}

var (
	healthPhaseList  = []checks.Phase{checks.Health}
	mtaComponentList = []platform.Component{platform.ComponentMTA}
)

var (
	queueProbe = &checks.Probe[postfixlog.Site, queueData]{
		Kind:    "queue",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: logTargets,
		Observe: observeQueue,
		Certain: func(data queueData) bool { return !data.hasOnlyPort25Failures() && !data.ResolverFails },
	}
	acceptanceProbe = &checks.LocalProbe[acceptanceData]{
		Kind:    "accepts",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: acceptanceTargets,
		Observe: observeAcceptance,
		Certain: func(data acceptanceData) bool { return data.Command == "" || data.Refusal != "" },
	}
	trafficProbe = &checks.Probe[postfixlog.Site, trafficData]{
		Kind:    "traffic",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: logTargets,
		Observe: observeTraffic,
		Certain: checks.AlwaysConclusive[trafficData],
	}
	sendersProbe = &checks.Probe[postfixlog.Site, sendersData]{
		Kind:    "senders",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: logTargets,
		Observe: observeSenders,
		Certain: checks.AlwaysConclusive[sendersData],
	}
	policyServicesProbe = &checks.LocalProbe[[]policyService]{
		Kind:    "policy",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(""),
		Observe: observePolicyServices,
		Certain: func(services []policyService) bool {
			return xslices.All(services, func(service policyService) bool { return service.State == peer.Open })
		},
	}
	mynetworksProbe = &checks.Probe[postfixlog.Site, mynetworksData]{
		Kind:    "postfix",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: logTargets,
		Observe: observeMynetworks,
		Certain: checks.AlwaysConclusive[mynetworksData],
	}
	antivirusProbe = &checks.LocalProbe[clamdData]{
		Kind:    "clamd",
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(clamdAddress),
		Observe: observeAntivirus,
	}
	blocklistsProbe = &checks.LocalProbe[blocklistsData]{
		Kind:    "blocklists",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(""),
		Observe: observeBlocklists,
	}
	ldapLookupProbe = &checks.LocalProbe[ldapLookupData]{
		Kind:    "lookup",
		Root:    checks.RootForCarbonioCommands,
		Timeout: 2 * checks.CarbonioCommandTimeout, // The probe runs several of Carbonio's commands in turn.
		Targets: localMTATargets(""),
		Observe: observeLDAPLookup,
		Certain: func(data ldapLookupData) bool {
			return data.FailedTable == "" && len(data.FailedIn) == 0 &&
				data.RecipientErr == checks.ProbeError{} && data.LookupErr == checks.ProbeError{}
		},
	}
	filtersProbe = &checks.LocalProbe[[]mailFilter]{
		Kind:    "filters",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(""),
		Observe: observeFilters,
	}
	contentFilterProbe = &checks.LocalProbe[contentFilterData]{
		Kind:     "content-filter",
		Root:     checks.RootForCarbonioCommands,
		Timeout:  checks.CarbonioCommandTimeout,
		Optional: true,
		Targets:  localMTATargets(""),
		Observe:  observeContentFilter,
		Certain:  checks.AlwaysConclusive[contentFilterData],
	}
	storeProbe = &checks.LocalProbe[storeData]{
		Kind:    "store",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMailstoreTargets,
		Observe: observeStore,
		Certain: checks.AlwaysConclusive[storeData],
	}
	lmtpProbe = &checks.LocalProbe[lmtpData]{
		Kind:    "lmtp",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMailstoreTargets,
		Observe: observeLMTP,
		Certain: func(data lmtpData) bool { return data.State == peer.Open },
	}
	webmailSMTPProbe = &checks.LocalProbe[[]smtpRoute]{
		Kind:    "webmail-smtp",
		Root:    provisioning.RootReason,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMailstoreTargets,
		Observe: observeWebmailSMTP,
		Certain: func(routes []smtpRoute) bool {
			return xslices.All(routes, func(route smtpRoute) bool { return xslices.All(route.Servers, smtpServer.responds) })
		},
	}
	unixSocketProbe = &checks.LocalProbe[unixSocketData]{
		Kind:    "socket",
		Root:    "the configuration files and sockets of ClamAV and MariaDB are opened",
		Timeout: 3 * daemonReplyTimeout,
		Targets: unixSocketTargets,
		Observe: observeUnixSocket,
	}
	// openRelayProbe tries to relay mail through an MTA.
	// Its timeout allows for Postfix's postscreen, which makes an unknown client wait for six seconds.
	openRelayProbe = &checks.Probe[checks.NoParams, openRelayAttempt]{
		Kind:    "relay",
		Timeout: 12 * time.Second,
		Targets: openRelayTargets,
		Observe: observeOpenRelay,
	}
)

var deferredMessagesMetric = &checks.Metric{
	Name:  "mail_deferred_messages",
	Doc:   "The number of deferred messages in the MTA queue.",
	Noise: 20,
}

var acceptanceCheck = &checks.Check{
	ID:       checkid.MailAccepts,
	Title:    "The MTA accepts mail from its own node",
	Headline: checks.Headline{Problem: "Postfix does not accept mail", Repair: "Postfix accepts mail again"},
	Why: "If Postfix refuses mail, users receive no messages, even though the service is running. " +
		"The check connects to port 25 on the MTA's own address and specifies a sender and a recipient, but sends no message. " +
		"It uses an enabled system account that LDAP confirms, or the postmaster address if there is none. " +
		"Additional restrictions apply to external senders. The checks " +
		"mail.policy and mail.traffic cover those restrictions.",
	Manual: "# on the MTA, with its own address and an existing account\n" +
		"nc mta1.example.com 25     # wait for 220, then type: EHLO me, MAIL FROM:<ann@example.com>, RCPT TO:<ann@example.com>, QUIT",
	Remedy: checks.Fixf("Fix the error that Postfix has logged.").
		InspectHere("grep -E 'postfix/.*(warning|fatal|reject):' %s | tail", programs.MailLog),
	Sources: []platform.Source{
		cite.Page(platform.SourcePostfixDocs, "SMTPD_ACCESS_README.html", "relay and access control"),
		platform.SourcePolicy,
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{acceptanceProbe},
}

var mailLogLimit = limits.Sentence("The check reads the last %s of the mail log, or up to %s if mail.senders runs too or refusals need "+
	"earlier lines. That includes rotated files if they are plain or compressed with gzip, unless they are far larger. "+
	"If the file is missing or has stopped, it reads the later lines from the journal.",
	amount.BinarySize(maillog.MaxBytes), amount.BinarySize(postfixlog.MaxDayBytes))

var trafficCheck = &checks.Check{
	ID:       "mail.traffic",
	Title:    "The mail log shows that mail is accepted and delivered",
	Headline: checks.Headline{Problem: "mail deliveries are failing", Repair: "mail is delivered again"},
	Why: "Only the mail log shows whether messages get through, or are refused, deferred or lost. The check counts the " +
		"messages that have failed since the last success, whatever the reason. It leaves out what a healthy server does all " +
		"day, such as refusing strangers and unknown recipients, and discarding spam. The check fails if users are affected. " +
		"A few failures degrade a service, and those that hit many users break it. The refusals of one provider are only a warning. " +
		"The check is skipped if there is no log or no traffic.",
	Manual: "grep -E 'reject:|discard|status=(bounced|deferred)' " + programs.MailLog + " | tail",
	Remedy: checks.Fixf("Review the rejected and bounced messages in the mail log.").
		InspectHere("grep -E 'reject:|status=bounced' %s | tail", programs.MailLog),
	Sources: []platform.Source{
		cite.Settings(streak.RepeatedFailures, streak.FailedAttempts, streak.FailedPeople, failedProvidersSetting,
			refusedClientsSetting, bouncedRecipientsSetting, restartGraceSetting),
		platform.SourceCoreUtilsRepo.WithDetail("syslogsetup.pl"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{trafficProbe, logWriterProbe},
	Limits: []string{
		limits.Sentence("A service is degraded at %s failed messages, unless all are refusals of one sender or recipient. It is also "+
			"degraded if a fifth of the last %s messages have failed between successes.",
			streak.RepeatedFailures.Default, streak.ShareWindow),
		limits.Sentence("Whatever the error, the service is broken if %s different messages of %s users have failed since the last success. "+
			"That leaves out the failures for one recipient, a size, a quota or greylisting, and those at one provider or at a "+
			"relay host for some of the mail.",
			postfixlog.MinOutageMessages, postfixlog.MinOutageUsers),
		limits.Sentence("Errors break it earlier: at %s attempts for %s people, at %s lost messages of %s users, or if %s "+
			"providers cannot be reached. If a milter, one of Carbonio's filters, a transport or the size limit stops the mail, "+
			"%s messages are enough.",
			streak.FailedAttempts.Default, streak.FailedPeople.Default, streak.MinLostMessages, streak.FailedPeople.Default,
			failedProvidersSetting.Default, streak.RepeatedFailures.Default),
		limits.Sentence("Refusals break it earlier if they hit %s senders whose mail was delivered before, and those are most of "+
			"such senders. The bounces of %s providers that object to this server break it at %s messages of %s users.",
			streak.MinRefused, postfixlog.MinDomains, postfixlog.MinBlockedMessages, postfixlog.MinUserWitnesses),
		limits.Sentence("Refused or discarded external mail may be spam. It counts only if it includes the mail of %s earlier "+
			"sources, or gets \"Relay access denied\" for recipients who have had mail. A rule that has let other mail through "+
			"must hit %s earlier senders. After %s without any external mail, many refusals for existing users are a warning.",
			postfixlog.MinWitnesses, streak.MinRefused, streak.MaxSilence),
		limits.Sentence("Errors for only one mailbox are a warning. Full or locked mailboxes count only if there are %s.",
			streak.MinClosedAccounts),
		limits.Sentence("Failures count for %s. They at most degrade a service if the last one is more than %s old, and are only a "+
			"warning if a restart has followed. After a repair such as freeing disk space, the check fails until Postfix tries again; \"postqueue -f\" "+
			"starts an attempt.",
			streak.Window, streak.MaxOutageAge),
		limits.Sentence("If a firewall that network.firewall cannot see closes port 25, incoming mail \"works\" until its last "+
			"delivery is %s old, and is then \"not seen\".",
			trafficWindow),
		mailLogLimit,
		stoppedLogLimit,
		"If the log's times have no zone and seem to be in the future, the result is unknown.",
	},
}

var sendersCheck = &checks.Check{
	ID:       checkid.MailSenders,
	Title:    "No account has written to unusually many external recipients",
	Headline: checks.Headline{Problem: "an account sends mass mail", Repair: "the mass mailing has stopped"},
	Why: "Spam that is sent with a stolen password puts the server on blocklists within hours. The check counts the different " +
		"external recipients of each account in the mail log, for any hour of the last day. A client that does not log in, such " +
		"as an infected PC in mynetworks, counts by its IP address. If the mail is a newsletter, add a waiver with the account " +
		"or the IP address as its target.",
	Manual: "grep -o 'sasl_username=[^,]*' " + programs.MailLog + " | sort | uniq -c | sort -rn | head     # messages, not recipients",
	Remedy: checks.Fixf("Find out whether the account's owner meant to send this mail. If not, lock the account and change its password.").
		InspectHere("grep sasl_username= %s | tail", programs.MailLog),
	Sources:    []platform.Source{cite.Settings(hourlyRecipientsSetting)},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{sendersProbe},
	Limits: []string{
		limits.Sentence("The check reads the last %s of the mail log with its rotated files, but at most %s. If that shortens "+
			"the period, a pass and a note say so.", postfixlog.Day, amount.BinarySize(postfixlog.MaxDayBytes)),
		"A mail client counts for its login, and webmail for its sender, so each alias counts by itself.",
		"Deferred and bounced mail counts, but mail on hold does not. A distribution list is a local recipient, whoever its " +
			"members are.",
		"Mail from local programs is not counted. A client without a login counts only with senders in domains that are not " +
			"hosted here, so not with bounces. Nodes, mailstores and filters are not such clients.",
		"All machines behind a router or a gateway count as one client. If another mail server sends its own domains' mail " +
			"through this one without a login, it counts as a client too.",
		"If LDAP cannot be read, the hosted domains are those for which the log shows a mailstore. If it shows none, " +
			"only logins are counted.",
		"An overloaded syslog daemon loses lines, so the count may be too low.",
		limits.Sentence("With fleet, the busiest hours of an account or a client on several MTAs are added if they fall within %s, and each has "+
			"%s recipients. A recipient may then count twice.", maxCombinedSpan, postfixlog.MinBusyRecipients),
		limits.Sentence("Each MTA reports at most %s accounts and clients, with the latest day (in UTC) on which each exceeded the limit.", postfixlog.MaxStoredHours),
	},
}

var policyServicesCheck = &checks.Check{
	ID:       "mail.policy",
	Title:    "The Postfix policy services respond",
	Headline: checks.Headline{Problem: "a Postfix policy service fails", Repair: "Postfix's policy services work again"},
	Why: "While a policy service such as cbpolicyd is down, Postfix refuses mail with a temporary error. " +
		"Often only external senders are affected, because local clients are accepted before the service is queried. " +
		"The check sends a request without a sender or a recipient to each policy service listed in main.cf.",
	Manual: fix.AsZextras("%s -n", carbonio.PostconfPath).String() + " | grep check_policy_service\n" +
		"nc -zv localhost 10031     # cbpolicyd",
	Remedy: otherPolicyServiceRemedy(apply.Node{}),
	Sources: []platform.Source{
		cite.Page(platform.SourcePostfixDocs, "SMTPD_POLICY_README.html", "policy delegation"),
		platform.SourceCoreRepo.WithDetail("smtpd_recipient_restrictions.cf"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{policyServicesProbe},
	Limits: []string{
		limits.Sentence("At most %s policy services are tested.", maxPolicyServices),
	},
}

var queueCheck = &checks.Check{
	ID:       checkid.MailQueue,
	Title:    "No mail is stuck in the MTA queue",
	Headline: checks.Headline{Problem: "mail is stuck in the queue", Repair: "mail is no longer stuck"},
	Why: "Mail in the queue has not reached its recipients, and the senders are not aware of the delay. Postfix retries for " +
		"five days before it returns a message, and never retries held or corrupt messages. The check fails if mail has waited " +
		"an hour for a mailstore, a filter or the relay host, and none of it has been accepted. It also fails if no mail can be " +
		"sent to the Internet, or if Postfix cannot use its queue directories. It warns if one provider throttles mail, if " +
		"messages are on hold, or if one sender fills the queue.",
	Manual: "su - zextras -c '" + postqueue.Path + " -p' | tail -n 50\nls " + (spoolDir + "/corrupt"),
	Remedy: checks.Fixf("List the waiting messages, with the reason for each delay.").
		InspectHere("%s | tail -n 50", fix.AsZextras(postqueue.Path+" -p")),
	Sources: []platform.Source{
		cite.Settings(stalledAgeSetting, stalledMessagesSetting, incomingAgeWarnSetting, deferredWarnSetting, deferredFailSetting,
			heldWarnSetting, throttledMessagesSetting, dominantSenderSetting),
		cite.Page(platform.SourcePostfixDocs, "postqueue.1.html", "postqueue(1)"),
		platform.SourceCoreUtilsRepo.WithDetail("postfix-prometheus.pl"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{queueProbe},
	Metrics:    []*checks.Metric{deferredMessagesMetric},
	Limits: []string{
		"Full or locked mailboxes are not counted as stalled delivery.",
		"A failing mailstore, filter or relay host shows in mail.traffic without waiting. If the mail log lacks the failures, " +
			"this check does so, with the same thresholds. Without any mail log, such mail is a warning until policy.mail_stalled " +
			"has passed.",
		limits.Sentence("A huge queue is counted only in part, because its listing is stopped shortly before the time limit of "+
			"%s. Corrupt messages are counted up to %s.",
			queueProbe.Timeout, maxCorruptMessages),
		limits.Sentence("If Postfix defers mail without contacting a server, only the %s most frequent recipient domains are "+
			"compared with your own.",
			postfixlog.MaxQueriedDomains),
		"The check reads the mail log as mail.traffic does.",
	},
}

var ldapLookupsCheck = &checks.Check{
	ID:       checkid.MailLookups,
	Title:    "Postfix can query LDAP",
	Headline: checks.Headline{Problem: "Postfix's LDAP lookups fail", Repair: "Postfix's LDAP lookups work again"},
	Why: "Postfix looks up every recipient in LDAP, so it accepts no mail while the lookups fail. Postfix keeps running and " +
		"its queue is empty, but each sender gets \"451 Temporary lookup failure\" and gives up after a few days. The check " +
		"queries each LDAP table as Postfix's own user, and looks for a system account and its domain.",
	Manual: fix.AsUser(defaultMailOwner, "%s -q example.com %s", postmapPath, domainLookupTable).String() +
		"     # with your domain; prints the domain",
	Remedy: checks.Fixf("Find out whether the password, the certificate or the network keeps Postfix from querying LDAP.").
		InspectHere("%s", queryCommand(domainLookupTable)),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("mtainit.sh"),
		cite.Page(platform.SourcePostfixDocs, "postmap.1.html", "postmap(1)"),
		cite.Page(platform.SourcePostfixDocs, "ldap_table.5.html", "ldap_table(5)"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{ldapLookupProbe},
	Limits: []string{
		"Only the domain, mailbox and transport tables must find that account, and the table of the senders' owners if a " +
			"restriction uses it. The check confirms with another LDAP login that the account exists.",
		"Without root, the check queries as zextras, and compares the owner and mode of each table with Postfix's user.",
		"Even as root, the check queries as zextras if another user could replace postmap. Without root, the result " +
			"is unknown for a table that Postfix seems unable to read.",
		"If LDAP has no enabled system account, only one domain is looked up. If no local domain has mail enabled, " +
			"the check tests only that queries succeed.",
	},
}

var filtersCheck = &checks.Check{
	ID:       checkid.MailFilters,
	Title:    "The mail filters respond",
	Headline: checks.Headline{Problem: "a mail filter does not respond", Repair: "the mail filters work again"},
	Why: "If amavis, OpenDKIM or a milter does not respond, mail waits in the queue or is refused. " +
		"Each filter can be disabled, so only the filters with a TCP port in the Postfix configuration are tested. " +
		"That includes the filters that a FILTER action in an access table names. " +
		"The check warns if content_filter is empty although LDAP enables amavis with its spam or virus scan.",
	Manual: fix.AsZextras("%s -n; %[1]s -P", carbonio.PostconfPath).String() +
		" | grep -E 'content_filter|milters'\nnc 127.0.0.1 10024     # amavis: 220\nnc -zv 127.0.0.1 8465     # OpenDKIM",
	Remedy: checks.Fixf("Find out which program listens on the filter's port, and read the filter's log.").
		InspectHere("ss -ltnp\ngrep -iE 'amavis|milter' %s | tail", programs.MailLog),
	Sources: []platform.Source{
		platform.SourceManualMonitoring.WithDetail("MTA"),
		platform.SourceMTARepo.WithDetail("postfix_master.cf.in"),
		platform.SourceCoreUtilsRepo.WithDetail("configd.cf"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{filtersProbe, contentFilterProbe},
	Limits: []string{
		"FILTER actions are found only in the files that main.cf names as tables, not in LDAP or SQL tables, or in " +
			"restrictions that are only in master.cf.",
		limits.Sentence("At most %s filters are tested.", maxFilters),
	},
}

var mailstoreCheck = &checks.Check{
	ID:       "mail.mailstore",
	Title:    "The mailstore can receive, save and send mail",
	Headline: checks.Headline{Problem: "the mailbox cannot store some mail", Repair: "the mailbox stores mail again"},
	Why: "A mailstore that cannot save or send messages still reports that it is healthy, although its users cannot receive or send mail. " +
		"The check tests whether the user zextras can write to the message store and the search index. It names a system account as a recipient " +
		"to the LMTP server, and greets the SMTP servers through which webmail sends. It sends no message.",
	Manual: "su - zextras -c 'test -w " + storeDir + "/incoming && test -w " + storeDir + "/0 && echo writable'\n" +
		"nc mbox1.example.com 7025     # wait for 220, then type: LHLO me, MAIL FROM:<>, RCPT TO:<ann@example.com>, QUIT\n" +
		"su - zextras -c 'carbonio prov gs $(zmhostname) zimbraSmtpHostname zimbraSmtpPort'\n" +
		"nc 127.78.0.7 20025     # with that host and port; wait for 220",
	Remedy: checks.Fixf("Fix the error shown in the mailbox log.").InspectHere(mailboxErrorsCommand),
	Sources: []platform.Source{
		platform.SourceMailboxRepo.WithDetail("Volume.java, ZimbraLmtpBackend.java, JMSession.java"),
	},
	Phases:     healthPhaseList,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{storeProbe, lmtpProbe, webmailSMTPProbe},
	Limits: []string{
		"The store is tested in " + storeDir + ", down to the directories of the mailboxes with an ID below 4096. " +
			"Another primary volume is not tested. If you have one, and zextras may not write to the default volume, " +
			"Community Edition needs a waiver.",
		"The search index is tested in the same way, only in " + indexDir + ", and not on a read-only file system.",
		"If the run's own sandbox makes the store read-only, as carbonio-check.service does below /home, only the " +
			"owners and modes are examined.",
		"If no system account is active in an active domain, the LMTP session ends before the recipient.",
		limits.Sentence("At most %s combinations of zimbraSmtpHostname and zimbraSmtpPort are tested, each with up to %s "+
			"hosts. A server that greets and then refuses the mail is not noticed.", maxSMTPRoutes, maxSMTPHosts),
	},
}

var unixSocketsCheck = &checks.Check{
	ID:       checkid.MailSockets,
	Title:    "ClamAV and MariaDB respond on their Unix sockets",
	Headline: checks.Headline{Problem: "a mail service's socket is dead", Repair: "the mail sockets respond again"},
	Why: "Local programs, such as Carbonio's database tools, connect through these Unix sockets and fail without them. " +
		"A socket file can be deleted while the server is running, or be left behind after the server is killed. The check therefore connects to each socket.",
	Manual: "echo PING | nc -U /run/carbonio/clamd.socket     # on an MTA\n" +
		"su - zextras -c 'mysqladmin ping'     # on a mailstore",
	Remedy: checks.Fixf("Compare the listening sockets with the socket files.").
		InspectHere("ss -lxp | grep /run/carbonio\nls -l /run/carbonio"),
	Sources: []platform.Source{
		platform.SourceManualMonitoring.WithDetail("ClamAV, MariaDB"),
		platform.SourceCoreRepo.WithDetail("clamd.conf.in"),
		platform.SourceCoreUtilsRepo.WithDetail("mycnf.sh"),
	},
	Phases:     healthPhaseList,
	Components: []platform.Component{platform.ComponentMTA, platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{unixSocketProbe},
}

var antivirusCheck = &checks.Check{
	ID:       "mail.antivirus",
	Title:    "The virus scanner responds, and its signatures are current",
	Headline: checks.Headline{Problem: "the virus scanner is not ready", Repair: "the virus scanner is ready again"},
	Why: "Without a working scanner and current signatures, viruses reach the users. " +
		"Carbonio's amavis does not hold mail back if no scanner works, but delivers it unscanned. " +
		"A scanner with old signatures looks healthy, but misses new viruses.",
	Manual: "echo PING | nc 127.0.0.1 3310\necho VERSION | nc 127.0.0.1 3310\ntail /opt/zextras/log/freshclam.log",
	Remedy: checks.Fixf("Read the virus scanner's log.").InspectHere(clamdLogCommand),
	Sources: []platform.Source{
		platform.SourceManualMonitoring.WithDetail("ClamAV"),
		cite.Page(platform.SourceClamAVDocs, "manual/Usage/ClamdProtocol.html", "the protocol of clamd"),
		platform.SourceCoreRepo.WithDetail("amavisd.conf.in"),
		cite.Settings(signatureAgeWarnSetting, signatureAgeFailSetting),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{antivirusProbe},
}

var openRelayCheck = &checks.Check{
	ID:       checkid.MailRelay,
	Title:    "No MTA is an open relay",
	Headline: checks.Headline{Problem: "Postfix's relay rules are unsafe", Repair: "Postfix's relay rules are safe now"},
	Why: "A wrong relay setting either lets spammers send mail through your server or blocks all incoming mail. Spammers find " +
		"an open relay within hours, and other servers then block the platform's addresses. An invalid entry in mynetworks " +
		"makes Postfix defer all external mail. The check also warns if mynetworks lacks the MTA's own address, has a " +
		"public range with room for more than the nodes, or has a default gateway through which external mail arrives.",
	Manual: "# on a machine whose address is not in mynetworks: the reply to RCPT must be \"Relay access denied\"\n" +
		"nc mta1.example.com 25     # wait for 220, then type: EHLO me, MAIL FROM:<>, RCPT TO:<postmaster@example.net>, QUIT",
	Remedy: checks.Fixf("On the MTA, check that only the platform's own networks are allowed to relay mail.").
		Inspect("%s\n%s",
			fix.AsZextras("%s mynetworks smtpd_relay_restrictions", carbonio.PostconfPath),
			fix.AsZextras("carbonio prov gs $(zmhostname) zimbraMtaMyNetworks")),
	Sources: []platform.Source{
		cite.Page(platform.SourcePostfixDocs, "SMTPD_ACCESS_README.html", "relay and access control"),
		platform.SourceBootstrapScript.WithDetail("zimbraMtaMyNetworks"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{mynetworksProbe, openRelayProbe},
	Limits: []string{
		"The check fails if mynetworks lacks the address from which webmail sends, but only if mail.mailstore runs too.",
		"Files and tables in mynetworks are not read.",
		limits.Sentence("Single public addresses in mynetworks are only listed. So is an IPv6 network of /%s or smaller, "+
			"although some providers share one between customers.",
			ipv6SiteBits),
		"The check cannot know whether a public range is all yours. If it is, waive the warning.",
	},
}

var useLocalDNSResolverRemedy = checks.Fixf(
	"Set up a dedicated recursive DNS resolver for the MTA, such as Unbound or BIND, or subscribe to the blocklist. " +
		"Remove any blocklist that has shut down.")

var blocklistsCheck = &checks.Check{
	ID:       "mail.blocklists",
	Title:    "The MTA's DNS blocklists work correctly",
	Headline: checks.Headline{Problem: "a DNS blocklist stops no spam", Repair: "the DNS blocklists work again"},
	Why: "A broken blocklist can make Postfix refuse all external mail, and other servers reject mail from a listed address. " +
		"Spamhaus returns 127.255.255.254 for every sender if it is queried through a public resolver, and a list that " +
		"has shut down may return anything. Postfix treats such a reply as a listing. The check also looks up the " +
		"MTA's own public IPv4 address in these lists, unless the MTA uses a relay host. Behind NAT, the check uses the address that the MTA's HELO name resolves to.",
	Manual: "su - zextras -c '" + carbonio.PostconfPath + " -n' | grep -E 'rbl|rhsbl|dnsbl_sites'\ndig +short 1.0.0.127.zen.spamhaus.org     # should print nothing for each list",
	Remedy: useLocalDNSResolverRemedy,
	Sources: []platform.Source{
		platform.SourceRFC5782.WithDetail("§5"),
		cite.Page(platform.SourcePostfixDocs, "postconf.5.html#reject_rbl_client", "reject_rbl_client"),
		cite.Page(platform.SourcePostfixDocs, "postconf.5.html#postscreen_dnsbl_sites", "postscreen_dnsbl_sites"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{blocklistsProbe},
	Limits: []string{
		limits.Sentence("At most %s blocklists are queried.", maxBlocklists),
	},
}
