package network

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

// printingSettings returns commands that print apt's options in the format of "apt-config dump", and the environment.
func printingSettings(aptOptions, environment string) checks.Command {
	return func(_ context.Context, _ string, args ...string) (string, error) {
		switch args[len(args)-1] {
		case "env":
			return environment, nil
		case packages.AptSettingsScript:
			return aptOptions + "\n" + environment, nil
		}
		return "", nil
	}
}

// dialOnlyProxy connects to a working proxy at proxy.example.com:3128, and to nothing else.
func dialOnlyProxy(ctx context.Context, network, address string) (net.Conn, error) {
	if address != "proxy.example.com:3128" {
		return dialRefused(ctx, network, address)
	}

	client, server := net.Pipe()
	go func() {
		defer server.Close()
		_, _ = http.ReadRequest(bufio.NewReader(server))
		fmt.Fprint(server, "HTTP/1.1 200 OK\r\n\r\n")
	}()
	return client, nil
}

// The node has no direct connection to the Internet.
func TestWhoseProxyCounts(t *testing.T) {
	const (
		proxy     = "http://bob:Plum7;x@proxy.example.com:3128"
		aptProxy  = "Acquire::http::Proxy=" + proxy
		repo, key = "repo.zextras.io:443", "keyserver.ubuntu.com:443"
		licence   = "api.zextras.io:443"
		ownMirror = "mirror.example.com:80"
	)
	withApt := map[string]string{"var/lib/dpkg/status": ""}
	withDNF := map[string]string{"etc/dnf/dnf.conf": "[main]\nproxy = " + proxy + "\n"}
	plus := func(files map[string]string, name, content string) map[string]string {
		files = maps.Clone(files)
		files[name] = content
		return files
	}

	tests := map[string]struct {
		files                   map[string]string
		aptOptions, environment string
		want                    map[string]checks.Status
	}{
		"apt's proxy": {
			files: withApt, aptOptions: aptProxy,
			want: map[string]checks.Status{repo: checks.Pass, key: checks.Warn, licence: checks.Fail, ownMirror: checks.Fail},
		},
		"apt's proxy on an installed node": {
			files: plus(withApt, "opt/zextras/.version", "26.9"), aptOptions: aptProxy,
			want: map[string]checks.Status{repo: checks.Pass, key: checks.Pass, licence: checks.Fail},
		},
		"apt's proxy, and the repository is set up": {
			files:      plus(withApt, "etc/apt/sources.list.d/zextras.list", "deb https://repo.zextras.io/release/ubuntu noble main\n"),
			aptOptions: aptProxy,
			want:       map[string]checks.Status{repo: checks.Pass, key: checks.Pass},
		},
		"apt's proxy, and a repository in policy.outbound": {
			files: plus(withApt, "etc/apt/sources.list", "deb http://mirror.example.com/ubuntu noble main\n"), aptOptions: aptProxy,
			want: map[string]checks.Status{ownMirror: checks.Pass},
		},
		"apt goes directly to one host": {
			files: withApt, aptOptions: aptProxy + "\nAcquire::http::Proxy::repo.zextras.io=DIRECT",
			want: map[string]checks.Status{repo: checks.Fail},
		},
		"apt's proxy is down": {
			files: withApt, aptOptions: "Acquire::http::Proxy=http://bob:Plum7;x@old.example.com:3128",
			want: map[string]checks.Status{repo: checks.Warn, licence: checks.Fail},
		},
		"the environment's proxy": {
			files: withApt, environment: "https_proxy=" + proxy,
			want: map[string]checks.Status{repo: checks.Pass, key: checks.Pass, licence: checks.Pass},
		},
		"an exception in the environment": {
			files: withApt, environment: "https_proxy=" + proxy + "\nno_proxy=.zextras.io",
			want: map[string]checks.Status{repo: checks.Fail, key: checks.Pass, licence: checks.Fail},
		},
		"dnf's proxy": {
			files: withDNF,
			want:  map[string]checks.Status{repo: checks.Pass, licence: checks.Fail},
		},
		"dnf's proxy is off for the repository": {
			files: plus(withDNF, "etc/yum.repos.d/zextras.repo", "[zextras]\nbaseurl=https://repo.zextras.io/release/rhel9\nproxy=_none_\n"),
			want:  map[string]checks.Status{repo: checks.Fail},
		},
		"only the repository has a proxy": {
			files: map[string]string{"etc/yum.repos.d/zextras.repo": "[zextras]\nbaseurl=https://repo.zextras.io/\nproxy=" + proxy},
			want:  map[string]checks.Status{repo: checks.Pass},
		},
		"dnf's proxy speaks SOCKS": {
			files: map[string]string{"etc/dnf/dnf.conf": "[main]\nproxy=socks5://proxy.example.com:1080\n"},
			want:  map[string]checks.Status{repo: checks.Skip},
		},
	}

	for name, test := range tests {
		scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.21", platform.ComponentMailstore))
		scope.Vantages[0].OS.ID = "ubuntu"
		scope.Vantages[0].Edition = checks.EditionAdvanced
		outboundSetting.Set(scope.Settings, append(slices.Clone(defaultOutboundServices),
			Outbound{Host: "mirror.example.com", Port: 80, Components: anyComponentList, Why: "our mirror"}))

		host := checks.Host{
			Files:   checkstest.FakeFiles(test.files),
			Run:     printingSettings(test.aptOptions, test.environment),
			Network: checkstest.FakeNetwork{LookupFunc: lookupSucceeds, DialFunc: dialOnlyProxy},
		}
		observations := checkstest.Observe(t, &checks.Module{Name: Module.Name, Checks: []*checks.Check{outboundCheck}}, scope, host)
		assert.NotContains(t, toJSON(t, observations), "Plum7", name)

		got := map[string]checks.Status{}
		for _, finding := range judgeOutboundServices(scope, scope.Self(), checks.NewObservations(observations)) {
			if _, isWanted := test.want[finding.Target]; isWanted {
				got[finding.Target] = finding.Status
			}
			if finding.Target == licence {
				assert.NotRegexp(t, "apt|dnf", finding.Remedy.String(), name)
			}
		}
		assert.Equal(t, test.want, got, name)
	}
}

// Release 0.4.0 tried apt's proxy for every service.
func TestOldObservationThroughAptsProxy(t *testing.T) {
	var data outboundData
	assert.NoError(t, json.Unmarshal([]byte(`{"state":"open","proxy":"proxy:3128 (/etc/apt/apt.conf.d/95proxy)"}`), &data))

	for _, service := range defaultOutboundServices {
		isOfCarbonio := strings.HasSuffix(service.Host, ".zextras.io") && service.Host != "repo.zextras.io"
		isDownload := strings.HasSuffix(service.Host, ".apache.org")
		if service.Port != smtpPort {
			assert.Equal(t, isOfCarbonio || isDownload, wasReachedThroughForeignProxy(data, service), service.Host)
		}
	}
}
