package availability

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func TestAnExpiredCertificateCountsOnlyIfUsersGetIt(t *testing.T) {
	configured := checks.Scope{Settings: checks.Settings{balancerSetting: platform.PublicNames{Proxy: "mail.example.com"}}}

	for name, test := range map[string]struct {
		scope  checks.Scope
		public *mark.PublicCertificate
		want   string
	}{
		"no sign of a balancer":    {checks.Scope{}, nil, "webmail broken, mail-clients broken"},
		"a configured one":         {configured, nil, "webmail not-seen, mail-clients not-seen"},
		"two proxies":              {newScope(), nil, "webmail not-seen, mail-clients not-seen"},
		"a balancer passes TLS on": {newScope(), &mark.PublicCertificate{IsOwn: true}, "webmail broken, mail-clients broken"},
		"a balancer ends TLS":      {checks.Scope{}, &mark.PublicCertificate{}, "mail-clients not-seen"},
	} {
		findings := []checks.Finding{
			newFinding(checks.Fail, otherRef, webmail.Broken("expired"), clients.Broken("expired")),
			newFinding(checks.Pass, otherRef),
		}
		findings[0].Marks.Add(mark.OfServedCertificate)
		if test.public != nil {
			findings[1].Marks.SetPublicCertificate(*test.public)
		}
		AllowForBalancer(test.scope, xslices.Pointers(findings))

		states := xslices.Map(findings[0].Effects, func(e userservice.Effect) string { return string(e.Service) + " " + string(e.State) })
		assert.Equal(t, test.want, strings.Join(states, ", "), name)
	}
}
