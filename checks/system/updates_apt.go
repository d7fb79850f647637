package system

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/x/lazyregexp"
)

// observeUnattendedUpgrades reads the configuration of unattended-upgrades in the way that the program itself does.
func observeUnattendedUpgrades(ctx context.Context, host checks.Host) (autoUpdateData, error) {
	dump, err := host.Run(ctx, "apt-config", "dump")
	if err != nil {
		return autoUpdateData{}, err
	}

	config := parseAptConfig(dump)
	if config.valueOr("APT::Periodic::Enable", "1") == "0" ||
		config.valueOr("APT::Periodic::Unattended-Upgrade", "0") == "0" {
		return autoUpdateData{}, nil
	}

	var data autoUpdateData
	if isTruthyConfigValue(config.valueOr("Unattended-Upgrade::Automatic-Reboot", "")) {
		data.RebootTime = config.valueOr("Unattended-Upgrade::Automatic-Reboot-Time", "now")
	}

	repository, err := readCarbonioAptRelease(host)
	if err != nil {
		return data, err
	}
	if data.RestartSetting, err = findNeedrestartSetting(host, config); err != nil {
		return data, err
	}

	origins := config.originPatterns()
	i := slices.IndexFunc(origins, repository.matchesOrigin)
	if i < 0 || config.excludesPackage(carbonioCorePackage) {
		return data, nil
	}

	// Automatic updates skip carbonio-core if that package is on hold ("apt-mark hold"). This test comes last and runs
	// only when needed, because it reads dpkg's long package list.
	heldOrIncomplete, err := packages.HeldOrIncomplete(host)
	isCoreHeld := slices.ContainsFunc(heldOrIncomplete, func(p packages.Package) bool {
		return p.Name == carbonioCorePackage && p.Want == "hold"
	})
	if !isCoreHeld {
		data.UpgradeSetting = checks.TruncateErrorDetail(origins[i])
	}
	return data, err
}

// isTruthyConfigValue reports whether apt and dnf read value as true.
func isTruthyConfigValue(value string) bool {
	return slices.Contains([]string{"true", "1", "yes", "on"}, strings.ToLower(value))
}

var (
	needrestartModePattern      = lazyregexp.New(`(?m)^[ \t]*\$nrconf\{(restart|ui)\}[ \t]*=[ \t]*['"]?(\w+)`)
	needrestartExclusionPattern = lazyregexp.New(`(?m)^[^#\n]*\boverride_rc\b[^#\n]*carbonio`)
)

// findNeedrestartSetting returns the setting that makes the tool needrestart restart Carbonio's services after apt has
// updated a library that they use. It returns "" if needrestart does not restart those services.
// Ubuntu 24.04 calls needrestart with "-m u". With that option, needrestart restarts services unless its configuration
// sets a restart mode or a user interface.
func findNeedrestartSetting(host checks.Host, config aptConfig) (string, error) {
	hooks := config["dpkg::post-invoke"]
	i := slices.IndexFunc(hooks, func(hook string) bool { return strings.Contains(hook, "needrestart") })
	if i < 0 {
		return "", nil
	}

	dropIns, err := host.Glob("etc/needrestart/conf.d/*.conf")
	if err != nil {
		return "", err
	}

	settings := map[string]string{}
	for _, file := range append([]string{"etc/needrestart/needrestart.conf"}, dropIns...) {
		content, err := host.ReadFile(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		if needrestartExclusionPattern.MatchString(content) {
			return "", nil
		}

		for _, match := range needrestartModePattern.FindAllStringSubmatch(content, -1) {
			settings[match[1]] = match[2]
		}
	}

	switch {
	case settings["restart"] == "a":
		return "$nrconf{restart} = 'a'", nil
	case settings["ui"] != "" || !strings.Contains(hooks[i], "-m u"):
		return "", nil
	case settings["restart"] == "":
		return "the default of Ubuntu 24.04", nil
	}
	return detectNeedrestartBug(host)
}

// detectNeedrestartBug returns a description if the installed needrestart has the bug that makes it ignore its
// configured restart mode, and "" otherwise.
// Ubuntu 24.04 was released with that bug, and needrestart 3.6-7ubuntu4.1 fixed it.
func detectNeedrestartBug(host checks.Host) (string, error) {
	script, err := host.ReadFile("usr/sbin/needrestart")
	switch {
	case strings.Contains(script, "$opt_r = 'a' if($opt_m eq 'u'"):
		return "this version ignores $nrconf{restart}", nil
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	}
	return "", err
}

// An aptConfig holds the output of "apt-config dump". It maps each key to its values, of which only a list setting has
// several. The keys are in lower case, because apt ignores their case.
type aptConfig map[string][]string

var aptSettingPattern = lazyregexp.New(`(?m)^([^" ]+) "(.+)";$`)

func parseAptConfig(dump string) aptConfig {
	config := aptConfig{}
	for _, match := range aptSettingPattern.FindAllStringSubmatch(dump, -1) {
		key := strings.ToLower(strings.TrimSuffix(match[1], "::"))
		config[key] = append(config[key], match[2])
	}
	return config
}

// valueOr returns the first value of key, or fallback if the key is not set.
func (c aptConfig) valueOr(key, fallback string) string {
	if values := c[strings.ToLower(key)]; len(values) > 0 {
		return values[0]
	}
	return fallback
}

// excludesPackage reports whether the package blacklist or whitelist of unattended-upgrades keeps a package from being
// upgraded. Their entries are regular expressions that match the beginning of a package name.
func (c aptConfig) excludesPackage(name string) bool {
	matches := func(expression string) bool {
		pattern, err := regexp.Compile("^(?:" + expression + ")")
		return err == nil && pattern.MatchString(name)
	}

	blacklist := c["unattended-upgrade::package-blacklist"]
	whitelist := c["unattended-upgrade::package-whitelist"]
	return slices.ContainsFunc(blacklist, matches) || len(whitelist) > 0 && !slices.ContainsFunc(whitelist, matches)
}

// originPatterns returns the patterns that select the repositories to upgrade from, such as
// "origin=Ubuntu,archive=jammy-security". It converts the older form "Ubuntu:jammy-security" of Allowed-Origins.
func (c aptConfig) originPatterns() []string {
	var patterns []string
	for _, allowed := range c["unattended-upgrade::allowed-origins"] {
		origin, archive, ok := strings.Cut(allowed, ":")
		if !ok {
			origin, archive, ok = strings.Cut(allowed, " ")
		}
		if ok {
			patterns = append(patterns, "origin="+origin+",archive="+archive)
		}
	}
	return append(patterns, c["unattended-upgrade::origins-pattern"]...)
}

// aptReleaseFields holds the fields of the Release file of Carbonio's apt repository, keyed by the names that
// unattended-upgrades uses in its origin patterns.
// Before the first "apt update", only the fields "site" and "component" are known.
type aptReleaseFields map[string]string

// maxAptReleaseHeaderLines is how many lines of an apt Release file are read.
// The rest of the file holds only the checksums of the package lists.
const maxAptReleaseHeaderLines = 30

// readCarbonioAptRelease returns the fields of the Release file that apt has cached for Carbonio's repository.
func readCarbonioAptRelease(host checks.Host) (aptReleaseFields, error) {
	fields := aptReleaseFields{"site": "repo.zextras.io", "component": "main"}

	paths, err := host.Glob("var/lib/apt/lists/repo.zextras.io_*Release")
	if err != nil || len(paths) == 0 {
		return fields, err
	}

	file, err := host.Files.Open(paths[0])
	if errors.Is(err, fs.ErrNotExist) {
		// A running "apt update" has just removed the Release file.
		return fields, nil
	}
	if err != nil {
		return fields, err
	}
	defer file.Close()

	lines := bufio.NewScanner(file)
	for range maxAptReleaseHeaderLines {
		if !lines.Scan() {
			break
		}
		if key, value, ok := strings.Cut(lines.Text(), ": "); ok {
			fields[strings.ToLower(key)] = strings.TrimSpace(value)
		}
	}

	fields["archive"] = fields["suite"]
	return fields, nil
}

// originFieldAbbreviations maps the one-letter field names of an origin pattern to the full names.
var originFieldAbbreviations = map[string]string{
	"o": "origin", "l": "label", "a": "archive", "c": "component", "n": "codename",
}

// matchesOrigin reports whether the repository matches every part of an origin pattern.
// It assumes that the repository has the codename of this Ubuntu release, which the check repository.suite verifies.
func (f aptReleaseFields) matchesOrigin(pattern string) bool {
	variables := strings.NewReplacer("${distro_id}", "Ubuntu", "${distro_codename}", cmp.Or(f["codename"], "unknown"))

	// Replace the slashes before matching, because "*" matches a slash in the origin patterns of unattended-upgrades
	// but not in path.Match.
	hideSlashes := func(s string) string { return strings.ReplaceAll(s, "/", "_") }

	for part := range strings.SplitSeq(variables.Replace(pattern), ",") {
		name, glob, _ := strings.Cut(part, "=")
		name = strings.TrimSpace(name)
		value := f[cmp.Or(originFieldAbbreviations[name], name)]

		if matched, err := path.Match(hideSlashes(strings.TrimSpace(glob)), hideSlashes(value)); !matched || err != nil {
			return false
		}
	}
	return true
}
