package firewall

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
)

// readUFW returns the state of ufw from the files that it loads into the kernel. Only root may read its rules.
func readUFW(ctx context.Context, host checks.Host) (State, error) {
	if !isInstalled(host, "/usr/sbin/ufw") || !isInstalled(host, "/etc/ufw/ufw.conf") {
		return State{Program: None}, nil
	}
	config, err := host.ReadFile("/etc/ufw/ufw.conf")
	if err != nil {
		return State{}, err
	}
	if ufwSetting(config, "ENABLED") != "yes" {
		return State{Program: None}, nil
	}

	// Stopping the unit unloads the rules and leaves the files unchanged. But "ufw enable" loads them without starting
	// the unit, so with an inactive unit only the kernel can tell whether they are in force.
	state := State{Program: UFW}
	units, err := systemd.Show(ctx, host, "ufw.service")
	if err != nil || units[0].Active != "active" && !areUFWRulesLoaded(ctx, host) {
		return state, err
	}

	zone, err := readUFWRules(host)
	state.Zones = []Zone{zone}
	return state, err
}

// areUFWRulesLoaded reports whether the kernel is known to apply the administrator's rules. Stopping ufw empties its
// chains, but leaves the jumps to them in INPUT.
func areUFWRulesLoaded(ctx context.Context, host checks.Host) bool {
	return strings.Contains(saveIPTables(ctx, host), "\n-A ufw-before-input -j ufw-user-input\n")
}

func readUFWRules(host checks.Host) (Zone, error) {
	defaults, err := host.ReadFile("/etc/default/ufw")
	if err != nil {
		return Zone{}, err
	}

	zone := Zone{IsDefault: true, Policy: Uncertain}
	switch ufwSetting(defaults, "DEFAULT_INPUT_POLICY") {
	case "accept":
		zone.Policy = Open
	case "drop", "reject":
		zone.Policy = Closed
	}

	families := []netip.Prefix{allIPv4, allIPv6}
	if ufwSetting(defaults, "IPV6") != "yes" { // ufw then accepts IPv6 only on loopback.
		families = families[:1]
		if zone.Policy != Closed {
			zone.Rules = []Rule{{Access: Closed, Source: allIPv6}}
		}
	}

	for _, family := range families {
		for _, name := range []string{"before", "user", "after"} {
			if family == allIPv6 {
				name += "6"
			}
			content, err := host.ReadFile("/etc/ufw/" + name + ".rules")
			if err != nil {
				return Zone{}, err
			}
			zone.Rules = append(zone.Rules, parseUFWRules(content, family)...)
		}
	}
	return zone, nil
}

// ufwSetting returns the last value, in lower case, that a file of shell variables gives to the named one.
func ufwSetting(content, name string) string {
	value := ""
	for line := range strings.Lines(content) {
		line, _, _ = strings.Cut(line, "#")
		if assigned, found := strings.CutPrefix(strings.TrimSpace(line), name+"="); found {
			value = strings.ToLower(strings.Trim(assigned, `"'`))
		}
	}
	return value
}

// ufwInputChains are the chains through which ufw sends each incoming connection.
var ufwInputChains = []string{"ufw-before-input", "ufw-user-input", "ufw-after-input"}

// parseUFWRules returns the rules for incoming connections in a file that has the format of iptables-restore.
func parseUFWRules(content string, family netip.Prefix) []Rule {
	var inserted, appended []Rule
	for line := range strings.Lines(content) {
		words := splitWords(strings.ReplaceAll(line, "ufw6-", "ufw-"))
		if len(words) < 2 || words[0] != "-A" && words[0] != "-I" {
			continue
		}

		chain := words[1]
		isUFWChain := slices.Contains(ufwInputChains, chain)
		rules := parseIPTablesRule(words[2:], family)
		switch {
		case isUFWChain && words[0] == "-A":
			appended = append(appended, rules...)
		case isUFWChain, chain == "INPUT", chain == "PREROUTING": // We do not know when such a rule is tried.
			inserted = append(inserted, withUnknownConditions(rules)...)
		}
	}
	return append(inserted, appended...)
}

func withUnknownConditions(rules []Rule) []Rule {
	var known []Rule
	for _, rule := range rules {
		known = append(known, rule.withUnknownCondition()...)
	}
	return known
}
