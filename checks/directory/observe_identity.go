package directory

// This file reads the evidence that tells two directories apart, and shows which of them is in use.

import (
	"cmp"
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/xslices"
)

// An accountCount counts a server's accounts, up to ldapclient.DefaultMaxResults. It holds nothing about any account.
type accountCount struct {
	// All includes the accounts that Carbonio's installer creates, and Users does not.
	All   int `json:"all"`
	Users int `json:"users"`
	// IsCut is set if the server has more accounts than were read.
	IsCut bool `json:"is_cut,omitempty"`
}

// topDN returns the DN of an entry that every copy of the directory has.
func (s *serverState) topDN() string { return cmp.Or(s.Suffix, "cn=zimbra") }

// readDirectoryID returns the entryUUID of topDN, or "" if it cannot be read. The installer creates that entry once,
// and replication, exports and imports all keep its entryUUID.
func readDirectoryID(s *ldapclient.Session, topDN string) string {
	entries, _ := s.Read(ldapclient.EntryAt(topDN, "entryUUID"))
	if len(entries) == 0 {
		return ""
	}

	uuid, ok := parseEntryUUID(entries[0])
	if !ok {
		return ""
	}
	return uuid.String()
}

// countAccountsUnlessOneDirectory counts the accounts on each server, unless all are known to hold the same directory.
func (p *sessionPool) countAccountsUnlessOneDirectory(ctx context.Context) {
	ids := xslices.Map(p.Members, (*serverState).directoryID)
	if len(slices.Compact(ids)) < 2 {
		return
	}

	countCtx, cancel := checks.WithTimeFraction(ctx, 0.3)
	defer cancel()
	forEachConcurrently(p.Members, func(_ int, server *serverState) {
		if server.directoryID() == "" || server.User == "" || server.Suffix != "" {
			return
		}
		defer recoverIntoProbeError(&server.LDAP.ProbeError)

		server.session.UseDeadlineOf(countCtx)
		server.Accounts = countAccounts(server.session)
		server.session.UseDeadlineOf(ctx)
	})
}

// countAccounts returns nil if the search fails.
//
// The installer's accounts are not excluded by the filter. If the server's schema lacked one of the attributes, such a
// filter would match nothing, and a directory that is in use would look unused.
func countAccounts(s *ldapclient.Session) *accountCount {
	accounts, err := s.Search(ldapclient.Subtree("", "(objectClass=zimbraAccount)",
		"uid", "zimbraIsAdminAccount", "zimbraIsSystemAccount", "zimbraIsSystemResource"))
	isCut := ldapclient.IsCut(err)
	if err != nil && !isCut {
		return nil
	}

	all := len(accounts)
	return &accountCount{All: all, Users: all - len(xslices.Filter(accounts, isInstallerAccount)), IsCut: isCut}
}

// isInstallerAccount reports whether a new installation has such an account: the administrator, or a system account for
// spam, ham, the virus quarantine or the address list. Sources: setup.pl in carbonio-core-utils, and
// CreateGalSyncAccount.java in carbonio-mailbox.
func isInstallerAccount(entry *ldapclient.Entry) bool {
	hasFlag := func(name string) bool { return entry.GetAttributeValue(name) == "TRUE" }
	hasAdminName := slices.Contains([]string{"zextras", "admin"}, entry.GetAttributeValue("uid"))

	return hasFlag("zimbraIsSystemAccount") || hasFlag("zimbraIsSystemResource") ||
		hasAdminName && hasFlag("zimbraIsAdminAccount")
}
