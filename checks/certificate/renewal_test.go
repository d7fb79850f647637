package certificate

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestRenewal(t *testing.T) {
	const (
		livePath    = certbotLiveDir + "/example.com/fullchain.pem"
		showCommand = "systemctl show --property=Id,LoadState,UnitFileState,ActiveState,SubState carbonio-certbot.timer"
		timerOff    = "Id=carbonio-certbot.timer\nLoadState=loaded\nUnitFileState=disabled\nActiveState=inactive\n"
	)
	type files = map[string]string
	issued := encodeCertificates(issueCertificate(t, keyPair{}, newECDSAKey(t), keepDefaults))
	other := encodeCertificates(issueCertificate(t, keyPair{}, newECDSAKey(t), keepDefaults))

	tests := map[string]struct {
		changes files
		want    string
	}{
		"deployed for the proxy": {nil, "warn"},
		"no longer deployed":     {files{"opt/zextras/conf/nginx.crt": other}, "skip"},
		"deployed for a domain": {
			files{"opt/zextras/conf/nginx.crt": other, "opt/zextras/conf/domaincerts/example.com.crt": issued},
			"warn",
		},
		"named in the configuration of nginx": {
			files{"opt/zextras/conf/nginx.crt": other, "opt/zextras/conf/nginx/includes/web": "ssl_certificate " + livePath + ";"},
			"warn",
		},
		"renewed by zextras":       {files{"var/spool/cron/crontabs/zextras": "0 3 * * * certbot -q renew\n"}, "pass"},
		"renewed by root":          {files{"etc/cron.d/le": "0 3 * * * root su - zextras -c 'certbot renew'\n"}, "pass"},
		"a job in a comment":       {files{"var/spool/cron/zextras": "# 0 3 * * * certbot renew\n"}, "warn"},
		"the system's own certbot": {files{"etc/cron.d/certbot": "0 */12 * * * root certbot -q renew\n"}, "warn"},
	}

	scope := checkstest.Scope(checkstest.Node("proxy1.example.com", "", platform.ComponentProxy))
	for name, test := range tests {
		content := files{livePath[1:]: issued, "opt/zextras/conf/nginx.crt": issued}
		maps.Copy(content, test.changes)
		host := checks.Host{
			Files: checkstest.FakeFiles(content),
			Run:   checkstest.FakeCommands(map[string]string{showCommand: timerOff}),
		}

		findings := checkstest.RenderFindings(checkstest.ObserveAndJudge(t, Module, scope, host))
		assert.Contains(t, findings, test.want+" certificate.renewal", name)
	}
}
