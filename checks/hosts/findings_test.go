package hosts

import (
	"cmp"
	"io/fs"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/fix"
)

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
	out := map[string]string{
		"etc/hosts":                             validHosts,
		"etc/cloud/cloud.cfg.d/README":          "",
		"etc/debian_version":                    "12",
		"etc/cloud/templates/hosts.debian.tmpl": cloudInitTemplate,
	}

	for i := 0; i < len(files); i += 2 {
		out[files[i]] = files[i+1]
	}

	return out
}

var findingCases = map[string]findingCase{
	"stock Ubuntu": {
		files:   filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"),
		check:   ownHostnameCheck,
		status:  checks.Fail,
		message: "127.0.1.1",
		remedy:  "10.0.0.1 core.example.com core",
	},
	"stock Ubuntu with two interfaces": { // The platform's address is not known, so no line is removed.
		files:       filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"),
		addresses:   "10.0.0.1/24 192.168.7.1/24",
		check:       ownHostnameCheck,
		status:      checks.Fail,
		message:     "127.0.1.1",
		remedy:      "ip -br -4 address",
		notInRemedy: "sed",
	},
	"stock Ubuntu with a public address": {
		files:     filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n"),
		addresses: "203.0.113.5/24",
		check:     ownHostnameCheck,
		status:    checks.Fail,
		message:   "127.0.1.1",
		remedy:    "203.0.113.5 core.example.com core",
	},
	"only the short name": {
		files:          filesWithHosts("127.0.0.1 localhost\n127.0.1.1 core\n"),
		kernelHostname: "core",
		check:          ownHostnameCheck,
		status:         checks.Fail,
		message:        "127.0.1.1",
		remedy:         "10.0.0.1 core.example.com core",
	},
	"no line, two interfaces": {
		files:       filesWithHosts("127.0.0.1 localhost\n"),
		addresses:   "10.0.0.1/24 192.168.7.1/24",
		check:       ownHostnameCheck,
		status:      checks.Fail,
		message:     "missing from /etc/hosts",
		remedy:      "ip -br -4 address",
		notInRemedy: "echo",
	},
	"upper case": { // This is the scenario hosts-upper-case-fqdn.
		files:   filesWithHosts(strings.Replace(validHosts, "core.example.com", "CORE.example.com", 1)),
		check:   ownHostnameCheck,
		status:  checks.Fail,
		message: "CORE.example.com",
		remedy:  "10.0.0.1 core.example.com core",
	},
	"upper-case short name first": {
		files:   filesWithHosts("127.0.0.1 localhost\n10.0.0.1 CORE core.example.com\n"),
		check:   ownHostnameCheck,
		status:  checks.Fail,
		message: "lists the name CORE first",
		remedy:  "10.0.0.1 core.example.com core",
	},
	"a new name after the reboot": {
		files:   map[string]string{"etc/hosts": validHosts, "etc/hostname": "# set by hand\n\n old.example.com \n"},
		check:   ownHostnameCheck,
		status:  checks.Warn,
		message: "after a reboot, this node will be called old.example.com",
		remedy:  "hostnamectl set-hostname core.example.com",
	},
	"another domain after the reboot": {
		files:   map[string]string{"etc/hosts": validHosts, "etc/hostname": "core.example.net\n"},
		check:   ownHostnameCheck,
		status:  checks.Warn,
		message: "core.example.net",
		remedy:  "hostnamectl set-hostname core.example.com",
	},
	"the kernel has the short name": {
		files:          map[string]string{"etc/hosts": validHosts, "etc/hostname": "core.example.com\n"},
		kernelHostname: "core",
		check:          ownHostnameCheck,
		status:         checks.Pass,
	},
	"resolved has stopped": {
		files: map[string]string{
			"etc/hosts":            validHosts,
			"etc/nsswitch.conf":    "hosts: files resolve\n",
			"run/systemd/system/x": "",
		},
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "does not let the system query DNS",
		remedy:  "hosts: files resolve dns",
	},
	"resolved has stopped, and dns follows": {
		files: map[string]string{
			"etc/hosts":            validHosts,
			"etc/nsswitch.conf":    "hosts: files resolve [!UNAVAIL=return] dns\n",
			"run/systemd/system/x": "",
		},
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"resolved runs": {
		files: map[string]string{
			"etc/hosts":                              validHosts,
			"etc/nsswitch.conf":                      "hosts: files resolve\n",
			"run/systemd/system/x":                   "",
			"run/systemd/resolve/io.systemd.Resolve": "",
		},
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"the static name is the short one": {
		files:  map[string]string{"etc/hosts": validHosts, "etc/hostname": "core\n"},
		check:  ownHostnameCheck,
		status: checks.Pass,
	},
	"the static name on 127.0.1.1": {
		files:   map[string]string{"etc/hosts": validHosts + "127.0.1.1 old\n", "etc/hostname": "old\n"},
		check:   ownHostnameCheck,
		status:  checks.Fail,
		message: "127.0.1.1",
	},
	"called localhost": {
		files:   filesWithHosts("127.0.0.1 localhost\n"),
		check:   ownHostnameCheck,
		status:  checks.Fail,
		message: "missing from /etc/hosts",
	},
	"no nsswitch.conf": {files: filesWithHosts(validHosts), check: lookupOrderCheck, status: checks.Pass},
	"no hosts line":    {files: filesWithNsswitch("passwd: files\n"), check: lookupOrderCheck, status: checks.Pass},
	"files dns":        {files: filesWithNsswitch("hosts: files dns\n"), check: lookupOrderCheck, status: checks.Pass},
	"Ubuntu's line": {
		files:  filesWithNsswitch("hosts:          files mdns4_minimal [NOTFOUND=return] dns myhostname\n"),
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"RHEL's line": {
		files:  filesWithNsswitch("hosts:      files dns myhostname\n"),
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"systemd's line": {
		files:  filesWithNsswitch("hosts: mymachines resolve [!UNAVAIL=return] files myhostname dns\n"),
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"no files": {
		files:   filesWithNsswitch("hosts: dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "makes the system ignore",
		remedy:  "hosts: files dns",
	},
	"dns first": {
		files:   filesWithNsswitch("hosts: dns files\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "before it reads",
		remedy:  "hosts: files dns",
	},
	"dns first, and returns": {
		files:   filesWithNsswitch("hosts: dns [NOTFOUND=return] files\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "makes the system ignore",
	},
	"no dns": {
		files:   filesWithNsswitch("hosts: files\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "does not let the system query DNS",
	},
	"files return": {
		files:   filesWithNsswitch("hosts: files [NOTFOUND=return] dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "does not let the system query DNS",
		remedy:  "hosts: files dns",
	},
	"all but success return": {
		files:   filesWithNsswitch("hosts: files [!SUCCESS=return] dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "does not let the system query DNS",
	},
	"success continues": {
		files:   filesWithNsswitch("hosts: files [SUCCESS=continue] dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "makes the system ignore",
	},
	"myhostname first": {
		files:   filesWithNsswitch("hosts: myhostname files dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Warn,
		message: "myhostname",
		remedy:  "hosts: files dns",
	},
	"a malformed line": {
		files:   filesWithNsswitch("passwd: files [BOGUS=return]\nhosts: files dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "line 1",
		remedy:  "brackets",
	},
	"a stranger's malformed": {
		files:  filesWithNsswitch("automount: files [BOGUS=return]\nhosts: files dns\n"),
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"a glued comma": {
		files:   filesWithNsswitch("hosts: files, dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "makes the system ignore",
	},
	"a glued comment": {
		files:   filesWithNsswitch("hosts: files#x dns\n"),
		check:   lookupOrderCheck,
		status:  checks.Fail,
		message: "makes the system ignore",
	},
	"a comment": {
		files:  filesWithNsswitch("hosts: files dns # as the manual has it\n"),
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"dns after a comment": {
		files:  filesWithNsswitch("hosts: files # dns\n"),
		check:  lookupOrderCheck,
		status: checks.Pass,
	},
	"no newline at the end": {files: filesWithNsswitch("hosts: dns"), check: lookupOrderCheck, status: checks.Pass},
	"the last line counts": {
		files:  filesWithNsswitch("hosts: files dns\nhosts: dns\n"),
		check:  lookupOrderCheck,
		status: checks.Fail,
	},
	"hostile names stay out": {
		files:       filesWithNsswitch("hosts: $(reboot) dns\n"),
		check:       lookupOrderCheck,
		status:      checks.Fail,
		remedy:      `"files dns"`,
		notInRemedy: "reboot",
	},
	"no cloud-init": {files: filesWithHosts(validHosts), check: rewrittenAtBootCheck, status: checks.Pass},
	"cloud-init, not set": {
		files:  filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules),
		check:  rewrittenAtBootCheck,
		status: checks.Pass,
	},
	"cloud-init, without module": {
		files:  filesWithCloudInit("etc/cloud/cloud.cfg", "manage_etc_hosts: true\n"),
		check:  rewrittenAtBootCheck,
		status: checks.Pass,
	},
	"cloud-init, disabled": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n",
			"etc/cloud/cloud-init.disabled", ""),
		check:  rewrittenAtBootCheck,
		status: checks.Pass,
	},
	"cloud-init, from its template": {
		files:   filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n"),
		check:   rewrittenAtBootCheck,
		status:  checks.Warn,
		message: "core.example.com and mbox1.example.com",
		remedy:  keepHostsCommand,
	},
	"cloud-init, the template is right": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n",
			"etc/cloud/templates/hosts.debian.tmpl", validHosts),
		check:  rewrittenAtBootCheck,
		status: checks.Pass,
	},
	"cloud-init, the own name on loopback": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n",
			"etc/cloud/templates/hosts.debian.tmpl", validHosts+cloudInitTemplate),
		check:   rewrittenAtBootCheck,
		status:  checks.Warn,
		message: "loopback",
	},
	"cloud-init, switched off later": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n",
			"etc/cloud/cloud.cfg.d/99.cfg", "manage_etc_hosts: false\n"),
		check:  rewrittenAtBootCheck,
		status: checks.Pass,
	},
	"cloud-init, the user data goes first": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules, "etc/cloud/cloud.cfg.d/99.cfg",
			"manage_etc_hosts: false\n",
			"var/lib/cloud/instance/cloud-config.txt", "#cloud-config\nmanage_etc_hosts: localhost\n"),
		check:   rewrittenAtBootCheck,
		status:  checks.Warn,
		message: "loopback",
		remedy:  "cloud_init_modules: [update_hostname]",
	},
	"cloud-init, set in the vendor data": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+" - [mounts, always]\n",
			"var/lib/cloud/instance/vendor-cloud-config.txt", "#cloud-config\nmanage_etc_hosts: true\n"),
		check:  rewrittenAtBootCheck,
		status: checks.Warn,
		remedy: "cloud_init_modules: [update_hostname, [mounts, always]]",
	},
	"cloud-init, the user data lists the module too": {
		files:       filesWithCloudInit("var/lib/cloud/instance/cloud-config.txt", cloudInitModules+"manage_etc_hosts: true\n"),
		check:       rewrittenAtBootCheck,
		status:      checks.Warn,
		remedy:      "user data at your hosting provider",
		notInRemedy: "cloud.cfg.d",
	},
	"cloud-init, a drop-in extends the list": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules,
			"etc/cloud/cloud.cfg.d/50.cfg", "merge_how: list(append)+dict(recurse_list)\ncloud_init_modules: [mounts]\n",
			"var/lib/cloud/instance/cloud-config.txt", "manage_etc_hosts: true\n"),
		check:  rewrittenAtBootCheck,
		status: checks.Warn,
		remedy: "user data at your hosting provider",
	},
	"an edit must survive a template that passes": {
		files: filesWithCloudInit("etc/cloud/cloud.cfg", cloudInitModules+"manage_etc_hosts: true\n",
			"etc/cloud/templates/hosts.debian.tmpl", "127.0.0.1 localhost\n", "etc/hosts", "127.0.0.1 localhost\n"),
		check:   ownHostnameCheck,
		status:  checks.Fail,
		message: "missing from /etc/hosts",
		remedy:  keepHostsCommand,
	},
}

// find returns the finding of the case's check on a machine with these files.
func (w findingCase) find(t *testing.T, files fs.FS) checks.Finding {
	t.Helper()

	machine := checkstest.FakeMachine{
		Name:  cmp.Or(w.kernelHostname, "core.example.com"),
		Links: []checks.Interface{{Name: "eth0"}},
	}

	for address := range strings.FieldsSeq(cmp.Or(w.addresses, "10.0.0.1/24")) {
		machine.Links[0].Addresses = append(machine.Links[0].Addresses, netip.MustParsePrefix(address))
	}

	findings := checkstest.ObserveAndJudge(t, Module, coreScope(), checks.Host{Files: files, Machine: machine})
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == w.check })
	require.GreaterOrEqual(t, i, 0)

	return findings[i]
}

// Every remedy with a command is run. Afterwards the check must pass, or warn about a different problem.
func TestRemediesArePasted(t *testing.T) {
	pasted := map[*checks.Check]int{}
	for name, want := range findingCases {
		finding := want.find(t, checkstest.FakeFiles(want.files))
		command := finding.Remedy.String()

		if len(finding.Remedy) == 0 || finding.Remedy[0].Automation == nil || strings.Contains(command, "hostnamectl ") {
			continue
		}

		disk := checkstest.NewDisk(t, want.files)
		disk.RunRemedy(t, command)

		afterRemedy := want.find(t, disk.Files())
		require.NotEqual(t, checks.Fail, afterRemedy.Status, "%s: %s: %s", name, command, afterRemedy.Message)
		require.NotEqual(t, finding.Message.String(), afterRemedy.Message.String(), "%s: %s", name, command)

		pasted[want.check]++
	}

	for _, check := range []*checks.Check{ownHostnameCheck, lookupOrderCheck, rewrittenAtBootCheck} {
		require.Greater(t, pasted[check], 2, check.ID)
	}
}

var keepHostsCommand = fix.WriteFile{
	Path:  "/etc/cloud/cloud.cfg.d/zz-keep-etc-hosts.cfg",
	Lines: []string{"manage_etc_hosts: false"},
}.Command().String()

func TestWhatIsFound(t *testing.T) {
	for name, want := range findingCases {
		t.Run(name, func(t *testing.T) {
			finding := want.find(t, checkstest.FakeFiles(want.files))
			remedy := finding.Remedy.ForVantage(finding.Vantage).String()
			require.Equal(t, want.status, finding.Status, finding.Message)
			require.Contains(t, finding.Message.String(), want.message)
			require.Contains(t, remedy, want.remedy)

			if want.notInRemedy != "" {
				require.NotContains(t, remedy, want.notInRemedy)
			}

			if finding.Status != checks.Pass && finding.Remedy[0].Run != "" {
				require.Regexp(t, `^# [A-Z].*\.\n(# .*\n)*# on core.example.com\n`, remedy)
			}
		})
	}
}
