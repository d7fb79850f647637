package services

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNoPlaybookStartsWhatAnotherNodeMayHaveTakenOver(t *testing.T) {
	tests := map[string]bool{
		"carbonio-postfix":        true,
		"carbonio-files-sidecar":  true,
		"carbonio-kafka":          false,
		"carbonio-openldap":       false,
		"carbonio-appserver":      false,
		"carbonio-message-broker": false,
		"service-discover":        false,
	}

	for unit, wantAutomated := range tests {
		status := serviceStatus{serviceInfo: serviceForUnit(unit)}
		assert.Equal(t, wantAutomated, status.startRemedyVia("start", unit)[0].State != "", unit)
		assert.Equal(t, wantAutomated, status.startRemedyVia("enable --now", "carbonio-other.target")[0].State != "",
			unit)
		assert.Empty(t, status.startRemedyVia("enable --now", "carbonio.target")[0].State)
	}
}
