package checks_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestDateAcceptsTheFormsThatDatePrints(t *testing.T) {
	for _, text := range []string{
		"2027-01-16T02:00+01:00", "2027-01-16 02:00+01:00", "2027-01-16 02:00:00+01:00", "2027-01-16T02:00+0100",
		"2027-01-16 02:00 +0100", "2027-01-16 02:00:00 +01:00",
	} {
		var date checks.Date
		if assert.NoError(t, date.UnmarshalText([]byte(text)), text) {
			assert.Equal(t, "2027-01-16T02:00+01:00", date.String())
		}
	}

	assert.Error(t, new(checks.Date).UnmarshalText([]byte("2027-01-16 02:00")), "a time needs its zone")
}
