package services

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestFixForOpenFilesDependsOnWhatStartedTheProcess(t *testing.T) {
	for _, test := range []struct {
		process, cgroup, want string
		namesZextras          bool
	}{
		{"haproxy", "0::/system.slice/haproxy.service\n", "LimitNOFILESoft haproxy.service", false},
		{"nginx", "0::/system.slice/carbonio-nginx.service\n", "LimitNOFILESoft carbonio-nginx.service", false},
		{"nginx", "0::/system.slice/carbonio.service\n", "10-carbonio.conf", true},
		{"slapd", "0::/user.slice/user-0.slice/session-3.scope\n", "10-carbonio.conf", true},
		{"consul", "", "LimitNOFILE", false},
	} {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"proc/12/cgroup": test.cgroup})}
		remedy := fileDescriptorUsage{Process: test.process, Unit: findLimitingUnit(host, "proc/12")}.remedy().String()

		assert.Contains(t, remedy, test.want)
		if !test.namesZextras {
			assert.NotContains(t, remedy, "zextras")
		}
	}
}
