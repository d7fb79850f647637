package access

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var (
	worksHere = []string{"works " + nodeName}
	notSeen   = []string{"not-seen"}
)

// replyWith returns an interceptor that replies to the commands with a prefix, on the ports with a suffix.
func replyWith(port, prefix, reply string) func(server, command string) string {
	return func(server, command string) string {
		if strings.HasSuffix(server, port) && strings.HasPrefix(command, prefix) {
			return reply
		}
		return ""
	}
}

func respond(status int, body string, header ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		for pair := range slices.Chunk(header, 2) {
			w.Header().Set(pair[0], pair[1])
		}
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

func (l *tripLab) failRequest(name string, err error) {
	l.mailstore.Intercept = func(_ fakemail.Client, request string) error {
		l.note(request)
		if request == name {
			return err
		}
		return nil
	}
}

func (l *tripLab) loseMail(origin string) {
	l.route = func(message string) (fakemail.Folder, time.Duration) {
		if strings.Contains(fakemail.Message{Text: message}.Header("X-Origin"), origin) {
			return 0, 0
		}
		return fakemail.Inbox, time.Second
	}
}

func TestHealthyRoundTrip(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.mailstore.ChecksCSRFToken = true
		began := time.Now()
		report := l.run()

		assert.Less(t, time.Since(began), 2*time.Second, "it waits no longer than needed")
		assert.Empty(t, report.problems())
		assert.Equal(t, worksHere, report.effects(userservice.Webmail))
		assert.Equal(t, worksHere, report.effects(userservice.MailClients))
		assert.Equal(t, notSeen, report.effects(userservice.IncomingMail))
		assert.Equal(t, notSeen, report.effects(userservice.OutgoingMail))

		assert.ElementsMatch(t, []string{"webmail", nodeName + ":587", nodeName + ":25"}, l.eventsOf("message "))
		assert.ElementsMatch(t, []string{"<>", "<" + tripUser + ">"}, l.eventsOf("MAIL FROM:"))
		assert.Equal(t, []string{tripUser + ">", tripUser + ">", tripUser}, append(l.eventsOf("RCPT TO:<"), l.eventsOf("recipient ")...))
		assert.Len(t, l.eventsOf("EndSessionRequest"), 1)
		assert.Equal(t, fakemail.FirstMessageID+4, l.stores[tripUser].NextID(), "three messages, and a copy in Sent")
		assert.Empty(t, l.stores[tripUser].Messages())

		var imapNames []string
		for range 3 {
			imapNames = append(imapNames, l.eventsOf("login imap ")...)
			l.run()
		}
		assert.Greater(t, len(xslices.SortedUnique(imapNames)), 1, "nginx has cached the route of a name that it has seen")
	})
}

func TestRoundTripSituations(t *testing.T) {
	const (
		login  = "fail: the test account could not log in to "
		unsent = "fail: the test account could not send a message "
	)
	broken := []string{"broken " + nodeName}
	brokenOrNotSeen := []string{"broken " + nodeName, "not-seen"}
	advanced := func(l *tripLab, login http.HandlerFunc) {
		l.pages = map[string]http.HandlerFunc{"/zx/login/supported": respond(200, `{"minApiVersion":1,"maxApiVersion":1}`), "/zx/auth/v2/login": login}
	}

	for name, test := range map[string]struct {
		change           func(*tripLab)
		problems         []string
		webmail, clients []string
		// says is a part of some finding.
		says string
	}{
		"mail goes to Junk": {
			change: func(l *tripLab) {
				l.route = func(string) (fakemail.Folder, time.Duration) { return fakemail.Junk, 50 * time.Second }
			},
			webmail: worksHere, clients: worksHere, says: "arrived in Junk",
		},
		"a rule files the mail elsewhere": {
			change: func(l *tripLab) {
				l.route = func(string) (fakemail.Folder, time.Duration) { return fakemail.Trash, time.Second }
				l.intercept = func(_, command string) string {
					if strings.HasPrefix(command, "LIST") && len(l.eventsOf("message")) == 0 {
						return "OK The folder does not exist yet."
					}
					return ""
				}
			},
			webmail: worksHere, clients: worksHere, says: "arrived in Trash",
		},
		"nginx refuses a request after the login": {
			change: func(l *tripLab) {
				l.pages = map[string]http.HandlerFunc{"/service/soap/SendMsgRequest": respond(403, "<html>")}
			},
			problems: []string{unsent + `from webmail because the reply to SendMsgRequest was "HTTP 403 Forbidden"`},
			webmail:  broken, clients: worksHere,
		},
		"only the other ports are open": {
			change: func(l *tripLab) {
				l.dialErrors = map[string]error{nodeName + ":993": syscall.ECONNREFUSED, nodeName + ":587": syscall.ECONNREFUSED}
			},
			webmail: worksHere, clients: worksHere,
		},
		"users log in through an outside directory": {
			change: func(l *tripLab) {
				l.ldap.Domains["example.org"] = ldapValues{provisioning.AuthMech: {"ad"}, provisioning.AuthLdapURL: {"ldap://ad.example.org"}}
			},
			webmail: worksHere, clients: worksHere, says: "logins through the external directory were not tested",
		},
		"port 25 has a policy": {
			change: func(l *tripLab) {
				l.intercept = replyWith(":25", "RCPT", "554 5.7.1 <>: Sender address rejected: Access denied")
			},
			webmail: worksHere, clients: worksHere, says: "port 25 turns the test away by a rule",
		},
		"port 25 greylists": {
			change:  func(l *tripLab) { l.intercept = replyWith(":25", "RCPT", "451 4.7.1 Greylisting in action") },
			webmail: worksHere, clients: worksHere, says: "port 25 turns the test away by a rule",
		},
		"IMAP is off for the account": {
			change:  func(l *tripLab) { l.attributes["zimbraImapEnabled"] = "FALSE" },
			webmail: worksHere, clients: notSeen, says: "IMAP is switched off for the test account (zimbraImapEnabled)",
		},
		"IMAP is off on the proxy": {
			change:  func(l *tripLab) { l.ldap.Servers[nodeName][provisioning.ReverseProxyMailEnabled] = []string{"FALSE"} },
			webmail: worksHere, clients: notSeen, says: "IMAP is switched off on the proxy (zimbraReverseProxyMailEnabled)",
		},
		"both IMAP ports are off on the proxy": {
			change: func(l *tripLab) {
				l.ldap.Servers[nodeName][provisioning.ReverseProxyMailImapEnabled] = []string{"FALSE"}
				l.ldap.Servers[nodeName][provisioning.ReverseProxyMailImapsEnabled] = []string{"FALSE"}
			},
			webmail: worksHere, clients: notSeen, says: "on the proxy (zimbraReverseProxyMailImapEnabled and zimbraReverseProxyMailImapsEnabled)",
		},
		"IMAP is off on the mailstore": {
			change: func(l *tripLab) {
				l.ldap.Servers[nodeName][provisioning.ImapServerEnabled] = []string{"FALSE"}
				l.ldap.Servers[nodeName][provisioning.ImapSSLServerEnabled] = []string{"FALSE"}
			},
			webmail: worksHere, clients: notSeen, says: "on the mailstore (zimbraImapServerEnabled and zimbraImapSSLServerEnabled)",
		},
		"the proxy serves only HTTP": {
			change:  func(l *tripLab) { l.ldap.Servers[nodeName][provisioning.ReverseProxyMailMode] = []string{"http"} },
			webmail: notSeen, clients: worksHere, says: "the proxy is not configured for webmail over HTTPS",
		},
		"submission offers no TLS": {
			change: func(l *tripLab) {
				l.intercept = replyWith(":587", "EHLO", "250-mail\r\n250 AUTH PLAIN")
				l.dialErrors[nodeName+":465"] = syscall.ECONNREFUSED
			},
			webmail: worksHere, clients: notSeen, says: "submission offers no login over TLS",
		},
		"single sign-on": {
			change: func(l *tripLab) {
				l.pages = map[string]http.HandlerFunc{"/": respond(302, "", "Location", "https://sso.example.com/")}
			},
			webmail: notSeen, clients: worksHere, says: "single sign-on",
		},
		"the login of Advanced": {
			change: func(l *tripLab) {
				advanced(l, respond(200, "{}", "Set-Cookie", "ZM_AUTH_TOKEN="+fakemail.NewToken(tripUser)))
				l.failRequest("AuthRequest", fakemail.ErrAuthRequired)
			},
			webmail: worksHere, clients: worksHere,
		},
		"a second factor": {
			change: func(l *tripLab) {
				advanced(l, respond(200, `{"2FA":true}`))
				l.intercept = replyWith(":993", "LOGIN", "NO LOGIN failed")
			},
			webmail: notSeen, clients: notSeen, says: "needs a second factor",
		},

		"the mailbox is full": {
			change:   func(l *tripLab) { l.attributes["zimbraMailQuota"] = "100" },
			problems: []string{"warn: the test account's mailbox is full, so no test message was sent"},
			webmail:  notSeen, clients: notSeen,
		},
		"nginx reaches no mailbox": {
			change: func(l *tripLab) {
				l.pages = map[string]http.HandlerFunc{"/service/soap/AuthRequest": respond(502, "<html>")}
			},
			problems: []string{login + `webmail because the reply to the login request was "HTTP 502 Bad Gateway"`},
			webmail:  broken, clients: worksHere,
		},
		"IMAP refuses what webmail accepts": {
			change:   func(l *tripLab) { l.intercept = replyWith(":993", "LOGIN", "NO LOGIN failed") },
			problems: []string{login + `IMAP because the reply to LOGIN was "NO LOGIN failed", although its password is right`},
			webmail:  worksHere, clients: brokenOrNotSeen,
		},
		"the route lookup fails": {
			change:   func(l *tripLab) { l.intercept = replyWith(":993", "LOGIN", fakemail.Drop) },
			problems: []string{login + "IMAP because the server closed the connection after LOGIN"},
			webmail:  worksHere, clients: brokenOrNotSeen,
		},
		"the inbox does not open": {
			change:   func(l *tripLab) { l.intercept = replyWith(":993", "SELECT", "NO SELECT failed") },
			problems: []string{login + `IMAP because the reply to SELECT was "NO SELECT failed"`},
			webmail:  worksHere, clients: brokenOrNotSeen,
		},
		"saslauthd is frozen": {
			change: func(l *tripLab) {
				l.intercept = func(_, command string) string {
					if strings.HasPrefix(command, "AUTH") {
						time.Sleep(10 * time.Minute)
					}
					return ""
				}
			},
			problems: []string{login + "submission because there was no reply to AUTH"},
			webmail:  worksHere, clients: brokenOrNotSeen,
		},
		"Postfix is stopped": {
			change: func(l *tripLab) {
				for _, port := range []string{":25", ":465", ":587"} {
					l.dialErrors[nodeName+port] = syscall.ECONNREFUSED
				}
				l.failRequest("SendMsgRequest", fakemail.ErrNoMTA)
			},
			problems: []string{
				unsent + `from webmail because the reply to SendMsgRequest was "mail.TRY_AGAIN: try again: Unable to connect to the MTA"`,
				login + "submission because port 587 refuses connections",
				unsent + "to port 25 because port 25 refuses connections",
			},
			webmail: broken, clients: brokenOrNotSeen,
		},
		"a table daemon is down": {
			change: func(l *tripLab) {
				l.intercept = replyWith("", "RCPT", "451 4.3.5 Server configuration error")
				l.failRequest("SendMsgRequest", fakemail.RecipientRefused(tripUser, "451 4.3.5 Server configuration error"))
			},
			problems: []string{
				unsent + `from webmail because the reply to SendMsgRequest was "mail.SEND_ABORTED_ADDRESS_FAILURE: 451 4.3.5 Server configuration error"`,
				unsent + `through submission because the reply to RCPT was "451 4.3.5 Server configuration error"`,
				unsent + `to port 25 because the reply to RCPT was "451 4.3.5 Server configuration error"`,
			},
			webmail: broken, clients: brokenOrNotSeen,
		},
		"a milter is down": {
			change: func(l *tripLab) {
				l.intercept = replyWith(":25", "MAIL", "451 4.7.1 Service unavailable - try again later")
			},
			problems: []string{unsent + `to port 25 because the reply to MAIL was "451 4.7.1 Service unavailable - try again later"`},
			webmail:  worksHere, clients: worksHere,
		},
		"nothing arrives": {
			change: func(l *tripLab) {
				l.loseMail("")
				l.queue = strings.ReplaceAll(queuedLine(time.Now()), "deferred", "active")
			},
			problems: []string{"warn: test mail was accepted, but has not arrived within 1 minute"},
			webmail:  notSeen, clients: notSeen, says: "incoming-mail, degraded",
		},
		"all mail is discarded": {
			change:   func(l *tripLab) { l.loseMail("") },
			problems: []string{"fail: all test mail was accepted and then lost; it is in no queue, and has not arrived"},
			webmail:  notSeen, clients: notSeen, says: "incoming-mail, broken",
		},
		"the size limit is tiny": {
			change: func(l *tripLab) { l.intercept = replyWith("", ".", "552 5.3.4 Error: message file too big") },
			problems: []string{
				unsent + `through submission because the reply to the end of DATA was "552 5.3.4 Error: message file too big"`,
				unsent + `to port 25 because the reply to the end of DATA was "552 5.3.4 Error: message file too big"`,
			},
			webmail: worksHere, clients: brokenOrNotSeen, says: "outgoing-mail, broken",
		},
		"only webmail's message is lost": {
			change:   func(l *tripLab) { l.loseMail("webmail") },
			problems: []string{"warn: test mail from webmail was accepted, but is in no queue, and has not arrived"},
			webmail:  []string{"degraded", "not-seen"}, clients: worksHere,
		},
		"messages cannot be removed": {
			change: func(l *tripLab) { l.intercept = replyWith(":993", "UID STORE", "NO STORE failed") },
			problems: []string{
				`warn: the test messages could not be found and removed because the reply to the request to delete them was "NO STORE failed"`,
			},
			webmail: notSeen, clients: notSeen,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inTripLab(t, func(t *testing.T, l *tripLab) {
				test.change(l)
				report := l.run()

				assert.Equal(t, test.problems, report.problems())
				assert.Equal(t, test.webmail, report.effects(userservice.Webmail))
				assert.Equal(t, test.clients, report.effects(userservice.MailClients))
				assert.Contains(t, report.String(), test.says)
				assert.Equal(t, l.last[tripUser].Mailbox.Outcome == roundtrip.Failed, len(l.stores[tripUser].Messages()) > 0, "only an error leaves a message")
			})
		})
	}
}

func TestNoLoginFollowsARefusedOne(t *testing.T) {
	for _, hasSingleSignOn := range []bool{false, true} {
		inTripLab(t, func(t *testing.T, l *tripLab) {
			if hasSingleSignOn {
				l.pages = map[string]http.HandlerFunc{webpage.Login: respond(401, "")}
			}
			l.mailstore.LogIn = func(client fakemail.Client, _ string) error {
				l.note("login")
				return fakemail.AuthFailed(client.User)
			}
			report := l.run()

			assert.Len(t, l.eventsOf("login"), 1)
			assert.Empty(t, l.eventsOf("message"))
			require.Len(t, report.problems(), 1)
			assert.Contains(t, report.problems()[0], "warn: the test account "+tripUser+" cannot log in")

			roundtrip.Schedule.Set(&l.scope.Inputs, roundtrip.Records{tripUser: {Last: l.last[tripUser], RefusedAt: time.Now()}})
			time.Sleep(roundtrip.RetryInterval - time.Second)
			repeated := l.run()
			assert.Equal(t, report.problems(), repeated.problems())
			assert.Equal(t, report[len(report)-1].Evidence, repeated[len(repeated)-1].Evidence, "it would be reported as changed")
			assert.Empty(t, l.eventsOf("connection"))

			time.Sleep(time.Second)
			l.run()
			assert.Len(t, l.eventsOf("login"), 1)
		})
	}
}

func TestARefusalDuringAFaultDoesNotBlameTheAccount(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.mailstore.LogIn = func(client fakemail.Client, _ string) error { return fakemail.AuthFailed(client.User) }
		l.pages = map[string]http.HandlerFunc{webpage.Login: respond(502, "")}
		require.Len(t, l.run().problems(), 2)

		last := l.last[tripUser]
		last.RefusedDuring = "blocked by services.units haproxy"
		roundtrip.Schedule.Set(&l.scope.Inputs, roundtrip.Records{tripUser: {Last: last, RefusedAt: time.Now()}})
		time.Sleep(time.Minute)
		paused := l.run()

		assert.Empty(t, l.eventsOf("connection"))
		assert.Len(t, paused.problems(), 1, "the old failure of webmail says nothing about now")
		assert.NotContains(t, paused.String(), "cannot log in")
		assert.Contains(t, paused.String(), "may have refused the test account's login 1 minute ago")
		assert.Contains(t, fmt.Sprint(paused[len(paused)-1].Evidence), "haproxy")
	})
}

func TestAMailboxThatHangsIsAskedOnce(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.mailstore.LogIn = func(fakemail.Client, string) error {
			time.Sleep(10 * time.Minute)
			return nil
		}

		began := time.Now()
		assert.Equal(t, []string{"fail: the test account could not log in to webmail because there was no reply to the login request"}, l.run().problems())
		assert.Less(t, time.Since(began), 2*roundtrip.ReplyTimeout)
	})
}

func TestThePasswordGoesOnlyToATrustedServer(t *testing.T) {
	const trusted = "opt/zextras/conf/ca/ca.pem"

	for _, test := range []struct {
		path, name string
		getsIt     bool
	}{
		{trusted, publicName, true},
		{trusted, nodeName, true},
		{"opt/zextras/conf/smtpd.crt", "other.example", true},
		{"opt/zextras/conf/domaincerts/example.com.crt", "other.example", true},
		{trusted, "other.example", false},
		{"", publicName, false},
	} {
		for _, closedPort := range []string{":993", ":587"} {
			inTripLab(t, func(t *testing.T, l *tripLab) {
				l.certificates[nodeName] = l.newCertificate(test.path, test.name)
				l.dialErrors[nodeName+closedPort] = syscall.ECONNREFUSED
				report := l.run()

				assert.Empty(t, report.problems())
				assert.Len(t, l.eventsOf("login"), map[bool]int{true: 3}[test.getsIt], test)
				assert.Equal(t, test.getsIt, !strings.Contains(report.String(), "the password was not sent"), test)
			})
		}
	}
}

func TestOnlyOurOwnMessagesAreRemoved(t *testing.T) {
	subject := roundtrip.SubjectPrefix + strings.Repeat("a", 26)
	message := func(from, subject string) string {
		return "From: " + from + "\r\nSubject: " + subject + "\r\n\r\ntext\r\n"
	}

	for _, imapEnabled := range []string{"TRUE", "FALSE"} {
		inTripLab(t, func(t *testing.T, l *tripLab) {
			l.attributes["zimbraImapEnabled"] = imapEnabled
			store, stale := l.stores[tripUser], time.Now().Add(-roundtrip.MinStaleAge)

			for _, folder := range fakemail.Folders {
				for range 200 {
					store.AddAt(stale, folder, message(tripUser, subject))
				}
				for _, tag := range []string{"***UNCHECKED*** ", "[SPAM]", "{Spam?} ", "***UNCHECKED*** *** SPAM 7.1 *** "} {
					store.AddAt(stale, folder, message("<"+tripUser+">", tag+subject))
				}
			}
			kept := []int{
				store.AddAt(stale.Add(time.Minute), fakemail.Inbox, message(tripUser, subject)),
				store.AddAt(stale, fakemail.Inbox, message("ann@example.com", subject)),
				store.AddAt(stale, fakemail.Sent, message(tripUser, "Fwd: "+subject)),
				store.AddAt(stale, fakemail.Inbox, message(tripUser, "carbonio-check: test message")),
				store.AddAt(stale, fakemail.Junk, message(tripUser, "Holidays")),
				store.AddAt(stale, fakemail.Sent, message(tripUser, subject+" (what is this?)")),
			}
			for _, prefix := range []string{"Отв: ", "回复: ", "[Ticket 7] Re: ", "[Ticket 7] ", "[SPAM] Re: ", "Re: [SPAM] ", "[#7] ", "?? "} {
				kept = append(kept, store.AddAt(stale, fakemail.Sent, message(tripUser, prefix+subject)))
			}

			assert.Empty(t, l.run().problems())
			assert.Equal(t, kept, xslices.Map(store.Messages(), func(message fakemail.Message) int { return message.ID }))
		})
	}
}

func TestAnInterruptedRoundTripCleansUp(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		targets, err := tripTargets(l.scope, checks.Host{})
		require.NoError(t, err)

		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second/2, cancel)
		_, err = observeRoundTrip(ctx, l.host(), targets[0])

		require.ErrorIs(t, err, context.Canceled)
		time.Sleep(time.Minute)
		assert.Len(t, l.eventsOf("message"), 3)
		assert.Len(t, l.eventsOf("EndSessionRequest"), 1)
		assert.Empty(t, l.stores[tripUser].Messages())
	})
}

func TestOnlyTheAccountsQueuedMessagesAreListed(t *testing.T) {
	forAnn := strings.TrimSpace(carbonio.Output("postqueue/maildrop")) + "\n"
	withReason := strings.Replace(forAnn, `"}]`, `", "delay_reason": "no filter"}]`, 1)
	listing := withReason +
		strings.NewReplacer("ann@", "bob@", "bob@", "ann@").Replace(forAnn) +
		strings.Replace(forAnn, `}]`, `}, {"address": "bob@example.com"}]`, 1) +
		strings.Replace(withReason, "maildrop", "deferred", 1)
	host := checks.Host{Zextras: checkstest.FakeCommands(map[string]string{postqueue.Path + " -j": listing + "no JSON\n"})}

	messages, err := listQueuedMessages(t.Context(), host, "Ann@example.com")

	arrival := time.Unix(1798107107, 0).UTC()
	assert.Equal(t, []roundtrip.QueuedMessage{{Arrival: arrival}, {Arrival: arrival, Deferral: "no filter"}}, messages)
	assert.Error(t, err, "the unreadable line may be one of the account's messages")
}

// queuedLine returns the line of postqueue for a deferred message to the test account.
func queuedLine(arrival time.Time) string {
	return fmt.Sprintf(`{"queue_name": "deferred", "arrival_time": %d, "recipients": [{"address": %q, "delay_reason": "no filter"}]}`+"\n",
		arrival.Unix(), tripUser)
}

func TestNobodyWaitsForDeferredMail(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.loseMail("")
		began := time.Now()

		l.queue = strings.Repeat(queuedLine(began), 3)
		assert.Equal(t, []string{`warn: test mail has not arrived because Postfix has deferred it with "no filter"`}, l.run().problems())
		assert.Less(t, time.Since(began), 5*time.Second)

		assert.Contains(t, l.run().problems()[0], "within 1 minute", "those messages are of an earlier run")
	})
}

func TestScheduledRoundTrips(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		sent := func() int { return len(l.eventsOf("message")) }

		l.runOnSchedule(0)
		require.Equal(t, 3, sent())

		report := l.runOnSchedule(58 * time.Minute)
		assert.Zero(t, sent())
		assert.Len(t, l.eventsOf("login"), 3)
		assert.Equal(t, worksHere, report.effects(userservice.Webmail))
		assert.Contains(t, report.String(), "last message 58 minutes ago")
		assert.Contains(t, report.String(), "to port 25 arrived (sent 58 minutes ago)")

		l.failRequest("SendMsgRequest", fakemail.ErrCannotSave)
		failures := l.runOnSchedule(2 * time.Minute).problems()
		require.Len(t, failures, 1)

		assert.Equal(t, failures, l.runOnSchedule(time.Minute).problems())
		assert.Zero(t, sent(), "the ways that work stay quiet")

		l.failRequest("", nil)
		assert.Empty(t, l.runOnSchedule(time.Minute).problems(), "the repair shows at once")
		assert.Equal(t, []string{" webmail"}, l.eventsOf("message"))

		l.loseMail("")
		late := l.runOnSchedule(time.Hour).problems()
		require.Len(t, late, 1)

		assert.Equal(t, late, l.runOnSchedule(time.Minute).problems())
		assert.Equal(t, 3, sent(), "they are in no queue")

		l.loseMail("none")
		l.queue = queuedLine(time.Now())
		assert.Contains(t, l.runOnSchedule(time.Minute).String(), "This was tried 2 minutes ago")
		assert.Equal(t, late, l.runOnSchedule(48*time.Hour).problems())
		assert.Zero(t, sent())

		l.queue = ""
		assert.Empty(t, l.runOnSchedule(0).problems())
		assert.Equal(t, 3, sent())

		l.queue = queuedLine(time.Now())
		report = l.runOnSchedule(3 * time.Hour)
		assert.Equal(t, notSeen, report.effects(userservice.Webmail), "an old success proves nothing")
		assert.NotContains(t, report.String(), "test mail arrives")

		l.queue = ""
		l.route = func(string) (fakemail.Folder, time.Duration) { return fakemail.Inbox, 5 * time.Minute }
		require.Len(t, l.runOnSchedule(time.Hour).problems(), 1)
		assert.Empty(t, l.runOnSchedule(5*time.Minute).problems(), "the late messages have arrived")
		assert.Len(t, l.stores[tripUser].Messages(), 3)

		l.runOnSchedule(roundtrip.MinStaleAge)
		assert.Empty(t, l.stores[tripUser].Messages())
	})
}

func TestOnlyARefusedMessageIsTriedAgainAtOnce(t *testing.T) {
	for reply, isRepeated := range map[string]bool{"451 4.3.0 Error: queue file write error": true, fakemail.Drop: false} {
		inTripLab(t, func(t *testing.T, l *tripLab) {
			l.failRequest("SendMsgRequest", fakemail.ErrNoMTA)
			l.intercept = replyWith("", ".", reply)
			l.runOnSchedule(0)

			l.runOnSchedule(time.Minute)
			assert.Equal(t, isRepeated, len(l.eventsOf("DATA")) > 0, reply)
		})
	}
}

const secondTripUser = "carbonio-check-mbox2@example.com"

func inHALab(t *testing.T, test func(*testing.T, *tripLab)) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.ldap.Accounts[tripUser] = provisioningtest.SystemAccount("mbox1")
		l.ldap.Accounts[secondTripUser] = provisioningtest.SystemAccount("mbox2")
		test(t, l)
	},
		checkstest.Node("edge1", "10.0.0.31", platform.ComponentProxy, platform.ComponentMTA),
		checkstest.Node("edge2", "10.0.0.32", platform.ComponentProxy, platform.ComponentMTA),
		checkstest.Node("mbox1", "10.0.0.21", platform.ComponentMailstore),
		checkstest.Node("mbox2", "10.0.0.22", platform.ComponentMailstore),
	)
}

func TestEachNodeIsUsedOnce(t *testing.T) {
	for nodeCount := 1; nodeCount <= 5; nodeCount++ {
		for accountCount := 1; accountCount <= 5; accountCount++ {
			nodes := make([]platform.Node, nodeCount)
			for i := range nodes {
				nodes[i].Name = fmt.Sprint(i)
			}

			var used []string
			for position := range accountCount {
				own, _ := share(nodes, position, accountCount)
				require.NotEmpty(t, own)
				used = append(used, xslices.Map(own, func(node platform.Node) string { return node.Name })...)
			}
			assert.Len(t, used, max(nodeCount, accountCount))
			assert.Len(t, xslices.SortedUnique(used), nodeCount)
		}
	}

	inHALab(t, func(t *testing.T, l *tripLab) {
		l.setAccounts(tripUser, secondTripUser)
		report := l.run()

		assert.Equal(t, []string{"works edge1", "works edge2"}, report.effects(userservice.MailClients))
		assert.ElementsMatch(t, []string{"webmail", "webmail", "edge1:25", "edge2:25", "edge1:587", "edge2:587"}, l.eventsOf("message "))
		assert.Len(t, l.eventsOf("login"), 6)
	})
}

func TestAFailedLoginIsBlamedOnItsProxyOrItsMailstore(t *testing.T) {
	inHALab(t, func(t *testing.T, l *tripLab) {
		l.setAccounts(tripUser, secondTripUser)

		l.intercept = replyWith("edge2:993", "LOGIN", fakemail.Drop)
		assert.Equal(t, []string{"broken edge2", "works edge1", "works edge2"}, l.run().effects(userservice.MailClients))

		l.intercept = func(_, command string) string {
			return replyWith("", `LOGIN "`+strings.ToUpper(secondTripUser), fakemail.Drop)("", strings.ToUpper(command))
		}
		assert.Equal(t, []string{"broken mbox2", "not-seen", "works edge1"}, l.run().effects(userservice.MailClients))
	})
}

func TestAnMTAThatRefusesAllMailMayAffectWebmail(t *testing.T) {
	inHALab(t, func(t *testing.T, l *tripLab) {
		l.intercept = func(server, command string) string {
			if strings.HasPrefix(server, "edge2") && command == "." {
				return "550 5.7.1 message content rejected"
			}
			return ""
		}
		report := l.run()

		assert.Len(t, report.problems(), 2, "it is no policy of port 25")
		assert.Contains(t, report.String(), "webmail, not-seen, the MTA edge2 refuses test mail")
		assert.Contains(t, report.String(), "the users of mbox2 were not tested")
	})
}

func TestAFirewallBetweenNodesIsNoFault(t *testing.T) {
	inHALab(t, func(t *testing.T, l *tripLab) {
		for _, port := range []string{"25", "143", "443", "465", "587", "993"} {
			l.dialErrors["edge2:"+port] = os.ErrDeadlineExceeded
		}
		report := l.run()

		assert.Empty(t, report.problems())
		assert.Equal(t, []string{"not-seen", "works edge1"}, report.effects(userservice.Webmail))
		assert.Contains(t, report.String(), "webmail on edge2 cannot be reached from edge1")
	})
}

func TestALateMessageMayBeInAnotherQueue(t *testing.T) {
	inHALab(t, func(t *testing.T, l *tripLab) {
		l.loseMail("edge2:25")
		l.runOnSchedule(0)

		l.runOnSchedule(2 * time.Hour)
		assert.Empty(t, l.eventsOf("message"))
		l.runOnSchedule(roundtrip.MaxUnseenQueueTime)
		assert.Len(t, l.eventsOf("message"), 6)
	})
}

func TestOneNodeOfAFleetMakesTheRoundTrip(t *testing.T) {
	inHALab(t, func(t *testing.T, l *tripLab) {
		roundtrip.InFleet.Set(&l.scope.Inputs, true)
		makers := func() []string {
			return xslices.Filter([]string{"edge1", "edge2", "mbox1"}, func(node string) bool {
				l.scope.Vantages[0].Node = node
				assert.Empty(t, l.run().problems())
				return len(l.eventsOf("login")) > 0
			})
		}

		assert.Equal(t, []string{"edge1"}, makers())
		assert.Empty(t, secrets.FindRefsOfProbe(tripProbe, l.scope), "a mailstore does not get the password")

		l.scope.Vantages[0].Node = "edge2"
		assert.Len(t, secrets.FindRefsOfProbe(tripProbe, l.scope), 1)
		l.dialErrors["edge1:443"] = syscall.EHOSTUNREACH
		l.run()
		assert.NotEmpty(t, l.eventsOf("login"))
	})
}
