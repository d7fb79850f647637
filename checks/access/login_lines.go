package access

// This file turns the lines of three logs into attempts. It lists what is harmless, and any other failure counts.
//
// Strangers choose account names, paths and headers, so each pattern is anchored to what the program itself writes.

import (
	"cmp"
	"net/http"
	"net/netip"
	"strconv"
	"strings"

	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/x/lazyregexp"
)

// The sources are ngx_zm_lookup.c and the directory mail in carbonio-thirds' patch of nginx, and the module zmauth.
var (
	nginxMessagePattern = lazyregexp.New(`^ \[(\w+)\] (\d+#\d+: \*\d+) (.*?)(?: while ([\w -]+))?$`)
	nginxSessionPattern = lazyregexp.New(`^(\S+?)(?::\d+)?(?: using starttls)?, server: \S+:(\d+), login: "(` + logins.AccountName +
		`)"(?:, upstream: \S+(?: \(\S*\) <=> \(\S*\))?)?$`)
	nginxVerdictPattern = lazyregexp.New(`^(?:upstream sent invalid response|client login failed|An error occurred in mail zmauth|` +
		`zm lookup: an error is returned by zimbra lookup handler): (.*)`)
	nginxHarmlessPattern = lazyregexp.New(`^(client|peer|proxied session|SSL_(read|write|shutdown)\(\)) |` +
		`throttl|memcache|fail(ing)? over to the next|client connection is closed|sent by client|^SASL `)
	nginxLookupPattern = lazyregexp.New(`lookup handlers? (are|exhausted)|no valid lookup|^zm lookup: |lookup (request|response)`)
	systemCallPattern  = lazyregexp.New(`^\w+\(\) |^upstream timed out|^auth http server `)
)

// parseNginxLine returns the login in a line of nginx's error log. Carbonio's log level is info.
func parseNginxLine(text string) logins.Attempt {
	// nginx cuts a line at 2048 bytes, so the end of a long one may be a stranger's text.
	const maxLength = 1500
	if len(text) > maxLength || !strings.Contains(text, `, login: "`) {
		return logins.Attempt{}
	}

	start, end, _ := strings.Cut(text, ", client: ")
	logged, session := nginxMessagePattern.FindStringSubmatch(start), nginxSessionPattern.FindStringSubmatch(end)
	if logged == nil || session == nil {
		return logins.Attempt{}
	}

	login := logins.Attempt{Protocol: logins.IMAP, Connection: logged[2], Client: session[1], Account: session[3]}
	if port := session[2]; port == "110" || port == "995" {
		login.Protocol = ""
	}
	login.Result, login.Reason = classifyNginxMessage(logged[1], logged[3], logged[4])
	return login
}

func classifyNginxMessage(level, message, action string) (_ logins.Result, reason string) {
	switch {
	case message == "client logged in":
		return logins.Succeeded, ""
	case strings.HasPrefix(action, "proxying"):
		return logins.Harmless, ""
	}

	if verdict := nginxVerdictPattern.FindStringSubmatch(message); verdict != nil {
		message = strings.TrimPrefix(strings.Trim(verdict[1], `"`), "NO ")
		if result := logins.ClassifyVerdict(message); result != logins.Unexplained {
			return result, message
		}
	} else if isSystemCall := systemCallPattern.MatchString(message); level == "info" && !strings.HasPrefix(message, "upstream ") {
		// At this level, nginx logs the errors of the client's own socket, and the end of a session.
		if isSystemCall || action == "" {
			return logins.Harmless, ""
		}
	} else if isSystemCall && (strings.HasSuffix(action, "upstream") || action == "in http auth state") {
		return logins.Unreachable, message + " while " + action
	}

	switch {
	case nginxHarmlessPattern.MatchString(message):
		return logins.Harmless, ""
	case nginxLookupPattern.MatchString(message):
		return logins.UnreachableByProbedPath, message
	}
	return logins.Unexplained, message
}

// The format is "upstream" in nginx.conf.web.template of carbonio-proxy. nginx escapes the quotes in each field.
var requestPattern = lazyregexp.New(`^(\S+?)(?::\d+)? [^"]*"[A-Z]+ (?:https?://[^/ ]*)?(/service/(soap|home|health)\b[^ ?"]*)[^"]*" ` +
	`(\d{3}) \d+ "[^"]*" "([^"]*)"`)

// scriptPattern matches the request for a script without which nobody can log in or read mail.
var scriptPattern = lazyregexp.New(`^(\S+?)(?::\d+)? [^"]*"[A-Z]+ (?:https?://[^/ ]*)?/static/(?:login|iris/carbonio-(?:shell|mails)-ui)/` +
	`[\w./-]+\.js(?:\?[^ "]*)? [^"]*" (\d{3}) \d+ "[^"]*" "([^"]*)"`)

// parseScriptLine returns the request for a script in a line of nginx's access log. A missing file is harmless, because
// an open page asks for the scripts of the release before an upgrade.
func parseScriptLine(text string) logins.Attempt {
	match := scriptPattern.FindStringSubmatch(text)
	if match == nil {
		return logins.Attempt{}
	}

	request := logins.Attempt{Protocol: logins.WebScript, Client: match[1] + " " + match[3], NeedsKnownClient: true}
	switch status, _ := strconv.Atoi(match[2]); {
	case status == http.StatusOK, status == http.StatusNotModified:
		request.Result = logins.Succeeded
	case status == http.StatusForbidden, status >= http.StatusInternalServerError:
		request.Result = logins.Unexplained
		request.Reason = strings.TrimSpace("HTTP " + match[2] + " " + http.StatusText(status))
	}
	return request
}

// parseRequestLine returns the request of a user for a script, or to the mailbox, in a line of nginx's access log.
// Pages load without a mailbox, so their requests show nothing. Of the services below /services/, webmail needs only the
// catalog, which a probe requests.
func parseRequestLine(text string) logins.Attempt {
	if !strings.Contains(text, "/service/") {
		if strings.Contains(text, ".js") {
			return parseScriptLine(text)
		}
		return logins.Attempt{}
	}
	match := requestPattern.FindStringSubmatch(text)
	if match == nil {
		return logins.Attempt{}
	}

	path, servlet, agent := match[2], match[3], match[5]
	status, _ := strconv.Atoi(match[4])
	isBrowser := strings.HasPrefix(agent, "Mozilla/") && !strings.Contains(agent, "compatible;")
	if strings.HasPrefix(agent, webpage.UserAgent) || servlet == "health" && !isBrowser {
		return logins.Attempt{}
	}

	// The log has no account. Behind a proxy, the agent still tells a scanner from the users.
	request := logins.Attempt{Protocol: logins.WebRequest, Client: match[1] + " " + agent, NeedsKnownClient: true}
	switch {
	case servlet == "health":
		request.AnonymousPath = path
		request.Client += path
	case strings.HasSuffix(path, "/AuthRequest"):
		request.AnonymousPath = path
	}

	isLongPoll := strings.HasSuffix(path, "/NoOpRequest") || strings.HasSuffix(path, "WaitSetRequest")
	switch {
	case status/100 == 2:
		request.Result = logins.Succeeded
		return request
	case status < 500, status == http.StatusNotImplemented, status == http.StatusHTTPVersionNotSupported:
		// A SOAP fault, such as an expired session, has the status 422.
		return logins.Attempt{}
	case isLongPoll && status != http.StatusInternalServerError:
		return logins.Attempt{}
	case status == http.StatusBadGateway, status == http.StatusGatewayTimeout:
		request.Result = logins.UnreachableByProbedPath
	case status == http.StatusServiceUnavailable: // The mailbox throttles a client with this status.
		request.Result = logins.Denied
	default:
		request.Result = logins.Unexplained
		request.NeedsKnownClient = !isBrowser || request.AnonymousPath != "" || !strings.HasSuffix(path, "Request")
	}
	request.Reason = strings.TrimSpace("HTTP " + match[4] + " " + http.StatusText(status))
	return request
}

// The sources are authAccount in LdapProvisioning.java, and log4j.properties.production, in carbonio-mailbox.
// The mailbox's own account "zimbra" has no domain.
var auditPattern = lazyregexp.New(`^cmd=(?:SSO)?Auth; account=([^\s;@]+@[^\s;]+); protocol=(\w+);` +
	`(?: error=(?:authentication failed for \[[^\]]*\], )?(.+?);?)?$`)

// parseAuditLine returns the login in a line of the mailbox's audit.log.
func parseAuditLine(text string) logins.Attempt {
	const category = "] security - "
	start := strings.LastIndex(text, category)
	if start < 0 {
		return logins.Attempt{}
	}
	match := auditPattern.FindStringSubmatch(text[start+len(category):])
	if match == nil {
		return logins.Attempt{}
	}

	// The client chooses its agent, and all but the last of the forwarded addresses.
	request := text[:start]
	forwarded := cmp.Or(findContextValue(request, "oip="), findContextValue(request, "ip="))
	client := strings.TrimSpace(forwarded[strings.LastIndex(forwarded, ",")+1:])

	login := logins.Attempt{Account: match[1], Client: client, Result: logins.Succeeded, Reason: match[3]}
	switch {
	case match[2] == "imap":
		login.Protocol = logins.IMAP
	case findContextValue(request, "oproto=") == "smtp":
		login.Protocol = logins.Submission
	case match[2] == "soap":
		login.Protocol = logins.WebLogin
	}
	if login.Reason != "" {
		login.Result = logins.ClassifyVerdict(login.Reason)
	}

	// If nginx or saslauthd has not forwarded the client's address, all clients have theirs, and a guess looks like a user's
	// login. Their own logs have the address.
	peer, _ := netip.ParseAddr(findContextValue(request, "ip="))
	if login.Result == logins.WrongPassword && login.Protocol != logins.WebLogin && client == peer.String() && (peer.IsPrivate() || peer.IsLoopback()) {
		login.Result = logins.Harmless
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
