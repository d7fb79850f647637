// Package mail checks whether mail flows through Postfix.
//
// Each MTA probes itself: its queues, its LDAP lookups, its filters, its virus scanner and its DNS blocklists.
// MTAs and mailstores also probe their Unix sockets, and every node tries to relay through the other MTAs.
// With --mail-flow, an MTA sends a test message through each MTA and removes it again over IMAP.
//
// This file declares the checks, probes and settings. Each check has its probe in an observe_*.go file and its
// judge in a judge_*.go file, or both in one small file. Start reading at judge in judge.go.
package mail

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/platform"
)

// Module holds the mail checks, their settings and their judge.
var Module = &checks.Module{
	Name:   "mail",
	Checks: allChecks,
	Settings: []checks.AnySetting{
		deferredWarnSetting, deferredFailSetting, incomingAgeWarnSetting, heldWarnSetting,
		signatureAgeWarnSetting, signatureAgeFailSetting, testMailboxSetting, mailFlowSetting,
	},
	Judge: judge,
}

var allChecks = []*checks.Check{
	queueCheck,
	ldapLookupsCheck,
	filtersCheck,
	unixSocketsCheck,
	antivirusCheck,
	openRelayCheck,
	blocklistsCheck,
	mailFlowCheck,
}

// These are the ports of Postfix, LDAP and ClamAV, and the paths of Carbonio's Postfix.
const (
	smtpPort      = 25
	ldapPort      = 389
	clamdPort     = 3310
	clamdAddress  = "127.0.0.1:3310"
	postqueuePath = "/opt/zextras/common/sbin/postqueue"
	spoolDir      = "/opt/zextras/data/postfix/spool"
	mailLogPath   = "/var/log/carbonio.log"
)

var (
	deferredWarnSetting = newMessageCountSetting("policy.mail_deferred_warn", 500,
		"deferred messages the queue of an MTA may hold before there is a warning. Some always wait for servers that are away.")
	deferredFailSetting = newMessageCountSetting("policy.mail_deferred_fail", 5000,
		"deferred messages the queue of an MTA may hold before the check fails.")
	heldWarnSetting = newMessageCountSetting("policy.mail_held", 0,
		"messages may be on hold on an MTA before there is a warning.")
)

// newMessageCountSetting returns a setting that limits a number of messages.
// The last argument completes the setting's help text, which begins with "How many ".
func newMessageCountSetting(key string, limit int, doc string) *checks.Setting[int] {
	return &checks.Setting[int]{
		Key:     key,
		Default: limit,
		Unit:    "a number of messages",
		Doc:     "How many " + doc,
		Sources: []platform.Source{platform.SourcePolicy},
		Within:  checks.Between(0, 10_000_000),
	}
}

const day = 24 * time.Hour

var (
	incomingAgeWarnSetting = newAgeSetting("policy.mail_incoming", 15*time.Minute,
		"How long a new message may wait before Postfix first tries to deliver it.",
		platform.SourcePolicy)
	signatureAgeWarnSetting = newAgeSetting("policy.signatures_warn", 3*day,
		"How old the signatures of the virus scanner may be before there is a warning. New ones are published every day, with few exceptions.",
		platform.SourcePolicy)
	signatureAgeFailSetting = newAgeSetting("policy.signatures_fail", 7*day,
		"How old the signatures of the virus scanner may be before the check fails.",
		platform.SourceClamAVDocs.WithDetail("a database older than 7 days is outdated"))
)

// newAgeSetting returns a setting that limits an age. Its value must be between one minute and one year.
func newAgeSetting(
	key string, limit time.Duration, doc string, source platform.Source,
) *checks.Setting[platform.Duration] {
	return &checks.Setting[platform.Duration]{
		Key:     key,
		Default: platform.Duration(limit),
		Unit:    "a duration, such as 48h",
		Doc:     doc,
		Sources: []platform.Source{source},
		Within:  checks.Between(platform.Duration(time.Minute), platform.Duration(365*day)),
	}
}

var testMailboxSetting = &checks.Setting[testMailAccount]{
	Key: "mailbox",
	Doc: "A mailbox for the test messages of --mail-flow, on any mailstore, and the IMAP server that opens it " +
		"over TLS. Nothing in it is touched but those messages, which are removed.",
	Sample: `server: mail.example.com        # port 993, or server: name:port
user: carbonio-check@example.com
password: {file: /root/mailbox.password}`,
	Sources: []platform.Source{platform.SourcePolicy},
	Check:   testMailAccount.validate,
}

var mailFlowSetting = &checks.Setting[bool]{
	Flag: "mail-flow",
	Doc: "On an MTA, send a small message through each MTA to the test mailbox (mailbox in the configuration), " +
		"see that it arrives, and delete it again.",
}

var (
	healthPhaseList  = []checks.Phase{checks.Health}
	mtaComponentList = []platform.Component{platform.ComponentMTA}
)

var (
	queueProbe = &checks.LocalProbe[queueData]{
		Kind:    "queue",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(""),
		Observe: observeQueue,
		Certain: func(data queueData) bool { return !data.hasOnlyPort25Failures() },
	}
	mynetworksProbe = &checks.LocalProbe[mynetworksData]{
		Kind:    "postfix",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(""),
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
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(""),
		Observe: observeLDAPLookup,
		Certain: func(data ldapLookupData) bool { return !data.QueryFailed },
	}
	filtersProbe = &checks.LocalProbe[[]mailFilter]{
		Kind:    "filters",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localMTATargets(""),
		Observe: observeFilters,
	}
	unixSocketProbe = &checks.LocalProbe[unixSocketData]{
		Kind:    "socket",
		Root:    "the configurations and sockets of ClamAV and MariaDB are opened",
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
	mailFlowProbe = &checks.Probe[testMailAccount, testDeliveryData]{
		Kind:    "message",
		Timeout: time.Minute,
		Grace:   testMessageCleanupGrace,
		Targets: mailFlowTargets,
		Observe: observeMailFlow,
	}
)

var deferredMessagesMetric = &checks.Metric{
	Name: "mail_deferred_messages",
	Doc:  "The messages that the MTA has deferred.",
}

var queueCheck = &checks.Check{
	ID:    "mail.queue",
	Title: "No mail is stuck in the queues of the MTA",
	Why: "Users believe that what they sent has arrived. Postfix tries again for five days, and only then tells " +
		"the sender that it gave up; what is on hold or corrupt it never tries. However few messages wait, it " +
		"is a failure when port 25 of other servers cannot be reached, or when a mailstore, a filter or the " +
		"relay has taken none for an hour.",
	Manual: "su - zextras -c '" + postqueuePath + " -p' | tail -n 50\nls " + spoolDir + "/corrupt",
	Remedy: checks.Fixf("List the waiting messages, with the reason why each one waits.").
		RunHere("%s | tail -n 50", fix.AsZextras(postqueuePath+" -p")).
		Repeatable(),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourcePostfixDocs.WithDetail("postqueue.1.html"),
		platform.SourceCoreUtilsRepo.WithDetail("postfix-prometheus.pl"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{queueProbe},
	Metrics:    []*checks.Metric{deferredMessagesMetric},
}

var ldapLookupsCheck = &checks.Check{
	ID:    "mail.lookups",
	Title: "Postfix can query the directory",
	Why: "Postfix looks up every recipient there. When it cannot, it still runs and greets, and its queue is " +
		"empty: each sender is told \"451 Temporary lookup failure\", and gives up after some days.",
	Manual: fix.AsZextras(ldapLookupCommand).String() + "     # prints nothing",
	Remedy: checks.Fixf("Repeat the query, to see whether the password, the certificate or the network is at fault.").
		RunHere("%s", fix.AsZextras(ldapLookupCommand)).
		Repeatable().
		Then(checks.Fixf("If the password or the LDAP URL has changed, restart Postfix, which then rewrites its tables.")),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("mtainit.sh"),
		platform.SourcePostfixDocs.WithDetail("postmap.1.html, ldap_table.5.html"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{ldapLookupProbe},
}

var filtersCheck = &checks.Check{
	ID:    "mail.filters",
	Title: "The filters that Postfix passes mail through answer",
	Why: "While amavis, OpenDKIM or a milter does not answer, mail waits in the queue or is turned away. Each " +
		"may be switched off, so those are asked that the configuration of Postfix names with a TCP port.",
	Manual: fix.AsZextras("%s -n; %[1]s -P", carbonio.PostconfPath).String() +
		" | grep -E 'content_filter|milters'\nnc 127.0.0.1 10024     # amavis: 220\nnc -zv 127.0.0.1 8465     # OpenDKIM",
	Remedy: checks.Fixf("Find out which program listens on the filter's port, and read the filter's log.").
		RunHere("ss -ltnp\ngrep -iE 'amavis|milter' %s | tail", mailLogPath).
		Repeatable(),
	Sources: []platform.Source{
		platform.SourceManualMonitoring.WithDetail("MTA"),
		platform.SourceMTARepo.WithDetail("postfix_master.cf.in"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{filtersProbe},
}

var unixSocketsCheck = &checks.Check{
	ID:    "mail.sockets",
	Title: "The virus scanner and the database of the mailboxes answer on their Unix sockets",
	Why: "Programs of the same node connect there, such as Carbonio's tools for MariaDB. The file may be " +
		"removed while the server runs, and stays when it is killed: only an answer shows that it works.",
	Manual: "echo PING | nc -U /run/carbonio/clamd.socket     # on an MTA\n" +
		"su - zextras -c 'mysqladmin ping'     # on a mailstore",
	Remedy: checks.Fixf("Compare the sockets that listen with their files.").
		RunHere("ss -lxp | grep /run/carbonio\nls -l /run/carbonio").
		Repeatable(),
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
	ID:    "mail.antivirus",
	Title: "The virus scanner responds, and its signatures are current",
	Why: "Without a scanner that responds, mail with attachments waits or is delivered unscanned. With old " +
		"signatures the scanner finds yesterday's viruses only, and everything looks healthy.",
	Manual: "echo PING | nc 127.0.0.1 3310\necho VERSION | nc 127.0.0.1 3310\ntail /opt/zextras/log/freshclam.log",
	Remedy: checks.Fixf("Read the virus scanner's log.").RunHere(clamdLogCommand).Repeatable(),
	Sources: []platform.Source{
		platform.SourceManualMonitoring.WithDetail("ClamAV"),
		platform.SourceClamAVDocs,
		platform.SourcePolicy.WithDetail("the age"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{antivirusProbe},
}

var openRelayCheck = &checks.Check{
	ID:    "mail.relay",
	Title: "No MTA is an open relay",
	Why: "An open relay is found within hours. It sends spam in the name of the platform, whose addresses are " +
		"then blocked everywhere. An invalid entry in mynetworks has the opposite effect: no mail comes in.",
	Manual: "# on a machine whose address is not in mynetworks: the answer to RCPT must be \"Relay access denied\"\n" +
		"nc mta1.example.com 25     # wait for 220, then type: EHLO me, MAIL FROM:<>, RCPT TO:<postmaster@example.net>, QUIT",
	Remedy: checks.Fixf("On the MTA, check that only the platform's own networks may relay mail.").
		Run("%s\n%s",
			fix.AsZextras("%s mynetworks smtpd_relay_restrictions", carbonio.PostconfPath),
			fix.AsZextras("carbonio prov gs $(zmhostname) zimbraMtaMyNetworks")),
	Sources: []platform.Source{
		platform.SourcePostfixDocs.WithDetail("SMTPD_ACCESS_README.html"),
		platform.SourceBootstrapScript.WithDetail("zimbraMtaMyNetworks"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{mynetworksProbe, openRelayProbe},
}

var useLocalDNSResolverRemedy = checks.Fixf(
	"Give the MTA a resolver that forwards to no public one, such as unbound or BIND, or subscribe to the list. " +
		"Remove a list that has closed down.")

var blocklistsCheck = &checks.Check{
	ID:    "mail.blocklists",
	Title: "No blocklist of the MTA lists every sender",
	Why: "Asked through a public resolver, Spamhaus answers 127.255.255.254 for every sender, and a list that " +
		"has closed down may answer anything. Postfix takes that for a listing, and refuses all mail from " +
		"outside, while every service runs.",
	Manual: "su - zextras -c '" + carbonio.PostconfPath + " -n' | grep -E 'rbl|rhsbl|dnsbl_sites'\ndig +short 1.0.0.127.zen.spamhaus.org     # for each list: no answer",
	Remedy: useLocalDNSResolverRemedy,
	Sources: []platform.Source{
		platform.SourceRFC5782.WithDetail("§5"),
		platform.SourcePostfixDocs.WithDetail("postconf.5.html, reject_rbl_client and postscreen_dnsbl_sites"),
	},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{blocklistsProbe},
}

var mailFlowCheck = &checks.Check{
	ID:    "mail.flow",
	Title: "A message through each MTA arrives in the test mailbox",
	Why: "Every service may run, and mail not arrive: it waits for a filter, a mailstore refuses it, or it ends " +
		"as spam. Only a message that arrives proves the whole way.",
	Manual: "printf 'Subject: test\n" +
		"\n" +
		"test\n" +
		"' | curl --url smtp://mta1.example.com --mail-rcpt carbonio-check@example.com --upload-file -\n" +
		"curl --url imaps://mail.example.com/INBOX --user carbonio-check@example.com -X 'SEARCH SUBJECT test'",
	Remedy: checks.Fixf("On the MTA, look up where the test message went, and what the reply was.").
		Run("grep 'status=' %s | grep carbonio-check | tail", mailLogPath),
	Sources:    []platform.Source{platform.SourcePolicy, platform.SourceManualMonitoring},
	Phases:     healthPhaseList,
	Components: mtaComponentList,
	Probes:     []checks.AnyProbe{mailFlowProbe},
	Wants:      mailFlowSetting,
}
