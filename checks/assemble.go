package checks

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Assemble validates modules and returns them as a suite. The error lists every mistake that it found:
//
//   - a check with a duplicate ID or another module's prefix, without documentation, or without probes;
//   - a dependency on a check of another module, or a cycle of dependencies;
//   - two probes of one kind, or two metrics of one name;
//   - a setting without a name, with a duplicate name, or with a default outside its bounds.
func Assemble(modules ...*Module) (Suite, error) {
	builder := suiteBuilder{
		suite: Suite{
			modules:       modules,
			checkByID:     map[string]*Check{},
			moduleByCheck: map[*Check]*Module{},
			probes:        map[probeKey]AnyProbe{},
		},
		moduleNames:   map[string]bool{},
		metricNames:   map[string]bool{},
		settingByName: map[string]AnySetting{},
	}

	builder.addSettings(globalSettingsModule)
	for _, module := range modules {
		builder.addModule(module)
	}
	return builder.suite, errors.Join(builder.errs...)
}

// A suiteBuilder indexes modules and collects the mistakes in them.
type suiteBuilder struct {
	suite       Suite
	moduleNames map[string]bool
	metricNames map[string]bool
	// settingByName holds each setting under its configuration key and under its command-line flag.
	settingByName map[string]AnySetting
	errs          []error
}

func (b *suiteBuilder) errorf(format string, args ...any) {
	b.errs = append(b.errs, fmt.Errorf(format, args...))
}

func (b *suiteBuilder) addModule(module *Module) {
	if b.moduleNames[module.Name] {
		b.errorf("two modules are named %q", module.Name)
	}
	b.moduleNames[module.Name] = true

	if module.Judge == nil && module.Conclude == nil {
		b.errorf("%s: has neither Judge nor Conclude", module.Name)
	}

	for _, check := range module.Checks {
		b.addCheck(module, check)
	}
	b.addProbes(module)
	b.addSettings(module)
}

func (b *suiteBuilder) addCheck(module *Module, check *Check) {
	if b.suite.checkByID[check.ID] != nil {
		b.errorf("%s: the ID is defined twice", check.ID)
	}
	b.suite.checkByID[check.ID] = check
	b.suite.moduleByCheck[check] = module

	prefix := module.Name + "."
	if name, hasPrefix := strings.CutPrefix(check.ID, prefix); !hasPrefix {
		b.errorf("%s: the ID %q does not begin with %q", module.Name, check.ID, prefix)
	} else if name == "" {
		b.errorf("%s: the ID %q has nothing after the dot", module.Name, check.ID)
	}

	b.validateDocumentation(check)
	b.validateDependencies(module, check)
	b.addMetrics(module, check)
}

func (b *suiteBuilder) validateDocumentation(check *Check) {
	requiredFields := []struct{ name, text string }{
		{"Title", check.Title},
		{"Why", check.Why},
		{"Manual", check.Manual},
		{"Remedy", check.Remedy.String()},
	}
	for _, field := range requiredFields {
		if strings.TrimSpace(field.text) == "" {
			b.errorf("%s: has no %s", check.ID, field.name)
		}
	}

	if len(check.Sources) == 0 {
		b.errorf("%s: has no source", check.ID)
	}
	for _, source := range check.Sources {
		if source.Title == "" || source.Address == "" {
			b.errorf("%s: a source has no title or no address", check.ID)
		}
	}
}

// validateDependencies checks that the module provides the probes, setting and other checks that a check relies on.
func (b *suiteBuilder) validateDependencies(module *Module, check *Check) {
	hasProbes := len(check.Probes) > 0
	if !hasProbes && module.Conclude == nil {
		b.errorf("%s: has no Probes to judge", check.ID)
	}
	if hasProbes && module.Judge == nil {
		b.errorf("%s: has Probes, but its module has no Judge", check.ID)
	}
	if len(check.From) > 0 && module.Conclude == nil {
		b.errorf("%s: has From, but its module has no Conclude", check.ID)
	}

	if check.Wants != nil && !slices.Contains(module.Settings, check.Wants) {
		b.errorf("%s: wants a setting that %s does not have", check.ID, module.Name)
	}

	for _, dependency := range check.Needs {
		if !slices.Contains(module.Checks, dependency) {
			b.errorf("%s: needs a check that %s does not have", check.ID, module.Name)
		}
	}
	if check.dependsOn(check, len(module.Checks)) {
		b.errorf("%s: has a cycle in its Needs", check.ID)
	}
}

// dependsOn reports whether check c depends on the other check, directly or indirectly.
// It follows at most maxDepth levels of [Check.Needs].
func (c *Check) dependsOn(other *Check, maxDepth int) bool {
	return maxDepth > 0 && slices.ContainsFunc(c.Needs, func(dependency *Check) bool {
		return dependency == other || dependency.dependsOn(other, maxDepth-1)
	})
}

func (b *suiteBuilder) addMetrics(module *Module, check *Check) {
	prefix := module.Name + "_"
	for _, metric := range check.Metrics {
		switch {
		case !strings.HasPrefix(metric.Name, prefix):
			b.errorf("%s: the metric %q does not begin with %q", check.ID, metric.Name, prefix)
		case metric.Doc == "":
			b.errorf("%s: the metric %s has no Doc", check.ID, metric.Name)
		case b.metricNames[metric.Name]:
			b.errorf("%s: the metric %s is defined twice", check.ID, metric.Name)
		}
		b.metricNames[metric.Name] = true
	}
}

func (b *suiteBuilder) addProbes(module *Module) {
	for _, probe := range module.Probes() {
		if err := probe.untyped().validate(); err != nil {
			b.errorf("%s: %w", module.Name, err)
		}

		key := probeKey{module.Name, probe.Name()}
		if b.suite.probes[key] != nil {
			b.errorf("%s: two probes are of kind %q", module.Name, probe.Name())
		}
		b.suite.probes[key] = probe
	}
}

func (b *suiteBuilder) addSettings(module *Module) {
	for _, setting := range module.Settings {
		info := setting.About()
		if info.Key == "" && info.Flag == "" {
			b.errorf("%s: a setting has neither Key nor Flag", module.Name)
			continue
		}

		if info.Doc == "" {
			b.errorf("%s: the setting %s has no Doc", module.Name, setting.Name())
		}
		if info.Flag != "" && !isFlagCompatibleValue(info.Default) {
			b.errorf("%s: the setting %s has a Flag, but is neither a bool nor a string", module.Name, setting.Name())
		}
		if err := setting.validate(); err != nil {
			b.errorf("%s: the setting %s %w", module.Name, setting.Name(), err)
		}

		if info.Key != "" {
			b.claimSettingName(module, info.Key, setting)
		}
		if info.Flag != "" {
			b.claimSettingName(module, "--"+info.Flag, setting)
		}
	}
}

// claimSettingName reserves a key or flag for a setting. Several modules may list the same setting.
func (b *suiteBuilder) claimSettingName(module *Module, name string, setting AnySetting) {
	if owner := b.settingByName[name]; owner != nil && owner != setting {
		b.errorf("%s: two settings are named %s", module.Name, name)
	}
	b.settingByName[name] = setting
}

// isFlagCompatibleValue reports whether a setting with this value can be a command-line flag.
func isFlagCompatibleValue(value any) bool {
	switch value.(type) {
	case bool, string:
		return true
	}
	return false
}
