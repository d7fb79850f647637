package postfixlog

// This file finds the logins for submission. Strangers choose the names, so each pattern is anchored to what the program writes.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/recent"
)

// The sources are smtpd.c and smtpd_sasl_glue.c in Postfix, and carbonio-auth.patch in carbonio-thirds.
var (
	smtpdSuccessPattern = lazyregexp.New(`^\w+: client=[^\s\[]*\[([^\]]+)\]\S*, sasl_method=\S+, sasl_username=([^\s,]+)`)
	smtpdFailurePattern = lazyregexp.New(`^warning: [^\s\[]*\[([^\]]+)\]\S*: SASL \S+ authentication failed: (.*?)` +
		`(?:, sasl_username=(?:\(unavailable\)|(.*)))?$`)
	smtpdHarmlessPattern = lazyregexp.New(`(?i)protocol|mechanism|base64|encryption|aborted|connection lost|invalid parameter|` +
		`buffer|another step|^(VXNlcm5hbWU6)?$`)
	smtpdRefusalPattern = lazyregexp.New(`^(authentication failure|user not found|UGFzc3dvcmQ6|\(reason unavailable\))`)
)

const (
	// maxVerdictDelay is the time within which Postfix logs a refusal of saslauthd.
	maxVerdictDelay = 10 * time.Second
	maxOpenVerdicts = 100
	// minThrottledRefusals is a number of wrong passwords from which the mailbox may suspend a client.
	minThrottledRefusals = 5
	// maxSuspects is the number of addresses that the mailbox watches (zimbraInvalidLoginFilterMaxSizeOfFailedIpDb).
	maxSuspects = 7000
)

// A submissionParser joins the two lines of a failed login. saslauthd logs the reason, and then Postfix logs the client.
type submissionParser struct {
	visit func(logins.Attempt)
	// heldBack holds the newest logins, which a later line may complete.
	heldBack []*logins.Attempt
	// open holds the failures that Postfix has not logged yet.
	open []*logins.Attempt
	// hasSaslauthdLines is set once the log is known to get the lines of saslauthd.
	hasSaslauthdLines bool
	// wrongPasswords counts those of each client since its last login.
	wrongPasswords recent.Map[string, int]
	// hasFailed holds the processes of Postfix that serve a connection, and whether a login has failed in it.
	// A client tries each mechanism in turn, and that is one login.
	hasFailed map[string]bool
}

func newSubmissionParser(visit func(logins.Attempt)) *submissionParser {
	return &submissionParser{visit: visit, wrongPasswords: recent.Map[string, int]{Limit: maxSuspects}, hasFailed: map[string]bool{}}
}

func (p *submissionParser) add(login *logins.Attempt) {
	p.heldBack = append(p.heldBack, login)
	p.release(lookahead)
}

// release passes on the logins that are held back, except for the newest ones.
func (p *submissionParser) release(except int) {
	for ; len(p.heldBack) > except; p.heldBack = p.heldBack[1:] {
		login := *p.heldBack[0]

		switch count, _ := p.wrongPasswords.Get(login.Client); {
		case login.Client == "":
		case login.Result == logins.Succeeded:
			p.wrongPasswords.Delete(login.Client)
		case login.Result == logins.WrongPassword:
			p.wrongPasswords.Put(login.Client, count+1)
		case login.Result == logins.ServerError && count >= minThrottledRefusals:
			continue // A suspended client gets an error page in place of a SOAP fault.
		}
		p.visit(login)
	}
}

func (p *submissionParser) parse(line maillog.Line) {
	login := logins.Attempt{At: line.At, Protocol: logins.Submission}

	switch message := line.Message; {
	case line.Program == "saslauthd":
		p.parseVerdict(login, message)
	case !line.IsFromPostfix() || !strings.HasSuffix(line.Program, "/smtpd"):
	case strings.HasPrefix(message, "connect from "):
		p.hasFailed[line.PID] = false
	case strings.HasPrefix(message, "disconnect from "):
		delete(p.hasFailed, line.PID)
	case strings.HasPrefix(message, "warning: SASL authentication failure: cannot connect to saslauthd"):
		login.Result = logins.UnreachableByProbedPath
		login.Reason = strings.TrimPrefix(message, "warning: SASL authentication failure: ")
		p.addOpen(login)
	case strings.Contains(message, " authentication failed: "):
		p.parseRefusal(login, line)
	case strings.Contains(message, ", sasl_username="):
		// Postfix logs a login with each message that follows.
		if match := smtpdSuccessPattern.FindStringSubmatch(message); match != nil {
			p.add(&logins.Attempt{At: line.At, Protocol: logins.Submission, Client: match[1], Account: match[2], Result: logins.Succeeded})
		}
	}
}

func (p *submissionParser) parseVerdict(login logins.Attempt, message string) {
	if strings.HasPrefix(message, "do_request") && strings.Contains(message, "password") {
		p.addOpen(login) // saslauthd itself refuses an empty or overlong password.
	}

	text, isVerdict := strings.CutPrefix(message, "auth_zimbra: ")
	account, verdict, _ := strings.Cut(text, " auth ")
	reason, hasFailed := strings.CutPrefix(verdict, "failed: ")
	if !isVerdict || !hasFailed && verdict != "OK" || !logins.IsAccountName(account) {
		return
	}

	p.hasSaslauthdLines = true
	login.Account = account
	if !hasFailed {
		login.Result = logins.Succeeded
		p.add(&login)
		return
	}

	login.Reason = reason
	login.Result = logins.ClassifyVerdict(login.Reason)
	p.addOpen(login)
}

func (p *submissionParser) addOpen(login logins.Attempt) {
	p.open = append(p.open[max(0, len(p.open)-maxOpenVerdicts):], &login)
	p.add(&login)
}

func (p *submissionParser) parseRefusal(login logins.Attempt, line maillog.Line) {
	match := smtpdFailurePattern.FindStringSubmatch(line.Message)
	if match == nil || match[3] != "" && !logins.IsAccountName(match[3]) || smtpdHarmlessPattern.MatchString(match[2]) {
		return
	}
	login.Client, login.Reason, login.Account = match[1], match[2], match[3]

	isRetry, isConnected := p.hasFailed[line.PID]
	if isConnected {
		p.hasFailed[line.PID] = true
	}

	// Each of the two programs may have added a domain to the name.
	user, _, _ := strings.Cut(login.Account, "@")
	for i, verdict := range p.open {
		verdictUser, _, _ := strings.Cut(verdict.Account, "@")
		isSameUser := user == "" || verdictUser == "" || strings.EqualFold(user, verdictUser)
		if isSameUser && login.At.Sub(verdict.At) <= maxVerdictDelay {
			verdict.Client = login.Client
			verdict.Account = cmp.Or(login.Account, verdict.Account)
			if isRetry {
				verdict.Result = logins.Harmless
			}
			p.open = slices.Delete(p.open, i, i+1)
			return
		}
	}

	switch {
	case isRetry:
		return
	case !smtpdRefusalPattern.MatchString(login.Reason):
		login.Result = logins.Unexplained
	case p.hasSaslauthdLines && login.Account != "":
		login.Result = logins.Unanswered
	default:
		login.Result = logins.Denied
	}
	p.add(&login)
}
