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
	inventory = "[applicationServers]\nmbox1.example.com\nmbox2.example.com ansible_host=10.0.0.22 ansible_port=2222 ansible_user=admin\n"
	passwd    = "root:x:0:0:root:/root:/bin/bash\nansible:x:1000:1000::/home/ansible:/bin/bash\n"
	// python is what the Python of Ansible prints.
	python = `{"python": "3.12.3", "core": "2.16.3", "bundle": "9.2.0", "virtual": false, "netaddr": true, "folders": ["/usr/lib/python3/dist-packages"]}`
)

// manifest is that of a collection.
func manifest(version, needs string) string {
	return `{"collection_info": {"version": "` + version + `", "dependencies": {` + needs + `}}}`
}

// A machine is one that has Ansible, and logs in to the nodes.
type machine struct {
	files map[string]string
	uid   int
	ssh   func(args []string) (string, error)
}

// controlNode is one that has all it needs.
func controlNode() machine {
	return machine{
		files: map[string]string{
			"etc/passwd":               passwd,
			"usr/bin/ansible-playbook": "#! /usr/bin/python3\n",
			"root/.ansible/collections/ansible_collections/zxbot/carbonio_install/MANIFEST.json":       manifest("26.6.0", `"community.postgresql": ">=3.13.0"`),
			"usr/lib/python3/dist-packages/ansible_collections/community/postgresql/MANIFEST.json":     manifest("2.4.2", ""),
			"usr/share/ansible/collections/ansible_collections/community/postgresql/MANIFEST.json":     manifest("3.14.0", ""),
			"usr/lib/python3/dist-packages/ansible_collections/ansible/utils/MANIFEST.json":            manifest("2.12.0", ""),
			"usr/share/ansible/collections/ansible_collections/zxbot/sps_ansible_addons/MANIFEST.json": manifest("1.0.0", ""),
		},
		ssh: func([]string) (string, error) { return "", nil },
	}
}

func (m machine) host() checks.Host {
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
				return python, nil
			}
			return "", &checks.ExitError{Name: name, Code: 127}
		},
	}
}

// scope is that of a machine which is no node, with the inventory.
func scope(t *testing.T) checks.Scope {
	t.Helper()
	inv, err := platform.ParseInventory("carbonio-inventory", strings.NewReader(inventory))
	require.NoError(t, err)
	inv.Path = "/srv/carbonio-inventory"
	return checks.Scope{
		Topology: inv.Topology(), Release: platform.Newest,
		Vantages: []checks.Vantage{{Node: "control.example.com", Phase: checks.Preinstall, Release: platform.Newest, ReleaseFrom: checks.ReleaseFromDefault}},
	}
}

// told are the findings in short: "pass control.ssh mbox1.example.com".
func told(findings []checks.Finding) []string {
	var out []string
	for _, f := range findings {
		out = append(out, string(f.Status)+" "+f.Check.Ref(f.Target).String())
	}
	return out
}

func TestControlNode(t *testing.T) {
	findings := checkstest.ObserveAndJudge(t, Module, scope(t), controlNode().host())
	require.ElementsMatch(t, []string{
		"pass control.ansible control.example.com",
		"pass control.collections ansible.utils",
		"pass control.collections community.postgresql",
		"pass control.collections zxbot.sps_ansible_addons",
		"pass control.collections zxbot.carbonio_install",
		"skip control.inventory carbonio-inventory",
		"pass control.ssh mbox1.example.com",
		"pass control.ssh mbox2.example.com",
	}, told(findings), checkstest.RenderFindings(findings))
}

// A machine that the playbooks are not run from is skipped, with the reason, and logs in to
// nobody.
func TestElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*machine, *checks.Scope)
		want   string
	}{
		"no Ansible": {func(m *machine, _ *checks.Scope) { m.files = map[string]string{"etc/passwd": passwd} }, other},
		"no inventory, no collections": {func(m *machine, s *checks.Scope) {
			m.without("zxbot")
			s.Topology.Inventory = nil
		}, other},
		"a node with Ansible for something else": {func(m *machine, s *checks.Scope) {
			m.without("zxbot")
			s.Vantages[0].Node, s.Vantages[0].Phase = "mbox1.example.com", checks.Health
		}, other},
		"the collections of another user": {func(m *machine, _ *checks.Scope) {
			m.files["home/ansible/.ansible/collections/ansible_collections/zxbot/carbonio_install/MANIFEST.json"] = ""
			m.without("root/.ansible")
		}, "the playbooks are run by ansible: run carbonio-check control as this user"},
		"not the user who runs them": {func(m *machine, _ *checks.Scope) { m.uid = 1000 }, "ansible has no Carbonio collections: run carbonio-check control as the user who runs the playbooks"},
	} {
		t.Run(name, func(t *testing.T) {
			m, s := controlNode(), scope(t)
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

// A node that Ansible did not reach is unknown, with what Ansible says.
func TestVisits(t *testing.T) {
	s := scope(t)
	s.Settings = checks.Settings{Visits: map[string]Visit{"mbox1.example.com": {}, "mbox2.example.com": {Why: "ssh: Connection refused"}}}
	findings := checkstest.ObserveAndJudge(t, Module, s, controlNode().host())
	require.Contains(t, told(findings), "pass control.nodes mbox1.example.com")
	require.Contains(t, told(findings), "unknown control.nodes mbox2.example.com")
	require.Contains(t, checkstest.RenderFindings(findings), "could not check: ssh: Connection refused")
}

// What Ansible has just found out is not tried again, nor a node that it did not go to.
func TestLoginsAfterFleet(t *testing.T) {
	m, s := controlNode(), scope(t)
	m.ssh = func([]string) (string, error) { t.Error("somebody was logged in to"); return "", nil }
	for status, visit := range map[string]Visit{"pass": {Withheld: []string{"--ssh-common-args"}}, "skip": {Why: "timed out", Silent: time.Minute}} {
		s.Settings = checks.Settings{Visits: map[string]Visit{"MBOX1.example.com": visit}}
		require.Contains(t, told(checkstest.ObserveAndJudge(t, Module, s, m.host())), status+" control.ssh mbox1.example.com")
	}
}

// without removes the files of a folder.
func (m machine) without(folder string) {
	for name := range m.files {
		if strings.Contains(name, folder) {
			delete(m.files, name)
		}
	}
}

// Nothing but true is run, nothing is asked or stored, and the inventory says how.
func TestArguments(t *testing.T) {
	m := controlNode()
	m.files["srv/ansible.cfg"] = "[defaults]\nprivate_key_file = ~/.ssh/carbonio\nhost_key_checking = False\n"
	var calls []string
	m.ssh = func(args []string) (string, error) {
		calls = append(calls, strings.Join(args, " "))
		return "", nil
	}
	checkstest.ObserveAndJudge(t, Module, scope(t), m.host())
	require.Len(t, calls, 2)
	for i, end := range []string{"-i /root/.ssh/carbonio -- mbox1.example.com true", "-p 2222 -i /root/.ssh/carbonio -- 10.0.0.22 true"} {
		require.True(t, strings.HasSuffix(calls[i], end), calls[i])
		for _, option := range []string{"BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "ControlMaster=no", "UpdateHostKeys=no"} {
			require.Contains(t, calls[i], "-o "+option)
		}
	}
	require.Contains(t, calls[1], "-l admin ")
	require.Contains(t, access{Host: "mbox1"}.arguments(), "StrictHostKeyChecking=yes")
}

// What a busy server ends is tried again; what else there is to see of ssh is our own.
func TestLogin(t *testing.T) {
	target := checks.Target[access]{Ask: access{Host: "mbox1.example.com", User: root}}
	look := func(ssh func([]string) (string, error)) (login, error) {
		m := controlNode()
		m.ssh = ssh
		return observeLogin(t.Context(), m.host(), target)
	}
	calls := 0
	l, err := look(func([]string) (string, error) {
		if calls++; calls == 1 {
			return "kex_exchange_identification: Connection closed by remote host\n", &checks.ExitError{Code: ownFailure}
		}
		return "", nil
	})
	require.NoError(t, err)
	require.Equal(t, login{State: in}, l)
	_, err = look(func([]string) (string, error) { return "", context.DeadlineExceeded })
	require.ErrorIs(t, err, context.DeadlineExceeded)
	_, err = look(func([]string) (string, error) { return "", fs.ErrNotExist })
	require.ErrorIs(t, err, fs.ErrNotExist)
	target.Ask.Host = "$(reboot)"
	_, err = look(func([]string) (string, error) { t.Error("such a name is given to ssh"); return "", nil })
	require.Error(t, err)
}

func TestParseLogin(t *testing.T) {
	for said, want := range map[string]state{
		"@@@@@@\n@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\n@@@@@@\nHost key verification failed.\n":                 changed,
		"No ED25519 host key is known for mbox1 and you have requested strict checking.\nHost key verification failed.\n":              unknown,
		"root@mbox1: Permission denied (publickey,password).\n":                                                                        refused,
		"Load key \"/root/.ssh/id_rsa\": Permission denied\nroot@mbox1: Permission denied (publickey).\n":                              refused,
		"Received disconnect from 10.99.8.11 port 22:2: Too many authentication failures\n":                                            exhausted,
		"ssh: Could not resolve hostname mbox1: Name or service not known\n":                                                           nameless,
		"ssh: Could not resolve hostname mbox1: Temporary failure in name resolution\n":                                                silenced,
		"ssh: connect to host mbox1 port 22: Connection refused\n":                                                                     unreached,
		"Connection timed out during banner exchange\nConnection to 10.0.0.21 port 22 timed out\n":                                     unreached,
		"Unable to negotiate with 10.0.0.21 port 22: no matching host key type found. Their offer: ssh-dss\n":                          dropped,
		"/root/.ssh/config: line 1: Bad configuration option: nonsense\n/root/.ssh/config: terminating, 1 bad configuration options\n": unclear,
	} {
		l := parseLogin(ownFailure, said, "")
		require.Equal(t, want, l.State, said)
		require.Contains(t, said, l.Words)
		require.NotEmpty(t, l.Words)
	}
	require.Equal(t, login{restricted, `Please login as the user "ubuntu" rather than the user "root".`},
		parseLogin(142, "Please login as the user \"ubuntu\" rather than the user \"root\".\n\n", ""))
	require.Equal(t, login{restricted, "This account is currently not available."}, parseLogin(1, "This account is currently not available.\n", ""))
}

func FuzzParseLogin(f *testing.F) {
	f.Add(255, "ssh: connect to host mbox1 port 22: Connection refused\n", "")
	f.Add(142, "Please login\n", "no")
	f.Fuzz(func(t *testing.T, status int, said, node string) {
		l := parseLogin(status, said, node)
		require.NotEmpty(t, l.State)
		require.NotEqual(t, in, l.State)
		require.NotContains(t, l.Words, "\n\n")
	})
}

func TestParseConfig(t *testing.T) {
	s := parseConfig(`# of the administrator
[defaults]
collections_path = ./collections:~/more/ansible_collections:/opt/c
private_key_file=keys/carbonio ; of root
[ssh_connection]
ssh_args = -C -o ControlMaster=auto -o ControlPersist=60s
ssh_common_args = -J jump.example.com
`, "/srv", "/root")
	require.Equal(t, settings{
		home: "/root", Collections: []string{"/srv/collections", "/root/more", "/opt/c"}, Key: "/srv/keys/carbonio",
		Others: []string{"ssh_common_args"},
	}, s)
}

func FuzzParseConfig(f *testing.F) {
	f.Add("[defaults]\ncollections_path = a:~b\nhost_key_checking: no\n[ssh_connection]\nssh_args = -J jump\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, folder := range parseConfig(text, "/srv", "/root").Collections {
			require.Equal(t, byte('/'), folder[0])
		}
	})
}

func TestParseManifest(t *testing.T) {
	version, needs := parseManifest(manifest("26.6.0", `"community.postgresql": ">=3.13.0", "../../etc.passwd": "*"`))
	require.Equal(t, "26.6.0", version)
	require.Equal(t, map[string]string{"community.postgresql": ">=3.13.0"}, needs)
}

func FuzzParseManifest(f *testing.F) {
	f.Add(manifest("26.6.0", `"community.postgresql": ">=3.13.0"`))
	f.Fuzz(func(t *testing.T, text string) {
		_, needs := parseManifest(text)
		for name := range needs {
			require.True(t, qualified.MatchString(name))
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
		require.Equal(t, want, interpreterOf(script), script)
	}
}

func FuzzInterpreter(f *testing.F) {
	f.Add("#!/usr/bin/env python3\n")
	f.Fuzz(func(t *testing.T, script string) { require.NotContains(t, interpreterOf(script), " ") })
}

func TestCompare(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want int
	}{{"2.9.27", "2.15.13", -1}, {"2.16.0rc1", "2.15.13", 1}, {"3.9", "3.9.0", 0}, {"3.10.2", "3.9", 1}, {"", "1", -1}} {
		require.Equal(t, c.want, compare(c.a, c.b), "%s %s", c.a, c.b)
		require.Equal(t, -c.want, compare(c.b, c.a), "%s %s", c.b, c.a)
	}
}

func FuzzCompare(f *testing.F) {
	f.Add("2.16.0rc1", "2.15")
	f.Fuzz(func(t *testing.T, a, b string) { require.Equal(t, compare(a, b), -compare(b, a)) })
}

func TestRemovalSparesAnotherVersion(t *testing.T) {
	const file = "usr/share/copy/MANIFEST.json"
	for version, stays := range map[string]bool{"26.3.1": false, "26.3.10": true, "26.9.0": true} {
		disk := checkstest.NewDisk(t, map[string]string{file: manifest(version, "")})
		for range 2 {
			disk.RunRemedy(t, collection{Version: "26.3.1", Path: "/usr/share/copy"}.removal())
		}
		_, err := fs.Stat(disk.Files(), file)
		require.Equal(t, stays, err == nil, version)
	}
}
