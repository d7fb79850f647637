// Package postfixlog analyzes Postfix's lines in the mail log. docs/dev/logs.md explains line, message, route and grade.
//
// [Read] makes one pass. A mailTrace turns the lines into attempts, and a ledger keeps the successes and the newest failures.
// [Log.Traffic] then sorts those failures by route, leaves out the harmless ones, and counts the rest.
package postfixlog

import (
	"context"
	"net/netip"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/shared"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// Day covers the time since the last daily run, which starts after a random delay, and the hour before it.
	Day = 26 * time.Hour
	// MaxDayBytes holds that period of a server with 2,000 users.
	MaxDayBytes = 384 << 20
)

// A Site holds what the analysis needs to know about the platform and the run. Observations store nothing of it.
type Site struct {
	nodes        []netip.Addr
	testAccounts testaccount.Names
	logins       logins.Options
	keptFailures int
	// needsDay is set if a check of the run calls [ReadDay] in any case.
	needsDay bool
}

// SiteOf returns the site of a run.
func SiteOf(scope checks.Scope) Site {
	return Site{
		nodes:        xslices.Map(scope.Topology.Nodes, func(node platform.Node) netip.Addr { return node.Address }),
		testAccounts: testaccount.Setting.Value(scope).Names(),
		logins:       logins.OptionsOf(scope),
		keptFailures: streak.HighestThreshold(scope),
		needsDay:     scope.IsSelected(checkid.MailSenders),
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

// A Log is what one pass has taken from the mail log. Several probes may use it at once.
type Log struct {
	Coverage   Coverage
	Deliveries Deliveries
	// Logins holds those for submission.
	Logins *logins.Tally
	// ClientsErr is set if it is unknown which clients Postfix trusts. Only Deliveries and Logins are reliable then.
	ClientsErr error

	lastLine       time.Time
	trace          *mailTrace
	ledger         *ledger
	addressees     addresseeList
	trustedSenders trustedSenders
}

// A depth says how far back the log is read.
type depth struct {
	period   time.Duration
	maxBytes int64
}

var (
	lastLines = depth{streak.Window, maillog.MaxBytes}
	wholeDay  = depth{Day, MaxDayBytes}
)

// Read returns the analysis of the log's last [maillog.MaxBytes], or of the whole day if the run needs that anyway.
func Read(ctx context.Context, host checks.Host, site Site) (Log, error) {
	if !site.needsDay {
		return readOnce(ctx, host, site, lastLines)
	}

	log, err := ReadDay(ctx, host, site)
	if time.Since(log.lastLine) > lastLines.period {
		log.Coverage.Path = ""
	}
	return log, err
}

// ReadDay returns the analysis of the last [Day].
func ReadDay(ctx context.Context, host checks.Host, site Site) (Log, error) {
	return readOnce(ctx, host, site, wholeDay)
}

// readOnce returns the one pass of that depth which all probes of a run share.
func readOnce(ctx context.Context, host checks.Host, site Site, reach depth) (Log, error) {
	return shared.Read(ctx, reach, func(ctx context.Context) (Log, error) { return read(ctx, host, site, reach) })
}

func read(ctx context.Context, host checks.Host, site Site, reach depth) (Log, error) {
	classifyClient, clientsErr := newClientClassifier(ctx, host, site.nodes)
	parameter, relayHost, _ := carbonio.RelayHost(host) // If main.cf cannot be read, clientsErr says so.
	if parameter != "relayhost" {
		relayHost = ""
	}

	now := time.Now()
	log := Log{
		Deliveries:     newDeliveries(),
		Logins:         logins.NewTally(site.logins, now),
		ClientsErr:     clientsErr,
		ledger:         newLedger(site, now, relayHost, classifyClient),
		addressees:     newAddresseeList(),
		trustedSenders: trustedSenders{},
	}
	log.trace = newMailTrace(classifyClient, func(attempt *tracedAttempt) {
		log.ledger.add(attempt)
		log.Deliveries.add(attempt)
		log.addressees.add(attempt)
		log.trustedSenders.add(attempt)
	})
	submissions := newSubmissionParser(func(login logins.Attempt) { log.Logins.Add(platform.ComponentMTA, login) })

	covered, err := maillog.Read(ctx, host, now, reach.period, reach.maxBytes, func(line maillog.Line) {
		submissions.parse(line)
		if line.IsFromPostfix() {
			log.lastLine = line.At
			log.trace.add(parsePostfixLine(line))
		}
	})
	if err != nil {
		return Log{}, err
	}
	submissions.release(0)
	log.trace.release(0)

	log.Deliveries.LastRelease = log.trace.lastRelease.UTC()
	log.Coverage = Coverage{covered.Path, covered.Coverage}
	if covered.IsFromJournal {
		log.Coverage.Path = JournalPath
	}
	return log, nil
}
