package hosts

// This file reads how cloud-init treats /etc/hosts, and has the remedy that makes it leave the file alone.

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	cloudInitConfigPath   = "/etc/cloud/cloud.cfg"
	cloudInitConfigDir    = "/etc/cloud/cloud.cfg.d"
	cloudInitDisabledPath = "/etc/cloud/cloud-init.disabled"
	cloudInitProgramPath  = "/usr/bin/cloud-init"
	// cloudInitSkippedPath is written at boot if cloud-init has no data source, or if the kernel's command line turns it off
	// (cloud-init, systemd/cloud-init-generator.tmpl).
	cloudInitSkippedPath = "/run/cloud-init/disabled"
	// cloudInitDropInPath is the file that the remedy writes. Its name sorts late, because the last drop-in wins.
	cloudInitDropInPath = cloudInitConfigDir + "/zz-keep-etc-hosts.cfg"
)

// cloudInitInstancePaths hold the vendor data and the user data. They override the files in /etc/cloud, and each
// overrides the one before (cloud-init, helpers.py, ConfigMerger).
var cloudInitInstancePaths = []string{
	"/var/lib/cloud/instance/vendor-cloud-config.txt",
	"/var/lib/cloud/instance/vendor2-cloud-config.txt",
	"/var/lib/cloud/instance/cloud-config.txt",
}

// cloudInitStages are the keys of the lists of modules that cloud-init runs.
var cloudInitStages = []string{"cloud_init_modules", "cloud_config_modules", "cloud_final_modules"}

var (
	// hostsModulePattern matches update_etc_hosts, with or without a frequency. Without that module, manage_etc_hosts
	// has no effect.
	hostsModulePattern = lazyregexp.New(`^\[?update[_-]etc[_-]hosts\b`)
	// plainModulePattern matches a module, with or without a frequency, that can be written to a file as it is.
	plainModulePattern    = lazyregexp.New(`^([\w-]+|\[[\w-]+(, [\w-]+)?\])$`)
	manageEtcHostsPattern = lazyregexp.New(`(?m)^manage_etc_hosts[ \t]*:[ \t]*['"]?([A-Za-z0-9]+)`)
)

// A cloudInitStage is the list of modules that cloud-init runs in one stage of the boot.
type cloudInitStage struct {
	// Key is the list's key in the configuration, such as "cloud_init_modules".
	Key string `json:"key"`
	// File is the last file that sets the list.
	File string `json:"file"`
	// Modules holds the list's items. An item with a frequency has the form "[NAME, FREQUENCY]", and one that is not
	// understood is "?".
	Modules []string `json:"modules"`
}

// readCloudInitConfig returns how cloud-init changes /etc/hosts. The last file that sets a key wins.
func readCloudInitConfig(host checks.Host) (bootRewriteConfig, error) {
	if disabled, err := host.Exists(cloudInitDisabledPath); disabled || err != nil {
		return bootRewriteConfig{}, err
	}
	dropIns, err := host.Glob(cloudInitConfigDir + "/*.cfg")
	if err != nil {
		return bootRewriteConfig{}, err
	}

	var config bootRewriteConfig
	setting := ""
	stages := map[string]cloudInitStage{}
	for _, name := range slices.Concat([]string{cloudInitConfigPath}, dropIns, cloudInitInstancePaths) {
		content, err := host.ReadFile(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return bootRewriteConfig{}, err
		}

		readCloudInitStages(name, content, stages)
		if matches := manageEtcHostsPattern.FindAllStringSubmatch(content, -1); matches != nil {
			setting = strings.ToLower(matches[len(matches)-1][1])
			config.SettingFile = name
		}
	}

	for _, key := range slices.Sorted(maps.Keys(stages)) {
		if slices.ContainsFunc(stages[key].Modules, hostsModulePattern.MatchString) {
			config.Stages = append(config.Stages, stages[key])
		}
	}
	if len(config.Stages) == 0 {
		return bootRewriteConfig{}, nil
	}
	config.MayBeInactive = mayCloudInitBeInactive(host)

	switch setting {
	case rewriteModeLoopbackLine:
		config.Mode = rewriteModeLoopbackLine
		return config, nil
	case "true", "1", "on", "yes", rewriteModeTemplate:
		config.Mode = rewriteModeTemplate
		config.TemplatePath, config.TemplateText, err = readCloudInitTemplate(host)
		return config, err
	}
	return bootRewriteConfig{}, nil
}

// mayCloudInitBeInactive reports whether cloud-init may not run at all. Its files outlast the removal of its package.
func mayCloudInitBeInactive(host checks.Host) bool {
	isInstalled, _ := host.Exists(cloudInitProgramPath)
	wasSkipped, _ := host.Exists(cloudInitSkippedPath)
	return !isInstalled || wasSkipped
}

// readCloudInitStages updates stages with the lists of modules in one file. Like cloud-init, it ignores a file that is
// not YAML.
func readCloudInitStages(file, content string, stages map[string]cloudInitStage) {
	var config map[string]any
	root, err := platform.ParseYAML([]byte(content))
	if err != nil || root == nil || root.Load(&config) != nil {
		return
	}

	for _, key := range cloudInitStages {
		items, isSet := config[key].([]any)
		if !isSet {
			continue
		}

		modules := xslices.Map(items, formatCloudInitModule)
		if config["merge_how"] != nil || config["merge_type"] != nil {
			// The file may extend the earlier list instead of replacing it.
			modules = slices.Concat(stages[key].Modules, modules, []string{"?"})
		}
		stages[key] = cloudInitStage{Key: key, File: file, Modules: modules}
	}
}

// formatCloudInitModule returns an item of a list of modules in the form of [cloudInitStage.Modules].
func formatCloudInitModule(item any) string {
	module, _ := item.(string)
	if parts, isList := item.([]any); isList {
		module = "[" + strings.Join(xslices.Map(parts, formatCloudInitModule), ", ") + "]"
	}

	if !plainModulePattern.MatchString(module) {
		return "?"
	}
	return module
}

// readCloudInitTemplate returns the path of the template from which cloud-init generates /etc/hosts on this operating
// system family, and its content without comments. Both are empty if no template is found.
func readCloudInitTemplate(host checks.Host) (templatePath, template string, err error) {
	families := []struct{ name, releasePath string }{
		{"debian", "/etc/debian_version"},
		{"redhat", "/etc/redhat-release"},
	}

	for _, family := range families {
		candidate := path.Join("/etc/cloud/templates", "hosts."+family.name+".tmpl")
		content, err := host.ReadFile(candidate)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return "", "", err
		}

		if isThisFamily, err := host.Exists(family.releasePath); isThisFamily || err != nil {
			return candidate, stripComments(content), err
		}
	}
	return "", "", nil
}

// stopCloudInitRemedy returns the remedy that keeps cloud-init from changing /etc/hosts.
//
// A drop-in cannot override manage_etc_hosts in the user data, where most providers set it. In that case it replaces
// the list of modules with one that lacks update_etc_hosts.
func (r bootRewriteConfig) stopCloudInitRemedy() checks.Remedy {
	switch {
	case r.SettingFile == "":
		return checks.Fixf("Disable the cloud-init module that changes /etc/hosts at every boot.").
			Automate(commentOutHostsModule)

	case isOverriddenByDropIn(r.SettingFile):
		return checks.Fixf("Stop cloud-init from changing /etc/hosts at every boot.").
			Automate(fix.WriteFile{Path: cloudInitDropInPath, Lines: []string{"manage_etc_hosts: false"}})

	case xslices.All(r.Stages, cloudInitStage.canBeReplaced):
		const warning = "# This hides the list of modules in cloud.cfg, also that of a later cloud-init."
		lines := append([]string{warning}, xslices.Map(r.Stages, cloudInitStage.withoutHostsModule)...)
		return checks.Fixf("Stop cloud-init from changing /etc/hosts at every boot, by removing update_etc_hosts from its " +
			"list of modules.").Automate(fix.WriteFile{Path: cloudInitDropInPath, Lines: lines})
	}
	return checks.Fixf("Set manage_etc_hosts to false in the machine's user data at your hosting provider. Otherwise "+
		"cloud-init changes /etc/hosts at every boot. The current value is in %s.", r.SettingFile)
}

// commentOutHostsModule is the action for observations of 0.3.0 and earlier, which lack the list of modules that a
// drop-in would need.
var commentOutHostsModule = substitution{
	task:        "Disable cloud-init's module for /etc/hosts",
	path:        cloudInitConfigPath,
	pattern:     `^(\s*-\s*update[_-]etc[_-]hosts)`,
	replacement: `#\1`,
	oldLine:     " - update_etc_hosts",
	newLine:     "# - update_etc_hosts",
}

// isOverriddenByDropIn reports whether the remedy's drop-in takes precedence over a file of cloud-init.
// The order of their paths is also the order in which they take precedence.
func isOverriddenByDropIn(file string) bool { return file < cloudInitDropInPath }

// canBeReplaced reports whether the remedy's drop-in can set this list.
func (s cloudInitStage) canBeReplaced() bool {
	return isOverriddenByDropIn(s.File) && slices.Contains(cloudInitStages, s.Key) &&
		xslices.All(s.Modules, plainModulePattern.MatchString)
}

// withoutHostsModule returns the line of YAML that sets the list without update_etc_hosts.
func (s cloudInitStage) withoutHostsModule() string {
	modules := slices.DeleteFunc(slices.Clone(s.Modules), hostsModulePattern.MatchString)
	return s.Key + ": [" + strings.Join(modules, ", ") + "]"
}
