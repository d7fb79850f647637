package control

import (
	"context"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

const (
	sampleInventory = "[applicationServers]\nmbox1.example.com\nmbox2.example.com ansible_host=10.0.0.22 ansible_port=2222 ansible_user=admin\n"
	passwd          = "root:x:0:0:root:/root:/bin/bash\nansible:x:1000:1000::/home/ansible:/bin/bash\n"
	// sampleVersionsOutput is the output of versionsScript for a complete Ansible.
	sampleVersionsOutput = `{"python": "3.12.3", "core": "2.16.3", "bundle": "9.2.0", "virtual": false, "netaddr": true, "folders": ["/usr/lib/python3/dist-packages"]}`
)

// manifestJSON returns the MANIFEST.json of a collection with the given version and dependencies.
func manifestJSON(version, needs string) string {
	return `{"collection_info": {"version": "` + version + `", "dependencies": {` + needs + `}}}`
}

// A fakeControlNode simulates a machine with Ansible and ssh.
type fakeControlNode struct {
	files map[string]string
	uid   int
	ssh   func(args []string) (string, error)
}

// healthyControlNode returns a control node on which every check passes.
func healthyControlNode() fakeControlNode {
	return fakeControlNode{
		files: map[string]string{
			"etc/passwd":               passwd,
			"usr/bin/ansible-playbook": "#! /usr/bin/python3\n",
			"root/.ansible/collections/ansible_collections/zxbot/carbonio_install/MANIFEST.json":       manifestJSON("26.6.0", `"community.postgresql": ">=3.13.0"`),
			"usr/lib/python3/dist-packages/ansible_collections/community/postgresql/MANIFEST.json":     manifestJSON("2.4.2", ""),
			"usr/share/ansible/collections/ansible_collections/community/postgresql/MANIFEST.json":     manifestJSON("3.14.0", ""),
			"usr/lib/python3/dist-packages/ansible_collections/ansible/utils/MANIFEST.json":            manifestJSON("2.12.0", ""),
			"usr/share/ansible/collections/ansible_collections/zxbot/sps_ansible_addons/MANIFEST.json": manifestJSON("1.0.0", ""),
		},
		ssh: func([]string) (string, error) { return "", nil },
	}
}

func (m fakeControlNode) host() checks.Host {
	return checks.Host{
		Files:   checkstest.FakeFiles(m.files),
		Machine: checkstest.FakeMachine{User: m.uid},
		Run: func(_ context.Context, name string, args ...string) (string, error) {
			_, there := m.files["usr/bin/ansible-playbook"]
			switch {
			case name == "ssh":
				return m.ssh(args)
			case name == "sh" && there:
				return "/usr/bin/ansible-playbook\n", nil
			case name == "env" && slices.Equal(args[1:4], []string{"/usr/bin/python3", "-B", "-c"}):
				return sampleVersionsOutput, nil
			}
			return "", &checks.ExitError{Name: name, Code: 127}
		},
	}
}

// controlNodeScope returns the scope of a machine that has the inventory but is not listed in it.
func controlNodeScope(t *testing.T) checks.Scope {
	t.Helper()
	inv, err := platform.ParseInventory("carbonio-inventory", strings.NewReader(sampleInventory))
	require.NoError(t, err)
	inv.Path = "/srv/carbonio-inventory"
	return checks.Scope{
		Topology: inv.Topology(), Release: platform.Newest,
		Vantages: []checks.Vantage{{Node: "control.example.com", Phase: checks.Preinstall, Release: platform.Newest, ReleaseFrom: checks.ReleaseFromDefault}},
	}
}

// summarizeFindings returns one line for each finding, such as "pass control.ssh mbox1.example.com".
func summarizeFindings(findings []checks.Finding) []string {
	var out []string
	for _, f := range findings {
		out = append(out, string(f.Status)+" "+f.Check.Ref(f.Target).String())
	}
	return out
}

func TestControlNode(t *testing.T) {
	findings := checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), healthyControlNode().host())
	require.ElementsMatch(t, []string{
		"pass control.ansible control.example.com",
		"pass control.collections ansible.utils",
		"pass control.collections community.postgresql",
		"pass control.collections zxbot.sps_ansible_addons",
		"pass control.collections zxbot.carbonio_install",
		"skip control.inventory carbonio-inventory",
		"pass control.ssh mbox1.example.com",
		"pass control.ssh mbox2.example.com",
	}, summarizeFindings(findings), checkstest.RenderFindings(findings))
}

// A machine that is not a control node is skipped with a reason, and does not log in to any node.
func TestOtherMachinesAreSkipped(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fakeControlNode, *checks.Scope)
		want   string
	}{
		"no Ansible": {func(m *fakeControlNode, _ *checks.Scope) { m.files = map[string]string{"etc/passwd": passwd} }, notControlNodeMessage},
		"no inventory, no collections": {func(m *fakeControlNode, s *checks.Scope) {
			m.removeDir("zxbot")
			s.Topology.Inventory = nil
		}, notControlNodeMessage},
		"a node with Ansible for something else": {func(m *fakeControlNode, s *checks.Scope) {
			m.removeDir("zxbot")
			s.Vantages[0].Node, s.Vantages[0].Phase = "mbox1.example.com", checks.Health
		}, notControlNodeMessage},
		"the collections of another user": {func(m *fakeControlNode, _ *checks.Scope) {
			m.files["home/ansible/.ansible/collections/ansible_collections/zxbot/carbonio_install/MANIFEST.json"] = ""
			m.removeDir("root/.ansible")
		}, "the playbooks are run by ansible: run carbonio-check control as this user"},
		"not the user who runs them": {func(m *fakeControlNode, _ *checks.Scope) { m.uid = 1000 }, "ansible has no Carbonio collections: run carbonio-check control as the user who runs the playbooks"},
	} {
		t.Run(name, func(t *testing.T) {
			m, s := healthyControlNode(), controlNodeScope(t)
			m.ssh = func([]string) (string, error) { t.Error("somebody was logged in to"); return "", nil }
			c.change(&m, &s)
			findings := checkstest.ObserveAndJudge(t, Module, s, m.host())
			require.Len(t, findings, len(catalogue)-1, checkstest.RenderFindings(findings))
			for _, f := range findings {
				require.Equal(t, checks.Skip, f.Status)
				require.Equal(t, c.want, f.Message.String())
			}
		})
	}
}

// A node that Ansible did not reach is reported as unknown, with Ansible's error message.
func TestVisits(t *testing.T) {
	s := controlNodeScope(t)
	FleetVisits.Set(&s.Inputs, map[string]Visit{"mbox1.example.com": {}, "mbox2.example.com": {Why: "ssh: Connection refused"}})
	findings := checkstest.ObserveAndJudge(t, Module, s, healthyControlNode().host())
	require.Contains(t, summarizeFindings(findings), "pass control.nodes mbox1.example.com")
	require.Contains(t, summarizeFindings(findings), "unknown control.nodes mbox2.example.com")
	require.Contains(t, checkstest.RenderFindings(findings), "could not check: ssh: Connection refused")
}

// After a fleet run, ssh is not tried on nodes with a known outcome, or on nodes that Ansible did not visit.
func TestLoginsAfterFleet(t *testing.T) {
	m, s := healthyControlNode(), controlNodeScope(t)
	m.ssh = func([]string) (string, error) { t.Error("somebody was logged in to"); return "", nil }
	for status, visit := range map[string]Visit{"pass": {Withheld: []string{"--ssh-common-args"}}, "skip": {Why: "timed out", Silent: time.Minute}} {
		FleetVisits.Set(&s.Inputs, map[string]Visit{"MBOX1.example.com": visit})
		require.Contains(t, summarizeFindings(checkstest.ObserveAndJudge(t, Module, s, m.host())), status+" control.ssh mbox1.example.com")
	}
}

// removeDir removes a directory's files from the fake machine.
func (m fakeControlNode) removeDir(folder string) {
	for name := range m.files {
		if strings.Contains(name, folder) {
			delete(m.files, name)
		}
	}
}

// The ssh command runs only "true", never prompts, stores nothing, and takes its options from the inventory.
func TestSSHArguments(t *testing.T) {
	m := healthyControlNode()
	m.files["srv/ansible.cfg"] = "[defaults]\nprivate_key_file = ~/.ssh/carbonio\nhost_key_checking = False\n"
	var calls []string
	m.ssh = func(args []string) (string, error) {
		calls = append(calls, strings.Join(args, " "))
		return "", nil
	}
	checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), m.host())
	require.Len(t, calls, 2)
	for i, end := range []string{"-i /root/.ssh/carbonio -- mbox1.example.com true", "-p 2222 -i /root/.ssh/carbonio -- 10.0.0.22 true"} {
		require.True(t, strings.HasSuffix(calls[i], end), calls[i])
		for _, option := range []string{"BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "ControlMaster=no", "UpdateHostKeys=no"} {
			require.Contains(t, calls[i], "-o "+option)
		}
	}
	require.Contains(t, calls[1], "-l admin ")
	require.Contains(t, loginParams{Host: "mbox1"}.sshArguments(), "StrictHostKeyChecking=yes")
}

// A connection that a busy server closes is retried. A failure to run ssh at all is a probe error.
func TestLogin(t *testing.T) {
	target := checks.Target[loginParams]{Ask: loginParams{Host: "mbox1.example.com", User: rootUser}}
	look := func(ssh func([]string) (string, error)) (loginOutcome, error) {
		m := healthyControlNode()
		m.ssh = ssh
		return observeLogin(t.Context(), m.host(), target)
	}
	calls := 0
	l, err := look(func([]string) (string, error) {
		if calls++; calls == 1 {
			return "kex_exchange_identification: Connection closed by remote host\n", &checks.ExitError{Code: sshErrorStatus}
		}
		return "", nil
	})
	require.NoError(t, err)
	require.Equal(t, loginOutcome{State: loginSucceeded}, l)
	_, err = look(func([]string) (string, error) { return "", context.DeadlineExceeded })
	require.ErrorIs(t, err, context.DeadlineExceeded)
	_, err = look(func([]string) (string, error) { return "", fs.ErrNotExist })
	require.ErrorIs(t, err, fs.ErrNotExist)
	target.Ask.Host = "$(reboot)"
	_, err = look(func([]string) (string, error) { t.Error("such a name is given to ssh"); return "", nil })
	require.Error(t, err)
}

func TestParseLogin(t *testing.T) {
	for output, want := range map[string]loginState{
		"@@@@@@\n@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\n@@@@@@\nHost key verification failed.\n":                 loginHostKeyChanged,
		"No ED25519 host key is known for mbox1 and you have requested strict checking.\nHost key verification failed.\n":              loginHostKeyUnknown,
		"root@mbox1: Permission denied (publickey,password).\n":                                                                        loginKeyRefused,
		"Load key \"/root/.ssh/id_rsa\": Permission denied\nroot@mbox1: Permission denied (publickey).\n":                              loginKeyRefused,
		"Received disconnect from 10.99.8.11 port 22:2: Too many authentication failures\n":                                            loginTooManyKeys,
		"ssh: Could not resolve hostname mbox1: Name or service not known\n":                                                           loginNameNotFound,
		"ssh: Could not resolve hostname mbox1: Temporary failure in name resolution\n":                                                loginResolverDown,
		"ssh: connect to host mbox1 port 22: Connection refused\n":                                                                     loginUnreachable,
		"Connection timed out during banner exchange\nConnection to 10.0.0.21 port 22 timed out\n":                                     loginUnreachable,
		"Unable to negotiate with 10.0.0.21 port 22: no matching host key type found. Their offer: ssh-dss\n":                          loginDisconnected,
		"/root/.ssh/config: line 1: Bad configuration option: nonsense\n/root/.ssh/config: terminating, 1 bad configuration options\n": loginOtherError,
	} {
		l := classifySSHExit(sshErrorStatus, output, "")
		require.Equal(t, want, l.State, output)
		require.Contains(t, output, l.Message)
		require.NotEmpty(t, l.Message)
	}
	require.Equal(t, loginOutcome{loginCommandRefused, `Please login as the user "ubuntu" rather than the user "root".`},
		classifySSHExit(142, "Please login as the user \"ubuntu\" rather than the user \"root\".\n\n", ""))
	require.Equal(t, loginOutcome{loginCommandRefused, "This account is currently not available."}, classifySSHExit(1, "This account is currently not available.\n", ""))
}

func FuzzParseLogin(f *testing.F) {
	f.Add(255, "ssh: connect to host mbox1 port 22: Connection refused\n", "")
	f.Add(142, "Please login\n", "no")
	f.Fuzz(func(t *testing.T, status int, output, node string) {
		l := classifySSHExit(status, output, node)
		require.NotEmpty(t, l.State)
		require.NotEqual(t, loginSucceeded, l.State)
		require.NotContains(t, l.Message, "\n\n")
	})
}

func TestParseConfig(t *testing.T) {
	s := parseAnsibleConfig(`# of the administrator
[defaults]
collections_path = ./collections:~/more/ansible_collections:/opt/c
private_key_file=keys/carbonio ; of root
[ssh_connection]
ssh_args = -C -o ControlMaster=auto -o ControlPersist=60s
ssh_common_args = -J jump.example.com
`, "/srv", "/root")
	require.Equal(t, ansibleConfig{
		home: "/root", collectionDirs: []string{"/srv/collections", "/root/more", "/opt/c"}, privateKeyFile: "/srv/keys/carbonio",
		unsupportedOptions: []string{"ssh_common_args"},
	}, s)
}

func FuzzParseConfig(f *testing.F) {
	f.Add("[defaults]\ncollections_path = a:~b\nhost_key_checking: no\n[ssh_connection]\nssh_args = -J jump\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, folder := range parseAnsibleConfig(text, "/srv", "/root").collectionDirs {
			require.Equal(t, byte('/'), folder[0])
		}
	})
}

func TestParseManifest(t *testing.T) {
	version, needs := parseManifest(manifestJSON("26.6.0", `"community.postgresql": ">=3.13.0", "../../etc.passwd": "*"`))
	require.Equal(t, "26.6.0", version)
	require.Equal(t, map[string]string{"community.postgresql": ">=3.13.0"}, needs)
}

func FuzzParseManifest(f *testing.F) {
	f.Add(manifestJSON("26.6.0", `"community.postgresql": ">=3.13.0"`))
	f.Fuzz(func(t *testing.T, text string) {
		_, needs := parseManifest(text)
		for name := range needs {
			require.True(t, collectionNamePattern.MatchString(name))
		}
	})
}

func TestInterpreter(t *testing.T) {
	for script, want := range map[string]string{
		"#! /usr/bin/python3\nimport sys\n":   "/usr/bin/python3",
		"#!/usr/bin/python3.12 -s\n":          "/usr/bin/python3.12",
		"#!/usr/bin/env python3\n":            "python3",
		"#!/bin/sh\n'''exec' \"/a b/python\"": "",
		"\x7fELF":                             "",
		"":                                    "",
	} {
		require.Equal(t, want, pythonFromShebang(script), script)
	}
}

func FuzzInterpreter(f *testing.F) {
	f.Add("#!/usr/bin/env python3\n")
	f.Fuzz(func(t *testing.T, script string) { require.NotContains(t, pythonFromShebang(script), " ") })
}

func TestCompareVersions(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want int
	}{{"2.9.27", "2.15.13", -1}, {"2.16.0rc1", "2.15.13", 1}, {"3.9", "3.9.0", 0}, {"3.10.2", "3.9", 1}, {"", "1", -1}} {
		require.Equal(t, c.want, compareVersions(c.a, c.b), "%s %s", c.a, c.b)
		require.Equal(t, -c.want, compareVersions(c.b, c.a), "%s %s", c.b, c.a)
	}
}

func FuzzCompare(f *testing.F) {
	f.Add("2.16.0rc1", "2.15")
	f.Fuzz(func(t *testing.T, a, b string) { require.Equal(t, compareVersions(a, b), -compareVersions(b, a)) })
}

func TestRemovalSparesAnotherVersion(t *testing.T) {
	const file = "usr/share/copy/MANIFEST.json"
	for version, stays := range map[string]bool{"26.3.1": false, "26.3.10": true, "26.9.0": true} {
		disk := checkstest.NewDisk(t, map[string]string{file: manifestJSON(version, "")})
		for range 2 {
			disk.RunRemedy(t, collection{Version: "26.3.1", Path: "/usr/share/copy"}.removeCommand())
		}
		_, err := fs.Stat(disk.Files(), file)
		require.Equal(t, stays, err == nil, version)
	}
}
