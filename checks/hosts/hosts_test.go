package hosts

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

func scope() checks.Scope {
	return checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{
			{Name: "core.example.com"}, {Name: "mbox1.example.com", Components: []platform.Component{platform.Mailstore}},
		}},
		Release:  platform.R26_6,
		Vantages: []checks.Vantage{{Node: "core.example.com", Phase: checks.Preinstall}},
	}
}

func core() checkstest.FakeMachine {
	return checkstest.FakeMachine{Name: "core.example.com", Links: []checks.Interface{
		{Name: "lo", Loopback: true, Addresses: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/8"), netip.MustParsePrefix("10.9.9.9/32")}},
		{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.1/24")}},
	}}
}

// What other subjects need of this one is what they call it.
func TestNeeds(t *testing.T) {
	require.Equal(t, checks.HostsEntryRef("core.example.com"), nodes.Ref("core.example.com"))
	require.Equal(t, checks.HostsSelfRef("core.example.com"), self.Ref("core.example.com"))
}

func TestNothingSeen(t *testing.T) { require.Empty(t, judged(t, nil)) }

func TestObserve(t *testing.T) {
	const text = "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/hosts": text}), Machine: core()}
	seen := checkstest.Observe(t, Module, scope(), host)
	require.Len(t, seen, 4)
	require.JSONEq(t, `{"text":"127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"}`, string(seen[0].Data))
	require.JSONEq(t, `{"hostname":"core.example.com","addresses":["10.0.0.1"]}`, string(seen[1].Data), "addresses of loopback do not count")
	for _, f := range judged(t, seen) {
		require.Contains(t, []checks.Status{checks.Pass, checks.Skip}, f.Status, "%+v", f)
	}
}

// A found is what one check finds on a node, and what its remedy says.
type found struct {
	files     map[string]string
	addresses string // of the interface; "10.0.0.1/24" unless it says otherwise
	kernel    string // the host name; the node's unless it says otherwise
	check     *checks.Check
	status    checks.Status
	message   string
	remedy    string // part of it
	never     string // what the remedy must not hold
}

const (
	good         = "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"
	debianModule = "cloud_init_modules:\n - update_hostname\n - update_etc_hosts\n"
	template     = "## template:jinja\n{# none #}\n127.0.1.1 {{fqdn}} {{hostname}}\n127.0.0.1 localhost\n"
)

func hostsOf(text string) map[string]string { return map[string]string{"etc/hosts": text} }

func nsswitch(text string) map[string]string {
	return map[string]string{"etc/hosts": good, "etc/nsswitch.conf": text}
}

func cloud(files ...string) map[string]string {
	out := map[string]string{"etc/hosts": good, "etc/debian_version": "12", "etc/cloud/templates/hosts.debian.tmpl": template}
	for i := 0; i < len(files); i += 2 {
		out[files[i]] = files[i+1]
	}
	return out
}

var founds = map[string]found{
	"stock Ubuntu": {
		files: hostsOf("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"), check: self, status: checks.Fail,
		message: "127.0.1.1", remedy: "10.0.0.1 core.example.com core",
	},
	"stock Ubuntu with two interfaces": { // which is the platform's is not known, so no line is removed
		files: hostsOf("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"), addresses: "10.0.0.1/24 192.168.7.1/24",
		check: self, status: checks.Fail, message: "127.0.1.1", remedy: "ip -br -4 address", never: "sed",
	},
	"stock Ubuntu with a public address": {
		files: hostsOf("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"), addresses: "203.0.113.5/24",
		check: self, status: checks.Fail, message: "127.0.1.1", remedy: "203.0.113.5 core.example.com core",
	},
	"only the short name": {
		files: hostsOf("127.0.0.1 localhost\n127.0.1.1 core\n"), kernel: "core",
		check: self, status: checks.Fail, message: "127.0.1.1", remedy: "10.0.0.1 core.example.com core",
	},
	"no line, two interfaces": {
		files: hostsOf("127.0.0.1 localhost\n"), addresses: "10.0.0.1/24 192.168.7.1/24",
		check: self, status: checks.Fail, message: "not in /etc/hosts", remedy: "ip -br -4 address", never: "ADDRESS",
	},
	"upper case": { // hosts-upper-case-fqdn
		files: hostsOf(strings.Replace(good, "core.example.com", "CORE.example.com", 1)), check: self, status: checks.Fail,
		message: "CORE.example.com", remedy: "10.0.0.1 core.example.com core",
	},
	"upper-case short name first": {
		files: hostsOf("127.0.0.1 localhost\n10.0.0.1 CORE core.example.com\n"), check: self, status: checks.Fail,
		message: "comes before", remedy: "10.0.0.1 core.example.com core",
	},
	"a new name after the reboot": {
		files: map[string]string{"etc/hosts": good, "etc/hostname": "# set by hand\n\n old.example.com \n"}, check: self, status: checks.Warn,
		message: "after a reboot this node is called old.example.com", remedy: "hostnamectl set-hostname core.example.com",
	},
	"another domain after the reboot": {
		files: map[string]string{"etc/hosts": good, "etc/hostname": "core.example.net\n"}, check: self, status: checks.Warn,
		message: "core.example.net", remedy: "hostnamectl set-hostname core.example.com",
	},
	"the kernel has the short name": {
		files: map[string]string{"etc/hosts": good, "etc/hostname": "core.example.com\n"}, kernel: "core", check: self, status: checks.Pass,
	},
	"resolved has stopped": {
		files: map[string]string{"etc/hosts": good, "etc/nsswitch.conf": "hosts: files resolve\n", "run/systemd/system/x": ""}, check: precedence, status: checks.Fail,
		message: "does not ask DNS", remedy: "hosts: files resolve dns",
	},
	"resolved has stopped, and dns follows": {
		files: map[string]string{"etc/hosts": good, "etc/nsswitch.conf": "hosts: files resolve [!UNAVAIL=return] dns\n", "run/systemd/system/x": ""}, check: precedence, status: checks.Pass,
	},
	"resolved runs": {
		files: map[string]string{"etc/hosts": good, "etc/nsswitch.conf": "hosts: files resolve\n", "run/systemd/system/x": "", "run/systemd/resolve/io.systemd.Resolve": ""}, check: precedence, status: checks.Pass,
	},
	"the static name is the short one": {
		files: map[string]string{"etc/hosts": good, "etc/hostname": "core\n"}, check: self, status: checks.Pass,
	},
	"the static name on 127.0.1.1": {
		files: map[string]string{"etc/hosts": good + "127.0.1.1 old\n", "etc/hostname": "old\n"}, check: self, status: checks.Fail, message: "127.0.1.1",
	},
	"called localhost": {
		files: hostsOf("127.0.0.1 localhost\n"), check: self, status: checks.Fail, message: "not in /etc/hosts",
	},
	"no nsswitch.conf":           {files: hostsOf(good), check: precedence, status: checks.Pass},
	"no hosts line":              {files: nsswitch("passwd: files\n"), check: precedence, status: checks.Pass},
	"files dns":                  {files: nsswitch("hosts: files dns\n"), check: precedence, status: checks.Pass},
	"Ubuntu's line":              {files: nsswitch("hosts:          files mdns4_minimal [NOTFOUND=return] dns myhostname\n"), check: precedence, status: checks.Pass},
	"RHEL's line":                {files: nsswitch("hosts:      files dns myhostname\n"), check: precedence, status: checks.Pass},
	"systemd's line":             {files: nsswitch("hosts: mymachines resolve [!UNAVAIL=return] files myhostname dns\n"), check: precedence, status: checks.Pass},
	"no files":                   {files: nsswitch("hosts: dns\n"), check: precedence, status: checks.Fail, message: "does not find names", remedy: "hosts: files dns"},
	"dns first":                  {files: nsswitch("hosts: dns files\n"), check: precedence, status: checks.Fail, message: "before it reads", remedy: "hosts: files dns"},
	"dns first, and returns":     {files: nsswitch("hosts: dns [NOTFOUND=return] files\n"), check: precedence, status: checks.Fail, message: "does not find names"},
	"no dns":                     {files: nsswitch("hosts: files\n"), check: precedence, status: checks.Fail, message: "does not ask DNS"},
	"files return":               {files: nsswitch("hosts: files [NOTFOUND=return] dns\n"), check: precedence, status: checks.Fail, message: "does not ask DNS", remedy: "hosts: files dns"},
	"all but success return":     {files: nsswitch("hosts: files [!SUCCESS=return] dns\n"), check: precedence, status: checks.Fail, message: "does not ask DNS"},
	"success continues":          {files: nsswitch("hosts: files [SUCCESS=continue] dns\n"), check: precedence, status: checks.Fail, message: "does not find names"},
	"myhostname first":           {files: nsswitch("hosts: myhostname files dns\n"), check: precedence, status: checks.Warn, message: "myhostname", remedy: "hosts: files dns"},
	"a malformed line":           {files: nsswitch("passwd: files [BOGUS=return]\nhosts: files dns\n"), check: precedence, status: checks.Fail, message: "line 1", remedy: "brackets"},
	"a stranger's malformed":     {files: nsswitch("automount: files [BOGUS=return]\nhosts: files dns\n"), check: precedence, status: checks.Pass},
	"a glued comma":              {files: nsswitch("hosts: files, dns\n"), check: precedence, status: checks.Fail, message: "does not find names"},
	"a glued comment":            {files: nsswitch("hosts: files#x dns\n"), check: precedence, status: checks.Fail, message: "does not find names"},
	"a comment":                  {files: nsswitch("hosts: files dns # as the manual has it\n"), check: precedence, status: checks.Pass},
	"dns after a comment":        {files: nsswitch("hosts: files # dns\n"), check: precedence, status: checks.Pass},
	"no newline at the end":      {files: nsswitch("hosts: dns"), check: precedence, status: checks.Pass},
	"the last line counts":       {files: nsswitch("hosts: files dns\nhosts: dns\n"), check: precedence, status: checks.Fail},
	"hostile names stay out":     {files: nsswitch("hosts: $(reboot) dns\n"), check: precedence, status: checks.Fail, remedy: "hosts: files dns", never: "reboot"},
	"no cloud-init":              {files: hostsOf(good), check: managed, status: checks.Pass},
	"cloud-init, not set":        {files: cloud("etc/cloud/cloud.cfg", debianModule), check: managed, status: checks.Pass},
	"cloud-init, without module": {files: cloud("etc/cloud/cloud.cfg", "manage_etc_hosts: true\n"), check: managed, status: checks.Pass},
	"cloud-init, disabled": {
		files: cloud("etc/cloud/cloud.cfg", debianModule+"manage_etc_hosts: true\n", "etc/cloud/cloud-init.disabled", ""), check: managed, status: checks.Pass,
	},
	"cloud-init, from its template": {
		files: cloud("etc/cloud/cloud.cfg", debianModule+"manage_etc_hosts: true\n"), check: managed, status: checks.Warn,
		message: "core.example.com, mbox1.example.com", remedy: "cp /etc/hosts /etc/cloud/templates/hosts.debian.tmpl",
	},
	"cloud-init, the template is right": {
		files: cloud("etc/cloud/cloud.cfg", debianModule+"manage_etc_hosts: true\n", "etc/cloud/templates/hosts.debian.tmpl", good), check: managed, status: checks.Pass,
	},
	"cloud-init, the own name on loopback": {
		files: cloud("etc/cloud/cloud.cfg", debianModule+"manage_etc_hosts: true\n", "etc/cloud/templates/hosts.debian.tmpl", good+template), check: managed, status: checks.Warn,
		message: "loopback",
	},
	"cloud-init, switched off later": {
		files: cloud("etc/cloud/cloud.cfg", debianModule+"manage_etc_hosts: true\n", "etc/cloud/cloud.cfg.d/99.cfg", "manage_etc_hosts: false\n"), check: managed, status: checks.Pass,
	},
	"cloud-init, the user data goes first": {
		files: cloud("etc/cloud/cloud.cfg", debianModule, "etc/cloud/cloud.cfg.d/99.cfg", "manage_etc_hosts: false\n",
			"var/lib/cloud/instance/cloud-config.txt", "#cloud-config\nmanage_etc_hosts: localhost\n"),
		check: managed, status: checks.Warn, message: "loopback", remedy: "update[_-]etc[_-]hosts",
	},
	"a remedy goes into the template too": {
		files: func() map[string]string {
			files := cloud("etc/cloud/cloud.cfg", debianModule+"manage_etc_hosts: true\n")
			files["etc/hosts"] = "127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"
			return files
		}(),
		check: self, status: checks.Fail, message: "127.0.1.1", remedy: "cp /etc/hosts /etc/cloud/templates/hosts.debian.tmpl",
	},
}

// find is the finding on a machine that has these files.
func (w found) find(t *testing.T, files fs.FS) checks.Finding {
	t.Helper()
	m := checkstest.FakeMachine{Name: cmp.Or(w.kernel, "core.example.com"), Links: []checks.Interface{{Name: "eth0"}}}
	for a := range strings.FieldsSeq(cmp.Or(w.addresses, "10.0.0.1/24")) {
		m.Links[0].Addresses = append(m.Links[0].Addresses, netip.MustParsePrefix(a))
	}
	findings := checkstest.ObserveAndJudge(t, Module, scope(), checks.Host{Files: files, Machine: m})
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == w.check })
	require.GreaterOrEqual(t, i, 0)
	return findings[i]
}

// Each remedy that can be pasted is, and the check passes then, or warns of something else.
func TestRemediesArePasted(t *testing.T) {
	pasted := map[*checks.Check]int{}
	for name, want := range founds {
		f := want.find(t, checkstest.FakeFiles(want.files))
		command := f.Remedy.String()
		if f.Status == checks.Pass || f.Remedy[0].Run == "" || strings.HasPrefix(command, "hostnamectl ") {
			continue
		}
		disk := checkstest.NewDisk(t, want.files)
		disk.RunRemedy(t, command)
		again := want.find(t, disk.Files())
		require.NotEqual(t, checks.Fail, again.Status, "%s: %s: %s", name, command, again.Message)
		require.NotEqual(t, f.Message.String(), again.Message.String(), "%s: %s", name, command)
		pasted[want.check]++
	}
	for _, check := range []*checks.Check{self, precedence, managed} {
		require.Greater(t, pasted[check], 2, check.ID)
	}
}

func TestWhatIsFound(t *testing.T) {
	for name, want := range founds {
		t.Run(name, func(t *testing.T) {
			f := want.find(t, checkstest.FakeFiles(want.files))
			remedy := f.Remedy.ForVantage(f.Vantage).String()
			require.Equal(t, want.status, f.Status, f.Message)
			require.Contains(t, f.Message.String(), want.message)
			require.Contains(t, remedy, want.remedy)
			if want.never != "" {
				require.NotContains(t, remedy, want.never)
			}
			if f.Status != checks.Pass && f.Remedy[0].Run != "" {
				require.Regexp(t, `^# on core.example.com\n`, remedy)
			}
		})
	}
}

func FuzzOrder(f *testing.F) {
	for _, s := range []string{"hosts: files dns\n", "hosts: dns [!UNAVAIL=return NOTFOUND=continue] files", "hosts:[", "passwd: x [y=z]", "hosts: files [SUCCESS=merge] dns # x"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		o := parseOrder(text)
		require.LessOrEqual(t, len(o.Services), maxServices)
		for _, s := range o.Services {
			require.NotContains(t, s.Name, "\n")
			for _, r := range s.Returns {
				require.Contains(t, outcomes, r)
			}
		}
		require.NotContains(t, o.text(), "\n")
	})
}

func TestObserveWhatCannotBeRead(t *testing.T) {
	blind := checkstest.FakeMachine{Err: errors.New("no such luck")}
	for name, c := range map[string]struct {
		host       checks.Host
		errorLike  string
		syntaxSays checks.Status
	}{
		"no file":       {checks.Host{Files: fstest.MapFS{}, Machine: core()}, "", checks.Fail},
		"a directory":   {checks.Host{Files: fstest.MapFS{"etc/hosts": {Mode: fs.ModeDir}}, Machine: core()}, "not a regular file", checks.Unknown},
		"a pipe":        {checks.Host{Files: fstest.MapFS{"etc/hosts": {Mode: fs.ModeNamedPipe}}, Machine: core()}, "not a regular file", checks.Unknown},
		"no interfaces": {checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/hosts": "10.0.0.1 core.example.com"}), Machine: blind}, "no such luck", checks.Pass},
	} {
		t.Run(name, func(t *testing.T) {
			seen := checkstest.Observe(t, Module, scope(), c.host)
			why := checks.ProbeError{}
			for _, o := range seen[:2] {
				why = *cmp.Or(o.Unseen, &why)
			}
			require.Contains(t, why.String(), c.errorLike)
			for _, f := range judged(t, seen) {
				if f.Check == syntax {
					require.Equal(t, c.syntaxSays, f.Status)
				}
				if f.Check == self {
					require.NotEqual(t, checks.Pass, f.Status, "the node's addresses were not seen")
				}
			}
		})
	}
}

func TestLine(t *testing.T) {
	a := netip.MustParseAddr("10.0.0.1")
	for want, names := range map[string][]string{
		"10.0.0.1 core.example.com core":      {"core.example.com"},
		"10.0.0.1 core.example.com core mail": {"core", "mail", "core.example.com"},
		"10.0.0.1 core":                       {"core"},
	} {
		require.Equal(t, want, line(a, names...))
	}
	require.Equal(t, "ADDRESS core.example.com core", line(netip.Addr{}, "core.example.com"))
}

// Remedies are pasted into a root shell.
func TestHostileNamesStayOutOfCommands(t *testing.T) {
	const text = "x';reboot;' 10.0.0.2\ncore.example.com$(reboot) 10.0.0.1\n10.0.0.1 `reboot` core.example.com\n127.0.0.1 core.example.com $(reboot) localhost\n"
	for _, f := range judged(t, view1(t, text)) {
		require.NotContains(t, f.Remedy.String(), "reboot")
	}
}

func TestABrokenFileIsOneMistake(t *testing.T)          { brokenFileIsOneMistake(t, 1000) }
func TestSlowALargeBrokenFileIsOneMistake(t *testing.T) { brokenFileIsOneMistake(t, 20_000) }

func brokenFileIsOneMistake(t *testing.T, size int) {
	var b strings.Builder
	for i := range size {
		fmt.Fprintf(&b, "what%d\nlocalhost localhost\n10.0.0.%d name\nfe80::%x name\n", i, i%256, i%65536)
	}
	fmt.Fprintln(&b, "core.example.com 10.0.0.1")
	b.WriteString("10.0.0.1 x")
	for i := range 5 * size {
		fmt.Fprintf(&b, " n%d", i)
	}
	b.WriteString(" core.example.com mbox1.example.com\n")
	findings := judged(t, view1(t, b.String()))
	require.Less(t, len(findings), 4*most+10)
	for _, f := range findings {
		require.Less(t, len(checkstest.RenderFindings([]checks.Finding{f})), 4096)
		if f.Check == syntax && f.Status == checks.Fail {
			return
		}
	}
	t.Fatal("the line that matters is lost among those that do not")
}

// The pattern of the playbook, as grep -P understands it.
func TestLocalhostIsCountedAsThePlaybookDoes(t *testing.T) {
	for text, lines := range map[string]int{
		"127.0.0.1 localhost":                                   1,
		"127.0.0.1\tlocalhost\n::1 ip6-localhost":               1,
		"127.0.0.1 localhost\n#::1 localhost":                   1,
		"127.0.0.1 localhost\n  # localhost":                    1,
		"127.0.0.1 localhost\n10.0.0.1 core # not localhost":    2,
		"127.0.0.1 localhost.localdomain localhost4":            0,
		"127.0.0.1 localhost\n::1 localhost6 localhost":         2,
		"127.0.0.1 localhost\r\n127.0.1.1 core localhost core2": 2,
	} {
		n := 0
		for _, l := range platform.ParseHosts(text) {
			if localhostWord.MatchString(l.Raw) {
				n++
			}
		}
		require.Equal(t, lines, n, "%q", text)
	}
}

func FuzzJudge(f *testing.F) {
	for _, s := range []string{
		"127.0.0.1 localhost\n10.0.0.1 core.example.com core\n", "core.example.com 10.0.0.1", "\ufeff::1 localhost # x\r\n",
		"127.0.1.1 core.example.com", "10.0.0.1", "fe80::1%eth0 core.example.com", "0.0.0.0 a\n0.0.0.0 b", "10.0.0.1 core.example.com mbox1.example.com",
	} {
		f.Add(s)
	}
	safe := regexp.MustCompile(`^[A-Za-z0-9.:_ /'"%\\$+>()^|,#*&;?{}\[\]-]*$`)
	f.Fuzz(func(t *testing.T, text string) {
		targets := map[string]bool{}
		for _, found := range judged(t, view1(t, text)) {
			key := found.Check.ID + " " + found.Target + " " + found.Vantage
			require.False(t, targets[key], "%s is listed twice", key)
			targets[key] = true
			for _, step := range found.Remedy {
				require.NotContains(t, step.Run, unknown)
				require.NotContains(t, step.Run, "$(")
				require.Regexp(t, safe, step.Run)
			}
		}
	})
}

// judged is what is found of what was seen.
func judged(t *testing.T, seen []checks.Observation) []checks.Finding {
	t.Helper()
	findings, clusters := judge(scope(), checks.NewObservations(seen))
	checkstest.RequireValidFindings(t, Module, findings, clusters)
	return findings
}

func view1(t *testing.T, text string) []checks.Observation {
	t.Helper()
	data, err := json.Marshal(file{Text: text})
	require.NoError(t, err)
	return []checks.Observation{
		{Subject: "hosts", Kind: "file", Target: checks.Target[json.RawMessage]{Name: hostsFile}, Vantage: "core.example.com", Data: data},
		{
			Subject: "hosts", Kind: "machine", Target: checks.Target[json.RawMessage]{Name: "core.example.com"}, Vantage: "core.example.com",
			Data: json.RawMessage(`{"hostname":"core.example.com","addresses":["10.0.0.1"]}`),
		},
	}
}
