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

func coreScope() checks.Scope {
	return checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{
			{Name: "core.example.com"}, {Name: "mbox1.example.com", Components: []platform.Component{platform.ComponentMailstore}},
		}},
		Release:  platform.Release26_6,
		Vantages: []checks.Vantage{{Node: "core.example.com", Phase: checks.Preinstall}},
	}
}

func coreMachine() checkstest.FakeMachine {
	return checkstest.FakeMachine{Name: "core.example.com", Links: []checks.Interface{
		{Name: "lo", Loopback: true, Addresses: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/8"), netip.MustParsePrefix("10.9.9.9/32")}},
		{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.1/24")}},
	}}
}

// Other subjects refer to these checks through package checks, so the IDs must match.
func TestRefsMatchCheckIDs(t *testing.T) {
	require.Equal(t, checks.HostsEntryRef("core.example.com"), nodeEntriesCheck.Ref("core.example.com"))
	require.Equal(t, checks.HostsSelfRef("core.example.com"), ownHostnameCheck.Ref("core.example.com"))
}

func TestNoObservationsGiveNoFindings(t *testing.T) { require.Empty(t, judgeAndValidate(t, nil)) }

func TestObserve(t *testing.T) {
	const text = "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/hosts": text}), Machine: coreMachine()}
	observations := checkstest.Observe(t, Module, coreScope(), host)
	require.Len(t, observations, 4)
	require.JSONEq(t, `{"text":"127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"}`, string(observations[0].Data))
	require.JSONEq(t, `{"hostname":"core.example.com","addresses":["10.0.0.1"]}`, string(observations[1].Data), "addresses of loopback do not count")
	for _, f := range judgeAndValidate(t, observations) {
		require.Contains(t, []checks.Status{checks.Pass, checks.Skip}, f.Status, "%+v", f)
	}
}

// A findingCase describes a node, and the finding and remedy that one check must produce for it.
type findingCase struct {
	files          map[string]string
	addresses      string // The interface's addresses default to "10.0.0.1/24".
	kernelHostname string // The kernel's host name defaults to the node's full name.
	check          *checks.Check
	status         checks.Status
	message        string
	remedy         string // The remedy must contain this text.
	notInRemedy    string // The remedy must not contain this text.
}

const (
	validHosts        = "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"
	cloudInitModules  = "cloud_init_modules:\n - update_hostname\n - update_etc_hosts\n"
	cloudInitTemplate = "## template:jinja\n{# none #}\n127.0.1.1 {{fqdn}} {{hostname}}\n127.0.0.1 localhost\n"
)

func filesWithHosts(text string) map[string]string { return map[string]string{"etc/hosts": text} }

func filesWithNsswitch(text string) map[string]string {
	return map[string]string{"etc/hosts": validHosts, "etc/nsswitch.conf": text}
}

func filesWithCloudInit(files ...string) map[string]string {
	out := map[string]string{"etc/hosts": validHosts, "etc/debian_version": "12", "etc/cloud/templates/hosts.debian.tmpl": cloudInitTemplate}
	for i := 0; i < len(files); i += 2 {
		out[files[i]] = files[i+1]
	}
	return out
}

var findingCases = map[string]findingCase{
	"stock Ubuntu": {
		files: filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"), check: ownHostnameCheck, status: checks.Fail,
		message: "127.0.1.1", remedy: "10.0.0.1 core.example.com core",
	},
	"stock Ubuntu with two interfaces": { // The platform's address is not known, so no line is removed.
		files: filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"), addresses: "10.0.0.1/24 192.168.7.1/24",
		check: ownHostnameCheck, status: checks.Fail, message: "127.0.1.1", remedy: "ip -br -4 address", notInRemedy: "sed",
	},
	"stock Ubuntu with a public address": {
		files: filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"), addresses: "203.0.113.5/24",
		check: ownHostnameCheck, status: checks.Fail, message: "127.0.1.1", remedy: "203.0.113.5 core.example.com core",
	},
	"only the short name": {
		files: filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core\n"), kernelHostname: "core",
		check: ownHostnameCheck, status: checks.Fail, message: "127.0.1.1", remedy: "10.0.0.1 core.example.com core",
	},
	"no line, two interfaces": {
		files: filesWithHosts("127.0.0.1 localhost\n"), addresses: "10.0.0.1/24 192.168.7.1/24",
		check: ownHostnameCheck, status: checks.Fail, message: "not in /etc/hosts", remedy: "ip -br -4 address", notInRemedy: "ADDRESS",
	},
	"upper case": { // This is the scenario hosts-upper-case-fqdn.
		files: filesWithHosts(strings.Replace(validHosts, "core.example.com", "CORE.example.com", 1)), check: ownHostnameCheck, status: checks.Fail,
		message: "CORE.example.com", remedy: "10.0.0.1 core.example.com core",
	},
	"upper-case short name first": {
		files: filesWithHosts("127.0.0.1 localhost\n10.0.0.1 CORE core.example.com\n"), check: ownHostnameCheck, status: checks.Fail,
		message: "comes before", remedy: "10.0.0.1 core.example.com core",
	},
	"a new name after the reboot": {
		files: map[string]string{"etc/hosts": validHosts, "etc/hostname": "# set by hand\n\n old.example.com \n"}, check: ownHostnameCheck, status: checks.Warn,
		message: "after a reboot this node is called old.example.com", remedy: "hostnamectl set-hostname core.example.com",
	},
	"another domain after the reboot": {
		files: map[string]string{"etc/hosts": validHosts, "etc/hostname": "core.example.net\n"}, check: ownHostnameCheck, status: checks.Warn,
		message: "core.example.net", remedy: "hostnamectl set-hostname core.example.com",
	},
	"the kernel has the short name": {
		files: map[string]string{"etc/hosts": validHosts, "etc/hostname": "core.example.com\n"}, kernelHostname: "core", check: ownHostnameCheck, status: checks.Pass,
	},
	"resolved has stopped": {
		files: map[string]string{"etc/hosts": validHosts, "etc/nsswitch.conf": "hosts: files resolve\n", "run/systemd/system/x": ""}, check: lookupOrderCheck, status: checks.Fail,
		message: "does not ask DNS", remedy: "hosts: files resolve dns",
	},
	"resolved has stopped, and dns follows": {
		files: map[string]string{"etc/hosts": validHosts, "etc/nsswitch.conf": "hosts: files resolve [!UNAVAIL=return] dns\n", "run/systemd/system/x": ""}, check: lookupOrderCheck, status: checks.Pass,
	},
	"resolved runs": {
		files: map[string]string{"etc/hosts": validHosts, "etc/nsswitch.conf": "hosts: files resolve\n", "run/systemd/system/x": "", "run/systemd/resolve/io.systemd.Resolve": ""}, check: lookupOrderCheck, status: checks.Pass,
	},
	"the static name is the short one": {
		files: map[string]string{"etc/hosts": validHosts, "etc/hostname": "core\n"}, check: ownHostnameCheck, status: checks.Pass,
	},
	"the static name on 127.0.1.1": {
		files: map[string]string{"etc/hosts": validHosts + "127.0.1.1 old\n", "etc/hostname": "old\n"}, check: ownHostnameCheck, status: checks.Fail, message: "127.0.1.1",
	},
	"called localhost": {
		files: filesWithHosts("127.0.0.1 localhost\n"), check: ownHostnameCheck, status: checks.Fail, message: "not in /etc/hosts",
	},
	"no nsswitch.conf":           {files: filesWithHosts(validHosts), check: lookupOrderCheck, status: checks.Pass},
	"no hosts line":              {files: filesWithNsswitch("passwd: files\n"), check: lookupOrderCheck, status: checks.Pass},
	"files dns":                  {files: filesWithNsswitch("hosts: files dns\n"), check: lookupOrderCheck, status: checks.Pass},
	"Ubuntu's line":              {files: filesWithNsswitch("hosts:          files mdns4_minimal [NOTFOUND=return] dns myhostname\n"), check: lookupOrderCheck, status: checks.Pass},
	"RHEL's line":                {files: filesWithNsswitch("hosts:      files dns myhostname\n"), check: lookupOrderCheck, status: checks.Pass},
	"systemd's line":             {files: filesWithNsswitch("hosts: mymachines resolve [!UNAVAIL=return] files myhostname dns\n"), check: lookupOrderCheck, status: checks.Pass},
	"no files":                   {files: filesWithNsswitch("hosts: dns\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not find names", remedy: "hosts: files dns"},
	"dns first":                  {files: filesWithNsswitch("hosts: dns files\n"), check: lookupOrderCheck, status: checks.Fail, message: "before it reads", remedy: "hosts: files dns"},
	"dns first, and returns":     {files: filesWithNsswitch("hosts: dns [NOTFOUND=return] files\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not find names"},
	"no dns":                     {files: filesWithNsswitch("hosts: files\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not ask DNS"},
	"files return":               {files: filesWithNsswitch("hosts: files [NOTFOUND=return] dns\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not ask DNS", remedy: "hosts: files dns"},
	"all but success return":     {files: filesWithNsswitch("hosts: files [!SUCCESS=return] dns\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not ask DNS"},
	"success continues":          {files: filesWithNsswitch("hosts: files [SUCCESS=continue] dns\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not find names"},
	"myhostname first":           {files: filesWithNsswitch("hosts: myhostname files dns\n"), check: lookupOrderCheck, status: checks.Warn, message: "myhostname", remedy: "hosts: files dns"},
	"a malformed line":           {files: filesWithNsswitch("passwd: files [BOGUS=return]\nhosts: files dns\n"), check: lookupOrderCheck, status: checks.Fail, message: "line 1", remedy: "brackets"},
	"a stranger's malformed":     {files: filesWithNsswitch("automount: files [BOGUS=return]\nhosts: files dns\n"), check: lookupOrderCheck, status: checks.Pass},
	"a glued comma":              {files: filesWithNsswitch("hosts: files, dns\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not find names"},
	"a glued comment":            {files: filesWithNsswitch("hosts: files#x dns\n"), check: lookupOrderCheck, status: checks.Fail, message: "does not find names"},
	"a comment":                  {files: filesWithNsswitch("hosts: files dns # as the manual has it\n"), check: lookupOrderCheck, status: checks.Pass},
	"dns after a comment":        {files: filesWithNsswitch("hosts: files # dns\n"), check: lookupOrderCheck, status: checks.Pass},
	"no newline at the end":      {files: filesWithNsswitch("hosts: dns"), check: lookupOrderCheck, status: checks.Pass},
	"the last line counts":       {files: filesWithNsswitch("hosts: files dns\nhosts: dns\n"), check: lookupOrderCheck, status: checks.Fail},
	"hostile names stay out":     {files: filesWithNsswitch("hosts: $(reboot) dns\n"), check: lookupOrderCheck, status: checks.Fail, remedy: "hosts: files dns", notInRemedy: "reboot"},
	"no cloud-init":              {files: filesWithHosts(validHosts), check: rewrittenAtBootCheck, status: checks.Pass},
	"cloud-init, not set":        {files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules), check: rewrittenAtBootCheck, status: checks.Pass},
	"cloud-init, without module": {files: filesWithCloudInit("etc/cloud/cloud.cfg", "manage_etc_hosts: true\n"), check: rewrittenAtBootCheck, status: checks.Pass},
	"cloud-init, disabled": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n", "etc/cloud/cloud-init.disabled", ""), check: rewrittenAtBootCheck, status: checks.Pass,
	},
	"cloud-init, from its template": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n"), check: rewrittenAtBootCheck, status: checks.Warn,
		message: "core.example.com, mbox1.example.com", remedy: "cp /etc/hosts /etc/cloud/templates/hosts.debian.tmpl",
	},
	"cloud-init, the template is right": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n", "etc/cloud/templates/hosts.debian.tmpl", validHosts), check: rewrittenAtBootCheck, status: checks.Pass,
	},
	"cloud-init, the own name on loopback": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n", "etc/cloud/templates/hosts.debian.tmpl", validHosts+cloudInitTemplate), check: rewrittenAtBootCheck, status: checks.Warn,
		message: "loopback",
	},
	"cloud-init, switched off later": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n", "etc/cloud/cloud.cfg.d/99.cfg", "manage_etc_hosts: false\n"), check: rewrittenAtBootCheck, status: checks.Pass,
	},
	"cloud-init, the user data goes first": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules, "etc/cloud/cloud.cfg.d/99.cfg", "manage_etc_hosts: false\n",
			"var/lib/cloud/instance/cloud-config.txt", "#cloud-config\nmanage_etc_hosts: localhost\n"),
		check: rewrittenAtBootCheck, status: checks.Warn, message: "loopback", remedy: "update[_-]etc[_-]hosts",
	},
	"a remedy goes into the template too": {
		files: func() map[string]string {
			files := filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n")
			files["etc/hosts"] = "127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"
			return files
		}(),
		check: ownHostnameCheck, status: checks.Fail, message: "127.0.1.1", remedy: "cp /etc/hosts /etc/cloud/templates/hosts.debian.tmpl",
	},
}

// find returns the finding of the case's check on a machine with these files.
func (w findingCase) find(t *testing.T, files fs.FS) checks.Finding {
	t.Helper()
	m := checkstest.FakeMachine{Name: cmp.Or(w.kernelHostname, "core.example.com"), Links: []checks.Interface{{Name: "eth0"}}}
	for a := range strings.FieldsSeq(cmp.Or(w.addresses, "10.0.0.1/24")) {
		m.Links[0].Addresses = append(m.Links[0].Addresses, netip.MustParsePrefix(a))
	}
	findings := checkstest.ObserveAndJudge(t, Module, coreScope(), checks.Host{Files: files, Machine: m})
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == w.check })
	require.GreaterOrEqual(t, i, 0)
	return findings[i]
}

// Every remedy with a command is run. Afterwards the check must pass, or warn about a different problem.
func TestRemediesArePasted(t *testing.T) {
	pasted := map[*checks.Check]int{}
	for name, want := range findingCases {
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
	for _, check := range []*checks.Check{ownHostnameCheck, lookupOrderCheck, rewrittenAtBootCheck} {
		require.Greater(t, pasted[check], 2, check.ID)
	}
}

func TestWhatIsFound(t *testing.T) {
	for name, want := range findingCases {
		t.Run(name, func(t *testing.T) {
			f := want.find(t, checkstest.FakeFiles(want.files))
			remedy := f.Remedy.ForVantage(f.Vantage).String()
			require.Equal(t, want.status, f.Status, f.Message)
			require.Contains(t, f.Message.String(), want.message)
			require.Contains(t, remedy, want.remedy)
			if want.notInRemedy != "" {
				require.NotContains(t, remedy, want.notInRemedy)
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
		o := parseNsswitch(text)
		require.LessOrEqual(t, len(o.Services), maxNSSServices)
		for _, s := range o.Services {
			require.NotContains(t, s.Name, "\n")
			for _, r := range s.ReturnsOn {
				require.Contains(t, nssStatuses, r)
			}
		}
		require.NotContains(t, o.describe(), "\n")
	})
}

func TestObserveUnreadableInput(t *testing.T) {
	blind := checkstest.FakeMachine{Err: errors.New("no such luck")}
	for name, c := range map[string]struct {
		host       checks.Host
		errorLike  string
		wantSyntax checks.Status
	}{
		"no file":       {checks.Host{Files: fstest.MapFS{}, Machine: coreMachine()}, "", checks.Fail},
		"a directory":   {checks.Host{Files: fstest.MapFS{"etc/hosts": {Mode: fs.ModeDir}}, Machine: coreMachine()}, "not a regular file", checks.Unknown},
		"a pipe":        {checks.Host{Files: fstest.MapFS{"etc/hosts": {Mode: fs.ModeNamedPipe}}, Machine: coreMachine()}, "not a regular file", checks.Unknown},
		"no interfaces": {checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/hosts": "10.0.0.1 core.example.com"}), Machine: blind}, "no such luck", checks.Pass},
	} {
		t.Run(name, func(t *testing.T) {
			observations := checkstest.Observe(t, Module, coreScope(), c.host)
			why := checks.ProbeError{}
			for _, o := range observations[:2] {
				why = *cmp.Or(o.Unseen, &why)
			}
			require.Contains(t, why.String(), c.errorLike)
			for _, f := range judgeAndValidate(t, observations) {
				if f.Check == syntaxCheck {
					require.Equal(t, c.wantSyntax, f.Status)
				}
				if f.Check == ownHostnameCheck {
					require.NotEqual(t, checks.Pass, f.Status, "the node's addresses were not seen")
				}
			}
		})
	}
}

func TestFormatHostsLine(t *testing.T) {
	a := netip.MustParseAddr("10.0.0.1")
	for want, names := range map[string][]string{
		"10.0.0.1 core.example.com core":      {"core.example.com"},
		"10.0.0.1 core.example.com core mail": {"core", "mail", "core.example.com"},
		"10.0.0.1 core":                       {"core"},
	} {
		require.Equal(t, want, formatHostsLine(a, names...))
	}
	require.Equal(t, "ADDRESS core.example.com core", formatHostsLine(netip.Addr{}, "core.example.com"))
}

// Remedies are pasted into a root shell, so names from /etc/hosts must not inject commands.
func TestHostileNamesStayOutOfCommands(t *testing.T) {
	const text = "x';reboot;' 10.0.0.2\ncore.example.com$(reboot) 10.0.0.1\n10.0.0.1 `reboot` core.example.com\n127.0.0.1 core.example.com $(reboot) localhost\n"
	for _, f := range judgeAndValidate(t, coreObservations(t, text)) {
		require.NotContains(t, f.Remedy.String(), "reboot")
	}
}

func TestABrokenFileIsOneMistake(t *testing.T)          { requireBoundedFindings(t, 1000) }
func TestSlowALargeBrokenFileIsOneMistake(t *testing.T) { requireBoundedFindings(t, 20_000) }

func requireBoundedFindings(t *testing.T, size int) {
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

	findings := judgeAndValidate(t, coreObservations(t, b.String()))
	require.Less(t, len(findings), 4*maxFindingsPerCheck+10)
	for _, f := range findings {
		require.Less(t, len(checkstest.RenderFindings([]checks.Finding{f})), 4096)
		if f.Check == syntaxCheck && f.Status == checks.Fail {
			return
		}
	}
	t.Fatal("the line that matters is lost among those that do not")
}

// The expected counts are those that grep -P gives for the playbook's pattern.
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
			if playbookLocalhostPattern.MatchString(l.Raw) {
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
		for _, found := range judgeAndValidate(t, coreObservations(t, text)) {
			key := found.Check.ID + " " + found.Target + " " + found.Vantage
			require.False(t, targets[key], "%s is listed twice", key)
			targets[key] = true
			for _, step := range found.Remedy {
				require.NotContains(t, step.Run, addressPlaceholder)
				require.NotContains(t, step.Run, "$(")
				require.Regexp(t, safe, step.Run)
			}
		}
	})
}

// judgeAndValidate returns the findings for the observations, after checking that they are well formed.
func judgeAndValidate(t *testing.T, observations []checks.Observation) []checks.Finding {
	t.Helper()
	findings, clusters := judge(coreScope(), checks.NewObservations(observations))
	checkstest.RequireValidFindings(t, Module, findings, clusters)
	return findings
}

func coreObservations(t *testing.T, text string) []checks.Observation {
	t.Helper()
	data, err := json.Marshal(hostsFileData{Text: text})
	require.NoError(t, err)
	return []checks.Observation{
		{Subject: "hosts", Kind: "file", Target: checks.Target[json.RawMessage]{Name: hostsPath}, Vantage: "core.example.com", Data: data},
		{
			Subject: "hosts", Kind: "machine", Target: checks.Target[json.RawMessage]{Name: "core.example.com"}, Vantage: "core.example.com",
			Data: json.RawMessage(`{"hostname":"core.example.com","addresses":["10.0.0.1"]}`),
		},
	}
}
