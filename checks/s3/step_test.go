package s3

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStepClassification(t *testing.T) {
	predicates := map[string]func(stepOutcome) bool{
		"bodyless":    stepOutcome.isBodylessHead,
		"config":      stepOutcome.isConfigError,
		"continue":    stepOutcome.allowsFurtherSteps,
		"denied":      stepOutcome.isAccessDenied,
		"notfound":    stepOutcome.isNotFound,
		"server":      stepOutcome.isServerError,
		"signed":      stepOutcome.provesSignatureAccepted,
		"unsupported": stepOutcome.isUnsupported,
	}

	tests := []struct {
		step stepOutcome
		// want names the predicates that hold, in alphabetical order.
		want string
	}{
		{stepOutcome{Code: "AccessDenied", Status: 403}, "continue denied"},
		{stepOutcome{Status: 403}, "continue denied"},
		{stepOutcome{Status: 403, NotS3: true}, "unsupported"},
		{stepOutcome{Code: "QuotaExceeded", Status: 403, Full: true}, ""},
		{stepOutcome{Code: "XMinioStorageFull", Status: 507, Full: true}, ""},
		{stepOutcome{Code: "InternalError", Status: 500, Full: true}, ""},
		{stepOutcome{Code: "SlowDown", Status: 503, Throttled: true}, "continue"},

		{stepOutcome{Code: "InternalError", Status: 500}, "continue server"},
		{stepOutcome{Status: 500}, "server"},
		{stepOutcome{Name: stepHead, Status: 500}, "bodyless server"},
		{stepOutcome{Name: stepHeadAfterDelete, Status: 500}, "bodyless server"},
		{stepOutcome{Name: stepHead, Code: "InternalError", Status: 500}, "continue server"},

		{stepOutcome{Code: "InvalidAccessKeyId", Status: 403}, "config"},
		{stepOutcome{Code: "PermanentRedirect", Status: 301}, "config"},
		{stepOutcome{Code: codeNoSuchBucket, Status: 404}, "config signed"},
		{stepOutcome{Code: codeNoSuchKey, Status: 404}, "notfound signed"},
		{stepOutcome{Status: 404}, "notfound"},
		{stepOutcome{Status: 404, NotS3: true}, "unsupported"},
		{stepOutcome{Code: "NotImplemented", Status: 501}, "continue unsupported"},
	}

	for _, test := range tests {
		test.step.Error = "failed"

		var got []string
		for _, name := range slices.Sorted(maps.Keys(predicates)) {
			if predicates[name](test.step) {
				got = append(got, name)
			}
		}

		assert.Equal(t, test.want, strings.Join(got, " "), "%+v", test.step)
	}
}
