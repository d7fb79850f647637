package services

import (
	"context"
	"io/fs"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// Nothing listens on this node, so every port fails except those that the test case lists.
func TestPortsThatAreSwitchedOff(t *testing.T) {
	const node = "mail.example.com"
	scope := checkstest.Scope(checkstest.Node(node, "10.0.0.1", platform.ComponentProxy, platform.ComponentMailstore,
		platform.ComponentMTA))

	tests := map[string]struct {
		replacements []string
		err          error
		ports        []int
		want         checks.Status
	}{
		"all are on": {},
		"plain POP3": {
			replacements: []string{
				"Pop3Enabled: TRUE", "Pop3Enabled: FALSE", "Pop3ServerEnabled: TRUE",
				"Pop3ServerEnabled: FALSE",
			},
			ports: []int{110, 7110},
			want:  checks.Skip,
		},
		"the mail proxy": {
			replacements: []string{"MailEnabled: TRUE", "MailEnabled: FALSE"},
			ports:        []int{110, 143, 993, 995},
			want:         checks.Skip,
		},
		"HTTP": {replacements: []string{"redirect", "https"}, ports: []int{80}, want: checks.Skip},
		"the scanner": {
			replacements: []string{"zimbraServiceEnabled: antivirus\n", ""},
			ports:        []int{3310},
			want:         checks.Skip,
		},
		"memcached": {
			replacements: []string{"zimbraServiceEnabled: memcached\n", ""},
			ports:        []int{11211},
			want:         checks.Skip,
		},
		"without root": {
			err:   fs.ErrPermission,
			ports: []int{80, 110, 143, 993, 995, 3310, 7110, 7143, 7993, 7995, 11211},
			want:  checks.Unknown,
		},
	}

	for name, test := range tests {
		observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{portsCheck}},
			scope, checks.Host{
				Files: checkstest.FakeFiles(map[string]string{
					"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", node),
					"opt/zextras/common/bin/memcached": "",
				}),
				Zextras: func(context.Context, string, ...string) (string, error) {
					return carbonio.Output("prov/gs-switches", test.replacements...), test.err
				},
				Network: checkstest.FakeNetwork{
					DialFunc: func(context.Context, string, string) (net.Conn, error) {
						return nil, syscall.ECONNREFUSED
					},
				},
				Machine: checkstest.FakeMachine{},
			})

		findings, _ := judge(scope, checks.NewObservations(observations))

		want := map[string]checks.Status{}
		got := map[string]checks.Status{}
		for _, port := range test.ports {
			want[checks.LocalPortRef(node, port).Target()] = test.want
		}

		for _, finding := range findings {
			if finding.Check == portsCheck && finding.Status != checks.Fail {
				got[finding.Target] = finding.Status
			}
		}

		assert.Equal(t, want, got, name)
	}
}
