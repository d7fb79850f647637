package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/cluster"
)

const haproxyConfig = `backend ldap_service_back
  server                ldap-1 svc1.example.com:389 check fall 1
  # server ldap-2 svc2.example.com:389
  server no-port svc3.example.com
  timeout server 1800s
listen region_one
	default-server inter 3s
	server svc1.example.com ipv4@10.0.0.1:5432 check port 8008 # the first
`

func TestParseHAProxyServers(t *testing.T) {
	require.Equal(t, []cluster.HAProxyServer{
		{Name: "ldap-1", Host: "svc1.example.com", Port: 389},
		{Name: "svc1.example.com", Host: "10.0.0.1", Port: 5432},
	}, cluster.ParseHAProxyServers(haproxyConfig))
}

func FuzzParseHAProxyServers(f *testing.F) {
	f.Add(haproxyConfig)
	f.Fuzz(func(t *testing.T, config string) {
		for _, server := range cluster.ParseHAProxyServers(config) {
			require.NotEmpty(t, server.Name)
		}
	})
}
