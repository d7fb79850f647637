package accountsetup

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// An account is the test account of a mailstore. It may exist already.
type account struct {
	Address, Mailstore, PasswordFile string
}

var safeNamePattern = lazyregexp.New(`^[a-zA-Z0-9][\w.-]*$`)

// isSafeName reports whether a name from LDAP is one plain word to bash, to prov and to YAML, and names no directory.
func isSafeName(name string) bool { return safeNamePattern.MatchString(name) }

func isMailstore(server provisioning.Entry) bool {
	return server.Has(provisioning.ServiceEnabled, "mailbox")
}

// chooseDomain returns the domain for the accounts, with what the administrator should know about it. That is the default
// domain, unless an account in it could not log in or receive mail.
func chooseDomain(snapshot *provisioning.Snapshot) (domain provisioning.Domain, notes []string, err error) {
	obstacle := "is not set or does not exist"
	if preferred, exists := snapshot.Domain(snapshot.Global.Value(provisioning.DefaultDomainName)); exists {
		// These statuses pass, and must not lead to a second set of accounts elsewhere.
		if status := preferred.Status(); status == provisioning.Maintenance || status == provisioning.Shutdown {
			return domain, nil, fmt.Errorf("the default domain %s has the status %s; run this command when it is active",
				preferred.Name, status)
		}
		obstacle = findObstacle(preferred)
	}

	usable := xslices.Filter(snapshot.Domains, func(domain provisioning.Domain) bool { return findObstacle(domain) == "" })
	if len(usable) == 0 {
		return domain, nil, errors.New("no domain can hold a test account; the default domain " + obstacle +
			`; create a domain for it with "carbonio prov cd NAME" as zextras`)
	}

	domain = usable[0]
	if obstacle != "" {
		// Keep the choice of an earlier run, even if a domain has been added since.
		hasAccount := func(domain provisioning.Domain) bool {
			return slices.ContainsFunc(snapshot.SystemAccounts, func(system provisioning.Account) bool {
				return strings.HasPrefix(system.Address, testaccount.NamePrefix) && strings.HasSuffix(system.Address, "@"+domain.Name)
			})
		}
		domain = usable[max(0, slices.IndexFunc(usable, hasAccount))]
		notes = append(notes, fmt.Sprintf("The domain %s is used, because the default domain %s.", domain.Name, obstacle))
	}
	if usesOutsideLogin(domain) {
		notes = append(notes, fmt.Sprintf("%s verifies passwords elsewhere, so the test account relies on %s.",
			domain.Name, provisioning.AuthFallbackToLocal))
	}
	return domain, notes, nil
}

// findObstacle returns why a test account would not work in the domain, or "" if it would.
func findObstacle(domain provisioning.Domain) string {
	switch {
	case !isSafeName(domain.Name):
		return "has an invalid name"
	case domain.IsAlias():
		return "is an alias"
	case domain.Status() != provisioning.Active:
		return "is not active"
	case domain.Has(provisioning.MailStatus, "disabled"):
		return "receives no mail"
	case usesOutsideLogin(domain) && domain.Has(provisioning.AuthFallbackToLocal, "FALSE"):
		// Without the attribute, the mailbox falls back (verifyPasswordInternal in LdapProvisioning.java).
		return "accepts no local passwords (" + string(provisioning.AuthFallbackToLocal) + " is FALSE)"
	}
	return ""
}

// usesOutsideLogin reports whether the mailbox has another program verify the domain's passwords (AuthMechanism.java).
func usesOutsideLogin(domain provisioning.Domain) bool {
	mechanism := domain.Value(provisioning.AuthMech)
	return slices.Contains([]string{"ldap", "ad", "kerberos5"}, mechanism) ||
		strings.HasPrefix(mechanism, "custom:") && mechanism != "custom:carbonioAdvanced"
}

// listAccounts returns one account for each mailstore, in the order of the mailstores' names.
func listAccounts(snapshot *provisioning.Snapshot, domain, passwordDir string) ([]account, error) {
	servers := xslices.Filter(append([]provisioning.Entry{snapshot.Server}, snapshot.Peers...), isMailstore)
	mailstores := xslices.SortedUnique(xslices.Map(servers, func(server provisioning.Entry) string { return strings.ToLower(server.Name) }))

	var accounts []account
	for _, mailstore := range mailstores {
		if !isSafeName(mailstore) {
			return nil, fmt.Errorf("the mailstore %q in LDAP has an invalid name", mailstore)
		}

		address := chooseAddress(snapshot.SystemAccounts, mailstore, domain, len(mailstores) == 1)
		accounts = append(accounts, account{address, mailstore, filepath.Join(passwordDir, address+".password")})
	}
	return accounts, nil
}

// chooseAddress returns the address of a mailstore's account. A mailstore keeps the one that it has when others come or go.
func chooseAddress(existing []provisioning.Account, mailstore, domain string, isOnlyMailstore bool) string {
	plain := testaccount.NamePrefix + "@" + domain
	specific := testaccount.NamePrefix + "-" + strings.TrimSuffix(mailstore, "."+domain) + "@" + domain

	switch {
	case slices.Contains(existing, provisioning.Account{Address: plain, MailHost: mailstore}):
		return plain
	case slices.ContainsFunc(existing, func(system provisioning.Account) bool { return system.Address == specific }):
		return specific
	case isOnlyMailstore:
		return plain
	}
	return specific
}
