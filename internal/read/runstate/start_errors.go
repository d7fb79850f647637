package runstate

import (
	"slices"
	"strings"

	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
)

// A StartError is an error of a start that no further attempt overcomes.
type StartError struct{ unit, text string }

// The sources are DbPool.java and MailboxServerBuilder.java in carbonio-mailbox, and the log of Kafka.
var (
	WrongDatabasePassword = StartError{programs.Mailbox.Unit, "Access denied for user 'zextras'"}
	WrongKeystorePassword = StartError{programs.Mailbox.Unit, "password was incorrect"}
	ChangedNodeID         = StartError{programs.Kafka.Unit, "doesn't match previous node id"}
	DamagedCheckpoint     = StartError{programs.Kafka.Unit, "Malformed line in checkpoint file"}

	startErrors = []StartError{WrongDatabasePassword, WrongKeystorePassword, ChangedNodeID, DamagedCheckpoint}
)

// FindStartError returns the last such error that a unit's lines show, and whether there is one.
func FindStartError(unit string, lines errorlines.Lines) (StartError, bool) {
	for _, line := range slices.Backward(lines) {
		for _, known := range startErrors {
			if known.unit == unit && strings.Contains(line, known.text) {
				return known, true
			}
		}
	}
	return StartError{}, false
}
