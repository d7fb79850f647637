package mail

// This file tries a hop again at which the mail log shows failures. That can confirm the fault, or show its repair.

import (
	"context"
	"errors"
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
)

// retest repeats the step at which Postfix has failed, if that was the lookup, the connection or the greeting.
func (s *failureStreak) retest(ctx context.Context, host checks.Host) {
	var err error
	switch {
	case s.Hop.Address.IsValid() && s.Hop.Port != 0 && s.LacksGreeting(s.Reason):
		confine.Admit(host, s.Hop.Name, s.Hop.Address)
		address := netip.AddrPortFrom(s.Hop.Address, uint16(s.Hop.Port))
		s.Retest, err = dialAndHandshake(ctx, host.Network.Dial, "tcp", address.String(), smtpHandshake)

	case s.Route == postfixlog.RouteRelay && s.isOfUnknownName():
		ctx, cancel := context.WithTimeout(ctx, mailProviderLookupTimeout)
		defer cancel()
		_, err = host.Network.Lookup(ctx, s.Hop.Name+".")
		s.IsNameUnknown = isNameNotFound(err)
	}

	// After any other error, the test has no result, which shows neither.
	s.IsRetestLeftOut = errors.Is(err, confine.ErrLeftOut)
}

// examineUnknownMailstore records whether a mailstore that DNS does not know is that of more than single users.
func (s *failureStreak) examineUnknownMailstore(ctx context.Context, host checks.Host) {
	if s.Route == postfixlog.RouteHosted && s.isOfUnknownName() {
		s.IsOfSystemAccount = strings.EqualFold(findMailstoreOfSystemAccount(ctx, host), s.Hop.Name)
	}
}

// isOfUnknownName reports whether DNS has denied the hop's name. Postfix adds "try again" if it got no answer.
func (s failureStreak) isOfUnknownName() bool {
	return s.Step == delivery.StepLookup && isPlainKey(s.Hop.Name) && !strings.Contains(s.Reason, "try again")
}

// findMailstoreOfSystemAccount returns the host in the transport, "lmtp:HOST:PORT", of an account that the installer has
// created, or "". It ignores errors, which mail.lookups reports.
func findMailstoreOfSystemAccount(ctx context.Context, host checks.Host) string {
	account := findKnownAccount(ctx, host)
	if account == "" {
		return ""
	}

	parameters, _ := carbonio.PostfixParameters(ctx, host, transportParameter)
	for _, table := range splitPostfixList(parameters[transportParameter]) {
		if transport, found, _ := lookUpInTable(ctx, host.Zextras, account, table); found {
			name, _, _ := strings.Cut(strings.TrimPrefix(transport, "lmtp:"), ":")
			return name
		}
	}
	return ""
}
