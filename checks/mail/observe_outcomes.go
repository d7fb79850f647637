package mail

// This file completes the failures in the mail log with what it cannot show, such as whether a server has come back.

import (
	"context"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

var mailstoreUnits = []string{programs.Mailbox.Unit, programs.MariaDB.Unit}

// examineStreaks returns the failures of each route with what may explain them, or show their repair.
func examineStreaks(ctx context.Context, host checks.Host, logged []postfixlog.Failures) []failureStreak {
	streaks := make([]failureStreak, len(logged))

	var tests sync.WaitGroup
	for i, failures := range logged {
		streaks[i].Failures = failures
		if failures.Route.IsToOneServer() {
			tests.Go(func() { streaks[i].examineServer(ctx, host) })
			continue
		}
		streaks[i].examineFailedTable(ctx, host)
		streaks[i].examineFailedTransport(ctx, host)
		streaks[i].findFilterRestart(ctx, host)
		streaks[i].examineUnknownMailstore(ctx, host)
	}
	tests.Wait()

	for failures := range xslices.Pointers(streaks) {
		if len(failures.ErrorLines) == 0 && failures.LoggedBefore != "" {
			failures.ErrorLines = errorlines.Last(ctx, host, []string{failures.LoggedBefore})
		}
	}
	return streaks
}

// examineFailedTable records which parameter names the table, and whether the table was built since.
// Postfix needs no reload to use it then.
func (s *failureStreak) examineFailedTable(ctx context.Context, host checks.Host) {
	if s.FailedTable == "" {
		return
	}

	settings, _ := host.Zextras(ctx, carbonio.PostconfPath, "-nx") // The name only improves the fix.
	for line := range strings.Lines(settings) {
		if name, value, _ := strings.Cut(line, " = "); strings.Contains(value, s.FailedTable) && name != "proxy_read_maps" {
			s.TableParameter = name
			break
		}
	}

	if path, isIndexed := indexFileOf(s.FailedTable); isIndexed {
		index, err := fs.Stat(host.Files, strings.TrimPrefix(path, "/"))
		if err == nil && index.ModTime().Sub(s.Last) > time.Second && index.ModTime().After(s.Reloaded) {
			s.Reloaded = index.ModTime().UTC()
		}
	}
}

// transportErrorPattern matches the warnings in which the queue manager names a transport that it cannot use (qmgr_transport.c,
// qmgr_deliver.c).
var transportErrorPattern = lazyregexp.New(`warning: (?:connect to transport |transport \S+ failure)`)

// examineFailedTransport records which transport has failed. The reason for a deferral does not name it.
func (s *failureStreak) examineFailedTransport(ctx context.Context, host checks.Host) {
	if delivery.IsTransportFailure(s.Reason) {
		s.ErrorLines = errorlines.Matching(ctx, host, programs.Postfix.Logs[0], s.First.Add(-time.Minute), transportErrorPattern)
	}
}

// findFilterRestart records when the filter that has stopped the mail, or its virus scanner, was restarted.
func (s *failureStreak) findFilterRestart(ctx context.Context, host checks.Host) {
	if s.isOfStoppedMail() && s.Hop.Address.IsLoopback() && s.Hop.Port != 0 {
		s.Restarted = findLastStart(ctx, host, []string{programs.Amavis.Unit, programs.ClamAV.Unit})
	}
}

func (s failureStreak) isOfStoppedMail() bool {
	return s.Route == postfixlog.RouteStoppedIn || s.Route == postfixlog.RouteStoppedOut
}

// examineServer records when the failed server was restarted, whether it sends a greeting again, when its
// store was changed, and what it has logged.
func (s *failureStreak) examineServer(ctx context.Context, host checks.Host) {
	s.retest(ctx, host)

	ownAddresses, _ := mynetworks.ListOwnAddresses(host) // The probe has listed them before.
	if s.Hop.Address.IsLoopback() || slices.Contains(ownAddresses, s.Hop.Address) {
		s.Restarted = findLastStart(ctx, host, s.units())
		s.ErrorLines = s.readOwnErrors(ctx, host)
		if s.Route == postfixlog.RouteMailstore && s.Step == delivery.StepMessage && s.Reply.Code != 0 {
			s.Store = findStoreChange(host)
		}
	}
}

var (
	openDKIMErrorPattern = lazyregexp.New(`(?i)error|can't|unable|denied`)
	// amavisErrorPattern matches the lines that amavis marks as most severe.
	amavisErrorPattern  = lazyregexp.New(`^\([\d-]+\) \(!!\)`)
	mailboxErrorPattern = lazyregexp.New(`^\S+ \S+ (?:ERROR|FATAL) +\[Lmtp|^(?:Caused by: )?java\.(?:io|nio|sql)\.\S+Exception`)
)

// readOwnErrors returns the errors of the program behind a local hop. Its reply to Postfix rarely has the reason.
func (s failureStreak) readOwnErrors(ctx context.Context, host checks.Host) errorlines.Lines {
	// Postfix logs a failure when the attempt has ended.
	since := s.First.Add(-time.Minute)

	switch {
	case s.Reply.Code == 0:
	case s.Route == postfixlog.RouteMailstore:
		return errorlines.Matching(ctx, host, programs.Log{Path: programs.MailboxLog}, since, mailboxErrorPattern)
	case s.failingHop().isOpenDKIM():
		return errorlines.Matching(ctx, host, programs.OpenDKIM.Logs[0], since, openDKIMErrorPattern)
	case s.Route == postfixlog.RouteFilter:
		return errorlines.Matching(ctx, host, programs.Amavis.Logs[0], since, amavisErrorPattern)
	}
	return nil
}

// units returns the systemd units that the route's server needs. One that replies with an error may lack another service.
func (s failureStreak) units() []string {
	var own, needed []string
	switch {
	case s.Route == postfixlog.RouteMailstore:
		own, needed = mailstoreUnits, []string{programs.LDAP.Unit}
	case s.Route != postfixlog.RouteFilter:
	case s.Hop.Port == delivery.SigningPort:
		needed = []string{programs.OpenDKIM.Unit, programs.LDAP.Unit}
	case filterOnPort(s.Hop.Port) == programs.Amavis:
		own, needed = []string{programs.Amavis.Unit}, []string{programs.ClamAV.Unit, programs.OpenDKIM.Unit, programs.LDAP.Unit}
	}

	if s.Reply.Code == 0 {
		return own
	}
	return slices.Concat(own, needed)
}

// findLastStart returns when the last of the units was started, or zero if systemd does not know.
func findLastStart(ctx context.Context, host checks.Host, names []string) time.Time {
	if len(names) == 0 {
		return time.Time{}
	}
	units, _ := systemd.ShowDetails(ctx, host, xslices.Map(names, func(name string) string { return name + ".service" })...)

	var last time.Time
	for _, unit := range units {
		isRestarting := runstate.OfUnit(unit) == runstate.Starting
		if started := time.Now().Add(-unit.For).UTC(); (unit.For > 0 || isRestarting) && started.After(last) {
			last = started
		}
	}
	return last
}
