package mail

// This file queries Postfix's lookup tables.

import (
	"context"
	"errors"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/traffic/delivery"
)

const postmapPath = "/opt/zextras/common/sbin/postmap"

// errQueryFailed means that postmap opened a table, but the server behind it did not answer the query.
var errQueryFailed = errors.New("the query of a Postfix table failed")

// queryTable reports whether a table, such as "ldap:/opt/zextras/conf/ldap-vmd.cf", has the key.
func queryTable(ctx context.Context, run checks.Command, key, table string) (found bool, err error) {
	_, found, err = lookUpInTable(ctx, run, key, table)
	return found, err
}

// lookUpInTable is like [queryTable], and returns the key's value too.
func lookUpInTable(ctx context.Context, run checks.Command, key, table string) (value string, found bool, err error) {
	// Only Postfix's own daemons may use its proxy service.
	value, err = run(ctx, postmapPath, "-q", key, strings.TrimPrefix(table, "proxy:"))
	exit, exited := errors.AsType[*checks.ExitError](err)
	if !exited || exit.Code != 1 {
		return value, err == nil, err
	}

	// postmap exits with 1 both for "not found" and for an error, so only its stderr tells them apart.
	if strings.Contains(exit.Stderr, ": query error") {
		return "", false, errQueryFailed
	}
	onlyWarnings := strings.Contains(exit.Stderr, "postmap: ") && !strings.Contains(exit.Stderr, "fatal: ")
	if exit.Stderr == "" || onlyWarnings {
		return "", false, nil
	}
	return "", false, err
}

// indexFileOf returns the file that postmap builds for a table such as "hash:/path", if the table has such a file.
func indexFileOf(table string) (path string, isIndexed bool) {
	kind, source, _ := strings.Cut(table, ":")
	suffix, isIndexed := map[string]string{"hash": ".db", "btree": ".db", "lmdb": ".lmdb", "cdb": ".cdb"}[kind]
	return source + suffix, isIndexed && strings.HasPrefix(source, "/")
}

// queryParameters reports whether the key is listed in one of the Postfix parameters, or in a table that they name.
// It stops at the first query that fails, and passes over tables that postmap cannot open.
func queryParameters(ctx context.Context, host checks.Host, key string, names ...string) (found bool, err error) {
	parameters, err := carbonio.PostfixParameters(ctx, host, names...)
	if err != nil {
		return false, err
	}

	for _, name := range names {
		for _, entry := range splitPostfixList(parameters[name]) {
			found = strings.EqualFold(entry, key)
			if strings.Contains(entry, ":") {
				found, err = queryTable(ctx, host.Zextras, key, entry)
			}

			if errors.Is(err, errQueryFailed) {
				return false, err
			}
			if found {
				return true, nil
			}
		}
	}
	return false, nil
}

// isInHostedDomain reports whether Postfix is known to receive the mail for the domain of an address.
func isInHostedDomain(ctx context.Context, host checks.Host, address string) bool {
	found, _ := isHostedDomain(ctx, host, delivery.DomainOf(address))
	return found
}

// isHostedDomain reports whether Postfix receives the mail for a domain.
func isHostedDomain(ctx context.Context, host checks.Host, domain string) (bool, error) {
	return queryParameters(ctx, host, domain, "virtual_mailbox_domains", "virtual_alias_domains", "mydestination")
}
