package outages

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/runkind"
)

func TestOnlyARunOfAnEarlierReleaseIsRecognizedByItsNames(t *testing.T) {
	ofMember := slices.Concat(Checks(), platformChecks, []string{checks.KafkaBrokersID, checkid.AccessRoundTrip})

	for name, test := range map[string]struct {
		stored runkind.Kind
		names  []string
		want   runkind.Kind
	}{
		"release 0.6.0":                    {"", coreChecks, runkind.Outages},
		"release 0.8.0":                    {"", ofMember, runkind.Outages},
		"an earlier run of all":            {"", nil, runkind.Checks},
		"an earlier run of fewer checks":   {"", coreChecks[1:], runkind.Checks},
		"an earlier run of more checks":    {"", append(Checks(), "clock.offset"), runkind.Checks},
		"the same names, typed today":      {runkind.Checks, Checks(), runkind.Checks},
		"outages with any names":           {runkind.Outages, []string{"clock.offset"}, runkind.Outages},
		"a kind that a later release adds": {"other", Checks(), runkind.Checks},
	} {
		assert.Equal(t, test.want, KindOf(test.stored, test.names), name)
	}
}
