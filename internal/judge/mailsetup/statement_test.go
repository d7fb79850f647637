package mailsetup

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestSettingsAcceptWhatPeopleType(t *testing.T) {
	for _, test := range []struct {
		setting          *checks.Setting[string]
		value, wantError string
	}{
		{Domain, "Example.COM.", ""},
		{Domain, "xn--bcher-kva.de", ""},
		{Domain, "admin@example.com", "after the @"},
		{Domain, "bücher.de", "xn--"},
		{Domain, "example", "fully qualified"},
		{Domain, ".", "fully qualified"},
		{Domain, "https://example.com", "fully qualified"},
		{PublicAddress, "2001:db8::1", ""},
		{PublicAddress, "10.0.0.11", "router's public address"},
		{PublicAddress, "203.0.113.10/32", "an IP address"},
		{RelayHost, "10.0.0.25", ""},
		{RelayHost, "[smtp.example.net]:587", ""},
		{RelayHost, "[2001:db8::25]", ""},
		{RelayHost, "[]:587", "fully qualified"},
		{RelayHost, "smtp.example.net:secret@relay", "fully qualified"},
	} {
		if err := test.setting.Check(test.value); test.wantError == "" {
			assert.NoError(t, err, test.value)
		} else {
			assert.ErrorContains(t, err, test.wantError, test.value)
		}
	}
}

func TestStatedValuesAreCanonical(t *testing.T) {
	scope := checks.Scope{Settings: checks.Settings{"mail_domain": "Example.COM.", "public_address": "2001:DB8:0::1"}}
	RelayHost.Set(scope.Settings, "[SMTP.example.net]:587")

	assert.Equal(t, Statement{Domain: "example.com", PublicAddress: "2001:db8::1", RelayHost: "smtp.example.net"}, Stated(scope))
}

func TestAnEarlierStatementOnlyFillsGaps(t *testing.T) {
	now := Statement{Domain: "example.com"}
	earlier := Statement{Domain: "example.org", IsDomainFromFlag: true, RelayHost: "smtp.example.net"}

	assert.Equal(t, Statement{Domain: "example.com", RelayHost: "smtp.example.net"}, now.Or(earlier))
	assert.Equal(t, earlier, Statement{}.Or(earlier))
	assert.Equal(t, now, now.Or(Statement{PublicName: "$(id)"}))
}
