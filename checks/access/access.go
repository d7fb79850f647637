// Package access checks that people can reach their mail: with a browser, and with a mail client.
//
// Only the round trip logs in, with a test account (*_round_trip.go). It proves the result, while the other probes name
// the cause. A proxy requests the pages of webmail from itself (*_webmail.go) and by the public name
// (*_public.go), and queries the route lookup (*_routes.go). An MTA queries saslauthd (*_saslauthd.go), and a mailstore
// connects to the outside directories that verify passwords (*_directory.go). Proxies and MTAs read what IMAP and
// submission offer to a client (*_offers.go). All three read the status of the domains (*_domains.go), and count the
// logins that have failed since the last success in their logs (login_lines.go, *_logins.go).
// This file declares the checks and probes.
package access

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// replyTimeout limits a dialogue that needs only a program on this node.
const replyTimeout = 5 * time.Second

// Module holds the checks whose IDs start with "access.", and their judge.
var Module = &checks.Module{
	Name:     "access",
	Topic:    "webmail and logins",
	Checks:   []*checks.Check{webmailCheck, directoryCheck, clientsCheck, domainsCheck, roundTripCheck},
	Settings: []checks.AnySetting{testaccount.Setting, testaccount.MailFlow, streak.RepeatedFailures, streak.FailedAttempts, streak.FailedPeople},
	Judge:    judge,
}

type localTarget = checks.Target[checks.NoParams]

var (
	webmailProbe = &checks.Probe[webmailParams, webmailData]{
		Kind: "webmail",
		// nginx waits 25 seconds for a dead mailstore before it tries the next (zimbraReverseProxyUpstreamConnectTimeout).
		Timeout: 45 * time.Second,
		Targets: webmailTargets,
		Observe: observeWebmail,
		Certain: webmailData.isCertain,
	}
	publicProbe = &checks.Probe[string, publicData]{
		Kind:     "public",
		Root:     provisioning.RootReason,
		Timeout:  checks.CarbonioCommandTimeout,
		Optional: true,
		Targets:  publicTargets,
		Observe:  observePublicName,
		Certain:  checks.AlwaysConclusive[publicData],
	}
	routesProbe = &checks.Probe[routesParams, routesData]{
		Kind:     "routes",
		Timeout:  checks.CarbonioCommandTimeout,
		Optional: true,
		Targets:  routesTargets,
		Observe:  observeRoutes,
		Certain:  routesData.isCertain,
	}
	saslauthdProbe = &checks.LocalProbe[saslauthdData]{
		Kind:     "saslauthd",
		Root:     "saslauthd's socket is opened as the user postfix",
		Timeout:  saslauthdTimeout + replyTimeout,
		Optional: true,
		Targets:  localTargetsOn(platform.ComponentMTA),
		Observe:  observeSaslauthd,
		Certain:  saslauthdData.isCertain,
	}
	domainsProbe = &checks.LocalProbe[domainsData]{
		Kind:     "domains",
		Optional: true,
		Root:     provisioning.RootReason,
		Timeout:  checks.CarbonioCommandTimeout,
		Targets:  localTargetsOn(clientComponents...),
		Observe:  observeDomains,
		Certain:  checks.AlwaysConclusive[domainsData],
	}
	startupProbe = &checks.LocalProbe[[]string]{
		Kind:     "startup",
		Optional: true,
		Targets:  localTargetsOn(clientComponents...),
		Observe:  observeStartingUnits,
		Certain:  checks.AlwaysConclusive[[]string],
	}
	directoryProbe = &checks.LocalProbe[directoryData]{
		Kind:    "directory",
		Root:    provisioning.RootReason,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: localTargetsOn(platform.ComponentMailstore),
		Observe: observeDirectories,
		Certain: directoryData.isCertain,
	}
	offersProbe = &checks.Probe[offersParams, offersData]{
		Kind:    "offers",
		Timeout: checks.CarbonioCommandTimeout,
		Targets: offersTargets,
		Observe: observeOffers,
		Certain: offersData.isCertain,
	}
	loginsProbe = &checks.Probe[loginsParams, loginsData]{
		Kind:    "logins",
		Root:    "the logs of nginx, the mailbox and Postfix are read",
		Timeout: checks.CarbonioCommandTimeout,
		Targets: loginsTargets,
		Observe: observeLogins,
		Certain: checks.AlwaysConclusive[loginsData],
	}
	tripProbe = &checks.Probe[tripParams, tripData]{
		Kind:    roundtrip.ProbeKind,
		Root:    "the test account's password is read",
		Timeout: 4 * time.Minute,
		Grace:   roundtrip.Grace,
		Targets: tripTargets,
		Observe: observeRoundTrip,
		// A retry would send further messages, and each reply has time enough for a busy machine.
		Certain: checks.AlwaysConclusive[tripData],
	}
)

// localTargetsOn returns a function that lists the local node if it is installed and has one of the components.
func localTargetsOn(components ...platform.Component) func(checks.Scope, checks.Host) ([]localTarget, error) {
	return func(scope checks.Scope, _ checks.Host) ([]localTarget, error) {
		node, ok := installedNodeWith(scope, components...)
		if !ok {
			return nil, nil
		}
		return []localTarget{{Name: node.Name, Node: node.Name}}, nil
	}
}

// installedNodeWith returns the local node, and whether it is installed and has one of the components.
func installedNodeWith(scope checks.Scope, components ...platform.Component) (platform.Node, bool) {
	node := scope.Node(scope.Self().Node)
	return node, scope.Self().Phase == checks.Health && node.Has(components...)
}

var webmailCheck = &checks.Check{
	ID:       checkid.AccessWebmail,
	Title:    "Each proxy serves the login page and reaches a mailbox",
	Headline: checks.Headline{Problem: "webmail requests fail", Repair: "webmail works again"},
	Why: "Webmail works only if browsers can load its pages and the proxy can reach a mailstore. The check requests the login " +
		"page, the web client and a path of the mailbox from the proxy's own address. It then requests what those pages load " +
		"first, such as the service catalog, and the login page by the public name. If access.clients runs too, this check also " +
		"reports failed web logins and requests from the logs, and an address of several users that the mailbox has suspended.",
	Manual: "curl -skI --connect-to ::PROXY: https://PUBLIC_NAME" + webpage.Login + "\n" +
		"curl -skI --connect-to ::PROXY: -b " + sessionCookie + " https://PUBLIC_NAME" + webpage.Client + "\n" +
		"curl -skI --connect-to ::PROXY: https://PUBLIC_NAME" + mailboxPath + "\n" +
		"curl -ski --connect-to ::PROXY: https://PUBLIC_NAME" + webpage.Catalog.Path + "\n" +
		"curl -I https://PUBLIC_NAME" + webpage.Login,
	Remedy:     checks.Fixf("Look for the reason in nginx's error log.").InspectHere("tail -n 20 %s", programs.NginxLog),
	Sources:    []platform.Source{platform.SourceProxyRepo, platform.SourceMailboxRepo},
	Phases:     []checks.Phase{checks.Health},
	Local:      true,
	Components: []platform.Component{platform.ComponentProxy},
	Probes:     []checks.AnyProbe{webmailProbe, publicProbe, loginsProbe, startupProbe},
	Limits: []string{
		"The check follows no redirect. It is skipped behind single sign-on, required client certificates or a rule of nginx, " +
			"and while the mailbox is starting.",
		"A server error or a missing file among the pages' first requests is a warning. Webmail is broken only if that " +
			"service's unit or Consul shows a fault too.",
		"At the public name, an expired certificate fails, and a server error or a certificate from a staging CA warns.",
		"If mail clients have failed too, access.clients reports the failures in the logs.",
		"The check does not log in, loads no page's scripts, and tests only the public name of the global configuration.",
		"The pages' first requests were read in the vendor's sources, and have never met a real server. Their content is not read.",
		limits.Sentence("The proxy resolves the public name as any program does, so /etc/hosts comes before DNS. It tries "+
			"at most %s addresses, and waits %s. No response, or another device's page, is no problem, because many "+
			"routers do not loop back. Where the login page responds, it also reads the certificate of port 993, for "+
			"certificate.names.", maxPublicAddresses, publicTimeout),
		"It knows that a mailbox is starting only if that mailstore takes part in the run, and on Ubuntu 22.04 and " +
			"RHEL 8 only while the init script runs.",
	},
}

var directoryCheck = &checks.Check{
	ID:       "access.directory",
	Title:    "Each mailstore reaches the external directories that verify passwords",
	Headline: checks.Headline{Problem: "a login server is unreachable", Repair: "outside login servers respond again"},
	Why: "The users of a domain cannot log in while its Active Directory or external LDAP server is unreachable. The " +
		"fallback to local passwords does not help, because such users rarely have one. The check connects once to each " +
		"server in zimbraAuthLdapURL, and sends nothing.",
	Manual: "su - zextras -c 'carbonio prov -l gad -v zimbraAuthMech zimbraAuthLdapURL'\n" +
		"nc -vz SERVER PORT",
	Remedy:     checks.Fixf("Start the directory server, or correct the domain's zimbraAuthLdapURL."),
	Sources:    []platform.Source{platform.SourceMailboxRepo},
	Phases:     []checks.Phase{checks.Health},
	Local:      true,
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{directoryProbe},
	Limits: []string{
		"The check only opens a connection, so it misses a directory that hangs, a bad certificate and an expired " +
			"search account. Kerberos and custom mechanisms are not tested.",
		limits.Sentence("At most %s servers are tested, starting with those of the default domain.",
			maxDirectoryServers),
	},
}

var clientsCheck = &checks.Check{
	ID:       checkid.AccessClients,
	Title:    "IMAP and submission offer TLS and a login to mail clients",
	Headline: checks.Headline{Problem: "mail clients cannot log in", Repair: "mail clients can log in again"},
	Why: "A mail client can fetch or send mail only if its port offers TLS and a login, and the services behind that login " +
		"respond. The check never logs in. It tests the ports, the route lookup that nginx needs for IMAP, and saslauthd, which " +
		"Postfix needs for submission. It also counts the logins and webmail requests that have failed in the logs since the " +
		"last success. An hour without any login is no fault.",
	Manual: "printf 'a CAPABILITY\\nb LOGOUT\\n' | openssl s_client -quiet -crlf -starttls imap -connect PROXY:143\n" +
		"printf 'EHLO client\\nQUIT\\n' | openssl s_client -quiet -crlf -starttls smtp -connect MTA:587",
	Remedy: checks.Fixf("Correct the TLS and login settings of the port."),
	Sources: []platform.Source{
		platform.SourceProxyRepo, platform.SourceMTARepo,
		cite.Settings(streak.RepeatedFailures, streak.FailedAttempts, streak.FailedPeople),
	},
	Phases:     []checks.Phase{checks.Health},
	Local:      true,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{offersProbe, routesProbe, saslauthdProbe, loginsProbe, startupProbe},
	Limits: []string{
		limits.Sentence("Submission is tested only on ports 587 and 465, and not behind the PROXY protocol. At most %s route "+
			"lookup handlers are queried.",
			maxLookupHandlers),
		"A response from saslauthd does not show that it reaches a mailbox. Only the default class of service is read.",
		"IMAP, submission, web logins and webmail's requests are counted apart. Server errors have the thresholds of " +
			"mail.traffic, and also break the service if they hit all accounts that have logged in before, unless those are fewer than three. " +
			"After a restart or a repair, a warning stays until a login succeeds.",
		limits.Sentence("Refused logins count only if three accounts fail from addresses where each has succeeded, as the "+
			"logs of the same node show. They break the service at %s such accounts, if they are most of those that have logged in, "+
			"and always at %s.",
			streak.MinRefused, streak.ManyRefused),
		limits.Sentence("Old passwords and a stranger's guesses look like a fault. So refusals of fewer than %s accounts may "+
			"leave the service \"not seen\", and wrong passwords from one shared address at most degrade it. If no login has succeeded for "+
			"%s, repeated refusals of %s accounts warn.",
			logins.FewAccounts, streak.MaxSilence, streak.MinRefused),
		limits.Sentence("Locked accounts and expired passwords count only if there are %s. Lockouts after wrong passwords never "+
			"count. A suspended address is reported for %s after the mailbox last turned it away.",
			streak.MinClosedAccounts, suspensionTime),
		"Of webmail's requests, only the HTTP status is read, so a SOAP fault does not count. Server errors count, and so do " +
			"400 for the login page and 403 for a script if the browser has had a session. The logins of test accounts do not count.",
		limits.Sentence("Webmail is \"not seen\" if, in the last hour, three such browsers got no further than a 400. It is "+
			"also \"not seen\" if a fifth of the last %s requests have failed for three clients, unless they failed in a row "+
			"and a success has followed.",
			streak.ShareWindow),
		limits.Sentence("Failures count for %s. With their rotated files, the check reads the last %s of nginx.log, "+
			"nginx.access.log and audit.log, or %s if refusals need earlier lines. It reads the mail log as mail.traffic does.",
			amount.Period(streak.Window), amount.BinarySize(maxLoginLogBytes), amount.BinarySize(maxDeepLoginLogBytes)),
	},
}

var domainsCheck = &checks.Check{
	ID:       checkid.AccessDomains,
	Title:    "The domains with users are active",
	Headline: checks.Headline{Problem: "a mail domain is not active", Repair: "the mail domain is active again"},
	Why: "Users cannot log in while their domain is not active, and unless it is only locked, they receive no mail. The " +
		"check fails if no domain with users is active, and for each domain in maintenance or shutdown, because those " +
		"statuses are meant to end. System and administrator accounts do not count as users.",
	Manual:     "su - zextras -c 'carbonio prov -l gad -v zimbraDomainStatus'",
	Remedy:     checks.Fixf("Find out why the domain is not active, and activate it when that reason has ended."),
	Sources:    []platform.Source{platform.SourceMailboxRepo},
	Phases:     []checks.Phase{checks.Health},
	Local:      true,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{domainsProbe},
	Limits: []string{
		limits.Sentence("The check does not read the status of single accounts, and reports at most %s domains with each status.",
			maxDomainsPerStatus),
		limits.Sentence("Every domain counts as having users if LDAP can be read only through Carbonio's own command, and "+
			"so do the domains beyond the first %s.", provisioning.MaxDomainsSearchedForUsers),
	},
}

var roundTripCheck = &checks.Check{
	ID:       checkid.AccessRoundTrip,
	Title:    "A test account logs in, sends mail and receives it",
	Headline: checks.Headline{Problem: "the test mail round trip failed", Repair: "the test mail round trip works again"},
	Why: "What fails for the test account most likely fails for the users too. This shows a fault on a quiet server, and one " +
		"that no other check knows. The check logs in to webmail, IMAP and submission. It sends the account a message from " +
		"webmail, one through submission and one to port 25, waits for them, and removes them. It runs if the setting mailbox " +
		"has round_trip, which the command test-account sets up, or with --mail-flow. See docs/reference/test-account.md.",
	Manual: "curl --url imaps://PUBLIC_NAME/INBOX --user ACCOUNT\n" +
		"printf 'Subject: test\\n\\ntest\\n' | curl --ssl-reqd --url smtp://PUBLIC_NAME:587 --user ACCOUNT " +
		"--mail-from ACCOUNT --mail-rcpt ACCOUNT --upload-file -",
	Remedy:  checks.Fixf("Log in to webmail with the test account, and send it a message."),
	Sources: []platform.Source{platform.SourcePolicy, platform.SourceMailboxRepo},
	Phases:  []checks.Phase{checks.Health},
	Probes:  []checks.AnyProbe{tripProbe, startupProbe},
	Wants:   testaccount.Setting,
	Limits: []string{
		"The check fails if a step fails, or if a message is late or lost. An account whose first login is refused is a warning.",
		"Single sign-on, a second factor, a protocol that is switched off and a refusal by policy on port 25 are skipped.",
		limits.Sentence("A way that works takes one message within %s, and a refused password is tried once within %s. "+
			"--mail-flow, and naming access on a terminal, test now.", amount.Period(roundtrip.SendInterval), amount.Period(roundtrip.RetryInterval)),
		"With outage_logins, \"outages --changes\" makes the logins too, but sends nothing.",
		"It proves neither mail from or to the Internet, nor logins through an external directory or a load balancer. " +
			"The node is in mynetworks, so it passes the restrictions that follow permit_mynetworks untested.",
		limits.Sentence("It waits %s for the messages, and searches the newest %s in each of %s folders.",
			amount.Period(roundtrip.MaxTransitTime), roundtrip.MaxListedMessages, roundtrip.MaxFolders),
		"A port of another node that does not respond is skipped, because a firewall may admit only the users.",
		"The login of Advanced follows its public login page, and has never met the real server.",
	},
}

// clientComponents are the components that take part in the login of a mail client.
var clientComponents = []platform.Component{platform.ComponentProxy, platform.ComponentMTA, platform.ComponentMailstore}

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	logins := newLoginsJudge(scope, observations)
	trips := newTripJudges(scope, observations, logins)
	symptoms := slices.Concat(
		judgeWebmail(scope, observations, cmp.Or(logins.describeFewFailures(userservice.Webmail), trips.describeUnprovenWebmail())),
		judgeDirectories(observations),
		judgeOffers(scope, observations),
		judgeRoutes(scope, observations),
		judgeSaslauthd(scope, observations),
		logins.judge(),
		trips.judge(),
	)

	// These problems are what users notice of a fault, which another check may have found.
	for i := range symptoms {
		symptoms[i].IsSymptom = symptoms[i].Status != checks.Pass && symptoms[i].Status != checks.Skip
	}
	return slices.Concat(symptoms, judgePublicName(scope, observations), judgeDomains(observations)), nil
}
