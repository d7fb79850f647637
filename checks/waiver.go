package checks

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"carbonio-check/internal/model/custom"
	"carbonio-check/platform"
)

// Waivers is the setting that lists the findings which the user accepts for a limited time.
var Waivers = &Setting[[]Waiver]{
	Key: "waivers",
	Doc: "Findings that you accept until a given date. They are shown as waived and do not affect the verdict. " +
		"A waiver covers the findings of its check up to the status accept (warn, unknown or fail), and their symptoms. " +
		"It covers a problem that affects users only if its target is more than *, and it never covers a cluster's outage. " +
		"The keys target and vantage (the node that ran the check) are optional, and * in them matches any text.",
	Sample: "- check: storage.space\n" +
		"  target: /opt*\n" +
		"  vantage: mbox1.example.com\n" +
		"  accept: fail\n" +
		"  reason: the new disks arrive in January\n" +
		"  until: 2027-01-31",
}

// MaintenanceWindowsSetting is the setting that lists the nodes under maintenance.
var MaintenanceWindowsSetting = &Setting[[]MaintenanceWindow]{
	Key: "maintenance",
	Doc: "Nodes that are under maintenance. Findings from or about these nodes, and their consequences, are shown " +
		"but do not affect the exit status, except for the outage of a cluster or another node. While a window hides a problem, " +
		"the verdict is IN MAINTENANCE. The command upgrade ignores windows. " +
		"If from is omitted, the maintenance starts immediately.",
	Sample: "- node: svc2.example.com\n" +
		"  from: 2027-01-15T22:00+01:00\n" +
		"  until: 2027-01-16T02:00+01:00\n" +
		"  reason: security updates",
}

// globalSettingsModule holds the settings that apply to the findings of all modules.
// It has the form of a module so that it can be validated like one.
var globalSettingsModule = &Module{
	Name:     "checks",
	Settings: []AnySetting{ScenarioSetting, EditionSetting, Waivers, MaintenanceWindowsSetting},
}

// A Waiver accepts the findings of one check until a date. It cannot cover all checks of a module, because that would
// hide new faults. Target and Vantage are patterns of [path.Match], in which * also matches a slash. An empty pattern
// matches everything.
type Waiver struct {
	Check   string `json:"check" yaml:"check"`
	Target  string `json:"target,omitempty" yaml:"target"`
	Vantage string `json:"vantage,omitempty" yaml:"vantage"`
	Accept  Status `json:"accept" yaml:"accept"` // the worst status that the waiver covers
	Reason  string `json:"reason" yaml:"reason"`
	Until   Date   `json:"until" yaml:"until"`
	// Line is the waiver's line number in the configuration file.
	Line int `json:"-" yaml:"-"`
	// CustomID is "site.NAME" if the configuration file names the check like that, which must then be configured.
	CustomID string `json:"-" yaml:"-"`
}

// UnmarshalYAML decodes a waiver, and returns an error if the waiver is incomplete. The error needs no line number,
// because the YAML reader adds one.
func (w *Waiver) UnmarshalYAML(node *platform.YAMLNode) error {
	type waiver Waiver // a copy of the type without UnmarshalYAML, to avoid endless recursion
	if err := platform.DecodeYAML(node, (*waiver)(w)); err != nil {
		return err
	}

	w.Line = node.Line
	w.Check, w.Target = TranslateOldCheckName(w.Check, w.Target)

	if custom.IsID(w.Check) {
		name := custom.NameOf(w.Check)
		if !matchesWaiverPattern(w.Target, name) {
			return fmt.Errorf("a waiver for %s has no target; to limit it to one node, use the key vantage", w.Check)
		}
		w.CustomID = w.Check
		w.Check, w.Target = custom.CheckID, name
	}

	_, targetErr := path.Match(w.Target, "")
	_, vantageErr := path.Match(w.Vantage, "")
	switch {
	case w.Check == "":
		return errors.New("a waiver needs the key check")
	case w.Accept != Warn && w.Accept != Unknown && w.Accept != Fail:
		return errors.New("a waiver needs the key accept, which is the worst status that it covers: warn, unknown or fail")
	case targetErr != nil || vantageErr != nil:
		return errors.New("target and vantage are patterns, so each [ needs a matching ]")
	}
	return requireReasonAndEndDate("a waiver", w.Reason, w.Until)
}

// requireReasonAndEndDate returns an error if a waiver or maintenance window would silence findings without a reason,
// or for ever.
func requireReasonAndEndDate(kind, reason string, until Date) error {
	switch {
	case strings.TrimSpace(reason) == "":
		return fmt.Errorf("%s needs the key reason", kind)
	case until == Date{}:
		return fmt.Errorf("%s needs the key until, which is its end date", kind)
	}
	return nil
}

// HasTarget reports whether the waiver is for certain targets, and not for whatever its check finds.
func (w Waiver) HasTarget() bool { return strings.Trim(w.Target, "*?") != "" }

// MatchesVantage reports whether the waiver applies to findings from the given node.
func (w Waiver) MatchesVantage(vantage string) bool { return matchesWaiverPattern(w.Vantage, vantage) }

// Matches reports whether the waiver names the finding's check, target and vantage.
// A matching waiver may still not cover the finding, for example because it has expired.
func (w Waiver) Matches(finding Finding) bool {
	return w.Check == finding.Check.ID &&
		matchesWaiverPattern(w.Target, cmp.Or(finding.Target, finding.Vantage)) &&
		w.MatchesVantage(finding.Vantage)
}

// matchesWaiverPattern reports whether text matches a waiver's pattern.
func matchesWaiverPattern(pattern, text string) bool {
	// Hide the slashes from path.Match, so that * matches them too.
	matched, _ := path.Match(strings.ReplaceAll(pattern, "/", "\x00"), strings.ReplaceAll(text, "/", "\x00"))
	return matched || pattern == "" || pattern == text
}

// A MaintenanceWindow is a period during which the findings by or about one node do not count.
type MaintenanceWindow struct {
	Node   string `json:"node" yaml:"node"` // the node's fully qualified or short host name
	From   Date   `json:"from,omitzero" yaml:"from"`
	Until  Date   `json:"until" yaml:"until"`
	Reason string `json:"reason" yaml:"reason"`
}

// UnmarshalYAML decodes a maintenance window, and returns an error if the window is incomplete. The error needs no line
// number, because the YAML reader adds one.
func (w *MaintenanceWindow) UnmarshalYAML(node *platform.YAMLNode) error {
	type window MaintenanceWindow // a copy of the type without UnmarshalYAML, to avoid endless recursion
	if err := platform.DecodeYAML(node, (*window)(w)); err != nil {
		return err
	}

	switch {
	case w.Node == "":
		return errors.New("maintenance needs the key node")
	case w.Until != Date{} && !w.From.Start().Before(w.Until.End()):
		return errors.New("maintenance ends before it begins")
	}
	return requireReasonAndEndDate("maintenance", w.Reason, w.Until)
}

// AppliesTo reports whether the window names the node, by its full or its short name.
func (w MaintenanceWindow) AppliesTo(node string) bool {
	shortName, _, _ := strings.Cut(node, ".")
	return strings.EqualFold(w.Node, node) || strings.EqualFold(w.Node, shortName)
}

// IsActive reports whether now is within the window.
func (w MaintenanceWindow) IsActive(now time.Time) bool {
	return !now.Before(w.From.Start()) && now.Before(w.Until.End())
}

// Waived records why a finding does not count towards the verdict.
type Waived struct {
	Until  Date
	Reason string
	// Node is the node under maintenance. It is empty if a waiver covers the finding.
	Node string
}
