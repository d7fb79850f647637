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
)

var updateLook = of("updates", observeUpdates)

// An automation is what installs updates on a node without being asked.
type automation struct {
	// Carbonio is the setting by which its packages are among them: "origin=*".
	Carbonio string `json:"carbonio,omitempty"`
	// Reboot is when the node restarts afterwards: "now", "02:00"; empty: it does not.
	Reboot string `json:"reboot,omitempty"`
	// Services is by what services are restarted when a library that they use was updated.
	Services string `json:"services,omitempty"`
}

func observeUpdates(ctx context.Context, host checks.Host) (automation, error) {
	apt, err := host.Exists("usr/bin/unattended-upgrade")
	dnf, dnfErr := host.Exists(dnfAutomatic)
	var out automation
	var timers []string
	switch {
	case err != nil || dnfErr != nil:
		return out, cmp.Or(err, dnfErr)
	case apt:
		timers = []string{"apt-daily-upgrade.timer"}
		out, err = withApt(ctx, host)
	case dnf:
		timers = []string{"dnf-automatic.timer", "dnf-automatic-install.timer"}
		out, err = withDNF(host)
	default:
		return out, installs(host)
	}
	if err != nil || out == (automation{}) {
		return out, err
	}
	// The exit status says whether one of them is enabled; without the words there is no systemd.
	states, err := host.Run(ctx, "systemctl", append([]string{"is-enabled"}, timers...)...)
	if _, exited := errors.AsType[*checks.ExitError](err); err != nil && !exited {
		return automation{}, err
	}
	if !slices.Contains(strings.Fields(states), "enabled") {
		return automation{}, nil
	}
	return out, nil
}

// installs says whether a file system is one on which packages are installed: another has no
// program for updates either.
func installs(host checks.Host) error {
	for _, list := range []string{"var/lib/dpkg/status", "var/lib/rpm", "usr/lib/sysimage/rpm"} {
		if there, err := host.Exists(list); there || err != nil {
			return err
		}
	}
	return errors.New("neither dpkg nor rpm is there")
}

// withApt reads the configuration of unattended-upgrades as it does itself.
func withApt(ctx context.Context, host checks.Host) (automation, error) {
	text, err := host.Run(ctx, "apt-config", "dump")
	if err != nil {
		return automation{}, err
	}
	c := parseAptConfig(text)
	if c.value("APT::Periodic::Enable", "1") == "0" || c.value("APT::Periodic::Unattended-Upgrade", "0") == "0" {
		return automation{}, nil
	}
	var out automation
	if slices.Contains([]string{"true", "1", "yes", "on"}, strings.ToLower(c.value("Unattended-Upgrade::Automatic-Reboot", ""))) {
		out.Reboot = c.value("Unattended-Upgrade::Automatic-Reboot-Time", "now")
	}
	of, err := readRelease(host)
	if err == nil {
		out.Services, err = restarts(host, c)
	}
	origins := c.origins()
	i := slices.IndexFunc(origins, of.matches)
	if err != nil || i < 0 || c.leavesOut(carbonioCore) {
		return out, err
	}
	// The list of packages is long, and read only where it decides.
	held, err := packages.HeldOrIncomplete(host)
	if !slices.ContainsFunc(held, func(p packages.Package) bool { return p.Name == carbonioCore && p.Want == "hold" }) {
		out.Carbonio = checks.TruncateDetail(origins[i])
	}
	return out, err
}

var (
	needrestartMode   = regexp.MustCompile(`(?m)^[ \t]*\$nrconf\{(restart|ui)\}[ \t]*=[ \t]*['"]?(\w+)`)
	needrestartLeaves = regexp.MustCompile(`(?m)^[^#\n]*\boverride_rc\b[^#\n]*carbonio`)
)

// restarts is the setting by which needrestart restarts Carbonio's services, once apt has
// updated a library that they use. Ubuntu 24.04 has it called so that it does, unless its
// configuration says how it is to ask.
func restarts(host checks.Host, c aptConfig) (string, error) {
	i := slices.IndexFunc(c["dpkg::post-invoke"], func(hook string) bool { return strings.Contains(hook, "needrestart") })
	if i < 0 {
		return "", nil
	}
	more, err := host.Glob("etc/needrestart/conf.d/*.conf")
	if err != nil {
		return "", err
	}
	set := map[string]string{}
	for _, file := range append([]string{"etc/needrestart/needrestart.conf"}, more...) {
		text, err := host.ReadFile(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		if needrestartLeaves.MatchString(text) {
			return "", nil
		}
		for _, m := range needrestartMode.FindAllStringSubmatch(text, -1) {
			set[m[1]] = m[2]
		}
	}
	switch {
	case set["restart"] == "a":
		return "$nrconf{restart} = 'a'", nil
	case set["ui"] != "" || !strings.Contains(c["dpkg::post-invoke"][i], "-m u"):
		return "", nil
	case set["restart"] == "":
		return "the default of Ubuntu 24.04", nil
	}
	return restartsAllTheSame(host)
}

// restartsAllTheSame finds the needrestart with which Ubuntu 24.04 came out: it restarts whatever
// its configuration says, which 3.6-7ubuntu4.1 has corrected.
func restartsAllTheSame(host checks.Host) (string, error) {
	script, err := host.ReadFile("usr/sbin/needrestart")
	switch {
	case strings.Contains(script, "$opt_r = 'a' if($opt_m eq 'u'"):
		return "this version ignores $nrconf{restart}", nil
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	}
	return "", err
}

// carbonioCore is on every node.
const carbonioCore = "carbonio-core"

// An aptConfig is what apt-config prints, by key: a list has several values.
type aptConfig map[string][]string

var aptSetting = regexp.MustCompile(`(?m)^([^" ]+) "(.+)";$`)

func parseAptConfig(text string) aptConfig {
	out := aptConfig{}
	for _, m := range aptSetting.FindAllStringSubmatch(text, -1) {
		key := strings.ToLower(strings.TrimSuffix(m[1], "::")) // apt ignores the case
		out[key] = append(out[key], m[2])
	}
	return out
}

func (c aptConfig) value(key, none string) string {
	return append(c[strings.ToLower(key)], none)[0]
}

// leavesOut says whether the lists of names, which are regular expressions for how a name
// begins, keep a package from being upgraded.
func (c aptConfig) leavesOut(name string) bool {
	fits := func(expression string) bool {
		re, err := regexp.Compile("^(?:" + expression + ")")
		return err == nil && re.MatchString(name)
	}
	only := c["unattended-upgrade::package-whitelist"]
	return slices.ContainsFunc(c["unattended-upgrade::package-blacklist"], fits) || len(only) > 0 && !slices.ContainsFunc(only, fits)
}

// origins are the patterns of what is upgraded: "origin=Ubuntu,archive=jammy-security". The
// older list has them as "Ubuntu:jammy-security".
func (c aptConfig) origins() []string {
	var out []string
	for _, s := range c["unattended-upgrade::allowed-origins"] {
		origin, archive, ok := strings.Cut(s, ":")
		if !ok {
			origin, archive, ok = strings.Cut(s, " ")
		}
		if ok {
			out = append(out, "origin="+origin+",archive="+archive)
		}
	}
	return append(out, c["unattended-upgrade::origins-pattern"]...)
}

// A repositoryRelease is what Carbonio's repository says of itself, by the names that a pattern may
// use; all but the site is empty before the first apt update.
type repositoryRelease map[string]string

func readRelease(host checks.Host) (repositoryRelease, error) {
	out := repositoryRelease{"site": "repo.zextras.io", "component": "main"}
	files, err := host.Glob("var/lib/apt/lists/repo.zextras.io_*Release")
	if err != nil || len(files) == 0 {
		return out, err
	}
	f, err := host.Files.Open(files[0])
	if errors.Is(err, fs.ErrNotExist) {
		return out, nil // apt update runs
	}
	if err != nil {
		return out, err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for range 30 { // the sums of the packages' lists follow
		if !lines.Scan() {
			break
		}
		if key, value, ok := strings.Cut(lines.Text(), ": "); ok {
			out[strings.ToLower(key)] = strings.TrimSpace(value)
		}
	}
	out["archive"] = out["suite"]
	return out, nil
}

var shortNames = map[string]string{"o": "origin", "l": "label", "a": "archive", "c": "component", "n": "codename"}

// matches says whether all parts of a pattern fit. The repository is the one for this release
// of Ubuntu, which repository.suite sees to.
func (r repositoryRelease) matches(pattern string) bool {
	pattern = strings.NewReplacer("${distro_id}", "Ubuntu", "${distro_codename}", cmp.Or(r["codename"], "unknown")).Replace(pattern)
	for part := range strings.SplitSeq(pattern, ",") {
		name, value, _ := strings.Cut(part, "=")
		name = strings.TrimSpace(name)
		flat := func(s string) string { return strings.ReplaceAll(s, "/", "_") } // which * matches as well
		if fits, err := path.Match(flat(strings.TrimSpace(value)), flat(r[cmp.Or(shortNames[name], name)])); !fits || err != nil {
			return false
		}
	}
	return true
}

const dnfAutomatic = "etc/dnf/automatic.conf"

var (
	dnfSetting  = regexp.MustCompile(`(?m)^[ \t]*(upgrade_type|apply_updates|reboot)[ \t]*[=:][ \t]*(\S+)`)
	dnfExcludes = regexp.MustCompile(`(?m)^[ \t]*exclude(?:pkgs)?[ \t]*[=:].*\bcarbonio`)
)

// withDNF reads the configuration of dnf-automatic. Its timer for installing needs no
// apply_updates.
func withDNF(host checks.Host) (automation, error) {
	text, err := host.ReadFile(dnfAutomatic)
	if err != nil {
		return automation{}, err
	}
	set := map[string]string{}
	for _, m := range dnfSetting.FindAllStringSubmatch(text, -1) {
		set[m[1]] = strings.ToLower(m[2])
	}
	always, err := host.Exists("etc/systemd/system/timers.target.wants/dnf-automatic-install.timer")
	if err != nil || !always && !slices.Contains([]string{"yes", "true", "1", "on"}, set["apply_updates"]) {
		return automation{}, err
	}
	var out automation
	if strings.HasPrefix(set["reboot"], "when-") {
		out.Reboot = "now"
	}
	main, err := host.ReadFile("etc/dnf/dnf.conf")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return out, err
	}
	if set["upgrade_type"] != "security" && !dnfExcludes.MatchString(text+"\n"+main) { // its repository announces no security updates
		out.Carbonio = "upgrade_type = " + cmp.Or(set["upgrade_type"], "default")
	}
	return out, nil
}

// What keeps automatic updates, and leaves out Carbonio or the restart. apt reads its
// files in order, and adds to lists.
const (
	keepCarbonio = `echo 'Unattended-Upgrade::Package-Blacklist { "carbonio"; "service-discover"; "postgresql"; "patroni"; };' > /etc/apt/apt.conf.d/90carbonio`
	keepServices = `echo '$nrconf{override_rc}{qr(^(carbonio|service-discover|patroni|postgresql|kafka|zookeeper))} = 0;' > /etc/needrestart/conf.d/carbonio.conf`
	keepRunning  = `echo 'Unattended-Upgrade::Automatic-Reboot "false";' > /etc/apt/apt.conf.d/91carbonio`
	dnfSecurity  = `sed -i -e '/^[ \t]*upgrade_type/d' -e 's/^\[commands\]/&\nupgrade_type = security/' /` + dnfAutomatic
	dnfRunning   = `sed -i 's/^[ \t]*reboot[ \t]*=.*/reboot = never/' /` + dnfAutomatic
)

func judgeUpdates(s sight[automation]) []checks.Finding {
	var out []checks.Finding
	if by := s.saw.Carbonio; by != "" {
		out = append(out, updates.Warn(s, "upgrade of "+s.Vantage, "%s upgrades Carbonio by itself, as soon as there is a newer release", s.Vantage).
			Got("%s", by).WithRemedy(checks.RunHere(pick(s.node.OS, keepCarbonio, dnfSecurity)).Repeatable()))
	}
	if at := s.saw.Reboot; at != "" {
		out = append(out, updates.Warn(s, "restart of "+s.Vantage, "%s reboots automatically after updates, possibly at the same time as other nodes", s.Vantage).
			Got("at: %s", at).WithRemedy(checks.RunHere(pick(s.node.OS, keepRunning, dnfRunning)).Repeatable()))
	}
	if by := s.saw.Services; by != "" {
		out = append(out, updates.Warn(s, "services of "+s.Vantage, "%s restarts Carbonio's services automatically after updates, possibly at the same time as other nodes", s.Vantage).
			Got("needrestart: %s", by).WithRemedy(checks.RunHere(keepServices).Repeatable()))
	}
	if len(out) == 0 {
		out = append(out, updates.Pass(s, s.Vantage, "nothing upgrades Carbonio or restarts the node by itself"))
	}
	return out
}
