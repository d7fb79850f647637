package firewall

// This file notices native nftables rules that drop what they do not list. It does not find out what they list.

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// maxDroppingTables limits the tables that are named.
const maxDroppingTables = 4

// FindDroppingTables returns the nftables tables, such as "inet filter", that drop incoming packets by default. It leaves
// out those of the active program and those of iptables, which include ufw's.
//
// It returns none if the rules cannot be read. Reading them needs CAP_NET_ADMIN.
func FindDroppingTables(ctx context.Context, host checks.Host, active Program) []string {
	// The output is text, because the JSON of nft 1.0.6 does not show that a table is dormant. --terse leaves out the
	// members of sets, which are addresses of clients.
	ruleset, _ := host.Run(ctx, "nft", "--stateless", "--terse", "list", "ruleset")

	var tables []string
	for _, chain := range findDroppingChains(ruleset) {
		isFirewallds := active == Firewalld && strings.HasSuffix(chain.table, " firewalld")
		if !isFirewallds && !belongsToIPTables(ctx, host, chain) {
			tables = append(tables, chain.table)
		}
	}

	tables = xslices.SortedUnique(tables)
	return tables[:min(len(tables), maxDroppingTables)]
}

// belongsToIPTables reports whether iptables shows the chain as one that drops. The name does not settle that, because
// native rules may use it too, and iptables then refuses to list them.
func belongsToIPTables(ctx context.Context, host checks.Host, chain nftChainName) bool {
	program := map[string]string{"ip filter": "iptables-save", "ip6 filter": "ip6tables-save"}[chain.table]
	if program == "" || chain.chain != "INPUT" {
		return false
	}

	saved, _ := host.Run(ctx, program)
	return parseInputChain(saved).Policy == Closed
}

type nftChainName struct{ table, chain string }

// nftChains holds the lines of each chain.
type nftChains map[nftChainName][]string

var (
	incomingHookPattern   = lazyregexp.New(`^type filter hook (?:input|prerouting|ingress) `)
	droppingPolicyPattern = lazyregexp.New(`^type filter hook .* policy drop;`)
	// nftSideEffectPattern matches the parts of a rule that neither select packets nor decide about them.
	nftSideEffectPattern = lazyregexp.New(`\b(?:comment "[^"]*"|counter(?: name "[^"]*")?|` +
		`log(?: prefix "[^"]*"| (?:level|group|snaplen|queue-threshold) \w+| flags (?:tcp |ip )?[\w,]+)*)(?: |$)`)
	// newConnectionsPattern matches the conditions that every new TCP connection from another machine meets.
	newConnectionsPattern = lazyregexp.New(`^(?:(?:(?:meta l4proto|ip protocol|ip6 nexthdr) tcp|ct state (?:invalid,)?new(?:,untracked)?|` +
		`iif(?:name)? != "lo") )*`)
)

// findDroppingChains returns the base chains for incoming packets that drop by default, in the output of "nft list ruleset".
func findDroppingChains(ruleset string) []nftChainName {
	chains := nftChains{}
	var baseChains []nftChainName
	var current nftChainName
	isInForce := false

	// nft indents each level by one tab.
	for line := range strings.Lines(ruleset) {
		depth := len(line) - len(strings.TrimLeft(line, "\t"))
		line = strings.TrimSpace(line)

		switch words := strings.Fields(line); {
		case depth == 0 && len(words) > 2 && words[0] == "table":
			current = nftChainName{table: words[1] + " " + words[2]}
			isInForce = words[1] != "arp" && words[1] != "bridge"
		case depth == 1 && strings.HasPrefix(line, "flags ") && strings.Contains(line, "dormant"):
			isInForce = false
		case depth == 1 && len(words) > 1 && words[0] == "chain":
			current.chain = words[1]
		case depth == 1:
			current.chain = ""
		case depth == 2 && current.chain != "" && isInForce:
			chains[current] = append(chains[current], line)
			if incomingHookPattern.MatchString(line) {
				baseChains = append(baseChains, current)
			}
		}
	}

	return xslices.Filter(baseChains, func(name nftChainName) bool {
		access := chains.defaultAccess(name, map[nftChainName]bool{})
		return access == Closed || access == "" && slices.ContainsFunc(chains[name], droppingPolicyPattern.MatchString)
	})
}

// defaultAccess returns what the first unconditional rule of a chain does with a new connection, or "" if that is left to
// the calling chain or the policy. A chain that was visited before has decided nothing.
func (c nftChains) defaultAccess(name nftChainName, visited map[nftChainName]bool) Access {
	if visited[name] {
		return ""
	}
	visited[name] = true

	for _, rule := range c[name] {
		rule = nftSideEffectPattern.ReplaceAllString(rule, "")
		rule = newConnectionsPattern.ReplaceAllString(rule, "")

		switch verdict, target, _ := strings.Cut(strings.TrimSpace(rule), " "); verdict {
		case "drop", "reject":
			return Closed
		case "accept":
			return Open
		case "return":
			return ""
		case "jump", "goto":
			if access := c.defaultAccess(nftChainName{name.table, target}, visited); access != "" || verdict == "goto" {
				return access
			}
		}
	}
	return ""
}
