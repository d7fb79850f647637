package access

// This file turns the lines of four logs into attempts. It lists what is harmless, and any other failure counts.
//
// Strangers choose account names, paths and headers, so each pattern is anchored to what the program itself writes.

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/x/lazyregexp"
)

// An attemptResult says how an attempt has ended.
type attemptResult int

const (
	harmless attemptResult = iota
	succeeded
	// excused is the refusal of an account in a state that guessing brings about, or for the lack of a second factor.
	excused
	// closed is the refusal of an account that is locked, or whose password has expired.
	closed

	// These are refusals, which healthy servers have too.
	wrongPassword
	inMaintenance
	// denied is a refusal without a reason.
	denied
	// unanswered is a refusal for which saslauthd has not queried a mailbox.
	unanswered

	// unexplained has an unknown wording, which a stranger may have provoked.
	unexplained
	serverError
	unreachable
	// unreachableByProbedPath is a failure of a connection that one of our probes makes too.
	unreachableByProbedPath
)

func (r attemptResult) isRefusal() bool { return r >= wrongPassword && r <= unanswered }

// An attempt is one login, or one request of webmail.
type attempt struct {
	at time.Time
	// protocol is empty for those that are not judged, such as POP3. Their successes only make a client known.
	protocol clientProtocol
	// connection is set if an attempt may have several lines.
	connection      string
	account, client string
	result          attemptResult
	reason          string

	// anonymousPath is set for a request that needs no session. Its success covers only the failures of that path.
	anonymousPath string
	// needsKnownClient is set for a failure that scanners provoke.
	needsKnownClient bool
}

// accountName matches a name that an account can have. Any other is a stranger's, and may provoke any error.
const accountName = `[\w.+'&=/-]{1,64}(?:@[\w.-]{1,255}(?:/\w\w)?)?`

// verdicts classifies the reasons of the mailbox, which nginx and saslauthd repeat. The first match counts. The sources
// are LdapProvisioning.java, ImapHandler.java and NginxLookupExtension.java in carbonio-mailbox.
var verdicts = []struct {
	pattern *lazyregexp.Regexp
	result  attemptResult
}{
	{lazyregexp.New(`^LDAP error: .*(attempting to connect|connect error)|unable to search LDAP`), unreachableByProbedPath},
	{lazyregexp.New(`attempting to connect|^curl_easy_perform`), unreachable},
	{lazyregexp.New(`unable to get connection|^no authtoken and no soap fault`), serverError},
	{lazyregexp.New(`status is lockout$|account lockout|two-factor`), excused},
	{lazyregexp.New(`status is \w+$|must (change password|be changed)`), closed},
	{lazyregexp.New(`empty password|recovery code|alias login|^"?BAD |^(invalid request|parse error)`), harmless},
	{lazyregexp.New(`(in|undergoing) maintenance`), inMaintenance},
	{lazyregexp.New(`(?i)^(authentication failed( for \[[^\]]*\])?|N/A)$|(invalid|wrong|incorrect|bad) (password|credentials)|` +
		`(LOGIN|AUTHENTICATE) failed|(user|account) not found|domain not found for user|missing userPassword|empty search|` +
		`AcceptSecurityContext`), wrongPassword},
}

func classifyVerdict(reason string) attemptResult {
	for _, verdict := range verdicts {
		if verdict.pattern.MatchString(reason) {
			return verdict.result
		}
	}
	return unexplained
}

// The sources are ngx_zm_lookup.c and the directory mail in carbonio-thirds' patch of nginx, and the module zmauth.
var (
	nginxMessagePattern = lazyregexp.New(`^ \[(\w+)\] (\d+#\d+: \*\d+) (.*?)(?: while ([\w -]+))?$`)
	nginxSessionPattern = lazyregexp.New(`^(\S+?)(?::\d+)?(?: using starttls)?, server: \S+:(\d+), login: "(` + accountName +
		`)"(?:, upstream: \S+(?: \(\S*\) <=> \(\S*\))?)?$`)
	nginxVerdictPattern = lazyregexp.New(`^(?:upstream sent invalid response|client login failed|An error occurred in mail zmauth|` +
		`zm lookup: an error is returned by zimbra lookup handler): (.*)`)
	nginxHarmlessPattern = lazyregexp.New(`^(client|peer|proxied session|SSL_(read|write|shutdown)\(\)) |` +
		`throttl|memcache|fail(ing)? over to the next|client connection is closed|sent by client|^SASL `)
	nginxLookupPattern = lazyregexp.New(`lookup handlers? (are|exhausted)|no valid lookup|^zm lookup: |lookup (request|response)`)
	systemCallPattern  = lazyregexp.New(`^\w+\(\) |^upstream timed out|^auth http server `)
)

// parseNginxLine returns the login in a line of nginx's error log. Carbonio's log level is info.
func parseNginxLine(text string) attempt {
	// nginx cuts a line at 2048 bytes, so the end of a long one may be a stranger's text.
	const maxLength = 1500
	if len(text) > maxLength || !strings.Contains(text, `, login: "`) {
		return attempt{}
	}

	start, end, _ := strings.Cut(text, ", client: ")
	logged, session := nginxMessagePattern.FindStringSubmatch(start), nginxSessionPattern.FindStringSubmatch(end)
	if logged == nil || session == nil {
		return attempt{}
	}

	login := attempt{protocol: imap, connection: logged[2], client: session[1], account: session[3]}
	if port := session[2]; port == "110" || port == "995" {
		login.protocol = ""
	}
	login.result, login.reason = classifyNginxMessage(logged[1], logged[3], logged[4])
	return login
}

func classifyNginxMessage(level, message, action string) (_ attemptResult, reason string) {
	switch {
	case message == "client logged in":
		return succeeded, ""
	case strings.HasPrefix(action, "proxying"):
		return harmless, ""
	}

	if verdict := nginxVerdictPattern.FindStringSubmatch(message); verdict != nil {
		message = strings.TrimPrefix(strings.Trim(verdict[1], `"`), "NO ")
		if result := classifyVerdict(message); result != unexplained {
			return result, message
		}
	} else if isSystemCall := systemCallPattern.MatchString(message); level == "info" && !strings.HasPrefix(message, "upstream ") {
		// At this level, nginx logs the errors of the client's own socket, and the end of a session.
		if isSystemCall || action == "" {
			return harmless, ""
		}
	} else if isSystemCall && (strings.HasSuffix(action, "upstream") || action == "in http auth state") {
		return unreachable, message + " while " + action
	}

	switch {
	case nginxHarmlessPattern.MatchString(message):
		return harmless, ""
	case nginxLookupPattern.MatchString(message):
		return unreachableByProbedPath, message
	}
	return unexplained, message
}

// The format is "upstream" in nginx.conf.web.template of carbonio-proxy. nginx escapes the quotes in each field.
var requestPattern = lazyregexp.New(`^(\S+?)(?::\d+)? [^"]*"[A-Z]+ (?:https?://[^/ ]*)?(/service/(soap|home|health)\b[^ ?"]*)[^"]*" ` +
	`(\d{3}) \d+ "[^"]*" "([^"]*)"`)

// scriptPattern matches the request for a script without which nobody can log in or read mail.
var scriptPattern = lazyregexp.New(`^(\S+?)(?::\d+)? [^"]*"[A-Z]+ (?:https?://[^/ ]*)?/static/(?:login|iris/carbonio-(?:shell|mails)-ui)/` +
	`[\w./-]+\.js(?:\?[^ "]*)? [^"]*" (\d{3}) \d+ "[^"]*" "([^"]*)"`)

// parseScriptLine returns the request for a script in a line of nginx's access log. A missing file is harmless, because
// an open page asks for the scripts of the release before an upgrade.
func parseScriptLine(text string) attempt {
	match := scriptPattern.FindStringSubmatch(text)
	if match == nil {
		return attempt{}
	}

	request := attempt{protocol: webScript, client: match[1] + " " + match[3], needsKnownClient: true}
	switch status, _ := strconv.Atoi(match[2]); {
	case status == http.StatusOK, status == http.StatusNotModified:
		request.result = succeeded
	case status == http.StatusForbidden, status >= http.StatusInternalServerError:
		request.result = unexplained
		request.reason = strings.TrimSpace("HTTP " + match[2] + " " + http.StatusText(status))
	}
	return request
}

// parseRequestLine returns the request of a user for a script, or to the mailbox, in a line of nginx's access log.
// Pages load without a mailbox, so their requests show nothing. Of the services below /services/, webmail needs only the
// catalog, which a probe requests.
func parseRequestLine(text string) attempt {
	if !strings.Contains(text, "/service/") {
		if strings.Contains(text, ".js") {
			return parseScriptLine(text)
		}
		return attempt{}
	}
	match := requestPattern.FindStringSubmatch(text)
	if match == nil {
		return attempt{}
	}

	path, servlet, agent := match[2], match[3], match[5]
	status, _ := strconv.Atoi(match[4])
	isBrowser := strings.HasPrefix(agent, "Mozilla/") && !strings.Contains(agent, "compatible;")
	if strings.HasPrefix(agent, webpage.UserAgent) || servlet == "health" && !isBrowser {
		return attempt{}
	}

	// The log has no account. Behind a proxy, the agent still tells a scanner from the users.
	request := attempt{protocol: webRequest, client: match[1] + " " + agent, needsKnownClient: true}
	switch {
	case servlet == "health":
		request.anonymousPath = path
		request.client += path
	case strings.HasSuffix(path, "/AuthRequest"):
		request.anonymousPath = path
	}

	isLongPoll := strings.HasSuffix(path, "/NoOpRequest") || strings.HasSuffix(path, "WaitSetRequest")
	switch {
	case status/100 == 2:
		request.result = succeeded
		return request
	case status < 500, status == http.StatusNotImplemented, status == http.StatusHTTPVersionNotSupported:
		// A SOAP fault, such as an expired session, has the status 422.
		return attempt{}
	case isLongPoll && status != http.StatusInternalServerError:
		return attempt{}
	case status == http.StatusBadGateway, status == http.StatusGatewayTimeout:
		request.result = unreachableByProbedPath
	case status == http.StatusServiceUnavailable: // The mailbox throttles a client with this status.
		request.result = denied
	default:
		request.result = unexplained
		request.needsKnownClient = !isBrowser || request.anonymousPath != "" || !strings.HasSuffix(path, "Request")
	}
	request.reason = strings.TrimSpace("HTTP " + match[4] + " " + http.StatusText(status))
	return request
}

// The sources are authAccount in LdapProvisioning.java, and log4j.properties.production, in carbonio-mailbox.
// The mailbox's own account "zimbra" has no domain.
var auditPattern = lazyregexp.New(`^cmd=(?:SSO)?Auth; account=([^\s;@]+@[^\s;]+); protocol=(\w+);` +
	`(?: error=(?:authentication failed for \[[^\]]*\], )?(.+?);?)?$`)

// parseAuditLine returns the login in a line of the mailbox's audit.log.
func parseAuditLine(text string) attempt {
	const category = "] security - "
	start := strings.LastIndex(text, category)
	if start < 0 {
		return attempt{}
	}
	match := auditPattern.FindStringSubmatch(text[start+len(category):])
	if match == nil {
		return attempt{}
	}

	// The client chooses its agent, and all but the last of the forwarded addresses.
	request := text[:start]
	forwarded := cmp.Or(findContextValue(request, "oip="), findContextValue(request, "ip="))
	client := strings.TrimSpace(forwarded[strings.LastIndex(forwarded, ",")+1:])

	login := attempt{account: match[1], client: client, result: succeeded, reason: match[3]}
	switch {
	case match[2] == "imap":
		login.protocol = imap
	case findContextValue(request, "oproto=") == "smtp":
		login.protocol = submission
	case match[2] == "soap":
		login.protocol = webLogin
	}
	if login.reason != "" {
		login.result = classifyVerdict(login.reason)
	}

	// If nginx or saslauthd has not forwarded the client's address, all clients have theirs, and a guess looks like a user's
	// login. Their own logs have the address.
	peer, _ := netip.ParseAddr(findContextValue(request, "ip="))
	if login.result == wrongPassword && login.protocol != webLogin && client == peer.String() && (peer.IsPrivate() || peer.IsLoopback()) {
		login.result = harmless
	}
	return login
}

// findContextValue returns the first value of a key in the context of the mailbox's line, "[name=…;ip=…;]".
func findContextValue(text, key string) string {
	_, rest, found := strings.Cut(text, "["+key)
	if !found {
		_, rest, _ = strings.Cut(text, ";"+key)
	}
	value, _, _ := strings.Cut(rest, ";")
	return value
}

// The sources are smtpd.c and smtpd_sasl_glue.c in Postfix, and carbonio-auth.patch in carbonio-thirds.
var (
	saslauthdPattern    = lazyregexp.New(`^auth_zimbra: (` + accountName + `) auth (?:OK$|failed: (.*))`)
	smtpdSuccessPattern = lazyregexp.New(`^\w+: client=[^\s\[]*\[([^\]]+)\]\S*, sasl_method=\S+, sasl_username=([^\s,]+)`)
	smtpdFailurePattern = lazyregexp.New(`^warning: [^\s\[]*\[([^\]]+)\]\S*: SASL \S+ authentication failed: (.*?)` +
		`(?:, sasl_username=(?:(` + accountName + `)|\(unavailable\)|(.*)))?$`)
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
)

// A submissionParser joins the two lines of a failed login. saslauthd logs the reason, and then Postfix logs the client.
type submissionParser struct {
	add func(*attempt)
	// open holds the failures that Postfix has not logged yet.
	open []*attempt
	// hasSaslauthdLines is set once the log is known to get the lines of saslauthd.
	hasSaslauthdLines bool
	wrongPasswords    map[string]int
	// hasFailed holds the processes of Postfix that serve a connection, and whether a login has failed in it.
	// A client tries each mechanism in turn, and that is one login.
	hasFailed map[string]bool
}

func newSubmissionParser(add func(*attempt)) *submissionParser {
	return &submissionParser{add: add, wrongPasswords: map[string]int{}, hasFailed: map[string]bool{}}
}

func (p *submissionParser) parse(line maillog.Line) {
	login := attempt{at: line.At, protocol: submission}

	switch message := line.Message; {
	case line.Program == "saslauthd":
		p.parseVerdict(login, message)
	case !line.IsFromPostfix() || !strings.HasSuffix(line.Program, "/smtpd"):
	case strings.HasPrefix(message, "connect from "):
		p.hasFailed[line.PID] = false
	case strings.HasPrefix(message, "disconnect from "):
		delete(p.hasFailed, line.PID)
	case strings.HasPrefix(message, "warning: SASL authentication failure: cannot connect to saslauthd"):
		login.result = unreachableByProbedPath
		login.reason = strings.TrimPrefix(message, "warning: SASL authentication failure: ")
		p.addOpen(login)
	case strings.Contains(message, " authentication failed: "):
		p.parseRefusal(login, line)
	case strings.Contains(message, ", sasl_username="):
		// Postfix logs a login with each message that follows.
		if match := smtpdSuccessPattern.FindStringSubmatch(message); match != nil {
			p.add(&attempt{at: line.At, protocol: submission, client: match[1], account: match[2], result: succeeded})
		}
	}
}

func (p *submissionParser) parseVerdict(login attempt, message string) {
	if strings.HasPrefix(message, "do_request") && strings.Contains(message, "password") {
		p.addOpen(login) // saslauthd itself refuses an empty or overlong password.
	}
	match := saslauthdPattern.FindStringSubmatch(message)
	if match == nil {
		return
	}

	p.hasSaslauthdLines = true
	login.account, login.reason = match[1], match[2]
	if strings.HasSuffix(match[0], " auth OK") && login.reason == "" {
		login.result = succeeded
		p.add(&login)
		return
	}

	login.result = classifyVerdict(login.reason)
	switch {
	case login.result == wrongPassword:
		p.wrongPasswords[login.account]++
	case login.result == serverError && p.wrongPasswords[login.account] >= minThrottledRefusals:
		login.result = harmless // A suspended client gets an error page in place of a SOAP fault.
	}
	p.addOpen(login)
}

func (p *submissionParser) addOpen(login attempt) {
	p.open = append(p.open[max(0, len(p.open)-maxOpenVerdicts):], &login)
	p.add(&login)
}

func (p *submissionParser) parseRefusal(login attempt, line maillog.Line) {
	match := smtpdFailurePattern.FindStringSubmatch(line.Message)
	if match == nil || match[4] != "" || smtpdHarmlessPattern.MatchString(match[2]) {
		return
	}
	login.client, login.reason, login.account = match[1], match[2], match[3]

	isRetry, isConnected := p.hasFailed[line.PID]
	if isConnected {
		p.hasFailed[line.PID] = true
	}

	// Each of the two programs may have added a domain to the name.
	user, _, _ := strings.Cut(login.account, "@")
	for i, verdict := range p.open {
		verdictUser, _, _ := strings.Cut(verdict.account, "@")
		isSameUser := user == "" || verdictUser == "" || strings.EqualFold(user, verdictUser)
		if isSameUser && login.at.Sub(verdict.at) <= maxVerdictDelay {
			verdict.client = login.client
			verdict.account = cmp.Or(login.account, verdict.account)
			if isRetry {
				verdict.result = harmless
			}
			p.open = slices.Delete(p.open, i, i+1)
			return
		}
	}

	switch {
	case isRetry:
		return
	case !smtpdRefusalPattern.MatchString(login.reason):
		login.result = unexplained
	case p.hasSaslauthdLines && login.account != "":
		login.result = unanswered
	default:
		login.result = denied
	}
	p.add(&login)
}
