package services

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNoPlaybookStartsWhatAnotherNodeMayHaveTakenOver(t *testing.T) {
	for unit, task := range map[string]bool{
		"carbonio-postfix": true, "carbonio-files-sidecar": true,
		"carbonio-kafka": false, "carbonio-openldap": false, "carbonio-appserver": false, "carbonio-message-broker": false, "service-discover": false,
	} {
		s := serviceStatus{serviceInfo: serviceForUnit(unit)}
		assert.Equal(t, task, s.startRemedyVia("start", unit)[0].State != "", unit)
		assert.Equal(t, task, s.startRemedyVia("enable --now", "carbonio-other.target")[0].State != "", unit)
		assert.Empty(t, s.startRemedyVia("enable --now", "carbonio.target")[0].State)
	}
}
