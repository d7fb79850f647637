package firewall

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// nativeOnlySSH is what nft 1.0.6 prints. TestNFTables in fixtures/real compares more rules with the kernel.
const nativeOnlySSH = `table inet filter {
	set banned {
		type ipv4_addr
	}

	chain rest {
		log prefix "x"
		counter reject with icmpx admin-prohibited
	}

	chain input {
		type filter hook input priority filter; policy drop;
		ip saddr @banned drop
		tcp dport 22 accept
	}
}
`

func TestFindDroppingTables(t *testing.T) {
	replace := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(nativeOnlySSH) }
	ending := func(policy string, rules ...string) string {
		return replace("policy drop", "policy "+policy, "22 accept\n", "22 accept\n\t\t"+strings.Join(rules, "\n\t\t")+"\n")
	}
	likeIPTables := replace("inet filter", "ip filter", "chain input", "chain INPUT")

	for name, test := range map[string]struct {
		ruleset, saved string
		active         Program
		want           string
	}{
		"the policy":                {ruleset: nativeOnlySSH, want: "inet filter"},
		"beside firewalld":          {ruleset: nativeOnlySSH, active: Firewalld, want: "inet filter"},
		"a last rule":               {ruleset: ending("accept", `log prefix "a drop" flags all counter drop comment "x"`), want: "inet filter"},
		"all new TCP connections":   {ruleset: ending("accept", "ct state new meta l4proto tcp reject with tcp reset"), want: "inet filter"},
		"a jump":                    {ruleset: ending("accept", "jump rest"), want: "inet filter"},
		"a return to the policy":    {ruleset: ending("drop", "return", "accept"), want: "inet filter"},
		"a loop":                    {ruleset: ending("drop", "goto input", "accept"), want: "inet filter"},
		"a conditional jump":        {ruleset: ending("accept", "tcp dport 23 jump rest")},
		"a rate limit":              {ruleset: ending("accept", "limit rate over 10/second drop")},
		"an anonymous chain":        {ruleset: ending("accept", "tcp dport 23 jump {", "\tdrop", "}")},
		"the rest is accepted":      {ruleset: ending("drop", "counter accept")},
		"forwarded packets":         {ruleset: replace("hook input", "hook forward")},
		"a dormant table":           {ruleset: replace("filter {\n", "filter {\n\tflags dormant\n")},
		"a bridge":                  {ruleset: replace("table inet", "table bridge")},
		"firewalld":                 {ruleset: replace("inet filter", "inet firewalld"), active: Firewalld},
		"left behind by firewalld":  {ruleset: replace("inet filter", "inet firewalld"), want: "inet firewalld"},
		"iptables":                  {ruleset: likeIPTables, saved: onlySSH},
		"only named after iptables": {ruleset: likeIPTables, saved: "# Table `filter' is incompatible, use 'nft' tool.\n", want: "ip filter"},
	} {
		run := checkstest.FakeCommands(map[string]string{"nft --stateless --terse list ruleset": test.ruleset, "iptables-save": test.saved})
		assert.Equal(t, test.want, strings.Join(FindDroppingTables(t.Context(), checks.Host{Run: run}, test.active), ", "), name)
	}
}

func FuzzFindDroppingChains(f *testing.F) {
	f.Add(nativeOnlySSH)
	f.Fuzz(func(_ *testing.T, ruleset string) { findDroppingChains(ruleset) })
}
