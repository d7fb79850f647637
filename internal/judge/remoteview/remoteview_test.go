package remoteview

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDescribeSilences(t *testing.T) {
	const refusal = "refuses connections on port 389"
	ldap1, ldap2 := Silence{Node: "ldap1", Problem: refusal}, Silence{Node: "ldap2", Problem: refusal}

	for want, silences := range map[string][]Silence{
		"ldap1 " + refusal:                              {ldap1},
		"localhost " + refusal:                          {{Node: "localhost:389", Problem: refusal}},
		"ldap1 " + refusal + "; likewise ldap2":         {ldap1, ldap2},
		"ldap1 " + refusal + "; ldap3 does not resolve": {ldap1, {Node: "ldap3", Problem: DoesNotResolve}},
	} {
		assert.Equal(t, want, describeSilences(silences))
	}
}
