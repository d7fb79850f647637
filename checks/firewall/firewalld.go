package firewall

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// These name firewalld on the system bus; see firewalld.dbus(5).
const (
	firewalldService = "org.fedoraproject.FirewallD1"
	firewalldObject  = "/org/fedoraproject/FirewallD1"
)

// readFirewalld returns the runtime configuration of firewalld, which must be version 0.9 or newer.
func readFirewalld(ctx context.Context, host checks.Host) (State, error) {
	if !isInstalled(host, "/usr/sbin/firewalld") {
		return State{Program: None}, nil
	}
	isRunning, err := callBus(ctx, host,
		"org.freedesktop.DBus", "/org/freedesktop/DBus", "org.freedesktop.DBus.NameHasOwner", firewalldService)
	if err != nil {
		return State{}, err
	}
	if isRunning.text != "true" {
		return State{Program: None}, nil
	}

	state := State{Program: Firewalld}
	if host.Machine.UID() != 0 { // polkit would ask another user for a password.
		return state, fmt.Errorf("cannot read the firewalld rules: %w", fs.ErrPermission)
	}

	reader := firewalldReader{
		callMethod: func(method string, args ...string) (busValue, error) {
			return callBus(ctx, host, firewalldService, firewalldObject, firewalldService+"."+method, args...)
		},
		rulesByService: map[string][]Rule{},
	}
	state.Zones = reader.readZones()
	return state, reader.err
}

// A firewalldReader queries firewalld. After the first error, which it keeps, all queries return nothing.
type firewalldReader struct {
	callMethod     func(method string, args ...string) (busValue, error)
	rulesByService map[string][]Rule
	err            error
}

func (r *firewalldReader) call(method string, args ...string) busValue {
	var value busValue
	if r.err == nil {
		value, r.err = r.callMethod(method, args...)
	}
	return value
}

func (r *firewalldReader) readZones() []Zone {
	defaultZone := r.call("getDefaultZone").text
	names := []string{defaultZone}
	for _, pair := range r.call("zone.getActiveZones").items {
		names = append(names, pair.item(0).text)
	}
	outsideZones := r.readRulesOutsideZones()

	var zones []Zone
	for _, name := range xslices.SortedUnique(names) {
		settings := r.call("zone.getZoneSettings2", name)
		zone := Zone{
			Name:       name,
			IsDefault:  name == defaultZone,
			Interfaces: settings.get("interfaces").texts(),
			Rules:      slices.Concat(outsideZones, r.rulesOf(settings)),
			Policy:     Closed,
		}
		if settings.get("target").text == "ACCEPT" {
			zone.Policy = Open
		}

		for _, source := range settings.get("sources").texts() {
			if network, ok := parseNetwork(source); ok {
				zone.Sources = append(zone.Sources, network)
			} else {
				zone.HasOtherSources = true
			}
		}
		zones = append(zones, zone)
	}
	return zones
}

// readRulesOutsideZones returns what policies and direct rules may open. We do not work out to which connections they
// apply, or when they are tried.
func (r *firewalldReader) readRulesOutsideZones() []Rule {
	var rules []Rule
	for _, pair := range r.call("policy.getActivePolicies").items {
		if !slices.Contains(pair.item(1).get("egress_zones").texts(), "HOST") {
			continue
		}
		settings := r.call("policy.getPolicySettings", pair.item(0).text)
		rules = append(rules, r.rulesOf(settings)...)
		if settings.get("target").text == "ACCEPT" {
			rules = append(rules, Rule{Access: Open})
		}
	}

	// A direct rule has the fields family, table, chain, priority and arguments. A passthrough has the first and the last.
	for _, rule := range r.call("direct.getAllRules").items {
		if chain := rule.item(2).text; chain != "OUTPUT" && chain != "FORWARD" && chain != "POSTROUTING" {
			rules = append(rules, parseIPTablesRule(rule.item(4).texts(), netip.Prefix{})...)
		}
	}
	for _, passthrough := range r.call("direct.getAllPassthroughs").items {
		rules = append(rules, parseIPTablesRule(passthrough.item(1).texts(), netip.Prefix{})...)
	}
	return withUnknownConditions(rules)
}

// rulesOf returns the rules in the settings of a zone or a policy, in the order in which firewalld tries them.
func (r *firewalldReader) rulesOf(settings busValue) []Rule {
	rules := portRules(settings)
	for _, service := range settings.get("services").texts() {
		rules = append(rules, r.serviceRules(service)...)
	}

	// The key of the rich rules is "rules_str" in a zone, and "rich_rules" in a policy.
	for _, text := range append(settings.get("rules_str").texts(), settings.get("rich_rules").texts()...) {
		rules = append(rules, parseRichRule(text, r.serviceRules)...)
	}

	// Among rules of one priority, those that close a port come first (firewalld.richlanguage(5)).
	// The values of Access happen to sort in that order.
	slices.SortStableFunc(rules, func(a, b Rule) int {
		return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.Access, b.Access))
	})

	// Forwarding happens before all filtering.
	var forwarded []Rule
	for _, forward := range settings.get("forward_ports").items {
		rule := Rule{Access: Uncertain}
		rule.setPorts([]string{forward.item(1).text}, forward.item(0).text)
		forwarded = append(forwarded, rule)
	}
	return append(forwarded, rules...)
}

// serviceRules returns the rules that open the ports of a service, and of the services that it includes.
func (r *firewalldReader) serviceRules(name string) []Rule {
	if rules, isKnown := r.rulesByService[name]; isKnown {
		return rules
	}
	r.rulesByService[name] = nil // Services may include each other.

	settings := r.call("getServiceSettings2", name)
	rules := portRules(settings)
	if len(settings.get("destination").items) > 0 {
		rules = withUnknownConditions(rules)
	}
	for _, included := range settings.get("includes").texts() {
		rules = append(rules, r.serviceRules(included)...)
	}

	r.rulesByService[name] = rules
	return rules
}

// portRules returns the rules for the ports, protocols and source ports that a zone, a policy or a service opens.
func portRules(settings busValue) []Rule {
	var rules []Rule
	for _, port := range settings.get("ports").items {
		rule := Rule{Access: Open}
		if !rule.setPorts([]string{port.item(1).text}, port.item(0).text) {
			rule.Access = Uncertain
		}
		rules = append(rules, rule)
	}

	for _, protocol := range settings.get("protocols").texts() {
		rules = append(rules, Rule{Access: Open, Ports: []PortRange{allPorts(protocol)}})
	}
	for _, port := range settings.get("source_ports").items {
		rules = append(rules, Rule{Access: Uncertain, Ports: []PortRange{allPorts(port.item(1).text)}})
	}
	return rules
}
