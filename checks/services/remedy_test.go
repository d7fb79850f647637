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
		status := serviceStatus{serviceDescription: serviceForUnit(unit)}
		assert.Equal(t, wantAutomated, status.startViaUnitRemedy("start", unit)[0].State != "", unit)
		assert.Equal(t, wantAutomated, status.startViaUnitRemedy("enable --now", "carbonio-other.target")[0].State != "",
			unit)
		assert.Empty(t, status.startViaUnitRemedy("enable --now", "carbonio.target")[0].State)
	}
}
