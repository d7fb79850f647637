package certificate

// This file finds in certbot's logs why it could not renew a certificate.

import (
	"context"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	// certbotLogPath holds the latest run. Each run, even one that only lists the certificates, first renames the older
	// logs to letsencrypt.log.1 and so on. The source of the path is carbonio-paths.patch in carbonio-certbot.
	certbotLogPath = "/var/log/carbonio/letsencrypt/letsencrypt.log"

	maxCertbotLogs = 30
	// maxCertbotLogBytes suffices for the attempts on maxFilesPerDir certificates.
	maxCertbotLogBytes = 4 << 20
)

var (
	certbotRecordPattern  = lazyregexp.New(`^\d{4}-\d\d-\d\d [\d:,]+:([A-Z]+):[\w.]+:(.*)`)
	certbotStartPattern   = lazyregexp.New(`^Notifying user: Processing \S*/renewal/(\S+)\.conf$`)
	certbotSuccessPattern = lazyregexp.New(`/live/(\S+)/fullchain\.pem \(success\)$`)
	longWordPattern       = lazyregexp.New(`[\w+-]{20,}=*`)
)

// A renewalAttempt is the outcome of one run of "certbot renew" for one certificate.
type renewalAttempt struct {
	endedAt time.Time
	// errors is empty after a success.
	errors []string
}

// readLastAttempts returns the latest attempt for each certificate's name. The attempts only explain other
// findings, so a log that cannot be read counts as empty.
func readLastAttempts(ctx context.Context, host checks.Host) map[string]renewalAttempt {
	attempts := map[string]renewalAttempt{}

	for age := range maxCertbotLogs {
		path := certbotLogPath
		if age > 0 {
			path += "." + strconv.Itoa(age)
		}

		tail, err := logtail.Open(ctx, host.Files, path, maxCertbotLogBytes)
		if err != nil {
			continue
		}

		run := newCertbotRun()
		_ = tail.Scan(ctx, run.addLine)
		tail.Close()

		for name, errors := range run.outcomes {
			if _, hasLater := attempts[name]; !hasLater {
				attempts[name] = renewalAttempt{endedAt: tail.Modified, errors: errors}
			}
		}
	}
	return attempts
}

// A certbotRun collects the outcomes from the log of one run. Most of that log is the traffic with the CA and the output of
// hooks, which may hold secrets, so only certbot's own statements of a failure are taken.
type certbotRun struct {
	// outcomes holds the errors for each certificate that was tried.
	outcomes map[string][]string

	// current is the certificate that certbot is working on.
	current string
	// isCAReport is set within the list of the problems that the CA has reported, and caDetail is the first of them.
	isCAReport bool
	caDetail   string
}

func newCertbotRun() *certbotRun { return &certbotRun{outcomes: map[string][]string{}} }

func (r *certbotRun) addLine(line string) {
	level, message := "", line
	if record := certbotRecordPattern.FindStringSubmatch(line); record != nil {
		level, message = record[1], record[2]
		r.isCAReport = false
	}

	if start := certbotStartPattern.FindStringSubmatch(message); start != nil {
		r.current, r.caDetail = start[1], ""
	}
	if success := certbotSuccessPattern.FindStringSubmatch(message); success != nil {
		r.outcomes[success[1]] = nil
	}
	if r.current == "" {
		return
	}

	reason, isFailure := strings.CutPrefix(message, "Failed to renew certificate "+r.current+" with error: ")
	switch {
	case strings.HasSuffix(message, "The Certificate Authority reported these problems:"):
		r.isCAReport = true
	case r.isCAReport && r.caDetail == "" && strings.HasPrefix(message, "  Detail: "):
		r.caDetail = message
	case level == "ERROR" && isFailure:
		// Python's network errors are longer than a line may be, and name their cause last.
		reason = strings.Replace(reason, " (Caused by ", "\n(Caused by ", 1)
		r.outcomes[r.current] = strings.Split(strings.TrimSpace(r.caDetail+"\n"+reason), "\n")
	case level == "ERROR" && strings.Contains(message, "/renewal/"+r.current+".conf"):
		r.outcomes[r.current] = []string{message}
	case len(r.outcomes[r.current]) > 0 && strings.HasPrefix(message, "The error was: "):
		r.outcomes[r.current] = []string{r.outcomes[r.current][0], message}
	}
}

// quote returns the errors as they may be stored.
func (a renewalAttempt) quote(ctx context.Context, host checks.Host) errorlines.Lines {
	lines := errorlines.Last(ctx, host, a.errors)
	for i, line := range lines {
		lines[i] = longWordPattern.ReplaceAllStringFunc(line, hideToken)
	}
	return lines
}

// hideToken returns a long word unchanged, unless it looks like a challenge's token, or like a key that a DNS plugin
// has quoted without naming it. The names of hosts and of Python's exceptions do not have both digits and capitals.
func hideToken(word string) string {
	const minRandomLength = 32

	isHex := strings.Trim(word, "0123456789abcdef-") == ""
	isMixed := strings.ContainsAny(word, "0123456789") && word != strings.ToLower(word)
	if isHex || isMixed || len(word) >= minRandomLength {
		return "…"
	}
	return word
}
