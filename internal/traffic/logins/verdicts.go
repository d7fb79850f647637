package logins

import (
	"strings"
	"sync"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/recent"
)

// verdicts classifies the reasons of the mailbox, which nginx and saslauthd repeat. The first match counts. The sources
// are LdapProvisioning.java, ImapHandler.java and NginxLookupExtension.java in carbonio-mailbox.
var verdicts = []struct {
	pattern *lazyregexp.Regexp
	result  Result
}{
	{lazyregexp.New(`^LDAP error: .*(attempting to connect|connect error)|unable to search LDAP`), UnreachableByProbedPath},
	{lazyregexp.New(`attempting to connect|^curl_easy_perform`), Unreachable},
	{lazyregexp.New(`unable to get connection|^no authtoken and no soap fault`), ServerError},
	{lazyregexp.New(`status is lockout$|account lockout|two-factor`), Excused},
	{lazyregexp.New(`status is \w+$|must (change password|be changed)`), Closed},
	{lazyregexp.New(`empty password|recovery code|alias login|^"?BAD |^(invalid request|parse error)`), Harmless},
	{lazyregexp.New(`(in|undergoing) maintenance`), InMaintenance},
	{lazyregexp.New(`(?i)^(authentication failed( for \[[^\]]*\])?|N/A)$|(invalid|wrong|incorrect|bad) (password|credentials)|` +
		`(LOGIN|AUTHENTICATE) failed|(user|account) not found|domain not found for user|missing userPassword|empty search|` +
		`AcceptSecurityContext`), WrongPassword},
	{lazyregexp.New(`LDAP error|external LDAP|^system failure`), ServerError},
}

// recentVerdicts holds the results of the latest reasons. A failing directory repeats one reason for every login, and the
// patterns would then take most of a run's time.
var (
	recentVerdicts   = recent.Map[string, Result]{Limit: 100}
	recentVerdictsMu sync.Mutex
)

// ClassifyVerdict returns what the reason for a failed login means.
func ClassifyVerdict(reason string) Result {
	// In a flood of guesses, these reasons differ for each account, so remembering them would not help.
	isOfSaslauthd := strings.HasPrefix(reason, "authentication failed for [") && strings.Index(reason, "]") == len(reason)-1
	if isOfSaslauthd || strings.HasSuffix(reason, "authenticate: invalid credentials") {
		return WrongPassword
	}

	recentVerdictsMu.Lock()
	defer recentVerdictsMu.Unlock()

	result, isKnown := recentVerdicts.Get(reason)
	if !isKnown {
		result = matchVerdict(reason)
		recentVerdicts.Put(strings.Clone(reason), result) // The reason may be a part of a large buffer.
	}
	return result
}

func matchVerdict(reason string) Result {
	for _, verdict := range verdicts {
		if verdict.pattern.MatchString(reason) {
			return verdict.result
		}
	}
	return Unexplained
}
