// Package mail checks whether mail flows: what waits in the queues of Postfix,
// whether it can query the directory, whether its filters and the local sockets answer,
// whether the virus scanner has current signatures, whether an MTA relays for
// strangers or refuses everybody and, if asked to, whether a message arrives.
package mail

import (
	"errors"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:     "mail",
	Checks:   catalogue,
	Settings: []checks.AnySetting{deferredWarn, deferredFail, incomingWarn, heldWarn, signaturesWarn, signaturesFail, testMailbox, withFlow},
	Judge:    judge,
}

var catalogue = []*checks.Check{queues, lookups, filters, sockets, antivirus, relay, blocklists, flow}

// Where Postfix, the directory and ClamAV listen, and the commands of Carbonio's Postfix.
const (
	smtpPort     = 25
	ldapPort     = 389
	clamdPort    = 3310
	clamdAddress = "127.0.0.1:3310"
	postqueue    = "/opt/zextras/common/sbin/postqueue"
	postsuper    = "/opt/zextras/common/sbin/postsuper"
	spool        = "/opt/zextras/data/postfix/spool"
)

var (
	deferredWarn = count("policy.mail_deferred_warn", 500, "deferred messages the queue of an MTA may hold before there is a warning. Some always wait for servers that are away.")
	deferredFail = count("policy.mail_deferred_fail", 5000, "deferred messages the queue of an MTA may hold before the check fails.")
	heldWarn     = count("policy.mail_held", 0, "messages may be on hold on an MTA before there is a warning.")
)

func count(key string, most int, then string) *checks.Setting[int] {
	return &checks.Setting[int]{
		Key:     key,
		Default: most,
		Unit:    "a number of messages",
		Doc:     "How many " + then,
		Sources: []platform.Source{platform.Policy},
		Within:  checks.Between(0, 10_000_000),
	}
}

const day = 24 * time.Hour

var (
	incomingWarn   = age("policy.mail_incoming", 15*time.Minute, "How long a new message may wait before Postfix first tries to deliver it.", platform.Policy)
	signaturesWarn = age("policy.signatures_warn", 3*day, "How old the signatures of the virus scanner may be before there is a warning. New ones are published every day, with few exceptions.", platform.Policy)
	signaturesFail = age("policy.signatures_fail", 7*day, "How old the signatures of the virus scanner may be before the check fails.", platform.ClamAV.On("a database older than 7 days is outdated"))
)

func age(key string, most time.Duration, doc string, source platform.Source) *checks.Setting[platform.Duration] {
	return &checks.Setting[platform.Duration]{
		Key:     key,
		Default: platform.Duration(most),
		Unit:    "a duration, such as 48h",
		Doc:     doc,
		Sources: []platform.Source{source},
		Within:  checks.Between(platform.Duration(time.Minute), platform.Duration(365*day)),
	}
}

var testMailbox = &checks.Setting[account]{
	Key: "mailbox",
	Doc: "A mailbox for the test messages of --mail-flow, on any mailstore, and the IMAP server that opens it " +
		"over TLS. Nothing in it is touched but those messages, which are removed.",
	Sample: `server: mail.example.com        # port 993, or server: name:port
user: carbonio-check@example.com
password: {file: /root/mailbox.password}`,
	Sources: []platform.Source{platform.Policy},
	Check:   account.check,
}

var withFlow = &checks.Setting[bool]{
	Flag: "mail-flow",
	Doc: "On an MTA, send a small message through each MTA to the test mailbox (mailbox in the configuration), " +
		"see that it arrives, and delete it again.",
}

var (
	installed = []checks.Phase{checks.Health}
	mtas      = []platform.Component{platform.MTA}
)

var (
	queued = &checks.Probe[checks.NoParams, queue]{
		Kind:    "queue",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: onThisMTA(""),
		Observe: observeQueue,
		Certain: func(q queue) bool { return !q.reachesNobody() },
	}
	settings = &checks.Probe[checks.NoParams, configuration]{
		Kind:    "postfix",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: onThisMTA(""),
		Observe: observeConfiguration,
		Certain: checks.AlwaysConclusive[configuration],
	}
	scanner = &checks.Probe[checks.NoParams, clamd]{
		Kind:    "clamd",
		Timeout: checks.CarbonioCommandTimeout,
		Targets: onThisMTA(clamdAddress),
		Observe: observeScanner,
	}
	screenings = &checks.Probe[checks.NoParams, screening]{
		Kind:    "blocklists",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: onThisMTA(""),
		Observe: observeBlocklists,
	}
	queries = &checks.Probe[checks.NoParams, query]{
		Kind:    "lookup",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: onThisMTA(""),
		Observe: observeQuery,
		Certain: func(q query) bool { return !q.Failed },
	}
	chain = &checks.Probe[checks.NoParams, []filter]{
		Kind:    "filters",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: onThisMTA(""),
		Observe: observeFilters,
	}
	listening = &checks.Probe[checks.NoParams, socket]{
		Kind:    "socket",
		Root:    "the configurations and sockets of ClamAV and MariaDB are opened",
		Timeout: 3 * answerTime,
		Targets: socketTargets,
		Observe: observeSocket,
	}
	// The timeout leaves room for postscreen, which lets a stranger wait for six seconds.
	attempts = &checks.Probe[checks.NoParams, attempt]{
		Kind:    "relay",
		Timeout: 12 * time.Second,
		Targets: otherMTAs,
		Observe: observeRelay,
	}
	messages = &checks.Probe[account, delivery]{
		Kind:    "message",
		Timeout: time.Minute,
		Grace:   flowGrace,
		Targets: eachMTA,
		Observe: observeFlow,
	}
)

var deferredNow = &checks.Metric{Name: "mail_deferred_messages", Doc: "The messages that the MTA has deferred."}

var queues = &checks.Check{
	ID:    "mail.queue",
	Title: "No mail is stuck in the queues of the MTA",
	Why: "Users believe that what they sent has arrived. Postfix tries again for five days, and only then tells " +
		"the sender that it gave up; what is on hold or corrupt it never tries. However few messages wait, it " +
		"is a failure when port 25 of other servers cannot be reached, or when a mailstore, a filter or the " +
		"relay has taken none for an hour.",
	Manual:     "su - zextras -c '" + postqueue + " -p' | tail -n 50\nls " + spool + "/corrupt",
	Remedy:     checks.RunHere("su - zextras -c '" + postqueue + " -p' | grep '(' | sort | uniq -c | sort -rn | head   # why it waits").Repeatable(),
	Sources:    []platform.Source{platform.Policy, platform.Postfix.On("postqueue.1.html"), platform.CoreUtils.On("postfix-prometheus.pl")},
	Phases:     installed,
	Components: mtas,
	Probes:     []checks.AnyProbe{queued},
	Metrics:    []*checks.Metric{deferredNow},
}

var lookups = &checks.Check{
	ID:    "mail.lookups",
	Title: "Postfix can query the directory",
	Why: "Postfix looks up every recipient there. When it cannot, it still runs and greets, and its queue is " +
		"empty: each sender is told \"451 Temporary lookup failure\", and gives up after some days.",
	Manual: asZextras(lookUp) + "     # prints nothing",
	Remedy: checks.RunHere(asZextras(lookUp) + "     # says why: password, certificate or network\n" +
		"systemctl restart carbonio-postfix     # writes its tables anew from the local configuration; Ubuntu 22.04, RHEL 8: su - zextras -c 'zmmtactl restart'"),
	Sources:    []platform.Source{platform.CoreUtils.On("mtainit.sh"), platform.Postfix.On("postmap.1.html, ldap_table.5.html")},
	Phases:     installed,
	Components: mtas,
	Probes:     []checks.AnyProbe{queries},
}

var filters = &checks.Check{
	ID:    "mail.filters",
	Title: "The filters that Postfix passes mail through answer",
	Why: "While amavis, OpenDKIM or a milter does not answer, mail waits in the queue or is turned away. Each " +
		"may be switched off, so those are asked that the configuration of Postfix names with a TCP port.",
	Manual:     asZextras(carbonio.PostconfPath+" -n; "+carbonio.PostconfPath+" -P") + " | grep -E 'content_filter|milters'\nnc 127.0.0.1 10024     # amavis: 220\nnc -zv 127.0.0.1 8465     # OpenDKIM",
	Remedy:     checks.RunHere("ss -ltnp; grep -iE 'amavis|milter' /var/log/carbonio.log | tail").Repeatable(),
	Sources:    []platform.Source{platform.MonitoringPage.On("MTA"), platform.MTASource.On("postfix_master.cf.in")},
	Phases:     installed,
	Components: mtas,
	Probes:     []checks.AnyProbe{chain},
}

var sockets = &checks.Check{
	ID:    "mail.sockets",
	Title: "The virus scanner and the database of the mailboxes answer on their Unix sockets",
	Why: "Programs of the same node connect there, such as Carbonio's tools for MariaDB. The file may be " +
		"removed while the server runs, and stays when it is killed: only an answer shows that it works.",
	Manual: "echo PING | nc -U /run/carbonio/clamd.socket     # on an MTA\n" +
		"su - zextras -c 'mysqladmin ping'     # on a mailstore",
	Remedy:     checks.RunHere("ss -lxp | grep /run/carbonio; ls -l /run/carbonio").Repeatable(),
	Sources:    []platform.Source{platform.MonitoringPage.On("ClamAV, MariaDB"), platform.CarbonioCore.On("clamd.conf.in"), platform.CoreUtils.On("mycnf.sh")},
	Phases:     installed,
	Components: []platform.Component{platform.MTA, platform.Mailstore},
	Probes:     []checks.AnyProbe{listening},
}

var antivirus = &checks.Check{
	ID:    "mail.antivirus",
	Title: "The virus scanner responds, and its signatures are current",
	Why: "Without a scanner that responds, mail with attachments waits or is delivered unscanned. With old " +
		"signatures the scanner finds yesterday's viruses only, and everything looks healthy.",
	Manual: "echo PING | nc 127.0.0.1 3310\necho VERSION | nc 127.0.0.1 3310\ntail /opt/zextras/log/freshclam.log",
	Remedy: checks.RunHere(`systemctl restart carbonio-antivirus     # Ubuntu 22.04, RHEL 8: su - zextras -c 'zmclamdctl restart'
tail /opt/zextras/log/clamd.log`),
	Sources:    []platform.Source{platform.MonitoringPage.On("ClamAV"), platform.ClamAV, platform.Policy.On("the age")},
	Phases:     installed,
	Components: mtas,
	Probes:     []checks.AnyProbe{scanner},
}

var relay = &checks.Check{
	ID:    "mail.relay",
	Title: "No MTA is an open relay",
	Why: "An open relay is found within hours. It sends spam in the name of the platform, whose addresses are " +
		"then blocked everywhere.",
	Manual: "# on a machine whose address is not in mynetworks: the answer to RCPT must be \"Relay access denied\"\n" +
		"nc mta1.example.com 25     # wait for 220, then type: EHLO me, MAIL FROM:<>, RCPT TO:<postmaster@example.net>, QUIT",
	Remedy:  checks.Run("su - zextras -c '" + carbonio.PostconfPath + " mynetworks smtpd_relay_restrictions'\nsu - zextras -c 'carbonio prov gs $(zmhostname) zimbraMtaMyNetworks'     # on the MTA; only the platform's own networks belong there"),
	Sources: []platform.Source{platform.Postfix.On("SMTPD_ACCESS_README.html"), platform.Bootstrap.On("zimbraMtaMyNetworks")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{settings, attempts},
}

var ownResolver = checks.Advise("give the MTA a resolver that forwards to no public one (unbound, BIND), or subscribe to the list; remove a list that has closed down")

var blocklists = &checks.Check{
	ID:    "mail.blocklists",
	Title: "No blocklist of the MTA lists every sender",
	Why: "Asked through a public resolver, Spamhaus answers 127.255.255.254 for every sender, and a list that " +
		"has closed down may answer anything. Postfix takes that for a listing, and refuses all mail from " +
		"outside, while every service runs.",
	Manual:     "su - zextras -c '" + carbonio.PostconfPath + " -n' | grep -E 'rbl|rhsbl|dnsbl_sites'\ndig +short 1.0.0.127.zen.spamhaus.org     # for each list: no answer",
	Remedy:     ownResolver,
	Sources:    []platform.Source{platform.RFC5782.On("§5"), platform.Postfix.On("postconf.5.html, reject_rbl_client and postscreen_dnsbl_sites")},
	Phases:     installed,
	Components: mtas,
	Probes:     []checks.AnyProbe{screenings},
}

var flow = &checks.Check{
	ID:    "mail.flow",
	Title: "A message through each MTA arrives in the test mailbox",
	Why: "Every service may run, and mail not arrive: it waits for a filter, a mailstore refuses it, or it ends " +
		"as spam. Only a message that arrives proves the whole way.",
	Manual: "printf 'Subject: test\n" +
		"\n" +
		"test\n" +
		"' | curl --url smtp://mta1.example.com --mail-rcpt carbonio-check@example.com --upload-file -\n" +
		"curl --url imaps://mail.example.com/INBOX --user carbonio-check@example.com -X 'SEARCH SUBJECT test'",
	Remedy:     checks.Run("grep 'status=' /var/log/carbonio.log | grep carbonio-check | tail     # on the MTA: where the message went, and what was answered"),
	Sources:    []platform.Source{platform.Policy, platform.MonitoringPage},
	Phases:     installed,
	Components: mtas,
	Probes:     []checks.AnyProbe{messages},
	Wants:      withFlow,
}

// eachMTA is every MTA of the platform, this one too.
func eachMTA(scope checks.Scope, _ checks.Host) ([]checks.Target[account], error) {
	var out []checks.Target[account]
	to := testMailbox.Value(scope)
	switch {
	case !withFlow.Value(scope) || !scope.Node(scope.Self().Node).Has(platform.MTA):
		return nil, nil
	case to == account{}:
		return nil, errors.New("the configuration names no mailbox for test messages: set mailbox")
	}
	for _, n := range scope.Topology.With(platform.MTA) {
		out = append(out, checks.Target[account]{Name: n.Name, Node: n.Name, Address: n.At(smtpPort), Ask: to})
	}
	return out, nil
}

// onThisMTA is the only target of a look that an MTA makes at itself.
func onThisMTA(address string) func(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return func(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
		self := scope.Node(scope.Self().Node)
		if !self.Has(platform.MTA) {
			return nil, nil
		}
		return []checks.Target[checks.NoParams]{{Name: self.Name, Node: self.Name, Address: address}}, nil
	}
}

// otherMTAs are those of the platform but this node: to itself each relays.
func otherMTAs(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	var out []checks.Target[checks.NoParams]
	for _, n := range scope.Topology.With(platform.MTA) {
		if n.Name != scope.Self().Node {
			out = append(out, checks.Target[checks.NoParams]{Name: n.Name, Node: n.Name, Address: n.At(smtpPort)})
		}
	}
	return out, nil
}
