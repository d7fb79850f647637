// Package logline recognizes the log messages with which a program ends. It expects them without times and process IDs.
package logline

import (
	"slices"

	"carbonio-check/internal/x/lazyregexp"
)

// These words count only at the start of a message, because a stranger may have supplied the rest.
var (
	fatalPattern = lazyregexp.New(`^(?:(?:\w+: )?\[?(?i:fatal|panic|emerg|alert|crit|critical)\b|` +
		`Exception in thread |Terminating due to |Error occurred during initialization|` +
		// Kafka, ZooKeeper and Consul end with an ordinary error.
		`ERROR (?:[\w.$]+ - )?(?:\[[^\]]*\][ :-]+)?(?:Encountered fatal fault|Exiting Kafka due to|Fatal error during|Shutdown broker because|` +
		`Unexpected exception, exiting abnormally|Severe unrecoverable error)|\[ERROR\] agent: Error starting agent)`)
	exceptionPattern = lazyregexp.New(`^(?:Caused by: |(?:[a-z]\w*\.)*[\w$]+(?:Exception|Error)\b[\w$]*(?::|$))`)
)

// IsFatal reports whether a message has a level or a wording after which a program usually ends.
func IsFatal(message string) bool { return fatalPattern.MatchString(message) }

// IsException reports whether a message names an exception or its cause.
func IsException(message string) bool { return exceptionPattern.MatchString(message) }

// FindReason returns the one of a program's errors that is most likely to say why it has failed. That is the last
// exception, or else the first fatal message, or else the first of all. There must be at least one message.
func FindReason(messages []string) string {
	for _, message := range slices.Backward(messages) {
		if IsException(message) {
			return message
		}
	}
	return messages[max(0, slices.IndexFunc(messages, IsFatal))]
}
