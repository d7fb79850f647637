package access

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakemail"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
)

func TestOutagesOnlyLogsIn(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.isConfined = true
		report := l.runOnSchedule(0)

		assert.Len(t, l.eventsOf("login"), 3)
		assert.Empty(t, l.eventsOf("message"))
		assert.Empty(t, report.problems())
		assert.Equal(t, worksHere, report.effects(userservice.Webmail))
		assert.Equal(t, worksHere, report.effects(userservice.MailClients))
		assert.NotContains(t, report.String(), "sent a message")
	})
}

func TestALoginNeitherRepeatsNorEndsTheFailureOfAMessage(t *testing.T) {
	inTripLab(t, func(t *testing.T, l *tripLab) {
		l.failRequest("SendMsgRequest", fakemail.ErrCannotSave)
		failures := l.runOnSchedule(0).problems()
		require.Len(t, failures, 1)

		l.isConfined = true
		report := l.runOnSchedule(5 * time.Minute)
		assert.Empty(t, report.problems())
		assert.Equal(t, notSeen, report.effects(userservice.Webmail))
		assert.True(t, report[0].Marks.Has(mark.SawNothing), report[0].Target)

		l.isConfined = false
		assert.Equal(t, failures, l.runOnSchedule(5*time.Minute).problems())
	})
}

func TestTheAccountDoesNotProveAPageThatCannotLoad(t *testing.T) {
	for status, want := range map[int][]string{http.StatusBadGateway: notSeen, http.StatusNotFound: worksHere} {
		inTripLab(t, func(t *testing.T, l *tripLab) {
			l.pages = map[string]http.HandlerFunc{webpage.Catalog.Path: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }}
			report := l.run()

			assert.Empty(t, report.problems())
			assert.Equal(t, want, report.effects(userservice.Webmail), status)
		})
	}
}
