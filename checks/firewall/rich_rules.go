package firewall

import (
	"slices"
	"strconv"
	"strings"
)

// richRuleElements maps each element of a rich rule to its attributes. For example, `source address="10.0.0.1"` is
// the element "source" with the attribute "address". The word NOT is an attribute without a value.
type richRuleElements map[string]map[string]string

func parseRichRuleElements(text string) richRuleElements {
	elements := richRuleElements{}
	attributes := map[string]string{}
	for _, word := range splitWords(text) {
		name, value, isAttribute := strings.Cut(word, "=")
		if isAttribute || strings.EqualFold(word, "not") {
			attributes[strings.ToLower(name)] = strings.Trim(value, `"`)
			continue
		}
		attributes = map[string]string{}
		elements[word] = attributes
	}
	return elements
}

func (e richRuleElements) hasAny(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return e[name] != nil })
}

// knownRichRuleElements are the elements whose effect on a connection parseRichRule knows.
var knownRichRuleElements = []string{
	"rule", "source", "destination", "service", "port", "protocol", "log", "nflog", "audit", "limit",
	"accept", "reject", "drop",
}

// parseRichRule translates a rule in the language of firewalld.richlanguage(5). serviceRules returns the rules that
// open a named service.
func parseRichRule(text string, serviceRules func(name string) []Rule) []Rule {
	elements := parseRichRuleElements(text)

	var rule Rule
	switch {
	case elements.hasAny("icmp-type", "icmp-block"):
		return nil
	case elements.hasAny("accept", "forward-port"):
		rule.Access = Open
	case elements.hasAny("reject", "drop"):
		rule.Access = Closed
	default:
		return nil
	}

	rule.Priority, _ = strconv.Atoi(elements["rule"]["priority"]) // Without the attribute, the priority is 0.
	isUnderstood := rule.setRichAddresses(elements)
	for name := range elements {
		isUnderstood = isUnderstood && slices.Contains(knownRichRuleElements, name)
	}

	switch {
	case elements.hasAny("port"):
		isUnderstood = rule.setPorts([]string{elements["port"]["protocol"]}, elements["port"]["port"]) && isUnderstood
	case elements.hasAny("forward-port"):
		rule.setPorts([]string{elements["forward-port"]["protocol"]}, elements["forward-port"]["port"])
	case elements.hasAny("protocol"):
		rule.Ports = []PortRange{allPorts(elements["protocol"]["value"])}
	case elements.hasAny("service"):
		for _, part := range serviceRules(elements["service"]["name"]) {
			rule.Ports = append(rule.Ports, part.Ports...)
			isUnderstood = isUnderstood && part.Access == Open
		}
		if len(rule.Ports) == 0 {
			return nil
		}
	}

	if !isUnderstood {
		return rule.withUnknownCondition()
	}
	return []Rule{rule}
}

// setRichAddresses limits the rule to the family, source and destination of a rich rule. It reports false if one of
// them is negated, or is an IP set or a MAC address.
func (r *Rule) setRichAddresses(elements richRuleElements) bool {
	switch elements["rule"]["family"] {
	case "ipv4":
		r.Source = allIPv4
	case "ipv6":
		r.Source = allIPv6
	}

	isPlain := func(attributes map[string]string) bool {
		return attributes == nil || len(attributes) == 1 && attributes["address"] != ""
	}
	source, destination := elements["source"], elements["destination"]
	hasSource := isPlain(source) && setNetwork(&r.Source, source["address"])
	hasDestination := isPlain(destination) && setNetwork(&r.Destination, destination["address"])
	return hasSource && hasDestination
}
