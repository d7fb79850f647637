package system

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// The remedy for an occupied port disables a unit only if that stops nothing but the listener.
func TestRemedyForAnOccupiedPort(t *testing.T) {
	tests := map[string]struct {
		// processes run in the control group. The first one listens.
		processes []string
		cgroup    string
		want      string
		disables  bool
	}{
		"a service": {
			[]string{"nginx", "nginx"}, "0::/system.slice/nginx.service", "systemctl disable --now nginx.service", true,
		},
		"the first version of control groups": {
			[]string{"nginx"}, "2:cpu:/\n1:name=systemd:/system.slice/nginx.service", "systemctl disable --now nginx.service", true,
		},
		"an instance with helper processes": {
			[]string{"master", "qmgr", "tlsmgr"},
			"0::/system.slice/system-postfix.slice/postfix@-.service", "systemctl disable --now postfix.service", true,
		},
		"a socket unit":   {[]string{"systemd"}, "0::/init.scope", "systemctl disable --now smtp.socket", true},
		"Docker's proxy":  {[]string{"docker-proxy", "dockerd"}, "0::/system.slice/docker.service", "stops all containers", false},
		"a job of cron":   {[]string{"nc", "cron"}, "0::/system.slice/cron.service", "would also stop cron", false},
		"the SSH server":  {[]string{"sshd"}, "0::/system.slice/ssh.service", "Configure ssh.service to use a port other than 25", false},
		"a login session": {[]string{"nc"}, "0::/user.slice/user-0.slice/session-4.scope", "login session", false},
		"a user's service": {
			[]string{"nc"}, "0::/user.slice/user-7.slice/user@7.service/app.slice/nginx.service", "Configure user@7.service", false,
		},
		"Carbonio itself": {[]string{"master"}, "0::/system.slice/carbonio-postfix.service", "part of Carbonio", false},
		"no systemd":      {[]string{"nginx"}, "0::/", "ss -lntup 'sport = :25'", false},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			listener := checks.Listener{Protocol: "tcp", Address: netip.IPv6Unspecified(), Port: 25, PID: 100, Process: test.processes[0]}
			machine := checkstest.FakeMachine{Sockets: []checks.Listener{listener}}
			files := map[string]string{}
			for i, process := range test.processes {
				machine.Programs = append(machine.Programs, checks.Process{PID: 100 + i, Name: process})
				files[fmt.Sprintf("proc/%d/cgroup", 100+i)] = test.cgroup + "\n"
				files[fmt.Sprintf("proc/%d/exe", 100+i)] = ""
			}

			host := checks.Host{
				Machine: machine,
				Files:   checkstest.FakeFiles(files),
				Run: func(context.Context, string, ...string) (string, error) {
					return "[::]:25 Datagram other.socket other.service\n[::]:25 Stream smtp.socket -\n", nil
				},
			}
			scope := checkstest.Scope(checkstest.Node("mta1.example.com", "", platform.ComponentMTA))
			findings := checkstest.ObserveAndJudge(t, Module, scope, host)

			i := slices.IndexFunc(findings, func(finding checks.Finding) bool { return finding.Check == occupiedPortsCheck })
			remedy := findings[i].Remedy.String()
			require.Contains(t, remedy, test.want)
			require.Equal(t, test.disables, strings.Contains(remedy, "systemctl disable"), remedy)
		})
	}
}
