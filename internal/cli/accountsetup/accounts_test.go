package accountsetup

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/probe/provisioning"
)

func TestChoiceOfDomain(t *testing.T) {
	const fallback = provisioning.AuthFallbackToLocal

	for _, test := range []struct {
		defaultDomain values
		want, note    string
	}{
		{values{}, "example.com", "^$"},
		{values{provisioning.AuthMech: {"custom:carbonioAdvanced"}, fallback: {"FALSE"}}, "example.com", "^$"},
		{values{provisioning.AuthMech: {"ad"}, fallback: {"TRUE"}}, "example.com", "relies on zimbraAuthFallbackToLocal"},
		{values{provisioning.AuthMech: {"ldap"}, fallback: {"FALSE"}}, "a.example", "accepts no local passwords"},
		{values{provisioning.DomainType: {"alias"}}, "a.example", "is an alias"},
		{values{provisioning.DomainStatus: {"closed"}}, "a.example", "is not active"},
		{values{provisioning.MailStatus: {"disabled"}}, "a.example", "receives no mail"},
		{nil, "a.example", "does not exist"},
	} {
		n := newNode(t)
		n.directory.Domains = map[string]values{"$(reboot).example": {}, "a.example": {}, "b.example": {}}
		if test.defaultDomain != nil {
			n.directory.Domains["example.com"] = test.defaultDomain
		}

		assert.Contains(t, n.print(), "set_up carbonio-check@"+test.want+" ", test.note)
		assert.Regexp(t, test.note, fmt.Sprint(n.env.Stderr))
	}
}

func TestDomainOfAnEarlierRunIsKept(t *testing.T) {
	n := newNode(t)
	n.directory.Domains = map[string]values{"a.example": {}, "b.example": {}}
	n.directory.Accounts["carbonio-check@b.example"] = provisioningtest.SystemAccount(firstMailstore)

	assert.Contains(t, n.print(), "set_up carbonio-check@b.example ")
}

func TestUnusablePlatform(t *testing.T) {
	for want, change := range map[string]func(provisioningtest.Directory){
		"has the status maintenance": func(d provisioningtest.Directory) {
			d.Domains["example.com"] = values{provisioning.DomainStatus: {"maintenance"}}
			d.Domains["a.example"] = values{}
		},
		"no domain can hold": func(d provisioningtest.Directory) { clear(d.Domains) },
		"invalid name":       func(d provisioningtest.Directory) { d.Servers["a`reboot`"] = mailstore },
	} {
		n := newNode(t)
		change(n.directory)

		_, err := n.tryPrint()
		assert.ErrorContains(t, err, want)
	}
}

func TestMailstoresComeAndGo(t *testing.T) {
	n := newNode(t)
	listCalls := func() []string { return regexp.MustCompile(`(?m)^set_up .*`).FindAllString(n.print(), -1) }

	n.directory.Servers["mail.example.net"] = mailstore
	n.directory.Servers["proxy.example.com"] = values{provisioning.ServiceEnabled: {"proxy"}}
	const second = "set_up carbonio-check-mail.example.net@example.com mail.example.net"
	assert.Equal(t, []string{"set_up carbonio-check-mail@example.com mail.example.com", second}, listCalls())

	n.run(n.print())
	assert.Len(t, testaccount.RoundTripLogins(n.scope(n.config)), 2)
	assert.NotEqual(t, n.password("carbonio-check-mail@example.com"), n.password("carbonio-check-mail.example.net@example.com"))

	n.directory.Accounts = map[string]values{firstAccount: provisioningtest.SystemAccount(firstMailstore)}
	assert.Equal(t, []string{"set_up carbonio-check@example.com mail.example.com", second}, listCalls())

	n.directory.Accounts = map[string]values{"carbonio-check-mail@example.com": provisioningtest.SystemAccount(firstMailstore)}
	delete(n.directory.Servers, "mail.example.net")
	assert.Equal(t, []string{"set_up carbonio-check-mail@example.com mail.example.com"}, listCalls())
}
