package ldapurl

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNormalize(t *testing.T) {
	for urls, want := range map[string]string{
		"":                                 "",
		"ldap://localhost:389":             "ldap://localhost:389",
		" ldaps://svc1   ldap://[::1] ":    "ldaps://svc1:636 ldap://[::1]:389",
		"ldap://admin:secret@svc1/dc=a?cn": "ldap://svc1:389",
		"ldapi:/// svc1 ldap://svc2:1389":  "ldap://svc2:1389",
	} {
		assert.Equal(t, want, Normalize(urls), urls)
	}
}

func TestIsLocal(t *testing.T) {
	for host, want := range map[string]bool{"LocalHost": true, "127.0.1.1": true, "::1": true, "svc1": false, "10.0.0.1": false} {
		assert.Equal(t, want, Server{Host: host}.IsLocal(), host)
	}
}
