package checks

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/platform"
)

// Scope is all that a judge may know besides what was seen. It travels in the
// header of an observations file and holds no secret.
type Scope struct {
	Topology platform.Topology `json:"topology,omitzero"`
	// Release is the platform's: the one that most of its nodes have.
	Release platform.Release `json:"release"`
	// Upgrade is the release that the platform is to be upgraded to; zero where none is
	// planned.
	Upgrade platform.Release `json:"upgrade,omitzero"`
	// Vantages are the nodes that looked, sorted by name. Before looking there
	// is one: this machine.
	Vantages []Vantage `json:"vantages"`
	// Settings are what the user set, by key. They are of whoever runs, and never
	// travel: each is read with [Setting.In].
	Settings Settings `json:"-"`
	// EveryPass asks for each pass, however many there are.
	EveryPass bool `json:"-"`
	// Inputs holds the values that the command hands to modules; see [Input].
	Inputs Inputs `json:"-"`
	// Notes are remarks about the configuration that the report must show.
	Notes []string `json:"-"`
	// asked says which checks were asked for, while the looks are planned.
	asked func(id string) bool
}

// WithSelection is the scope of a run that was asked for some checks only.
func (s Scope) WithSelection(asked func(id string) bool) Scope {
	s.asked = asked
	return s
}

// IsSelected says whether the check was asked for, so that a look several checks are judged from
// does no more than those need.
func (s Scope) IsSelected(id string) bool { return s.asked == nil || s.asked(id) }

// Settings are values that a user set, by the key of their Setting.
type Settings map[string]any

// notes is where, among settings, is what must be known of them: no setting has such a key.
const notes = ""

// Note adds what a reader of the report must know of the settings.
func (s Settings) Note(text string) { s[notes] = append(s.Notes(), text) }

// Notes are what was noted.
func (s Settings) Notes() []string {
	out, _ := s[notes].([]string)
	return out
}

// A Vantage is a node that looked.
type Vantage struct {
	Node  string `json:"node"`
	Phase Phase  `json:"phase"`
	// Release is what is installed on the node, or is to be; ReleaseFrom is the
	// sign that it was read from: "/opt/zextras/.version", "--release".
	Release     platform.Release `json:"release,omitzero"`
	ReleaseFrom string           `json:"release_from,omitempty"`
	OS          OS               `json:"os"`
}

// ReleaseFromDefault is how the ReleaseFrom of a release begins that was not read anywhere: it is all
// of it where there is none, as before the installation, and why follows where
// there is one that cannot be read. AssumedOld is that of a node without one on which Kafka
// still needs ZooKeeper.
const (
	ReleaseFromDefault          = "the newest known"
	ReleaseFromZooKeeperDefault = ReleaseFromDefault + " with ZooKeeper"
)

// HasKnownRelease says whether the release of the node was read there, or given.
func (v Vantage) HasKnownRelease() bool {
	return !v.Release.IsZero() && v.ReleaseFrom != "" && !strings.HasPrefix(v.ReleaseFrom, ReleaseFromDefault)
}

// LacksVersionFile says whether the node has no file with its release: it comes with
// carbonio-core, which not every node has.
func (v Vantage) LacksVersionFile() bool {
	return v.ReleaseFrom == "" || v.ReleaseFrom == ReleaseFromDefault || v.ReleaseFrom == ReleaseFromZooKeeperDefault
}

// OS is what /etc/os-release says.
type OS struct {
	ID       string `json:"id"`               // "ubuntu", "rhel"
	Version  string `json:"version"`          // "24.04"
	Codename string `json:"codename"`         // "noble"; empty on RHEL
	Like     string `json:"like,omitempty"`   // ID_LIKE
	Pretty   string `json:"pretty,omitempty"` // "Ubuntu 24.04.1 LTS"
}

// Family is "ubuntu" for what takes apt, "rhel" for what takes dnf, else the ID.
func (o OS) Family() string {
	switch o.ID {
	case "ubuntu", "debian":
		return "ubuntu"
	case "rhel", "rocky", "almalinux", "centos", "ol":
		return "rhel"
	}
	return o.ID
}

// UsesZmcontrol says whether zmcontrol, and not systemd, starts Carbonio's mail services on the system.
func (o OS) UsesZmcontrol() bool {
	switch major, _, _ := strings.Cut(o.Version, "."); o.Family() {
	case "ubuntu":
		return major == "18" || major == "20" || major == "22"
	case "rhel":
		return major == "7" || major == "8"
	}
	return false
}

// Self is the vantage of this machine before anything was looked at.
func (s Scope) Self() Vantage {
	if len(s.Vantages) == 0 {
		return Vantage{}
	}
	return s.Vantages[0]
}

// Vantage finds a vantage by its node's name.
func (s Scope) Vantage(node string) Vantage {
	for _, v := range s.Vantages {
		if v.Node == node {
			return v
		}
	}
	return Vantage{Node: node, Release: s.Release}
}

// PlatformVantages are the vantages that are nodes of the platform: the machine that the playbooks are
// run from is none. Where none is one, they are all.
func (s Scope) PlatformVantages() []Vantage {
	return FilterPlatformVantages(s.Vantages, func(node string) bool {
		_, is := s.Topology.Node(node)
		return is
	})
}

// FilterPlatformVantages are the vantages that are nodes, as [Scope.Members].
func FilterPlatformVantages(vantages []Vantage, isNode func(string) bool) []Vantage {
	out := slices.DeleteFunc(slices.Clone(vantages), func(v Vantage) bool { return !isNode(v.Node) })
	if len(out) == 0 {
		return vantages
	}
	return out
}

// IsJoining says whether a node looked on which Carbonio is not installed yet, while it is on
// others: nobody can expect a service there.
func (s Scope) IsJoining(node string) bool {
	return s.Vantage(node).Phase == Preinstall &&
		slices.ContainsFunc(s.Vantages, func(v Vantage) bool { return v.Phase == Health })
}

// Node is the node of the platform that the vantage runs on; a node of that
// name without components when the topology does not hold it.
func (s Scope) Node(vantage string) platform.Node {
	if n, ok := s.Topology.Node(vantage); ok {
		return n
	}
	return platform.Node{Name: vantage}
}

// A Setting is a value that a user may change: a threshold that no manual
// states, a login, an option of the command line. Its documentation is drawn
// from it.
type Setting[T any] struct {
	// Key is where it is in the configuration file: "policy.ping_rtt", "s3".
	// Without one the setting is a flag only.
	Key string
	// Flag is its option on the command line, of a setting that is yes or no, or a word.
	Flag    string
	Default T
	// Doc says what it is, in a sentence or two; Unit in what it is given.
	Doc, Unit string
	Sources   []platform.Source
	// Within are the bounds of a number or a duration: [Between].
	Within Bounds[T]
	// Check says what else is wrong with a value; nil where any will do.
	Check func(T) error
	// Sample is the value in YAML that the documentation shows where the default
	// shows nothing: a list that is empty, a login.
	Sample string
}

// AnySetting is a Setting of whatever type; only a *Setting is one.
type AnySetting interface {
	// Name is the key, or the flag of a setting that has none.
	Name() string
	// About describes it.
	About() SettingInfo
	// Decode reads a value and checks it. decode is that of a
	// YAML or JSON value, and strict.
	Decode(decode func(into any) error) (any, error)
	// Given says whether the user set it to anything but the default.
	Given(Scope) bool
	// verify says what is wrong with the setting itself.
	verify() error
}

// SettingInfo is the documentation of a setting.
type SettingInfo struct {
	Key, Flag, Doc, Unit, Bounds, Sample string
	Default                              any
	Sources                              []platform.Source
}

// Value is the value in a scope.
func (s *Setting[T]) Value(scope Scope) T {
	if v, ok := scope.Settings[s.Name()].(T); ok {
		return v
	}
	return s.Default
}

// Set makes settings in which this one has the value: for tests, and for whoever
// composes a scope.
func (s *Setting[T]) Set(in Settings, v T) { in[s.Name()] = v }

// Name is the key, or the flag of a setting that has none.
func (s *Setting[T]) Name() string {
	if s.Key == "" {
		return "--" + s.Flag
	}
	return s.Key
}

// About describes the setting.
func (s *Setting[T]) About() SettingInfo {
	return SettingInfo{s.Key, s.Flag, s.Doc, s.Unit, s.Within.words, s.Sample, s.Default, s.Sources}
}

// Decode reads a value and checks it.
func (s *Setting[T]) Decode(decode func(into any) error) (any, error) {
	var v T // not the default: what is read would be written into its lists
	if err := decode(&v); err != nil {
		return nil, err
	}
	for _, check := range []func(T) error{s.Within.check, s.Check} {
		if check == nil {
			continue
		}
		if err := check(v); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Key, err)
		}
	}
	return v, nil
}

// Given says whether the user set it to anything but the default.
func (s *Setting[T]) Given(scope Scope) bool {
	a, errA := json.Marshal(s.Value(scope))
	b, errB := json.Marshal(s.Default)
	return errA == nil && errB == nil && string(a) != string(b)
}

func (s *Setting[T]) verify() error {
	if s.Within.check == nil {
		return unbounded(s.Default)
	}
	if err := s.Within.check(s.Default); err != nil {
		return fmt.Errorf("has a default that nobody may set: %w", err)
	}
	return nil
}

// unbounded is an error for a number, which needs bounds.
func unbounded(v any) error {
	switch reflect.ValueOf(v).Kind() {
	case reflect.Int, reflect.Int64, reflect.Float64:
		return errors.New("is a number without bounds: Within: checks.Between(low, high)")
	}
	return nil
}

// A number is what can be bounded.
type number interface {
	~int | ~int64 | ~float64
}

// Bounds are the least and the largest value of a setting.
type Bounds[T any] struct {
	words string
	check func(T) error
}

// Between makes bounds, both ends included. What is not a number is outside.
func Between[T number](low, high T) Bounds[T] {
	words := FormatSetting(low) + " to " + FormatSetting(high)
	return Bounds[T]{words, func(v T) error {
		if v >= low && v <= high {
			return nil
		}
		return fmt.Errorf("%s is out of range: want %s", FormatSetting(v), words)
	}}
}

// Clamped makes bounds for a setting that had none in the first release, and whose users gave
// values far out to have no warning, or always one. Outside of them the nearest one counts,
// which the error has: [OutOfRange]. What is negative or no number makes no sense.
func Clamped[T number](low, high T) Bounds[T] {
	bounds := Between(low, high)
	return Bounds[T]{bounds.words, func(v T) error {
		err := bounds.check(v)
		if err != nil && v >= 0 {
			return OutOfRangeError{err, min(max(v, low), high)}
		}
		return err
	}}
}

// OutOfRangeError is the error for a value in place of which the nearest bound counts.
type OutOfRangeError struct {
	error
	Counts any
}
