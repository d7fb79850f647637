package access

// This file finds the addresses that the mailbox turns away after wrong passwords, although users work there.
// The source is ZimbraInvalidLoginFilter.java in carbonio-mailbox.

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	// suspensionTime is the default of zimbraInvalidLoginFilterDelayInMinBetwnReqBeforeReinstating, plus the five minutes
	// between two runs of the task that ends suspensions.
	suspensionTime = 20 * time.Minute
	maxSuspensions = 10
	// suspensionsKey names them in [mark.Attempts].
	suspensionsKey = "suspensions"
)

var suspensionPattern = lazyregexp.New(`\] misc - Access from IP (\S+) suspended, for repeated failed login\.$`)

type suspension struct {
	Address netip.Addr
	// Accounts is the number of accounts that have logged in from the address.
	Accounts int
	// Last is when a request was last turned away.
	Last time.Time
}

func (s suspension) address() string { return s.Address.String() }

// findSuspensions returns the offices that the local mailbox has just turned away, with the largest first.
func findSuspensions(ctx context.Context, host checks.Host, offices map[string]logins.Office) []suspension {
	if len(offices) == 0 {
		return nil
	}

	byAddress := map[netip.Addr]suspension{}
	query := logtail.Query{Path: programs.MailboxLog, Now: time.Now(), Period: suspensionTime, MaxBytes: maxLoginLogBytes, CutStamp: cutMailboxStamp}
	_, _ = logtail.Read(ctx, host.Files, query, func(line logtail.Line) { // Only a mailstore has this log.
		match := suspensionPattern.FindStringSubmatch(line.Rest)
		if match == nil || line.IsContinuation {
			return
		}

		office, isOffice := offices[match[1]]
		if address, err := netip.ParseAddr(match[1]); err == nil && isOffice && !office.LastWebLogin.After(line.At) {
			byAddress[address] = suspension{address, office.Accounts, line.At.UTC()}
		}
	})

	found := slices.SortedFunc(maps.Values(byAddress), func(a, b suspension) int {
		return cmp.Or(b.Accounts-a.Accounts, a.Address.Compare(b.Address))
	})
	return found[:min(len(found), maxSuspensions)]
}

// listSuspensions returns those that no restart of the mailbox has ended.
func (d loginsData) listSuspensions() []suspension {
	return xslices.Filter(d.Suspensions, func(s suspension) bool {
		return s.Last.After(d.Started[programs.Mailbox.Unit]) && s.Last.After(d.Started[runstate.InitScript.Unit])
	})
}

func suspensionsTarget(node string) string { return checks.ServiceTarget("suspended addresses", node) }

// judgeSuspensions returns a failure if the node's mailbox has suspended the address of several users.
func judgeSuspensions(result loginsResult) []checks.Finding {
	data, _ := result.Data()
	suspensions := data.listSuspensions()
	if len(suspensions) == 0 {
		return nil
	}

	const evidence = "the mailbox has suspended their address"
	largest := suspensions[0]
	finding := webmailCheck.Fail(result, suspensionsTarget(result.Vantage),
		"the mailbox has suspended %s after wrong passwords, and %s use that address", largest.Address, checks.CountOf(largest.Accounts, "account")).
		WithEvidence("last refusal", "%s ago", amount.Age(max(result.At.Sub(largest.Last), 0))).
		WithRemedy(checks.Fixf("Correct the password on the device that sends a wrong one; the suspension then ends within %s. "+
			"If the address is a load balancer or a reverse proxy, add it to zimbraMailTrustedIP and restart the mailbox.", amount.Period(suspensionTime)).
			InspectHere("grep -wF %s %s | grep error= | tail -n 10", largest.address(), auditLogPath)).
		Shows(userservice.Webmail.Degraded(evidence), userservice.MailClients.Degraded(evidence))

	if others := xslices.Map(suspensions[1:], suspension.address); len(others) > 0 {
		finding = finding.WithEvidence("also", "%s", english.List(others))
	}
	finding.Marks.AddFailures(mark.Attempts{suspensionsKey: largest.Last})
	return []checks.Finding{headline.Mark(finding, "the address of several users is suspended", "the users' address is no longer suspended")}
}
