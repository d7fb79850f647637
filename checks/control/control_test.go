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

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

const (
	sampleInventory = "[applicationServers]\n" +
		"mbox1.example.com\n" +
		"mbox2.example.com ansible_host=10.0.0.22 ansible_port=2222 ansible_user=admin\n"
	passwd = "root:x:0:0:root:/root:/bin/bash\nansible:x:1000:1000::/home/ansible:/bin/bash\n"
	// sampleVersionsOutput is the output of printVersionsPythonScript for a complete Ansible.
	sampleVersionsOutput = `{"python": "3.12.3", "core": "2.16.3", "bundle": "9.2.0", "virtual": false, ` +
		`"netaddr": true, "folders": ["/usr/lib/python3/dist-packages"]}`
)

// manifestJSON returns the MANIFEST.json of a collection with the given version and dependencies.
func manifestJSON(version, dependencies string) string {
	return `{"collection_info": {"version": "` + version + `", "dependencies": {` + dependencies + `}}}`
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
			"root/.ansible/collections/ansible_collections/zxbot/carbonio_install/MANIFEST.json": manifestJSON("26.6.0",
				`"community.postgresql": ">=3.13.0"`),
			"usr/lib/python3/dist-packages/ansible_collections/community/postgresql/MANIFEST.json": manifestJSON(
				"2.4.2", "",
			),
			"usr/share/ansible/collections/ansible_collections/community/postgresql/MANIFEST.json": manifestJSON(
				"3.14.0", "",
			),
			"usr/lib/python3/dist-packages/ansible_collections/ansible/utils/MANIFEST.json": manifestJSON("2.12.0", ""),
			"usr/share/ansible/collections/ansible_collections/zxbot/sps_ansible_addons/MANIFEST.json": manifestJSON(
				"1.0.0", "",
			),
		},
		ssh: func([]string) (string, error) { return "", nil },
	}
}

func (m fakeControlNode) host() checks.Host {
	return checks.Host{
		Files:   checkstest.FakeFiles(m.files),
		Machine: checkstest.FakeMachine{User: m.uid},
		Run: func(_ context.Context, name string, args ...string) (string, error) {
			_, hasAnsible := m.files["usr/bin/ansible-playbook"]
			switch {
			case name == "ssh":
				return m.ssh(args)
			case name == "sh" && hasAnsible:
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

	inventory, err := platform.ParseInventory("carbonio-inventory", strings.NewReader(sampleInventory))
	require.NoError(t, err)

	inventory.Path = "/srv/carbonio-inventory"

	return checks.Scope{
		Topology: inventory.Topology(),
		Release:  platform.Newest,
		Vantages: []checks.Vantage{
			{
				Node:        "control.example.com",
				Phase:       checks.Preinstall,
				Release:     platform.Newest,
				ReleaseFrom: checks.ReleaseFromDefault,
			},
		},
	}
}

// summarizeFindings returns one line for each finding, such as "pass control.ssh mbox1.example.com".
func summarizeFindings(findings []checks.Finding) []string {
	var lines []string
	for _, finding := range findings {
		lines = append(lines, string(finding.Status)+" "+finding.Check.Ref(finding.Target).String())
	}
	return lines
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
	tests := map[string]struct {
		change func(*fakeControlNode, *checks.Scope)
		want   string
	}{
		"no Ansible": {
			change: func(node *fakeControlNode, _ *checks.Scope) {
				node.files = map[string]string{"etc/passwd": passwd}
			},
			want: notControlNodeMessage,
		},
		"no inventory, no collections": {
			change: func(node *fakeControlNode, scope *checks.Scope) {
				node.removeDir("zxbot")
				scope.Topology.Inventory = nil
			},
			want: notControlNodeMessage,
		},
		"a node with Ansible for something else": {
			change: func(node *fakeControlNode, scope *checks.Scope) {
				node.removeDir("zxbot")
				scope.Vantages[0].Node = "mbox1.example.com"
				scope.Vantages[0].Phase = checks.Health
			},
			want: notControlNodeMessage,
		},
		"the collections of another user": {
			change: func(node *fakeControlNode, _ *checks.Scope) {
				node.files["home/ansible/.ansible/collections/ansible_collections/zxbot/carbonio_install/MANIFEST.json"] = ""
				node.removeDir("root/.ansible")
			},
			want: "the Carbonio collections belong to ansible, so run the control checks as that user",
		},
		"not the user who runs the playbooks": {
			change: func(node *fakeControlNode, _ *checks.Scope) { node.uid = 1000 },
			want:   "ansible has no Carbonio collections, so run the control checks as the user who runs the playbooks",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			node := healthyControlNode()
			scope := controlNodeScope(t)

			node.ssh = func([]string) (string, error) {
				t.Error("ssh must not be run")
				return "", nil
			}

			test.change(&node, &scope)
			findings := checkstest.ObserveAndJudge(t, Module, scope, node.host())
			require.Len(t, findings, len(catalogue)-1, checkstest.RenderFindings(findings))

			for _, finding := range findings {
				require.Equal(t, checks.Skip, finding.Status)
				require.Equal(t, test.want, finding.Message.String())
			}
		})
	}
}

// A node that Ansible did not reach is reported as unknown, with Ansible's error message.
func TestVisits(t *testing.T) {
	scope := controlNodeScope(t)
	FleetVisits.Set(&scope.Inputs, map[string]Visit{
		"mbox1.example.com": {},
		"mbox2.example.com": {Why: "ssh: Connection refused"},
	})

	findings := checkstest.ObserveAndJudge(t, Module, scope, healthyControlNode().host())
	require.Contains(t, summarizeFindings(findings), "pass control.nodes mbox1.example.com")
	require.Contains(t, summarizeFindings(findings), "unknown control.nodes mbox2.example.com")
	require.Contains(t, checkstest.RenderFindings(findings), "not checked because the SSH connection failed (Connection refused)")
}

// After a fleet run, ssh is not tried on nodes with a known outcome, or on nodes that Ansible did not visit.
func TestLoginsAfterFleet(t *testing.T) {
	node := healthyControlNode()
	scope := controlNodeScope(t)

	node.ssh = func([]string) (string, error) {
		t.Error("ssh must not be run")
		return "", nil
	}

	tests := map[string]Visit{
		"pass": {Withheld: []string{"--ssh-common-args"}},
		"skip": {Why: "timed out", Silent: time.Minute},
	}

	for status, visit := range tests {
		FleetVisits.Set(&scope.Inputs, map[string]Visit{"MBOX1.example.com": visit})
		findings := checkstest.ObserveAndJudge(t, Module, scope, node.host())
		require.Contains(t, summarizeFindings(findings), status+" control.ssh mbox1.example.com")
	}
}

// removeDir removes a directory's files from the fake machine.
func (m fakeControlNode) removeDir(dir string) {
	for name := range m.files {
		if strings.Contains(name, dir) {
			delete(m.files, name)
		}
	}
}

// The ssh command runs only "true", never prompts, stores nothing, and takes its options from the inventory.
func TestSSHArguments(t *testing.T) {
	node := healthyControlNode()
	node.files["srv/ansible.cfg"] = "[defaults]\nprivate_key_file = ~/.ssh/carbonio\nhost_key_checking = False\n"
	var calls []string

	node.ssh = func(args []string) (string, error) {
		calls = append(calls, strings.Join(args, " "))
		return "", nil
	}

	checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), node.host())
	require.Len(t, calls, 2)

	wantSuffixes := []string{
		"-i /root/.ssh/carbonio -- mbox1.example.com true",
		"-p 2222 -i /root/.ssh/carbonio -- 10.0.0.22 true",
	}

	for i, suffix := range wantSuffixes {
		require.True(t, strings.HasSuffix(calls[i], suffix), calls[i])

		options := []string{
			"BatchMode=yes",
			"StrictHostKeyChecking=no",
			"UserKnownHostsFile=/dev/null",
			"ControlMaster=no",
			"UpdateHostKeys=no",
		}

		for _, option := range options {
			require.Contains(t, calls[i], "-o "+option)
		}
	}

	require.Contains(t, calls[1], "-l admin ")
	require.Contains(t, loginParams{Host: "mbox1"}.sshArguments(), "StrictHostKeyChecking=yes")
}

// A connection that a busy server closes is retried. A failure to run ssh at all is a probe error.
func TestLogin(t *testing.T) {
	target := checks.Target[loginParams]{Ask: loginParams{Host: "mbox1.example.com", User: rootUser}}
	observeWithSSH := func(ssh func([]string) (string, error)) (loginOutcome, error) {
		node := healthyControlNode()
		node.ssh = ssh
		return observeLogin(t.Context(), node.host(), target)
	}

	calls := 0

	outcome, err := observeWithSSH(func([]string) (string, error) {
		calls++
		if calls == 1 {
			return "kex_exchange_identification: Connection closed by remote host\n", &checks.ExitError{Code: sshErrorExitStatus}
		}
		return "", nil
	})
	require.NoError(t, err)
	require.Equal(t, loginOutcome{State: loginSucceeded}, outcome)

	_, err = observeWithSSH(func([]string) (string, error) { return "", context.DeadlineExceeded })
	require.ErrorIs(t, err, context.DeadlineExceeded)

	_, err = observeWithSSH(func([]string) (string, error) { return "", fs.ErrNotExist })
	require.ErrorIs(t, err, fs.ErrNotExist)

	target.Ask.Host = "$(reboot)"
	_, err = observeWithSSH(func([]string) (string, error) {
		t.Error("an unsafe host name was passed to ssh")
		return "", nil
	})
	require.Error(t, err)
}

func TestParseLogin(t *testing.T) {
	tests := []struct {
		output string
		want   loginState
	}{
		{
			output: "@@@@@@\n@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\n@@@@@@\nHost key verification failed.\n",
			want:   loginHostKeyChanged,
		},
		{
			output: "No ED25519 host key is known for mbox1 and you have requested strict checking.\nHost key verification failed.\n",
			want:   loginHostKeyUnknown,
		},
		{
			output: "root@mbox1: Permission denied (publickey,password).\n",
			want:   loginKeyRefused,
		},
		{
			output: "Load key \"/root/.ssh/id_rsa\": Permission denied\nroot@mbox1: Permission denied (publickey).\n",
			want:   loginKeyRefused,
		},
		{
			output: "Received disconnect from 10.99.8.11 port 22:2: Too many authentication failures\n",
			want:   loginTooManyKeys,
		},
		{
			output: "ssh: Could not resolve hostname mbox1: Name or service not known\n",
			want:   loginNameNotFound,
		},
		{
			output: "ssh: Could not resolve hostname mbox1: Temporary failure in name resolution\n",
			want:   loginDNSUnavailable,
		},
		{
			output: "ssh: connect to host mbox1 port 22: Connection refused\n",
			want:   loginUnreachable,
		},
		{
			output: "Connection timed out during banner exchange\nConnection to 10.0.0.21 port 22 timed out\n",
			want:   loginUnreachable,
		},
		{
			output: "Unable to negotiate with 10.0.0.21 port 22: no matching host key type found. Their offer: ssh-dss\n",
			want:   loginDisconnected,
		},
		{
			output: "/root/.ssh/config: line 1: Bad configuration option: nonsense\n/root/.ssh/config: terminating, 1 bad configuration options\n",
			want:   loginOtherError,
		},
	}

	for _, test := range tests {
		outcome := classifySSHExit(sshErrorExitStatus, test.output, "")
		require.Equal(t, test.want, outcome.State, test.output)
		require.Contains(t, test.output, outcome.Message)
		require.NotEmpty(t, outcome.Message)
	}

	require.Equal(t, loginOutcome{
		loginCommandRefused,
		`Please login as the user "ubuntu" rather than the user "root".`,
	},
		classifySSHExit(142, "Please login as the user \"ubuntu\" rather than the user \"root\".\n\n", ""))

	require.Equal(t, loginOutcome{loginCommandRefused, "This account is currently not available."},
		classifySSHExit(1, "This account is currently not available.\n", ""))
}

func FuzzParseLogin(f *testing.F) {
	f.Add(255, "ssh: connect to host mbox1 port 22: Connection refused\n", "")
	f.Add(142, "Please login\n", "no")

	f.Fuzz(func(t *testing.T, status int, output, node string) {
		outcome := classifySSHExit(status, output, node)
		require.NotEmpty(t, outcome.State)
		require.NotEqual(t, loginSucceeded, outcome.State)
		require.NotContains(t, outcome.Message, "\n\n")
	})
}

func TestParseConfig(t *testing.T) {
	config := parseAnsibleConfig(`# of the administrator
[defaults]
collections_path = ./collections:~/more/ansible_collections:/opt/c
private_key_file=keys/carbonio ; of root
[ssh_connection]
ssh_args = -C -o ControlMaster=auto -o ControlPersist=60s
ssh_common_args = -J jump.example.com
`, "/srv", "/root")

	require.Equal(t, ansibleConfig{
		home:               "/root",
		collectionDirs:     []string{"/srv/collections", "/root/more", "/opt/c"},
		privateKeyFile:     "/srv/keys/carbonio",
		unsupportedOptions: []string{"ssh_common_args"},
	}, config)
}

func FuzzParseConfig(f *testing.F) {
	f.Add("[defaults]\ncollections_path = a:~b\nhost_key_checking: no\n[ssh_connection]\nssh_args = -J jump\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, dir := range parseAnsibleConfig(text, "/srv", "/root").collectionDirs {
			require.Equal(t, byte('/'), dir[0])
		}
	})
}

func TestParseManifest(t *testing.T) {
	version, dependencies := parseManifest(
		manifestJSON("26.6.0", `"community.postgresql": ">=3.13.0", "../../etc.passwd": "*"`),
	)
	require.Equal(t, "26.6.0", version)
	require.Equal(t, map[string]string{"community.postgresql": ">=3.13.0"}, dependencies)
}

func FuzzParseManifest(f *testing.F) {
	f.Add(manifestJSON("26.6.0", `"community.postgresql": ">=3.13.0"`))

	f.Fuzz(func(t *testing.T, text string) {
		_, dependencies := parseManifest(text)
		for name := range dependencies {
			require.True(t, collectionNamePattern.MatchString(name))
		}
	})
}

func TestInterpreter(t *testing.T) {
	tests := map[string]string{
		"#! /usr/bin/python3\nimport sys\n":   "/usr/bin/python3",
		"#!/usr/bin/python3.12 -s\n":          "/usr/bin/python3.12",
		"#!/usr/bin/env python3\n":            "python3",
		"#!/bin/sh\n'''exec' \"/a b/python\"": "",
		"\x7fELF":                             "",
		"":                                    "",
	}

	for script, want := range tests {
		require.Equal(t, want, pythonFromShebang(script), script)
	}
}

func FuzzInterpreter(f *testing.F) {
	f.Add("#!/usr/bin/env python3\n")
	f.Fuzz(func(t *testing.T, script string) { require.NotContains(t, pythonFromShebang(script), " ") })
}

func TestCompareVersions(t *testing.T) {
	tests := []struct {
		a, b string
		want int
	}{
		{a: "2.9.27", b: "2.15.13", want: -1},
		{a: "2.16.0rc1", b: "2.15.13", want: 1},
		{a: "3.9", b: "3.9.0", want: 0},
		{a: "3.10.2", b: "3.9", want: 1},
		{b: "1", want: -1},
	}

	for _, test := range tests {
		require.Equal(t, test.want, compareVersions(test.a, test.b), "%s %s", test.a, test.b)
		require.Equal(t, -test.want, compareVersions(test.b, test.a), "%s %s", test.b, test.a)
	}
}

func FuzzCompare(f *testing.F) {
	f.Add("2.16.0rc1", "2.15")
	f.Fuzz(func(t *testing.T, a, b string) { require.Equal(t, compareVersions(a, b), -compareVersions(b, a)) })
}

func TestRemovalSparesAnotherVersion(t *testing.T) {
	const file = "usr/share/copy/MANIFEST.json"
	for version, wantKept := range map[string]bool{"26.3.1": false, "26.3.10": true, "26.9.0": true} {
		disk := checkstest.NewDisk(t, map[string]string{file: manifestJSON(version, "")})
		for range 2 {
			disk.RunRemedy(t, collection{Version: "26.3.1", Path: "/usr/share/copy"}.removeRemedy().String())
		}
		_, err := fs.Stat(disk.Files(), file)
		require.Equal(t, wantKept, err == nil, version)
	}
}
