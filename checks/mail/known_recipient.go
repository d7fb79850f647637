package mail

// This file finds a domain and an account that Postfix must know. It reads them with "carbonio prov -l", which logs in
// to LDAP as the administrator, so the answer does not depend on Postfix's own LDAP account or tables.

import (
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
)

const (
	// systemAccountFilter matches the enabled accounts that Carbonio has created for itself, such as the virus
	// quarantine. It includes every condition of the filters in Postfix's tables (mtainit.sh in carbonio-core-utils).
	systemAccountFilter = "(&(zimbraIsSystemAccount=TRUE)(zimbraAccountStatus=active)(zimbraMailStatus=enabled)" +
		"(zimbraMailDeliveryAddress=*)(zimbraMailTransport=*))"
	// maxCandidateDomains limits the domains of system accounts that are read, because each one starts a JVM.
	maxCandidateDomains = 2
)

// knownRecipient is a local domain that receives mail according to LDAP, and an enabled system account in it.
// The account, or both, are empty if the platform has none.
type knownRecipient struct {
	domain string
	// account must not be stored or shown. Whoever knows the address of a spam training account can mistrain the filter.
	account string
}

// findKnownRecipient returns a system account with its domain. Without such an account, it returns the default domain.
func findKnownRecipient(ctx context.Context, host checks.Host) (knownRecipient, error) {
	accounts, err := listSystemAccounts(ctx, host)
	if errors.Is(err, carbonio.ErrCommandMissing) {
		return knownRecipient{}, nil
	}
	if err != nil {
		return knownRecipient{}, err
	}

	var tried []string
	for _, account := range accounts {
		domain := domainOf(account)
		if slices.Contains(tried, domain) || len(tried) == maxCandidateDomains {
			continue
		}
		tried = append(tried, domain)

		isLocal, err := isLocalMailDomain(ctx, host, domain)
		if err != nil {
			return knownRecipient{}, err
		}
		if isLocal {
			return knownRecipient{domain: domain, account: account}, nil
		}
	}

	answer, err := queryLDAP(ctx, host, "gcf", "zimbraDefaultDomainName")
	domain := findAttribute(answer.Output, "zimbraDefaultDomainName")
	if err != nil || domain == "" {
		return knownRecipient{}, err
	}
	if isLocal, err := isLocalMailDomain(ctx, host, domain); !isLocal {
		return knownRecipient{}, err
	}
	return knownRecipient{domain: domain}, nil
}

// listSystemAccounts returns the sorted addresses of the enabled system accounts.
func listSystemAccounts(ctx context.Context, host checks.Host) ([]string, error) {
	answer, err := queryLDAP(ctx, host, "sa", systemAccountFilter)
	if err != nil {
		return nil, err
	}

	accounts := strings.Fields(answer.Output)
	if !xslices.All(accounts, func(account string) bool { return strings.Contains(account, "@") }) {
		return nil, answer.Unexpected("returned something other than a list of accounts")
	}
	return xslices.SortedUnique(xslices.Filter(accounts, isPlainKey)), nil
}

// isLocalMailDomain reports whether LDAP has the domain as one with its own mailboxes, and with mail enabled.
func isLocalMailDomain(ctx context.Context, host checks.Host, domain string) (bool, error) {
	if !isPlainKey(domain) {
		return false, nil
	}

	answer, err := queryLDAP(ctx, host, "gd", domain, "zimbraDomainType", "zimbraMailStatus", "zimbraDomainStatus")
	if answer.Exit != nil && strings.Contains(answer.Exit.Stderr, "NO_SUCH_DOMAIN") {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	status := findAttribute(answer.Output, "zimbraDomainStatus")
	return findAttribute(answer.Output, "zimbraDomainType") == "local" &&
		findAttribute(answer.Output, "zimbraMailStatus") == "enabled" &&
		status != "closed" && status != "shutdown", nil
}

// isPlainKey reports whether a name is spelled alike in Carbonio's output, in LDAP and in SMTP, and cannot be taken
// for an option. An internationalized domain is not: Carbonio prints it in Unicode, and stores it in ASCII.
func isPlainKey(name string) bool { return shell.IsPlain(name) }

// queryLDAP runs "carbonio prov -l ARGS". An exit status other than 0 is an error.
func queryLDAP(ctx context.Context, host checks.Host, args ...string) (carbonio.Answer, error) {
	answer, err := carbonio.Query(ctx, host, append([]string{"prov", "-l"}, args...)...)
	if answer.Exit != nil {
		return answer, answer.Exit
	}
	return answer, err
}

// findAttribute returns the first value of an attribute in the output of "carbonio prov", in lower case.
func findAttribute(output, name string) string {
	for line := range strings.Lines(output) {
		if value, found := strings.CutPrefix(line, name+":"); found {
			return strings.ToLower(strings.TrimSpace(value))
		}
	}
	return ""
}
