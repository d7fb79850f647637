package checks

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// A Suite is a set of modules that [Assemble] has validated together.
type Suite struct {
	modules       []*Module
	checkByID     map[string]*Check
	moduleByCheck map[*Check]*Module
	probes        map[probeKey]AnyProbe
}

// A probeKey identifies a probe within a suite.
type probeKey struct{ subject, kind string }

// Probes returns the distinct probes of all the module's checks.
func (m *Module) Probes() []AnyProbe {
	var probes []AnyProbe
	for _, check := range m.Checks {
		for _, probe := range check.Probes {
			if !slices.Contains(probes, probe) {
				probes = append(probes, probe)
			}
		}
	}

	for _, probe := range slices.Concat(m.GuardProbes[Preinstall], m.GuardProbes[Health]) {
		if !slices.Contains(probes, probe) {
			probes = append(probes, probe)
		}
	}
	return probes
}

// Modules returns the suite's modules in report order.
func (s Suite) Modules() []*Module { return s.modules }

// Checks returns the checks of all modules in report order.
func (s Suite) Checks() []*Check {
	var checks []*Check
	for _, module := range s.modules {
		checks = append(checks, module.Checks...)
	}
	return checks
}

// Check returns the check with the given ID, or nil.
func (s Suite) Check(id string) *Check { return s.checkByID[id] }

// Module returns the module that a check belongs to, or nil if the check is not in the suite.
func (s Suite) Module(check *Check) *Module { return s.moduleByCheck[check] }

// Settings returns the distinct settings of all modules, followed by those that belong to no module.
func (s Suite) Settings() []AnySetting {
	var settings []AnySetting
	for _, module := range append(slices.Clip(s.modules), globalSettingsModule) {
		for _, setting := range module.Settings {
			if !slices.Contains(settings, setting) {
				settings = append(settings, setting)
			}
		}
	}
	return settings
}

// ValidateKind returns an error if the suite has no probe with the observation's module name and probe kind.
func (s Suite) ValidateKind(observation Observation) error {
	_, err := s.probeForObservation(observation)
	return err
}

// ValidateData returns an error if the observation's probe is unknown, or cannot decode its parameters and data.
func (s Suite) ValidateData(observation Observation) error {
	probe, err := s.probeForObservation(observation)
	if err != nil {
		return err
	}

	params, data := probe.untyped().newParamsAndData()
	if _, probeErr := decodeObservation(&observation, params, data); probeErr.Code == CodeDefect {
		return errors.New(probeErr.Words)
	}
	return nil
}

// ValidateFields returns an error if the observation has a field that its probe does not know. In an observations
// file, such a field may come from a newer version. In a recorded test case, it is misspelled or obsolete.
func (s Suite) ValidateFields(observation Observation) error {
	probe, err := s.probeForObservation(observation)
	if err != nil {
		return err
	}

	params, data := probe.untyped().newParamsAndData()
	return errors.Join(decodeStrictly(observation.Target.Ask, params), decodeStrictly(observation.Data, data))
}

func decodeStrictly(encoded json.RawMessage, into any) error {
	if len(encoded) == 0 {
		return nil
	}

	decoder := json.NewDecoder(bytes.NewReader(encoded))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// probeForObservation returns the probe that made an observation.
func (s Suite) probeForObservation(observation Observation) (AnyProbe, error) {
	probe := s.probes[probeKey{observation.Subject, observation.Kind}]
	if probe == nil {
		return nil, fmt.Errorf("%s has no probe %q", observation.Subject, observation.Kind)
	}
	return probe, nil
}
