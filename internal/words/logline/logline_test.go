package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFindReason(t *testing.T) {
	const (
		harmless  = "ERROR org.apache.kafka.controller.EventPerformanceMonitor - [QuorumController id=3] Exceptionally slow controller event"
		fatal     = "ERROR org.apache.kafka.server.fault.ProcessTerminatingFaultHandler - Encountered fatal fault: Error starting LogManager"
		exception = "org.apache.kafka.common.KafkaException: Found directory /var/lib/queue/kafka/logs/lost+found"
		quotation = "ERROR imap - unknown command: Encountered fatal fault"
	)

	assert.Equal(t, exception, FindReason([]string{harmless, fatal, exception}))
	assert.Equal(t, fatal, FindReason([]string{harmless, fatal}))
	assert.Equal(t, harmless, FindReason([]string{harmless, quotation}))
}
