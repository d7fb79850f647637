package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestAFailureIsACauseUnderItsAliases(t *testing.T) {
	probe := newProbe(0, observeConstant)
	disk := newCheck("m.disk", probe)
	store := newCheck("m.store", probe)
	n1, n2 := fromVantage("n1"), fromVantage("n2")

	ldapOnN1 := checks.DataDiskRef(checks.LDAPData, "n1")
	kafkaOnN1 := checks.DataDiskRef(checks.KafkaData, "n1")
	consulOnN1 := checks.DataDiskRef(checks.ConsulData, "n1")

	module := newModule(constantJudge(
		disk.Fail(n1, "/opt", "full").WithAliases(ldapOnN1).WithAliases(kafkaOnN1),
		disk.Warn(n1, "/var", "nearly full").WithAliases(consulOnN1),
		store.Fail(n1, "first alias", "down").CausedBy(ldapOnN1),
		store.Fail(n1, "second alias", "down").CausedBy(kafkaOnN1),
		store.Fail(n1, "real name", "down").CausedBy(disk.Ref("/opt")),
		store.Fail(n2, "seen from another node", "down").CausedBy(ldapOnN1),
		store.Fail(n2, "disk of another node", "down").CausedBy(checks.DataDiskRef(checks.LDAPData, "n2")),
		store.Fail(n1, "alias of a warning", "down").CausedBy(consulOnN1),
	), disk, store)

	causes := map[string]checks.FindingRef{}
	for _, finding := range judgeModule(t, module, checks.Scope{Vantages: []checks.Vantage{{Node: "n1"}, {Node: "n2"}}}) {
		if finding.Cause != nil {
			causes[finding.Target] = *finding.Cause
		}
	}

	// A consequence refers to its cause by the real check and target, which the report lists.
	assert.Equal(t, map[string]checks.FindingRef{
		"first alias":            disk.Ref("/opt"),
		"second alias":           disk.Ref("/opt"),
		"real name":              disk.Ref("/opt"),
		"seen from another node": disk.Ref("/opt"),
	}, causes)
}
