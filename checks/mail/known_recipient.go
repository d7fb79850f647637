package mail

// This file finds a domain and an account that Postfix and the mailstores must know. They are read with the login of
// LDAP's administrator, so the answer does not depend on Postfix's own LDAP account or tables.

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/traffic/delivery"
)

// knownRecipient is a local domain that receives mail according to LDAP, and an enabled system account in it.
// The account, or both, are empty if the platform has none.
type knownRecipient struct {
	domain string
	// account must not be stored or shown. Whoever knows the address of a spam training account can mistrain the filter.
	account string
}

// findKnownRecipient returns a system account with its domain. Without such an account, it returns only a domain.
func findKnownRecipient(ctx context.Context, host checks.Host) (knownRecipient, error) {
	settings, err := provisioning.Read(ctx, host)
	if errors.Is(err, fs.ErrNotExist) {
		return knownRecipient{}, nil
	}
	if err != nil {
		return knownRecipient{}, err
	}

	if accounts := listSystemAccounts(settings, isLocalMailDomain); len(accounts) > 0 {
		return knownRecipient{domain: delivery.DomainOf(accounts[0].Address), account: accounts[0].Address}, nil
	}
	if i := slices.IndexFunc(settings.Domains, isLocalMailDomain); i >= 0 {
		return knownRecipient{domain: settings.Domains[i].Name}, nil
	}
	return knownRecipient{}, nil
}

// listSystemAccounts returns the enabled system accounts whose domain is suitable, starting with the virus quarantine.
func listSystemAccounts(settings *provisioning.Snapshot, isSuitable func(provisioning.Domain) bool) []provisioning.Account {
	return slices.DeleteFunc(slices.Clone(settings.SystemAccounts), func(account provisioning.Account) bool {
		domain, exists := settings.Domain(delivery.DomainOf(account.Address))
		return !exists || !isSuitable(domain) || !isPlainKey(account.Address)
	})
}

// isLocalMailDomain reports whether the domain has its own mailboxes, and has mail enabled.
func isLocalMailDomain(domain provisioning.Domain) bool {
	return domain.Has(provisioning.DomainType, "local") && domain.Has(provisioning.MailStatus, "enabled") &&
		domain.Status() != provisioning.Closed && domain.Status() != provisioning.Shutdown && isPlainKey(domain.Name)
}

// isPlainKey reports whether a name is spelled alike in Carbonio's output, in LDAP and in SMTP, and cannot be taken
// for an option. An internationalized domain is not: Carbonio prints it in Unicode, and stores it in ASCII.
func isPlainKey(name string) bool { return shell.IsPlain(name) }
