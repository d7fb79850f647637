package access

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/platform"
)

const (
	office   = "203.0.113.50"
	browser  = "Mozilla/5.0"
	soapPath = "/service/soap/SearchRequest"

	// These are results of the mailbox.
	accepted    = ""
	badPassword = "LDAP error:  - unable to ldap authenticate: invalid credentials"
	locked      = "account(or domain) status is locked"
	noToken     = "no authtoken and no soap fault text in document"
)

type loginUser struct{ account, client string }

var alice = loginUser{"alice@example.com", office}

func inOffice(i int) loginUser { return loginUser{fmt.Sprintf("user%d@example.com", i), office} }

func atHome(i int) loginUser {
	return loginUser{inOffice(i).account, fmt.Sprintf("203.0.113.%d", 100+i)}
}

func elsewhere(i int) loginUser {
	return loginUser{inOffice(i).account, fmt.Sprintf("198.51.100.%d", i)}
}

// testLogs holds the logs of a single server. Each attempt comes a second after the one before it.
type testLogs struct {
	at         time.Time
	connection int
	byPath     map[string]string
}

func newTestLogs() *testLogs {
	return &testLogs{at: time.Now().Add(-30 * time.Minute), byPath: map[string]string{}}
}

func (l *testLogs) next() *testLogs {
	l.at = l.at.Add(time.Second)
	l.connection++
	return l
}

// write adds recorded lines for another user.
func (l *testLogs) write(path, layout, recording string, user loginUser, replacements ...string) *testLogs {
	replacements = append(replacements, "TIME", l.at.Format(layout), alice.account, user.account, office, user.client)
	l.byPath[path] += strings.NewReplacer(replacements...).Replace(carbonio.Output(recording))
	return l
}

// nginx adds a line about an IMAP session, such as "[info] client logged in".
func (l *testLogs) nginx(user loginUser, line string, replacements ...string) *testLogs {
	level, message, _ := strings.Cut(line, " ")
	return l.next().write(programs.NginxLog, "2006/01/02 15:04:05", "nginx/log-imap-login", user,
		append(replacements, "[info]", level, "*59 client logged in", fmt.Sprintf("*%d %s", l.connection, message))...)
}

func (l *testLogs) failLookup(user loginUser) *testLogs {
	return l.next().write(programs.NginxLog, "2006/01/02 15:04:05", "nginx/log-no-lookup", user, "*31", fmt.Sprint("*", l.connection))
}

func (l *testLogs) audit(user loginUser, result string, replacements ...string) *testLogs {
	recording := "mailbox/audit-wrong-password"
	if result == accepted {
		recording = "mailbox/audit-web-login"
	}
	return l.write(auditLogPath, "2006-01-02 15:04:05,000", recording, user, append(replacements, badPassword, result)...)
}

func (l *testLogs) imap(user loginUser, result string) *testLogs {
	line := `[info] upstream sent invalid response: "NO LOGIN failed" while reading response from upstream`
	if result == accepted {
		line = "[info] client logged in"
	}
	return l.nginx(user, line).audit(user, result, "protocol=soap", "protocol=imap")
}

func (l *testLogs) syslog(format string, args ...any) *testLogs {
	l.byPath[maillog.Path] += l.at.Format(time.RFC3339) + " mail " + fmt.Sprintf(format, args...) + "\n"
	return l
}

// postfix adds a refusal of which saslauthd has logged nothing.
func (l *testLogs) postfix(user loginUser, reason string) *testLogs {
	return l.next().syslog("postfix/submission/smtpd[7]: warning: unknown[%s]: SASL PLAIN authentication failed: %s, sasl_username=%s",
		user.client, reason, user.account)
}

func (l *testLogs) saslauthd(user loginUser, reason string) *testLogs {
	return l.next().write(maillog.Path, time.RFC3339, "saslauthd/log-no-token", user, noToken, reason)
}

func (l *testLogs) submit(user loginUser, result string) *testLogs {
	if result == accepted {
		l.next().syslog("saslauthd[5]: auth_zimbra: %s auth OK", user.account).
			syslog("postfix/submission/smtpd[7]: 4F2C1A: client=unknown[%s], sasl_method=PLAIN, sasl_username=%s", user.client, user.account)
	} else {
		l.saslauthd(user, "authentication failed for ["+user.account+"]")
	}
	return l.audit(user, result, "oproto=https", "oproto=smtp")
}

func (l *testLogs) request(user loginUser, agent, path string, status int) *testLogs {
	return l.next().write(accessLogPath, "02/Jan/2006:15:04:05 -0700", "nginx/access-soap", user,
		browser, agent, soapPath, path, " 422 ", fmt.Sprintf(" %d ", status))
}

// work adds a success of twelve users in each protocol.
func (l *testLogs) work(place func(int) loginUser) *testLogs {
	for i := range 12 {
		user := place(i)
		l.imap(user, accepted).submit(user, accepted).audit(user, accepted).request(user, browser, soapPath, 200)
	}
	return l
}

func (l *testLogs) writeTo(server *testServer) {
	for path, text := range l.byPath {
		server.writeLog(path, text)
		server.files[path[1:]].ModTime = l.at
	}
}

// judge returns the finding on the logins, and a summary of its status and the states of mail clients and webmail.
func (l *testLogs) judge(t *testing.T, server *testServer) (checks.Finding, string) {
	l.writeTo(server)
	module := *Module
	module.Checks = []*checks.Check{clientsCheck, webmailCheck}

	var onLogins checks.Finding
	states := map[userservice.Service]userservice.State{}
	for _, finding := range checkstest.ObserveAndJudge(t, &module, singleServerScope(), server.host(t)) {
		if finding.Target == loginsTarget(nodeName) { // A problem of webmail comes last.
			onLogins = finding
		}
		for _, effect := range finding.Effects {
			if effect.State.IsWorseThan(states[effect.Service]) {
				states[effect.Service] = effect.State
			}
		}
	}
	return onLogins, fmt.Sprintf("%s %s %s", onLogins.Status, states[userservice.MailClients], states[userservice.Webmail])
}

const allWork = "pass works works"

// A failing adds the attempt with the given number.
type failing func(l *testLogs, i int)

func TestFailuresAfterNormalTraffic(t *testing.T) {
	refusedSubmission := func(place func(int) loginUser) failing {
		return func(l *testLogs, i int) { l.submit(place(i), badPassword) }
	}
	requests := func(agent, path string, status int) failing {
		return func(l *testLogs, i int) { l.request(atHome(i), agent, path, status) }
	}
	const script = "/static/iris/carbonio-shell-ui/current/index.4f2a.js"
	alternately := func(l *testLogs, i int) { l.failLookup(atHome(i)).imap(atHome(i), accepted) }
	noLookup := func(l *testLogs, _ int) { l.failLookup(atHome(0)) }

	for name, test := range map[string]struct {
		place         func(int) loginUser
		count         int
		fail          failing
		want, message string
	}{
		"two failed lookups":  {atHome, 2, noLookup, "pass not-seen works", ""},
		"four failed lookups": {atHome, 4, noLookup, "warn degraded works", `4 IMAP logins failed with "All nginx lookup handlers are unavailable"`},
		"saslauthd gets no token": {
			atHome, 12, func(l *testLogs, i int) { l.saslauthd(atHome(i), noToken).imap(atHome(i), accepted) },
			"fail broken works", `the last 12 submission logins failed with "` + noToken,
		},
		"saslauthd queries no mailbox": {
			inOffice, 12, func(l *testLogs, i int) {
				l.postfix(inOffice(i+10), "authentication failure").imap(inOffice(0), accepted)
			},
			"fail broken works", "12 submission logins",
		},
		"each client tries two mechanisms": {
			atHome, 3, func(l *testLogs, i int) {
				l.syslog("postfix/submission/smtpd[12180]: connect from unknown[%s]", atHome(i).client).
					saslauthd(atHome(i), noToken).saslauthd(atHome(i), noToken)
			}, "warn degraded works", "the last 3 submission logins",
		},
		"rsyslog reduces the errors": {
			atHome, 1, func(l *testLogs, _ int) {
				l.syslog("postfix/smtps/smtpd[7]: message repeated 8 times: [ warning: SASL authentication failure: " +
					"cannot connect to saslauthd server: Permission denied]")
			}, "warn degraded works", "8 submission logins",
		},
		"LDAP is down": {
			atHome, 12, func(l *testLogs, i int) {
				l.next().write(auditLogPath, "2006-01-02 15:04:05,000", "mailbox/audit-no-ldap", atHome(i))
			}, "fail works broken", "attempting to connect",
		},
		"only Postfix's later line names the test account": {
			atHome, 12, func(l *testLogs, _ int) {
				l.syslog("postfix/smtps/smtpd[7]: warning: SASL authentication failure: cannot connect to saslauthd server: Permission denied").
					postfix(loginUser{testaccount.NamePrefix + "@example.com", office}, "generic failure")
			}, allWork, "",
		},
		"the mailbox accepts the password, and refuses the session": {
			inOffice, 3, func(l *testLogs, i int) {
				l.nginx(inOffice(i), `[info] upstream sent invalid response: "NO LOGIN failed" while reading response from upstream`).
					submit(inOffice(i), accepted).audit(inOffice(i), accepted, "protocol=soap", "protocol=imap")
			}, "warn not-seen works", "3 IMAP logins",
		},
		"all accounts are locked":  {atHome, 12, func(l *testLogs, i int) { l.imap(atHome(i), locked) }, "fail broken works", "status is locked"},
		"five accounts are locked": {atHome, 12, func(l *testLogs, i int) { l.imap(atHome(i%5), locked) }, allWork, ""},
		"all accounts are in maintenance": {
			atHome, 12, func(l *testLogs, i int) { l.next().audit(atHome(i), "account is in maintenance mode") },
			"fail works broken", "maintenance mode",
		},

		"two users are refused":          {atHome, 2, refusedSubmission(atHome), allWork, ""},
		"three users are refused":        {atHome, 3, refusedSubmission(atHome), "warn not-seen works", "the last 3 submission logins"},
		"twelve users are refused":       {atHome, 12, refusedSubmission(atHome), "fail broken works", "invalid credentials"},
		"all at one address are refused": {inOffice, 12, refusedSubmission(inOffice), "warn degraded works", ""},
		"six of twelve are refused":      {atHome, 6, refusedSubmission(atHome), "warn not-seen works", ""},
		"seven of twelve are refused":    {atHome, 7, refusedSubmission(atHome), "fail broken works", ""},
		"four of those have long had old passwords": {
			atHome, 12, func(l *testLogs, i int) {
				if l.imap(atHome(i%7), badPassword); i == 3 {
					l.imap(atHome(11), accepted)
				}
			}, "warn not-seen works", "",
		},
		"a guesser of many names is suspended": {
			atHome, 24, func(l *testLogs, i int) {
				guesser := loginUser{atHome(i % 12).account, elsewhere(0).client}
				l.saslauthd(guesser, []string{"authentication failed for [x]", noToken}[i/12])
			}, allWork, "",
		},
		"a guesser shares it":             {inOffice, 30, refusedSubmission(inOffice), allWork, ""},
		"a guesser knows only real names": {inOffice, 12, func(l *testLogs, i int) { l.submit(inOffice(i), badPassword).imap(alice, accepted) }, allWork, ""},
		"the mailbox sees only the proxy": {
			func(i int) loginUser { return loginUser{atHome(i).account, "10.0.0.11"} }, 12, func(l *testLogs, i int) {
				l.next().audit(loginUser{atHome(i).account, "10.0.0.11"}, badPassword, "protocol=soap", "protocol=imap")
			}, allWork, "",
		},
		"guessers lock the users out":      {atHome, 12, func(l *testLogs, i int) { l.imap(atHome(i), "account lockout") }, allWork, ""},
		"a success follows":                {atHome, 3, alternately, allWork, ""},
		"every second login fails":         {atHome, 12, alternately, "warn degraded works", "12 of the last 36 IMAP logins failed"},
		"a stranger meets something new":   {atHome, 12, func(l *testLogs, i int) { l.postfix(elsewhere(i+20), "zorp") }, "pass not-seen works", ""},
		"one request fails":                {atHome, 1, requests(browser, soapPath, 500), "pass works not-seen", ""},
		"requests fail":                    {atHome, 12, requests(browser, soapPath, 500), "fail works broken", "12 webmail requests"},
		"they reach no mailbox, but we do": {atHome, 12, requests(browser, soapPath, 502), "warn works not-seen", "HTTP 502"},
		"the mailbox has suspended the balancer": {
			atHome, 12, func(l *testLogs, i int) {
				l.request(atHome(i), browser, soapPath, 503)
				l.byPath[programs.MailboxLog] += l.at.Format("2006-01-02 15:04:05,000") +
					" INFO  [qtp1-81] [] misc - Access from IP 203.0.113.9 suspended, for repeated failed login.\n"
			}, "fail works broken", "has suspended their address",
		},
		"the scripts are unreadable": {
			atHome, 12, func(l *testLogs, i int) {
				l.request(atHome(i), browser, script, 403).request(atHome(i), browser, soapPath, 200)
			}, "fail works broken", "12 web page requests",
		},
		"the login page is refused": {atHome, 12, requests(browser, webpage.Login, 400), "fail works broken", "12 web page requests failed with \"HTTP 400"},
		"it is refused to three":    {atHome, 3, requests(browser, webpage.Start, 400), "warn works degraded", "HTTP 400"},
		"it is refused to two":      {atHome, 12, func(l *testLogs, i int) { l.request(atHome(i%2), browser, webpage.Login, 400) }, allWork, ""},
		"it is refused to scanners": {atHome, 12, func(l *testLogs, i int) { l.request(elsewhere(i), browser, webpage.Login, 400) }, allWork, ""},
		"it loads only for others": {
			atHome, 3, func(l *testLogs, i int) {
				l.request(atHome(i), browser, webpage.Start, 400).request(atHome(11), browser, webpage.Login, 200)
			}, "pass works not-seen", "",
		},
		"it loads again": {
			atHome, 24, func(l *testLogs, i int) { l.request(atHome(i%12), browser, webpage.Login, []int{400, 200}[i/12]) }, allWork, "",
		},
		"it has an error": {atHome, 12, requests(browser, webpage.Login, 500), "fail works broken", "HTTP 500"},
		"uploads fail":    {atHome, 12, requests(browser, "/service/upload", 500), "fail works broken", "12 webmail requests"},
		"ten of fifteen messages fail in two rounds": {
			atHome, 15, func(l *testLogs, i int) {
				l.request(atHome(i%5), browser, "/service/soap/SendMsgRequest", []int{500, 500, 500, 500, 500, 200, 200, 200}[i%8])
			}, "pass works not-seen", "",
		},
		"they are those of two clients": {
			atHome, 15, func(l *testLogs, i int) {
				l.request(atHome(i%2), browser, "/service/soap/SendMsgRequest", []int{500, 500, 500, 500, 500, 200, 200, 200}[i%8])
			}, allWork, "",
		},
		"an outage has ended": {
			atHome, 11, func(l *testLogs, i int) { l.request(atHome(i), browser, soapPath, []int{500, 200}[i/10]) }, allWork, "",
		},
		"the scripts of the last release are gone": {atHome, 12, requests(browser, script, 404), allWork, ""},
		"a scanner may not read a script": {
			atHome, 1, func(l *testLogs, _ int) {
				for _, status := range []int{200, 403, 403, 403} {
					l.request(elsewhere(1), browser, script, status)
				}
			}, allWork, "",
		},
		"all passwords are refused": {
			atHome, 12, func(l *testLogs, i int) { l.imap(atHome(i), badPassword).submit(atHome(i), badPassword) },
			"fail broken works", "as if the passwords of 12 accounts were wrong",
		},
		"only anonymous requests work": {
			atHome, 12, func(l *testLogs, i int) {
				l.request(atHome(i), browser, soapPath, 500).request(atHome(i), webpage.UserAgent, soapPath, 200)
				for _, path := range []string{"/static/login/", "/service/soap/AuthRequest", mailboxPath} {
					l.request(atHome(i), browser, path, 200)
				}
			}, "fail works broken", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			logs := newTestLogs().work(test.place)
			for i := range test.count {
				test.fail(logs, i)
			}

			server := newTestServer()
			finding, summary := logs.judge(t, server)
			assert.Equal(t, test.want, summary, finding.Message)
			assert.Contains(t, finding.Message.String(), test.message)

			stored, err := json.Marshal(checkstest.Observe(t, Module, singleServerScope(), server.host(t)))
			require.NoError(t, err)
			assert.NotRegexp(t, `user\d|alice|203\.0\.113`, string(stored))
		})
	}
}

func TestRefusalsOfALockedTenantDoNotCount(t *testing.T) {
	logs := newTestLogs().work(atHome)
	for i := range 12 {
		logs.saslauthd(atHome(i), "authentication failed for [x]")
	}

	server := newTestServer()
	server.ldap.Domains["example.com"][provisioning.DomainStatus] = []string{"locked"}
	_, summary := logs.judge(t, server)
	assert.Equal(t, allWork, summary)
}

func TestLastLogin(t *testing.T) {
	const absent = "skip not-seen works"
	const loggedIn = "[info] client logged in"
	from := func(age time.Duration) *testLogs {
		return &testLogs{at: time.Now().Add(-age), byPath: map[string]string{}}
	}

	for name, test := range map[string]struct {
		logs *testLogs
		want string
	}{
		"none":                      {newTestLogs(), absent},
		"nginx":                     {newTestLogs().nginx(alice, loggedIn), allWork},
		"POP3":                      {newTestLogs().nginx(alice, loggedIn, "0.0.0.0:993", "0.0.0.0:995"), absent},
		"mailbox":                   {newTestLogs().audit(alice, accepted, "protocol=soap", "protocol=imap"), allWork},
		"web":                       {newTestLogs().audit(alice, accepted), absent},
		"two hours ago":             {from(2*time.Hour).submit(alice, accepted), absent},
		"guessers during a restart": {from(3 * time.Hour).failLookup(elsewhere(1)).failLookup(elsewhere(2)).failLookup(elsewhere(3)), absent},
		"in the future":             {from(-time.Hour).syslog("saslauthd[5]: auth_zimbra: a auth OK").postfix(alice, ""), absent},
		"quoted by a stranger": {newTestLogs().syslog("postfix/smtpd[7]: warning: non-SMTP command: 4F2C1A: client=a[192.0.2.1], " +
			"sasl_method=PLAIN, sasl_username=a@example.com"), absent},
	} {
		_, summary := test.logs.judge(t, newTestServer())
		assert.Equal(t, test.want, summary, name)
	}

	server := newTestServer()
	server.writeLog(programs.NginxLog+".1", newTestLogs().nginx(alice, loggedIn).byPath[programs.NginxLog])
	_, summary := newTestLogs().judge(t, server)
	assert.Equal(t, allWork, summary, "in a rotated file")
}

// listNoise returns what a healthy server logs all day. The users are at the given place, and i is below 12.
func listNoise(place func(int) loginUser) []failing {
	stranger := func(name string, i int) loginUser { return loginUser{name, elsewhere(i).client} }
	phone := place(0)

	return []failing{
		func(l *testLogs, _ int) { l.imap(phone, badPassword).submit(phone, badPassword) },
		func(l *testLogs, _ int) {
			l.imap(place(1), locked).submit(place(2), locked).next().audit(place(3), "must change password")
		},
		func(l *testLogs, i int) { l.imap(elsewhere(i), badPassword).submit(elsewhere(i), badPassword) },
		func(l *testLogs, i int) { l.next().audit(elsewhere(i), badPassword) },
		func(l *testLogs, i int) {
			for range 10 {
				l.submit(elsewhere(i), badPassword)
			}
			l.saslauthd(elsewhere(i), noToken)
		},
		func(l *testLogs, i int) {
			name := fmt.Sprint("guess", i)
			l.nginx(stranger(name, i), "[error] An error occurred in mail zmauth: user not found:"+name+" while SSL handshaking to lookup handler")
		},
		func(l *testLogs, i int) {
			odd := loginUser{`a", b: (c)`, place(i).client}
			l.nginx(odd, "[error] zm lookup: lookup handler sent error response: 400").saslauthd(odd, noToken)
		},
		func(l *testLogs, i int) {
			l.postfix(place(i), "bad protocol / cancel").postfix(place(i), "Invalid authentication mechanism").
				syslog("saslauthd[5]: do_request      : NULL password received").postfix(place(i), "authentication failure")
		},
		func(l *testLogs, i int) {
			l.nginx(place(i), "[info] proxied session done").
				nginx(place(i), "[error] recv() failed (104: Connection reset by peer) while proxying and reading from upstream").
				nginx(place(i), "[info] recv() failed (104: Connection reset by peer) while in http auth state").
				nginx(place(i), "[info] client timed out (110: Connection timed out) while in auth state").
				nginx(place(i), "[crit] SSL_read() failed (SSL: error:0A000119:SSL routines::decryption failed or bad record mac)").
				nginx(place(i), "[notice] ip throttle:[x] disallow login")
		},
		func(l *testLogs, i int) {
			l.request(place(i), browser, soapPath, 422).request(place(i), browser, "/service/home/~/none", 404).
				request(place(i), browser, "/service/soap/NoOpRequest", 504).request(place(i), browser, "/services/files/graphql", 502).
				request(place(i), browser, "/service/preview/image/1", 500).request(phone, browser, soapPath, 503)
		},
		func(l *testLogs, i int) {
			l.request(place(i), "zgrab/0.x", soapPath, 500).request(elsewhere(i), browser, "/service/soap", 500).
				request(place(i), webpage.UserAgent, mailboxPath, 502).request(place(i), "Consul Health Check", mailboxPath, 500)
		},
		func(l *testLogs, i int) {
			for _, status := range []int{401, 403, 404, 499} {
				for _, path := range []string{webpage.Start, webpage.Login, webpage.Client, soapPath, "/service/upload"} {
					l.request(place(i), browser, path, status)
				}
			}
		},
		func(l *testLogs, i int) {
			l.request(elsewhere(i), browser, webpage.Start, 400).request(place(i), webpage.UserAgent, webpage.Login, 400)
		},
		func(l *testLogs, _ int) { l.next().audit(loginUser{"zimbra", office}, "zorp") },
		func(l *testLogs, i int) { l.imap(place(4+i%8), accepted) },
	}
}

// newNoisyLogs returns normal traffic, and then a random mix of some kinds of noise.
func newNoisyLogs(random *rand.Rand) (*testLogs, func(int) loginUser) {
	place := []func(int) loginUser{atHome, inOffice}[random.IntN(2)]
	logs := newTestLogs().work(place)

	noise := listNoise(place)
	random.Shuffle(len(noise), func(i, j int) { noise[i], noise[j] = noise[j], noise[i] })
	kinds := 1 + random.IntN(len(noise))
	for range random.IntN(100) {
		noise[random.IntN(kinds)](logs, random.IntN(12))
	}
	return logs, place
}

func TestNoiseGivesNoEntry(t *testing.T) {
	for seed := range uint64(40) {
		logs, _ := newNoisyLogs(rand.New(rand.NewPCG(seed, 0)))
		finding, summary := logs.judge(t, newTestServer())
		require.Equal(t, allWork, summary, "seed %d: %s", seed, finding.Message)
	}
}

func TestInventedFailuresNeverWork(t *testing.T) {
	words := strings.Fields("the quorum ledger shard has melted 0x7f (17) unexpectedly, backend: gone")
	faults := []struct {
		service int
		fail    func(l *testLogs, user loginUser, reason string)
	}{
		{1, func(l *testLogs, user loginUser, reason string) { l.nginx(user, "[error] "+reason) }},
		{1, func(l *testLogs, user loginUser, reason string) {
			l.nginx(user, "[info] "+reason+" while in mail zmauth state")
		}},
		{1, func(l *testLogs, user loginUser, reason string) {
			l.nginx(user, `[info] upstream sent invalid response: "NO `+reason+`" while reading response from upstream`)
		}},
		{1, func(l *testLogs, user loginUser, reason string) { l.saslauthd(user, reason) }},
		{1, func(l *testLogs, user loginUser, reason string) { l.postfix(user, reason) }},
		{1, func(l *testLogs, user loginUser, reason string) {
			l.next().audit(user, reason, "protocol=soap", "protocol=imap")
		}},
		{2, func(l *testLogs, user loginUser, reason string) { l.next().audit(user, reason) }},
		{2, func(l *testLogs, user loginUser, reason string) {
			l.request(user, browser, soapPath, 506+len(reason)%90)
		}},
	}

	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 1))
		logs, place := newNoisyLogs(random)
		fault := faults[seed%uint64(len(faults))]

		count := 1 + random.IntN(12)
		for i := range count {
			random.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })
			fault.fail(logs, place(i), strings.Join(words[:1+random.IntN(5)], " "))
		}

		finding, summary := logs.judge(t, newTestServer())
		require.NotEqual(t, "works", strings.Fields(summary)[fault.service], "seed %d", seed)
		require.Equal(t, count >= 3, finding.Status != checks.Pass, "seed %d: %s", seed, finding.Message)
	}
}

func FuzzLoginLines(f *testing.F) {
	for _, log := range newTestLogs().imap(alice, badPassword).submit(alice, badPassword).request(alice, browser, soapPath, 500).byPath {
		line, _, _ := strings.Cut(log, "\n")
		f.Add(line)
	}

	f.Fuzz(func(t *testing.T, text string) {
		tally := logins.NewTally(logins.Options{}, time.Time{})
		for _, log := range loginLogs {
			_, rest, _ := log.cutStamp(text, time.Now())
			tally.Add(log.component, log.parse(rest))
		}
		assert.LessOrEqual(t, len(tally.Records(t.Context(), checks.Host{Files: fstest.MapFS{}, Machine: checkstest.FakeMachine{}})), len(loginLogs))
	})
}

func TestOldMailboxesGiveAnExpiredSessionTheStatus500(t *testing.T) {
	record := loginRecord{Protocol: logins.WebRequest}
	record.Failed.Reason = "HTTP 500 Internal Server Error"

	assert.True(t, record.mayBeSOAPFaults(platform.Release{Year: 24, Month: 5}))
	assert.False(t, record.mayBeSOAPFaults(platform.Release25_6))
	assert.False(t, record.mayBeSOAPFaults(platform.Release{}))
}

// The line is that of carbonio-mailbox 4.25.2.
func TestASuspendedAddressOfSeveralUsersFails(t *testing.T) {
	suspend := func(place func(int) loginUser, address string, ago time.Duration) *testLogs {
		l := newTestLogs().work(place)
		l.at = time.Now().Add(-ago)
		l.byPath[programs.MailboxLog] = l.at.Format("2006-01-02 15:04:05,000") +
			" INFO  [qtp2031882979-81] [] misc - Access from IP " + address + " suspended, for repeated failed login.\n"
		return l
	}
	turnedAway := suspend(inOffice, office, time.Minute)
	for i := range 12 {
		turnedAway.saslauthd(inOffice(i), noToken)
	}

	for name, test := range map[string]struct {
		logs *testLogs
		want string
	}{
		"an office":            {turnedAway, "pass degraded degraded"},
		"one user's home":      {suspend(atHome, atHome(1).client, time.Minute), allWork},
		"a stranger":           {suspend(inOffice, elsewhere(1).client, time.Minute), allWork},
		"it has ended":         {suspend(inOffice, office, 25*time.Minute), allWork},
		"a login has followed": {suspend(inOffice, office, time.Minute).next().audit(alice, accepted), allWork},
	} {
		server := newTestServer()
		_, summary := test.logs.judge(t, server)
		assert.Equal(t, test.want, summary, name)

		isNamed := slices.ContainsFunc(checkstest.ObserveAndJudge(t, Module, singleServerScope(), server.host(t)), func(f checks.Finding) bool {
			return f.Status == checks.Fail && strings.Contains(f.Message.String(), "suspended "+office+" after wrong passwords, and 12 accounts") &&
				strings.Contains(f.Remedy.String(), "grep -wF "+office)
		})
		assert.Equal(t, test.want != allWork, isNamed, name)
	}
}

func TestLoginsKeepWhyARotatedLogWasNotRead(t *testing.T) {
	for _, path := range []string{programs.NginxLog, programs.MailLog} {
		server := newTestServer()
		server.writeLog(path, "")
		server.writeLog(path+".1.xz", "")

		params := loginsParams{components: clientComponents}
		data, err := observeLogins(t.Context(), server.host(t), checks.Target[loginsParams]{Ask: params})
		require.NoError(t, err)

		stored, err := json.Marshal(data.Coverage)
		require.NoError(t, err)
		assert.Contains(t, string(stored), `"Omission":"unreadable"`, path)
	}
}
