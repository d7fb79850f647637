package system

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judge decides.
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	v := view{scope, seen}
	return slices.Concat(
		each(v, baseLook, distribution, one(judgeOS)),
		v.judgeSameOS(),
		each(v, baseLook, release, judgeRelease),
		v.judgeReleases(),
		v.judgeNewer(),
		each(v, installationLook, installation, one(judgeInstallation)),
		v.judgeEdition(),
		each(v, baseLook, architecture, one(judgeArchitecture)),
		each(v, baseLook, minimized, one(judgeMinimized)),
		each(v, userLook, account, one(judgeUser)),
		each(v, leftoverLook, leftovers, one(judgeLeftovers)),
		each(v, umaskLook, umask, one(judgeUmask)),
		each(v, toolLook, tools, judgeTools),
		each(v, localeLook, language, one(judgeLocale)),
		each(v, hostnameLook, ownName, one(judgeHostname)),
		each(v, selinuxLook, enforcement, one(judgeSELinux)),
		each(v, managerLook, packageManager, one(judgeManager)),
		each(v, updateLook, updates, judgeUpdates),
		v.judgeConflicts(),
		each(v, socketLook, freePorts, judgePorts),
		each(v, cpuLook, cpus, one(judgeCPU)),
		each(v, memoryLook, memory, one(judgeMemory)),
		v.judgeKernels(),
		each(v, repositoryLook, channels, one(judgeRepositories)),
	), nil
}

// A view is all that was seen, and of what.
type view struct {
	scope checks.Scope
	seen  checks.Observations
}

// A sight is one side of a node.
type sight[T any] struct {
	checks.ProbeResult[checks.NoParams, T]
	scope checks.Scope
	node  checks.Vantage
	saw   T
}

// each judges what was seen of every node; where nothing was, it says why.
func each[T any](v view, from *look[T], c *checks.Check, judge func(sight[T]) []checks.Finding) []checks.Finding {
	var out []checks.Finding
	for s := range from.Results(v.seen) {
		saw, got := s.Data()
		node := v.scope.Vantage(s.Vantage)
		only, limited := systems[c]
		switch {
		case limited && node.OS.ID == "":
			out = append(out, c.Unknown(s, s.Vantage, "the operating system is unknown"))
		case limited && !only.is(node.OS):
			out = append(out, c.Skip(s, s.Vantage, "%s", only.skip))
		case !got:
			out = append(out, c.UnknownFromProbe(s, s.Vantage))
		default:
			out = append(out, judge(sight[T]{s, v.scope, node, saw})...)
		}
	}
	return out
}

// A family is systems that a check is for, and why it is skipped on others.
type family struct {
	is   func(checks.OS) bool
	skip string
}

// systems are those of the checks that are not for all.
var systems = map[*checks.Check]family{
	minimized:   {func(os checks.OS) bool { return os.ID == "ubuntu" }, "only Ubuntu comes minimized"},
	enforcement: {isRHEL, "SELinux is checked on RHEL only"},
	channels:    {isRHEL, "only RHEL has these repositories"},
}

func isRHEL(os checks.OS) bool { return os.Family() == "rhel" }

// pick is what is for Ubuntu, or for RHEL.
func pick(os checks.OS, ubuntu, rhel string) string {
	if isRHEL(os) {
		return rhel
	}
	return ubuntu
}

// unlessInstalled runs a command only while no package of Carbonio is installed: after that, the
// user, the folders and the processes of those names are Carbonio's own.
func unlessInstalled(os checks.OS, command string) checks.Remedy {
	list := pick(os, `dpkg -l | grep -P '^[ih]\S+ +`, `rpm -qa | grep -P '^`)
	return checks.RunHere(list + "(carbonio-(?!check)|service-discover)' ||     # unless Carbonio is installed by now\n  " + command)
}

// one makes a judgement of a function with a single finding.
func one[T any](judge func(sight[T]) checks.Finding) func(sight[T]) []checks.Finding {
	return func(s sight[T]) []checks.Finding { return []checks.Finding{judge(s)} }
}

func judgeUser(s sight[user]) checks.Finding {
	if u := s.saw; u.Name != "" {
		return account.Fail(s, s.Vantage, "the user zextras already exists").
			Got("user %s, uid %s, home %s", u.Name, u.UID, u.Home).Want("no such user in /etc/passwd").
			WithRemedy(unlessInstalled(s.node.OS, "userdel zextras     # or, if somebody uses it: usermod -l zextras-old zextras"))
	}
	return account.Pass(s, s.Vantage, "no user zextras exists")
}

func judgeTools(s sight[[]tool]) []checks.Finding {
	var out []checks.Finding
	for _, t := range s.saw {
		if t.Name != "netcat" || s.node.Phase == checks.Health && isRHEL(s.node.OS) && t.Path != "" {
			out = append(out, judgeTool(s, t))
		}
	}
	return out
}

// judgeTool judges one. service-discover calls netcat, which on RHEL may come
// without the library it needs.
func judgeTool(s sight[[]tool], t tool) checks.Finding {
	switch {
	case len(t.Missing) > 0:
		return tools.Fail(s, t.Name, "%s does not start: %s is missing", t.Path, strings.Join(t.Missing, ", ")).
			WithRemedy(checks.RunHere("dnf install -y libbsd"))
	case t.Name == "netcat" && t.Unseen.Code != "":
		return tools.Unknown(s, t.Name, "could not check whether %s starts: %s", t.Path, t.Unseen)
	case t.Name == "netcat":
		return tools.Pass(s, t.Name, "netcat has the libraries it needs")
	case t.Path == "" && t.Unseen.Code != "":
		return tools.Unknown(s, t.Name, "could not check whether %s is installed: %s", t.Name, t.Unseen)
	case t.Path == "":
		return tools.Fail(s, t.Name, "%s is not installed", t.Name).WithRemedy(checks.RunHere(pick(s.node.OS, "apt-get", "dnf")+" install -y "+t.Name), t.Name)
	case t.Name != "python3":
		return tools.Pass(s, t.Name, "%s is installed", t.Name)
	case t.Version == "":
		return tools.Unknown(s, t.Name, "could not read the version of %s: %s", t.Path, cmp.Or(t.Unseen.String(), "it prints none"))
	case beforePython37(t.Version):
		return tools.Warn(s, t.Name, "Python %s is too old for ansible-core 2.17 and newer", t.Version).
			Got("%s %s", t.Path, t.Version).Want("3.7 or newer, or ansible-core 2.15.13 to 2.16 on the control node").
			WithRemedy(checks.Advise("on the control node").Then(checks.Run("pip install 'ansible-core>=2.15.13,<2.17'")))
	}
	return tools.Pass(s, t.Name, "Python %s is installed", t.Version)
}

// beforePython37: modules of ansible-core 2.17 need Python 3.7 where they run.
func beforePython37(version string) bool {
	minor, ok := strings.CutPrefix(version, "3.")
	minor, _, _ = strings.Cut(minor, ".")
	n, err := strconv.Atoi(minor)
	return ok && err == nil && n < 7
}

func judgeLocale(s sight[locale]) checks.Finding {
	files := s.saw.effective(s.node.OS)
	wrong := func(format string, args ...any) checks.Finding {
		return language.Fail(s, s.Vantage, format, args...).Want("LANG=en_US.UTF-8").WithRemedy(s.saw.fix(s.node.OS))
	}
	if len(files) == 0 {
		return wrong("no locale is set for the system").Got("neither %s nor %s", localeUbuntu, localeRHEL)
	}
	for i, file := range files {
		after := ""
		if i > 0 {
			after = " after a reboot"
		}
		switch lang := file.Vars["LANG"]; {
		case lang == "":
			return wrong("no locale is set for the system%s", after).Got("no LANG in %s", file.Path)
		case !isEnglish(lang):
			return wrong("the system locale is not en_US.UTF-8%s", after).Got("LANG=%s in %s", lang, file.Path)
		}
	}
	for _, f := range slices.Concat(files, s.saw.of(environment)) {
		for _, key := range slices.Sorted(maps.Keys(f.Vars)) {
			if value := f.Vars[key]; strings.HasPrefix(key, "LC_") && value != "" && !isEnglish(value) {
				return wrong("%s overrides the system locale", key).Got("%s=%s in %s", key, value, f.Path)
			}
		}
	}
	switch {
	case !s.Proof().IsComplete():
		return language.UnknownFromProbe(s, s.Vantage)
	case !slices.ContainsFunc(s.saw.Generated, isEnglish):
		return wrong("en_US.UTF-8 is set but not generated").Got("locale -a does not list en_US.utf8")
	}
	return judgeLogin(s, slices.Concat(files, s.saw.of(environment)))
}

// of is the file at a path, if it is there.
func (l locale) of(path string) []localeFile {
	return xslices.Filter(l.Files, func(f localeFile) bool { return f.Path == path })
}

// effective is the file that sets the locale: that of the distribution, else the other. There
// is a second one where the next boot takes it instead, and it says something else.
func (l locale) effective(os checks.OS) []localeFile {
	ubuntu, rhel := l.of(localeUbuntu), l.of(localeRHEL)
	switch {
	case isRHEL(os) && len(rhel) > 0, len(ubuntu) == 0:
		return rhel
	case l.Linked && len(rhel) > 0 && !maps.Equal(ubuntu[0].Vars, rhel[0].Vars):
		return slices.Concat(ubuntu, rhel)
	}
	return ubuntu
}

// fix corrects all that is wrong with the locale, of which a finding names only the first.
func (l locale) fix(os checks.OS) checks.Remedy {
	var commands []string
	files := l.effective(os)
	if len(files) > 1 { // somebody replaced the link, and the next boot makes it again
		commands = append(commands, "ln -sf ../locale.conf "+localeUbuntu)
	}
	commands = append(commands, unset(slices.Concat(files, l.of(environment)))...)
	if !slices.ContainsFunc(l.Generated, isEnglish) {
		if l.NoGenerator && !isRHEL(os) {
			commands = append(commands, "apt-get install -y locales")
		}
		commands = append(commands, "locale -a | grep -qx en_US.utf8 || "+pick(os, "locale-gen en_US.UTF-8", "dnf install -y glibc-langpack-en"))
	}
	if len(files) != 1 || !isEnglish(files[0].Vars["LANG"]) {
		commands = append(commands, pick(os, "update-locale LANG=en_US.UTF-8", "localectl set-locale LANG=en_US.utf8"))
	}
	return changingLocale(commands)
}

func changingLocale(commands []string) checks.Remedy {
	return checks.RunHere(strings.Join(commands, "\n")).Automatable("locale -a; grep -E 'LANG|LC_' " + strings.Join(localeFiles, " "))
}

// unset are the commands that take what overrides the system locale out of files.
func unset(files []localeFile) []string {
	var commands []string
	for _, f := range files {
		keys := xslices.Filter(slices.Sorted(maps.Keys(f.Vars)), func(key string) bool {
			return isForeign(key, f.Vars[key]) && (key != "LANG" || f.Path == environment) && strings.Trim(key, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == ""
		})
		if len(keys) > 0 && slices.Contains(localeFiles, f.Path) {
			commands = append(commands, fmt.Sprintf(`sed -i --follow-symlinks -E '/^\s*(export )?(%s)=/d' %s`, strings.Join(keys, "|"), f.Path))
		}
	}
	return commands
}

// isEnglish accepts every spelling of the codeset that glibc takes: UTF-8, utf8.
func isEnglish(value string) bool {
	language, codeset, _ := strings.Cut(value, ".")
	return language == "en_US" && strings.ToLower(strings.ReplaceAll(codeset, "-", "")) == "utf8"
}

func judgeHostname(s sight[hostname]) checks.Finding {
	node, h := s.Vantage, s.saw
	set, hosts := checks.SetHostnameRemedy(s.node, h.Kernel), s.inHosts(h.Addresses)
	switch {
	case !strings.Contains(h.Kernel, "."):
		return ownName.Fail(s, node, "the hostname %s is not fully qualified", h.Kernel).
			Got("uname -n: %s", h.Kernel).Want("a name with its domain").WithRemedy(set)
	case !platform.ValidFQDN(h.Kernel):
		return ownName.Fail(s, node, "the hostname %s is not a valid name", h.Kernel).
			Got("uname -n: %s", h.Kernel).Want("labels of letters, digits and inner hyphens").WithRemedy(set)
	case !strings.EqualFold(h.Kernel, node):
		return ownName.Fail(s, node, "the hostname is %s, but the node is called %s", h.Kernel, node).
			Got("uname -n: %s", h.Kernel).Want("%s", node).WithRemedy(set)
	case h.Refused != "":
		return ownName.Fail(s, node, "hostname -f finds no name").
			Got("%s", h.Refused).Want("%s", node).WithRemedy(hosts).CausedBy(checks.HostsSelfRef(node))
	case !s.Proof().IsComplete():
		return ownName.Unknown(s, node, "the hostname is %s, but hostname -f could not be run: %s", h.Kernel, s.ProbeError())
	case !strings.EqualFold(strings.TrimSuffix(h.FQDN, "."), node):
		return ownName.Fail(s, node, "hostname -f prints %q, but the node is called %s", h.FQDN, node).
			Got("hostname -f: %s", h.FQDN).Want("%s", node).WithRemedy(hosts).CausedBy(checks.HostsSelfRef(node))
	case h.FQDN != strings.ToLower(node) && s.node.Phase == checks.Preinstall && s.node.Release.Requires(platform.ExactHostname):
		return ownName.Fail(s, node, "hostname -f prints %q, and the installer stops unless it is exactly %s", h.FQDN, strings.ToLower(node)).
			WithSources(platform.InstallerDevel.On("validate_fqdn_checks")).
			WithRemedy(checks.Advise("write the name in lower case, without a dot at its end, in /etc/hosts and in the inventory").Then(checks.RunHere("hostnamectl set-hostname "+strings.ToLower(node))), node)
	}
	switch {
	case h.Static == nil || strings.EqualFold(*h.Static, node):
		return ownName.Pass(s, node, "the hostname is %s", h.Kernel)
	case *h.Static == "":
		return ownName.Warn(s, node, "the hostname is %s, but none is set for the next boot", h.Kernel).
			Got("no name in /etc/hostname").Want("%s", node).WithRemedy(set)
	}
	return ownName.Fail(s, node, "the hostname is %s, but will be %s after the next boot", h.Kernel, *h.Static).
		Got("/etc/hostname: %s", *h.Static).Want("%s", node).WithRemedy(set)
}

// inHosts puts the node's line before all others of /etc/hosts; hostname -f prints
// the first name of the first line with its name.
func (s sight[T]) inHosts(of []netip.Addr) checks.Remedy {
	address := s.scope.Node(s.Vantage).Address
	if (!address.IsValid() || address.IsLoopback()) && len(of) == 1 {
		address = of[0]
	}
	if !address.IsValid() || address.IsLoopback() || !platform.ValidFQDN(s.Vantage) {
		return checks.Advise("make this the first line of /etc/hosts: the node's address (ip -br address), its full name, its short name")
	}
	short, _, _ := strings.Cut(s.Vantage, ".")
	line := fmt.Sprintf("%s %s %s", address, s.Vantage, short)
	return checks.RunHere(fmt.Sprintf(`[ "$(hostname -f)" = %s ] || sed -i -e '1i %s' -e '/^%[2]s$/d' /etc/hosts`, s.Vantage, line)).Repeatable()
}

const permissive = "sed -i 's/^SELINUX=.*/SELINUX=permissive/' /etc/selinux/config"

func judgeSELinux(s sight[selinux]) checks.Finding {
	switch {
	case s.saw.Now == "enforcing":
		return enforcement.Fail(s, s.Vantage, "SELinux is enforcing").
			Got("getenforce: Enforcing").Want("permissive or disabled").
			WithRemedy(checks.RunHere("setenforce 0\n" + permissive))
	case s.saw.Config == "enforcing" && s.saw.Kernel != "selinux=0" && s.saw.Kernel != "enforcing=0":
		return enforcement.Warn(s, s.Vantage, "SELinux will be enforcing after the next reboot").
			Got("SELINUX=enforcing in /etc/selinux/config").Want("SELINUX=permissive or disabled").
			WithRemedy(checks.RunHere(permissive))
	case s.saw.Now == "" && s.Proof().IsComplete():
		return enforcement.Unknown(s, s.Vantage, "getenforce prints no mode")
	}
	return enforcement.Pass(s, s.Vantage, "SELinux is %s", s.saw.Now)
}

// tolerance is the share of the memory that the kernel and the firmware may
// keep: RHEL 9 reserves up to 256 MiB for its crash kernel alone.
const tolerance = 0.10

// filesFloor is the memory of a node with Files, in GB.
const filesFloor = 6

const gib = 1 << 30

// profile is the least machine for the node.
func (s sight[T]) profile() platform.Profile {
	return platform.ProfileFor(checks.SizingProfiles.Value(s.scope), s.scope.Node(s.Vantage), s.scope.Topology)
}

func judgeCPU(s sight[int]) checks.Finding {
	profile := s.profile()
	switch {
	case profile.CPUs == 0:
		return cpus.Skip(s, s.Vantage, "policy.profiles has no size for the components of this node")
	case s.saw < profile.CPUs:
		return cpus.Warn(s, s.Vantage, "the node has fewer CPUs than its components need").
			Got("%d", s.saw).Want("%d (%s)", profile.CPUs, profile.Name).
			WithRemedy(checks.Advise(fmt.Sprintf("give %s %d CPUs, or set policy.profiles to what was agreed with Zextras", s.Vantage, profile.CPUs)), s.Vantage)
	}
	return cpus.Pass(s, s.Vantage, "the node has %d CPUs", s.saw)
}

func judgeMemory(s sight[uint64]) checks.Finding {
	profile := s.profile()
	saw := checks.Textf("%.1f GiB", float64(s.saw)/gib)
	switch {
	case s.scope.Node(s.Vantage).Has(platform.Files) && lacks(s.saw, filesFloor):
		return memory.Fail(s, s.Vantage, "Files needs 4 GB to start, and its node at least %d GB", filesFloor).
			Got("%s", saw).Want("at least %d GB", filesFloor).WithSources(platform.Requirements).
			WithRemedy(checks.Advise(fmt.Sprintf("give %s %g GB of memory", s.Vantage, max(profile.MemoryGB, filesFloor))), s.Vantage)
	case profile.MemoryGB == 0:
		return memory.Skip(s, s.Vantage, "policy.profiles has no size for the components of this node")
	case lacks(s.saw, profile.MemoryGB):
		return memory.Warn(s, s.Vantage, "the node has less memory than its components need").
			Got("%s", saw).Want("%g GB (%s)", profile.MemoryGB, profile.Name).
			WithRemedy(checks.Advise(fmt.Sprintf("give %s %g GB of memory, or set policy.profiles to what was agreed with Zextras", s.Vantage, profile.MemoryGB)), s.Vantage)
	}
	return memory.Pass(s, s.Vantage, "the node has %s of memory", saw)
}

// lacks says whether the memory is less than a machine sold with so many GB shows.
func lacks(bytes uint64, gb float64) bool { return float64(bytes) < gb*gib*(1-tolerance) }

// A repository is known by a part of its ID: rhel-9-for-x86_64-baseos-rpms, or
// rhel-9-baseos-rhui-rpms in a cloud.
type repository struct {
	name, enable string
	parts        []string
}

func repositories(os checks.OS) []repository {
	version := major(os)
	enable := func(subscribed, rebuilt string) string {
		if os.ID != "rhel" {
			return "dnf config-manager --set-enabled " + rebuilt
		}
		return "subscription-manager repos --enable " + subscribed
	}
	builder := "crb"
	if version == "8" {
		builder = "powertools"
	}
	return []repository{
		{"BaseOS", enable("rhel-"+version+"-for-x86_64-baseos-rpms", "baseos"), []string{"baseos"}},
		{"AppStream", enable("rhel-"+version+"-for-x86_64-appstream-rpms", "appstream"), []string{"appstream"}},
		{"CodeReady", enable("codeready-builder-for-rhel-"+version+"-x86_64-rpms", builder), []string{"codeready-builder", "crb", "powertools"}},
		{"EPEL", "dnf install -y https://dl.fedoraproject.org/pub/epel/epel-release-latest-" + version + ".noarch.rpm", []string{"epel"}},
	}
}

func judgeRepositories(s sight[[]string]) checks.Finding {
	var missing, enable []string
	for _, r := range repositories(s.node.OS) {
		if !slices.ContainsFunc(s.saw, r.matches) {
			missing, enable = append(missing, r.name), append(enable, r.enable)
		}
	}
	if len(missing) > 0 && s.Proof().IsComplete() {
		return channels.Fail(s, s.Vantage, "not enabled: %s", strings.Join(missing, ", ")).
			Got("%s", strings.Join(s.saw, "\n")).Want("BaseOS, AppStream, CodeReady, EPEL").WithRemedy(checks.RunHere(strings.Join(enable, "\n")).Automatable("dnf repolist --enabled"))
	}
	return channels.Pass(s, s.Vantage, "BaseOS, AppStream, CodeReady and EPEL are enabled")
}

// matches leaves out repositories with nearly the same ID that do not replace it,
// such as epel-cisco-openh264.
func (r repository) matches(id string) bool {
	in := func(part string) bool { return strings.Contains(strings.ToLower(id), part) }
	return slices.ContainsFunc(r.parts, in) &&
		!slices.ContainsFunc([]string{"debug", "source", "testing", "cisco", "modular"}, in)
}
