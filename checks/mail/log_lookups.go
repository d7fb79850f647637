package mail

// This file answers the questions that the analysis of the mail log has about the server.

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/traffic/postfixlog"
)

// maxQueriedRecipients limits the recipients that are looked up, because each lookup starts a program.
const maxQueriedRecipients = 15

// newLookups ignores the errors of Postfix's tables, which mail.lookups reports.
func newLookups(ctx context.Context, host checks.Host) postfixlog.Lookups {
	return postfixlog.Lookups{
		IsHosted: func(domain string) bool {
			found, _ := queryParameters(ctx, host, domain, "virtual_mailbox_domains", "virtual_alias_domains")
			return found
		},
		IsForeign: func(domain string) bool {
			isHosted, err := isHostedDomain(ctx, host, domain)
			return err == nil && !isHosted
		},
		IsActive:         func(domain string) bool { return isActiveDomain(ctx, host, domain) },
		HasMailbox:       newRecipientLookup(ctx, host),
		HasLeftHoldQueue: func(queueID string) bool { return hasLeftHoldQueue(host, queueID) },
		IsTestSender:     newTestSenderLookup(ctx, host),
		IsSizeLimitTiny:  sync.OnceValue(func() bool { return hasTinySizeLimit(ctx, host) }),
		IsResolverBroken: sync.OnceValue(func() bool { return failsToResolveMailProvider(ctx, host.Network) }),
		DialProvider:     sync.OnceValue(func() peer.Contact { return dialMailProvider(ctx, host.Network) }),
		IsConfined:       confine.IsConfined(host),
	}
}

func newTestSenderLookup(ctx context.Context, host checks.Host) func(sender string) bool {
	account := sync.OnceValue(func() string { return findKnownAccount(ctx, host) })
	return func(sender string) bool {
		return strings.HasPrefix(sender, "postmaster@[") || strings.EqualFold(sender, account())
	}
}

func isActiveDomain(ctx context.Context, host checks.Host, name string) bool {
	settings, err := provisioning.Read(ctx, host)
	if err != nil {
		return false
	}
	domain, exists := settings.Domain(name)
	return exists && domain.Status() == provisioning.Active
}

// minUsualSizeLimit is lower than any limit that is meant. A limit below it was typed in kilobytes or megabytes.
// Only under such a limit does a message that is too big count as a failure.
const minUsualSizeLimit = 1_000_000

func hasTinySizeLimit(ctx context.Context, host checks.Host) bool {
	// Without the value, a refused message is taken to be too big.
	parameters, _ := carbonio.PostfixParameters(ctx, host, "message_size_limit")
	limit, _ := strconv.Atoi(parameters["message_size_limit"])
	return 0 < limit && limit < minUsualSizeLimit
}

// newRecipientLookup returns a function that reports whether LDAP has a mailbox. Those beyond the limit exist if all others did.
func newRecipientLookup(ctx context.Context, host checks.Host) func(recipient string) bool {
	exists := map[string]bool{}
	haveAllExisted := true

	return func(recipient string) bool {
		found, isKnown := exists[recipient]
		switch {
		case isKnown, !isPlainKey(recipient):
			return found
		case len(exists) == maxQueriedRecipients:
			return haveAllExisted
		}

		exists[recipient], _ = queryParameters(ctx, host, recipient, mailboxesParameter)
		haveAllExisted = haveAllExisted && exists[recipient]
		return exists[recipient]
	}
}

// hasLeftHoldQueue reports whether a held message was released or deleted. Some filters take all mail from that queue.
func hasLeftHoldQueue(host checks.Host, queueID string) bool {
	if !isPlainKey(queueID) {
		return false
	}

	// With hash_queue_names, the file is in a directory that is named after the first character of its ID.
	for _, name := range []string{queueID, queueID[:1]} {
		if _, err := fs.Stat(host.Files, path.Join(queueDirPath(holdQueueName), name)); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	return true
}
