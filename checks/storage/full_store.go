package storage

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

const (
	// incomingDir is where the mailbox writes each new message first (Volume.java in carbonio-mailbox).
	incomingDir = "/opt/zextras/store/incoming"
	// minMessageBytes allows for the few blocks that a failed write leaves free.
	minMessageBytes = 64 << 10
)

// holdsCurrentStore reports whether new messages are written to a file system. Advanced often has its current volume elsewhere,
// so there only failed deliveries show that.
func holdsCurrentStore(scope checks.Scope, result filesystemResult, ofNode []filesystemResult) bool {
	isMailstore := scope.Node(result.Vantage).Has(platform.ComponentMailstore) && scope.Vantage(result.Vantage).Phase == checks.Health
	if !isMailstore || scope.Edition() == checks.EditionAdvanced {
		return false
	}

	holder, _ := findMount(asMounts(ofNode), incomingDir)
	return holder.Point == result.Target.Name && slices.Contains(storesOn(result, ofNode), checks.MailboxData)
}

// withEffectsOfFullStore returns the finding on the space or the inodes of the store's file system, with the services that
// stop if it takes no write.
func withEffectsOfFullStore(finding checks.Finding, result filesystemResult) checks.Finding {
	if usage, _ := result.Data(); finding.Status != checks.Fail || finding.Check == freeSpaceCheck && usage.Free >= minMessageBytes {
		return finding
	}

	const evidence = "the disk of the message store is full"
	return finding.Shows(
		userservice.IncomingMail.Broken(evidence).Through(platform.ComponentMailstore, result.Vantage),
		userservice.Webmail.Broken(evidence+", so webmail cannot send").Through(platform.ComponentMailstore, result.Vantage),
	)
}
