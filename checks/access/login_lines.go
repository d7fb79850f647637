package access

// This file turns the lines of three logs into attempts. It lists what is harmless, and any other failure counts.
//
// Strangers choose account names, paths and headers, so each field is read where the program itself writes it. Most lines are
// successes, and those are cut apart by hand, because patterns took several seconds for the logs of a large server.

import (
	"cmp"
	"fmt"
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
	nginxActionPattern  = lazyregexp.New(` while ([\w -]+)$`)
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

	// An example is ` [info] 7#7: *59 MESSAGE, client: 192.0.2.7:3426, server: 0.0.0.0:993, login: "ann", upstream: …`.
	start, session, _ := strings.Cut(text, ", client: ")
	level, start, _ := strings.Cut(strings.TrimPrefix(start, " ["), "] ")
	process, start, _ := strings.Cut(start, " ")
	connection, message, _ := strings.Cut(start, " ")

	client, session, _ := strings.Cut(session, ", server: ")
	server, session, _ := strings.Cut(session, `, login: "`)
	account, upstream, isQuoted := strings.Cut(session, `"`)
	client = strings.TrimSuffix(client, " using starttls")

	endsRight := isQuoted && (upstream == "" || strings.HasPrefix(upstream, ", upstream: ") && !strings.Contains(upstream, `"`))
	if !endsRight || !strings.HasPrefix(connection, "*") || strings.Contains(client+server, " ") || !logins.IsAccountName(account) {
		return logins.Attempt{}
	}

	login := logins.Attempt{Protocol: logins.IMAP, Connection: process + connection, Client: trimPort(client), Account: account}
	if strings.HasSuffix(server, ":110") || strings.HasSuffix(server, ":995") {
		login.Protocol = ""
	}
	login.Result, login.Reason = classifyNginxMessage(level, message)
	return login
}

// trimPort returns an address without the port, which Carbonio's nginx appends without brackets.
func trimPort(address string) string {
	if host, hasPort := strings.CutSuffix(strings.TrimRight(address, "0123456789"), ":"); hasPort {
		return host
	}
	return address
}

func classifyNginxMessage(level, message string) (_ logins.Result, reason string) {
	var action string
	if match := nginxActionPattern.FindStringSubmatch(message); match != nil {
		message, action = strings.TrimSuffix(message, match[0]), match[1]
	}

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

// A loggedRequest is a line of nginx's access log.
type loggedRequest struct {
	address, path, agent string
	status               int
}

// splitRequestLine parses the format "upstream" in nginx.conf.web.template of carbonio-proxy. nginx escapes the quotes in each field.
func splitRequestLine(text string) loggedRequest {
	// They are `ADDRESS - - [TIME] `, `METHOD URL VERSION`, ` STATUS SIZE `, `REFERRER`, ` `, `AGENT` and the rest.
	const fieldCount = 7
	fields := strings.SplitN(text, `"`, fieldCount)
	if len(fields) < fieldCount {
		return loggedRequest{}
	}

	_, url, _ := strings.Cut(fields[1], " ")
	url, _, _ = strings.Cut(url, " ")
	url, _, _ = strings.Cut(url, "?")
	_, path, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(url, "https://"), "http://"), "/")

	address, _, _ := strings.Cut(fields[0], " ")
	number, _, _ := strings.Cut(strings.TrimSpace(fields[2]), " ")
	status, _ := strconv.Atoi(number) // The status 0 is neither a success nor a failure.
	return loggedRequest{address: trimPort(address), path: "/" + path, agent: fields[5], status: status}
}

// client returns who has sent the request. The log has no account. Behind a proxy, the agent still tells a scanner from the users.
func (r loggedRequest) client() string { return r.address + " " + r.agent }

func (r loggedRequest) describeStatus() string {
	return strings.TrimSpace(fmt.Sprintf("HTTP %d %s", r.status, http.StatusText(r.status)))
}

// scriptPattern matches the path of a script without which nobody can log in or read mail.
var scriptPattern = lazyregexp.New(`^/static/(?:login|iris/carbonio-(?:shell|mails)-ui)/[\w./-]+\.js$`)

// classifyScript returns the attempt to load a script. A missing file is harmless, because
// an open page asks for the scripts of the release before an upgrade.
func classifyScript(logged loggedRequest) logins.Attempt {
	request := logins.Attempt{Protocol: logins.WebScript, Client: logged.client(), NeedsKnownClient: true}
	switch status := logged.status; {
	case status == http.StatusOK, status == http.StatusNotModified:
		request.Result = logins.Succeeded
	case status == http.StatusForbidden, status >= http.StatusInternalServerError:
		request.Result = logins.Unexplained
		request.Reason = logged.describeStatus()
	}
	return request
}

// classifyPage returns the attempt to reach the login page. nginx returns the status 400 for a name that it does not serve.
// A page that loads shows nothing about its scripts.
func classifyPage(logged loggedRequest) logins.Attempt {
	request := logins.Attempt{Protocol: logins.WebScript, Client: logged.client(), AnonymousPath: webpage.Login, NeedsKnownClient: true}
	switch status := logged.status; {
	case logged.path != webpage.Start && (status == http.StatusOK || status == http.StatusNotModified):
		request.Result = logins.Succeeded
	case status == http.StatusBadRequest:
		request.Result = logins.Denied
		request.Reason = logged.describeStatus()
	case status >= http.StatusInternalServerError:
		request.Result = logins.Unexplained
		request.Reason = logged.describeStatus()
	}
	return request
}

// parseRequestLine returns the request of a user for a page or a script, or to the mailbox, in a line of nginx's access log.
// Of the services below /services/, webmail needs only the catalog, which a probe requests.
func parseRequestLine(text string) logins.Attempt {
	logged := splitRequestLine(text)
	path, status, agent := logged.path, logged.status, logged.agent
	switch {
	case strings.HasPrefix(agent, webpage.UserAgent):
		return logins.Attempt{}
	case scriptPattern.MatchString(path):
		return classifyScript(logged)
	case path == webpage.Start, path == webpage.Login, path == webpage.Client:
		return classifyPage(logged)
	}

	servlet, _, _ := strings.Cut(strings.TrimPrefix(path, "/service/"), "/")
	if servlet != "soap" && servlet != "home" && servlet != "upload" && servlet != "health" {
		return logins.Attempt{}
	}

	isBrowser := strings.HasPrefix(agent, "Mozilla/") && !strings.Contains(agent, "compatible;")
	if servlet == "health" && !isBrowser {
		return logins.Attempt{}
	}

	request := logins.Attempt{Protocol: logins.WebRequest, Client: logged.client()}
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
	}
	request.NeedsKnownClient = !isBrowser || request.AnonymousPath != "" || !strings.HasSuffix(path, "Request")
	request.Reason = logged.describeStatus()
	return request
}

// The sources are authAccount in LdapProvisioning.java, and log4j.properties.production, in carbonio-mailbox.
var auditErrorPattern = lazyregexp.New(`^ error=(?:authentication failed for \[[^\]]*\], )?(.+?);?$`)

// parseAuditLine returns the login in a line of the mailbox's audit.log.
func parseAuditLine(text string) logins.Attempt {
	const category = "] security - "
	request, entry, found := strings.CutLast(text, category)
	if !found {
		return logins.Attempt{}
	}

	// An example is "cmd=Auth; account=ann@example.com; protocol=imap;". The mailbox's own account "zimbra" has no domain.
	command, rest, _ := strings.Cut(entry, "; account=")
	account, rest, _ := strings.Cut(rest, "; protocol=")
	protocol, rest, isComplete := strings.Cut(rest, ";")
	failure := auditErrorPattern.FindStringSubmatch(rest)

	isLogin := (command == "cmd=Auth" || command == "cmd=SSOAuth") && isComplete && (rest == "" || failure != nil)
	if !isLogin || !strings.Contains(account, "@") || strings.ContainsAny(account, " \t;") {
		return logins.Attempt{}
	}

	// The client chooses its agent, and all but the last of the forwarded addresses.
	forwarded := cmp.Or(findContextValue(request, "oip="), findContextValue(request, "ip="))
	client := strings.TrimSpace(forwarded[strings.LastIndex(forwarded, ",")+1:])

	login := logins.Attempt{Account: account, Client: client, Result: logins.Succeeded}
	switch {
	case protocol == "imap":
		login.Protocol = logins.IMAP
	case findContextValue(request, "oproto=") == "smtp":
		login.Protocol = logins.Submission
	case protocol == "soap":
		login.Protocol = logins.WebLogin
	}
	if failure != nil {
		login.Reason = failure[1]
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
