// Package postfixlog analyzes Postfix's lines in the mail log.
package postfixlog

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// Day covers the time since the last daily run, which starts after a random delay, and the hour before it.
	Day         = 26 * time.Hour
	MaxDayBytes = 64 << 20
)

// A Site holds what the analysis needs to know about the platform. Observations store nothing of it.
type Site struct {
	nodes        []netip.Addr
	testAccounts testaccount.Names
}

// SiteOf returns the site of a run.
func SiteOf(scope checks.Scope) Site {
	return Site{
		nodes:        xslices.Map(scope.Topology.Nodes, func(node platform.Node) netip.Addr { return node.Address }),
		testAccounts: testaccount.Setting.Value(scope).RoundTripNames(),
	}
}

// JournalPath stands for the journal in [Coverage.Path].
const JournalPath = "journal"

// Coverage says which part of the mail log was read. Releases up to 0.4.0 do not set IsCut.
type Coverage struct {
	// Path is a file or JournalPath. It is empty if the log is no evidence.
	Path string `json:"path"`
	logtail.Coverage
}

// A Log is what one pass has taken from the mail log.
type Log struct {
	Coverage   Coverage
	Deliveries Deliveries
	Logins     []*logins.Attempt
	// ClientsErr is set if it is unknown which clients Postfix trusts. Only Deliveries and Logins are reliable then.
	ClientsErr error

	now       time.Time
	relayHost string
	trace     *mailTrace
}

// Read returns the analysis of the log's end.
func Read(ctx context.Context, host checks.Host, site Site) (Log, error) {
	return read(ctx, host, site, streak.Window, maillog.MaxBytes)
}

// ReadDay is like [Read], but reads further back.
func ReadDay(ctx context.Context, host checks.Host, site Site) (Log, error) {
	return read(ctx, host, site, Day, MaxDayBytes)
}

func read(ctx context.Context, host checks.Host, site Site, period time.Duration, maxBytes int64) (Log, error) {
	classifyClient, clientsErr := newClientClassifier(ctx, host, site.nodes)
	log := Log{
		Deliveries: Deliveries{activity: map[string]HopActivity{}, hopByDeferredID: map[string]delivery.Hop{}},
		ClientsErr: clientsErr,
		now:        time.Now(),
		trace:      newMailTrace(classifyClient, site.testAccounts),
	}
	if parameter, value, _ := carbonio.RelayHost(host); parameter == "relayhost" {
		log.relayHost = value
	}

	parser := newSubmissionParser(func(login *logins.Attempt) { log.Logins = append(log.Logins, login) })
	covered, err := maillog.Read(ctx, host, log.now, period, maxBytes, func(logged maillog.Line) {
		parser.parse(logged)
		if logged.IsFromPostfix() {
			line := parsePostfixLine(logged)
			log.trace.add(line)
			log.Deliveries.add(line)
		}
	})
	if err != nil {
		return Log{}, err
	}

	log.Coverage = Coverage{covered.Path, covered.Coverage}
	if covered.IsFromJournal {
		log.Coverage.Path = JournalPath
	}
	return log, nil
}

// CountSendersByDomain counts the senders of the messages that a client in mynetworks has handed in without a login.
func (l Log) CountSendersByDomain(client netip.Addr) map[string]int {
	var senders []string
	for _, attempt := range l.trace.attempts {
		if message := attempt.message; message.isQueued && message.address == client && message.client != loggedInClient {
			senders = append(senders, message.sender)
		}
	}

	counts := map[string]int{}
	for _, sender := range xslices.SortedUnique(senders) {
		if domain := delivery.DomainOf(sender); strings.Contains(sender, "@") && shell.IsPlain(domain) {
			counts[domain]++
		}
	}
	return counts
}
