package checks

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/platform"
)

// Waivers is the setting of the findings that are accepted for a while.
var Waivers = &Setting[[]Waiver]{
	Key: "waivers",
	Doc: "Findings that are accepted for a while: they are shown as waived and do not count. One that gets " +
		"worse than accept (warn, unknown or fail) counts again, and what has stopped always does. A waiver " +
		"covers its finding alone, not the consequences. target and vantage, the node that looked, are " +
		"optional; * stands for anything.",
	Sample: "- check: storage.space\n" +
		"  target: /opt*\n" +
		"  vantage: mbox1.example.com\n" +
		"  accept: fail\n" +
		"  reason: the new disks arrive in January\n" +
		"  until: 2027-01-31",
}

// MaintenanceWindows is the setting of the nodes that are under maintenance.
var MaintenanceWindows = &Setting[[]MaintenanceWindow]{
	Key: "maintenance",
	Doc: "Nodes that are being worked on: what is found by or about them, and its consequences, is shown and " +
		"does not count; what has stopped always does. Without from, the maintenance has begun.",
	Sample: "- node: svc2.example.com\n" +
		"  from: 2027-01-15T22:00+01:00\n" +
		"  until: 2027-01-16T02:00+01:00\n" +
		"  reason: security updates",
}

// common are the settings that are of no subject, but of what is made of the findings of all.
var common = &Module{Name: "checks", Settings: []AnySetting{Waivers, MaintenanceWindows}}

// A Waiver accepts the findings of a check until a certain date. Patterns are those of
// [path.Match], in which * also stands for a slash; an empty one matches anything.
type Waiver struct {
	Check   string `json:"check" yaml:"check"`
	Target  string `json:"target,omitempty" yaml:"target"`
	Vantage string `json:"vantage,omitempty" yaml:"vantage"`
	Accept  Status `json:"accept" yaml:"accept"` // the worst status that it covers
	Reason  string `json:"reason" yaml:"reason"`
	Until   Date   `json:"until" yaml:"until"`
	// Line is where it stands in the configuration.
	Line int `json:"-" yaml:"-"`
}

// UnmarshalYAML refuses a waiver that is not complete: the reader of YAML adds the line.
func (w *Waiver) UnmarshalYAML(node *platform.YAMLNode) error {
	type waiver Waiver
	if err := platform.DecodeYAML(node, (*waiver)(w)); err != nil {
		return err
	}
	w.Line = node.Line
	w.Check, w.Target = CurrentName(w.Check, w.Target)
	_, badTarget := path.Match(w.Target, "")
	_, badVantage := path.Match(w.Vantage, "")
	switch {
	case w.Check == "":
		return errors.New("a waiver needs its check")
	case w.Accept != Warn && w.Accept != Unknown && w.Accept != Fail:
		return errors.New("a waiver needs accept, the worst status that it covers: warn, unknown or fail")
	case badTarget != nil || badVantage != nil:
		return errors.New("target and vantage are patterns, in which a [ needs its ]")
	}
	return because("a waiver", w.Reason, w.Until)
}

// because is an error for what would be silent without a reason or for ever.
func because(what, reason string, until Date) error {
	switch {
	case strings.TrimSpace(reason) == "":
		return fmt.Errorf("%s needs its reason", what)
	case until == Date{}:
		return fmt.Errorf("%s needs until, the date on which it ends", what)
	}
	return nil
}

// MatchesVantage says whether the waiver is for what is seen from a node.
func (w Waiver) MatchesVantage(vantage string) bool { return like(w.Vantage, vantage) }

// Matches says whether the waiver is for a finding, whether or not it covers it.
func (w Waiver) Matches(f Finding) bool {
	return w.Check == f.Check.ID && like(w.Target, cmp.Or(f.Target, f.Vantage)) && w.MatchesVantage(f.Vantage)
}

// RefusalReason is why the waiver does not cover a finding that it is for; empty where it does.
func (w Waiver) RefusalReason(f Finding, now time.Time) string {
	switch {
	case !now.Before(w.Until.End()):
		return "its waiver expired on " + w.Until.String()
	case f.Stopped:
		return "a waiver does not cover an outage"
	case slices.Index(Statuses, f.Status) > slices.Index(Statuses, w.Accept):
		return fmt.Sprintf("worse than its waiver accepts: %s", w.Accept)
	}
	return ""
}

// like says whether a text matches a pattern.
func like(pattern, text string) bool {
	match, _ := path.Match(strings.ReplaceAll(pattern, "/", "\x00"), strings.ReplaceAll(text, "/", "\x00"))
	return match || pattern == "" || pattern == text
}

// A MaintenanceWindow is the time in which a node is under maintenance.
type MaintenanceWindow struct {
	Node   string `json:"node" yaml:"node"` // also its short name
	From   Date   `json:"from,omitzero" yaml:"from"`
	Until  Date   `json:"until" yaml:"until"`
	Reason string `json:"reason" yaml:"reason"`
}

// UnmarshalYAML refuses a window that is not complete: the reader of YAML adds the line.
func (w *MaintenanceWindow) UnmarshalYAML(node *platform.YAMLNode) error {
	type window MaintenanceWindow
	if err := platform.DecodeYAML(node, (*window)(w)); err != nil {
		return err
	}
	switch {
	case w.Node == "":
		return errors.New("maintenance needs its node")
	case w.Until != Date{} && !w.From.Start().Before(w.Until.End()):
		return errors.New("maintenance ends before it begins")
	}
	return because("maintenance", w.Reason, w.Until)
}

// AppliesTo says whether the window is for a node.
func (w MaintenanceWindow) AppliesTo(node string) bool {
	short, _, _ := strings.Cut(node, ".")
	return strings.EqualFold(w.Node, node) || strings.EqualFold(w.Node, short)
}

// IsActive says whether the maintenance is under way.
func (w MaintenanceWindow) IsActive(now time.Time) bool {
	return !now.Before(w.From.Start()) && now.Before(w.Until.End())
}

// Waived says why a finding does not count.
type Waived struct {
	Until  Date
	Reason string
	Node   string // that is under maintenance; empty: a waiver covers the finding
}

// A Date is a day, in UTC, or a time.
type Date struct {
	start time.Time
	day   bool
}

// Start is when it begins.
func (d Date) Start() time.Time { return d.start }

// End is when it is over: a day ends at midnight, a time at once.
func (d Date) End() time.Time {
	if d.day {
		return d.start.AddDate(0, 0, 1)
	}
	return d.start
}

// String gives "2027-01-31" or "2027-01-31T02:00+01:00".
func (d Date) String() string {
	if d.day {
		return d.start.Format(time.DateOnly)
	}
	return d.start.Format(minutes)
}

// minutes is RFC 3339 without the seconds, which nobody plans by.
const minutes = "2006-01-02T15:04Z07:00"

// MarshalText makes a date a string in JSON.
func (d Date) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText reads a day, or a time with its zone.
func (d *Date) UnmarshalText(b []byte) error {
	for _, layout := range []string{time.DateOnly, minutes, time.RFC3339} {
		if t, err := time.Parse(layout, string(b)); err == nil {
			*d = Date{t, layout == time.DateOnly}
			return nil
		}
	}
	return errors.New("want a day, such as 2027-01-31, or a time with its zone, such as 2027-01-31T02:00+01:00")
}
