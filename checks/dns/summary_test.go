package dns

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestTheSummaryAdmitsThatExternalNamesAreUndecided(t *testing.T) {
	responds := resolversCheck.Pass(checks.Inferred("mail"), "mail", "the resolver responded")
	responds.Marks.SetDecidingChecks(checks.NetworkOutboundID)
	findings := []checks.Finding{responds}

	alone := checks.Scope{}.WithSelectedChecks(func(id string) bool { return id == resolversCheck.ID })
	assert.Equal(t, "external names do not resolve (this run cannot tell whether they are needed)", Module.Summarize(alone, findings, nil))
	assert.Empty(t, Module.Summarize(checks.Scope{}, findings, nil))
}
