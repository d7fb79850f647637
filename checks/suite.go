package checks

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A Suite is modules that were verified together.
type Suite struct {
	modules []*Module
	checks  map[string]*Check
	of      map[*Check]*Module
	looks   map[[2]string]AnyProbe // by subject and kind
}

// Assemble verifies modules, and is the only way to a Suite. A catalogue with a
// fault is an error that names it: a check whose ID is given twice, is of
// another subject or lacks its documentation; a check that is judged from no look;
// a need that is of another subject or goes round in a ring; two looks of one kind;
// a setting without a key, given twice, or with a default outside its bounds; a
// metric that is given twice.
func Assemble(modules ...*Module) (Suite, error) {
	s := Suite{modules: modules, checks: map[string]*Check{}, of: map[*Check]*Module{}, looks: map[[2]string]AnyProbe{}}
	var errs []error
	names, settings, metrics := map[string]bool{}, map[string]AnySetting{}, map[string]*Metric{}
	errs = append(errs, common.verifySettings(settings)...)
	for _, m := range modules {
		if names[m.Name] {
			errs = append(errs, fmt.Errorf("two modules are called %q", m.Name))
		}
		names[m.Name] = true
		if m.Judge == nil && m.Conclude == nil {
			errs = append(errs, fmt.Errorf("%s: has neither Judge nor Conclude", m.Name))
		}
		for _, c := range m.Checks {
			if s.checks[c.ID] != nil {
				errs = append(errs, fmt.Errorf("%s: the ID is given twice", c.ID))
			}
			s.checks[c.ID], s.of[c] = c, m
			c.syncProbeFields()
			errs = append(errs, c.verify(m)...)
			errs = append(errs, c.verifyMetrics(m, metrics)...)
		}
		errs = append(errs, m.verifyLooks(s.looks)...)
		errs = append(errs, m.verifySettings(settings)...)
	}
	return s, errors.Join(errs...)
}

// verifySettings says what is wrong with a module's settings. known are those of
// all modules, by key and by flag.
func (m *Module) verifySettings(known map[string]AnySetting) []error {
	var errs []error
	for _, setting := range m.Settings {
		about, name := setting.About(), setting.Name()
		if about.Key == "" && about.Flag == "" {
			errs = append(errs, fmt.Errorf("%s: a setting has neither Key nor Flag", m.Name))
			continue
		}
		if about.Doc == "" {
			errs = append(errs, fmt.Errorf("%s: the setting %s has no Doc", m.Name, name))
		}
		if about.Flag != "" && !flaggable(about.Default) {
			errs = append(errs, fmt.Errorf("%s: the setting %s has a Flag, and is neither yes or no nor a word", m.Name, name))
		}
		if err := setting.verify(); err != nil {
			errs = append(errs, fmt.Errorf("%s: the setting %s %w", m.Name, name, err))
		}
		for _, word := range []string{about.Key, "--" + about.Flag} {
			if word == "" || word == "--" {
				continue
			}
			if known[word] != nil && known[word] != setting {
				errs = append(errs, fmt.Errorf("%s: two settings are called %s", m.Name, word))
			}
			known[word] = setting
		}
	}
	return errs
}

// flaggable says whether a setting with this default can be an option of the command
// line.
func flaggable(v any) bool {
	switch v.(type) {
	case bool, string:
		return true
	}
	return false
}

// verify says what is wrong with an entry of the catalogue.
func (c *Check) verify(m *Module) []error {
	var errs []error
	wrong := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%s: %s", c.ID, fmt.Sprintf(format, args...)))
	}
	switch rest, ok := strings.CutPrefix(c.ID, m.Name+"."); {
	case !ok:
		errs = append(errs, fmt.Errorf("%s: the ID %q does not begin with %q", m.Name, c.ID, m.Name+"."))
	case rest == "":
		errs = append(errs, fmt.Errorf("%s: the ID %q has nothing after the dot", m.Name, c.ID))
	}
	for _, text := range []struct{ name, text string }{{"Title", c.Title}, {"Why", c.Why}, {"Manual", c.Manual}, {"Remedy", c.Remedy.String()}} {
		if strings.TrimSpace(text.text) == "" {
			wrong("has no %s", text.name)
		}
	}
	if len(c.Sources) == 0 {
		wrong("has no source")
	}
	for _, source := range c.Sources {
		if source.Title == "" || source.Address == "" {
			wrong("a source lacks its title or address")
		}
	}
	if m.Conclude == nil && len(c.Probes) == 0 {
		wrong("has no Looks: what is it judged from?")
	}
	if m.Judge == nil && len(c.Probes) > 0 {
		wrong("has Looks, which nobody judges")
	}
	if len(c.From) > 0 && m.Conclude == nil {
		wrong("has From, and nobody who concludes")
	}
	if c.Wants != nil && !slices.Contains(m.Settings, c.Wants) {
		wrong("wants a setting that %s does not have", m.Name)
	}
	for _, n := range c.Needs {
		if !slices.Contains(m.Checks, n) {
			wrong("needs a check that %s does not have", m.Name)
		}
	}
	if c.reaches(c, len(m.Checks)) {
		wrong("needs itself, in a ring")
	}
	return errs
}

// verifyMetrics says what is wrong with the metrics of a check. known are those of all
// modules, by name.
func (c *Check) verifyMetrics(m *Module, known map[string]*Metric) []error {
	var errs []error
	for _, metric := range c.Metrics {
		switch {
		case !strings.HasPrefix(metric.Name, m.Name+"_"):
			errs = append(errs, fmt.Errorf("%s: the metric %q does not begin with %q", c.ID, metric.Name, m.Name+"_"))
		case metric.Doc == "":
			errs = append(errs, fmt.Errorf("%s: the metric %s has no Doc", c.ID, metric.Name))
		case known[metric.Name] != nil:
			errs = append(errs, fmt.Errorf("%s: the metric %s is given twice", c.ID, metric.Name))
		}
		known[metric.Name] = metric
	}
	return errs
}

// reaches says whether the needs of c lead to the check, in so many steps.
func (c *Check) reaches(to *Check, steps int) bool {
	return steps > 0 && slices.ContainsFunc(c.Needs, func(n *Check) bool { return n == to || n.reaches(to, steps-1) })
}

// verifyLooks says what is wrong with the looks that a module's checks name, and adds them to
// the known ones.
func (m *Module) verifyLooks(known map[[2]string]AnyProbe) []error {
	var errs []error
	for _, l := range m.Probes() {
		if err := l.verify(); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", m.Name, err))
		}
		key := [2]string{m.Name, l.Name()}
		if known[key] != nil {
			errs = append(errs, fmt.Errorf("%s: two looks are of kind %q", m.Name, l.Name()))
		}
		known[key] = l
	}
	return errs
}

// Probes are those that the module's checks are judged from, each once.
func (m *Module) Probes() []AnyProbe {
	var out []AnyProbe
	for _, c := range m.Checks {
		for _, l := range c.syncProbeFields() {
			if !slices.Contains(out, l) {
				out = append(out, l)
			}
		}
	}
	return out
}

// Modules are the suite's, in the order of a report.
func (s Suite) Modules() []*Module { return s.modules }

// Checks are those of all modules, in the order of a report.
func (s Suite) Checks() []*Check {
	var out []*Check
	for _, m := range s.modules {
		out = append(out, m.Checks...)
	}
	return out
}

// Check finds a check by its ID; nil when there is none.
func (s Suite) Check(id string) *Check { return s.checks[id] }

// Module is the module of a check; nil of one that is not in the suite.
func (s Suite) Module(c *Check) *Module { return s.of[c] }

// Settings are those of all modules, and those that are of none.
func (s Suite) Settings() []AnySetting {
	var out []AnySetting
	for _, m := range append(slices.Clip(s.modules), common) {
		for _, setting := range m.Settings {
			if !slices.Contains(out, setting) {
				out = append(out, setting)
			}
		}
	}
	return out
}

// ValidateKind says why an observation is of no look of the suite.
func (s Suite) ValidateKind(o Observation) error {
	_, err := s.look(o)
	return err
}

// ValidateData says why an observation is none that a module of the suite could
// have made.
func (s Suite) ValidateData(o Observation) error {
	l, err := s.look(o)
	if err != nil {
		return err
	}
	ask, seen := l.blank()
	if _, why := decode(&o, ask, seen); why.Code == CodeDefect {
		return errors.New(why.Words)
	}
	return nil
}

// ValidateFields is an error for an observation with a field that its look does not have.
// In a file it may be of a newer version; in a recorded case it is misspelt, or
// nobody reads it any more.
func (s Suite) ValidateFields(o Observation) error {
	l, err := s.look(o)
	if err != nil {
		return err
	}
	ask, seen := l.blank()
	return errors.Join(exact(o.Target.Ask, ask), exact(o.Data, seen))
}

func exact(text json.RawMessage, into any) error {
	if len(text) == 0 {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	return d.Decode(into)
}

// look is the one that an observation says it is of.
func (s Suite) look(o Observation) (AnyProbe, error) {
	l := s.looks[[2]string{o.Subject, o.Kind}]
	if l == nil {
		return nil, fmt.Errorf("%s has no look %q", o.Subject, o.Kind)
	}
	return l, nil
}
