package remote

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/x/xslices"
)

func TestParseServers(t *testing.T) {
	for list, want := range map[string]string{
		"svc1.example.com":                        "[svc1.example.com:9092]",
		" SVC1.example.com. , svc1.example.com, ": "[svc1.example.com:9092]",
		"kafka_1:9092,kafka_2":                    "[kafka_1:9092 kafka_2:9092]",
		"a,a:9093,b:9094,A:9092":                  "[a:9092 a:9093 b:9094]",
		"10.0.0.11:19092,[2001:DB8::1]:19092":     "[10.0.0.11:19092 [2001:db8::1]:19092]",
		"2001:db8::1,[2001:db8::2]":               "[[2001:db8::1]:9092 [2001:db8::2]:9092]",
	} {
		servers, err := ParseServers(Kafka, list)
		require.NoError(t, err, list)
		assert.Equal(t, want, fmt.Sprint(servers.List), list)
	}
}

func TestParseServersNamesTheMistake(t *testing.T) {
	var tooMany strings.Builder
	for i := range MaxServers + 1 {
		fmt.Fprintf(&tooMany, "svc%d,", i)
	}

	for list, want := range map[string]string{
		"":                  "names no host",
		"a b":               "separate the servers with commas",
		"a:9092 b:9092":     "separate the servers with commas",
		"$(reboot)":         "not a hostname",
		"a:":                "1 to 65535",
		"a:65536":           "1 to 65535",
		"LDAPS://a:636":     "LDAPS is not supported",
		"ldap://a":          "not a URL",
		"admin:hunter2@a:1": "give a login with --user and --password-file",
		tooMany.String():    "more than 64",
	} {
		_, err := ParseServers(Kafka, list)
		require.ErrorContains(t, err, want, list)
		assert.NotContains(t, err.Error(), "hunter2")
	}
}

func FuzzParseServers(f *testing.F) {
	f.Add("A.example.com.:1,[::ffff:10.0.0.1]:1")
	f.Fuzz(func(t *testing.T, list string) {
		servers, err := ParseServers(LDAP, list)
		if err != nil {
			return
		}

		for _, server := range servers.List {
			assert.Equal(t, server.Host, HostOf(server.Host))
			assert.Equal(t, server.Host, HostOf(server.String()))
		}

		items := xslices.Map(servers.List, Server.String)
		again, err := ParseServers(LDAP, strings.Join(items, ","))
		require.NoError(t, err)
		assert.Equal(t, servers, again)
	})
}
