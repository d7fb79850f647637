package hosts

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestFilesFirstRemedyKeepsOtherServices(t *testing.T) {
	remedy := parseNsswitch("hosts: sss dns files\n").filesFirstRemedy(false)
	assert.Contains(t, remedy[0].Run, "hosts: files sss dns")
	assert.NotNil(t, remedy[0].Automation)

	assert.Nil(t, parseNsswitch("hosts: sss, dns\n").filesFirstRemedy(false)[0].Automation, "a word is dropped")
}

func TestOnlyMDNSClaimsDotLocal(t *testing.T) {
	name := hypotheticalHostname{isDotLocal: true}
	assert.Equal(t, "notfound", nssLookupOrder{}.lookupStatus(nssService{Name: "mdns4_minimal"}, name))
	assert.Equal(t, "unavail", nssLookupOrder{}.lookupStatus(nssService{Name: "sss"}, name))
}

// An invisible character fails only if the order that the system really reads is wrong.
func TestStatusOfAnInvisibleCharacterInNsswitch(t *testing.T) {
	tests := map[string]checks.Status{
		"files dns myhostname\u200b": checks.Warn,
		"files\u200b dns":            checks.Fail,
		"files dns\u200b":            checks.Fail,
	}

	for services, want := range tests {
		files := checkstest.FakeFiles(filesWithNsswitch("hosts: " + services + "\n"))
		assert.Equal(t, want, findingCase{check: lookupOrderCheck}.find(t, files).Status, "%q", services)
	}
}
