package firewall

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// wordPattern matches a word, which may contain spaces inside double quotes.
var wordPattern = lazyregexp.New(`(?:"(?:[^"\\]|\\.)*"|\S)+`)

// splitWords splits text at the spaces outside double quotes. The words keep their quotes.
func splitWords(text string) []string { return wordPattern.FindAllString(text, -1) }

// parseIPTablesRule translates the options of an iptables rule for the given address family. It returns one rule, or
// none if the rule decides no new TCP or UDP connection from another machine.
func parseIPTablesRule(words []string, family netip.Prefix) []Rule {
	options := parseIPTablesOptions(words)
	take := func(names ...string) string {
		value := ""
		for _, name := range names {
			value += options[name]
			delete(options, name)
		}
		return value
	}
	take("-m", "--match", "--comment", "--reject-with")

	rule := Rule{Source: family, Access: accessOfTarget(take("-j", "--jump", "-g", "--goto"))}
	rule.Interface = take("-i", "--in-interface")
	states := take("--ctstate", "--state")
	if rule.Access == "" || rule.Interface == "lo" || states != "" && !strings.Contains(states, "NEW") {
		return nil
	}

	protocols := []string{"tcp", "udp"}
	switch protocol := take("-p", "--protocol"); protocol {
	case "", "all":
	case "tcp", "6":
		protocols = protocols[:1]
	case "udp", "17":
		protocols = protocols[1:]
	default:
		return nil
	}

	ports := take("--dport", "--dports", "--destination-port", "--destination-ports")
	isUnderstood := rule.setPorts(protocols, ports)
	isUnderstood = setNetwork(&rule.Source, take("-s", "--source")) && isUnderstood
	isUnderstood = setNetwork(&rule.Destination, take("-d", "--destination")) && isUnderstood

	if !isUnderstood || len(options) > 0 {
		return rule.withUnknownCondition()
	}
	return []Rule{rule}
}

// parseIPTablesOptions returns the value of each option. The name of a negated option starts with "!".
func parseIPTablesOptions(words []string) map[string]string {
	options := map[string]string{}
	name := ""
	for i, word := range words {
		switch {
		case word == "!":
		case strings.HasPrefix(word, "-"):
			name = word
			if i > 0 && words[i-1] == "!" {
				name = "!" + word
			}
			options[name] = ""
		default:
			options[name] += word
		}
	}
	return options
}

// undecidingTargets are the targets that never let a connection in, and leave a normal one to later rules or the policy.
var undecidingTargets = []string{"", "LOG", "NFLOG", "ufw-not-local", "ufw-skip-to-policy-input"}

// accessOfTarget returns what the target of an iptables rule does with a connection, or "" if it decides nothing.
func accessOfTarget(target string) Access {
	switch {
	case target == "ACCEPT", target == "ufw-user-limit-accept":
		return Open
	case target == "DROP", target == "REJECT", target == "ufw-user-limit":
		return Closed
	case slices.Contains(undecidingTargets, target), strings.Contains(target, "-logging-"):
		return ""
	}
	return Uncertain
}

// setPorts limits the rule to the protocols, and to the ports in a comma-separated list unless that is empty.
// It reports false, and leaves all ports of the protocols, if it cannot parse the list.
func (r *Rule) setPorts(protocols []string, list string) bool {
	isUnderstood := true
	for _, protocol := range protocols {
		for item := range strings.SplitSeq(list, ",") {
			ports, ok := parsePortRange(protocol, item)
			if !ok {
				ports = allPorts(protocol)
				isUnderstood = isUnderstood && list == ""
			}
			r.Ports = append(r.Ports, ports)
		}
	}
	return isUnderstood
}

// setNetwork stores the network that text names, unless text is empty. It reports false if it cannot parse the text.
func setNetwork(field *netip.Prefix, text string) bool {
	network, ok := parseNetwork(text)
	if ok {
		*field = network
	}
	return ok || text == ""
}
