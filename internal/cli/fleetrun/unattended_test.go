package fleetrun

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnattendedRunRefusesWhatOthersCanChange(t *testing.T) {
	const prepare = `umask 022; chmod 700 .; mkdir -p fleet/group_vars/all other home
		touch fleet/inventory fleet/group_vars/all/main.yml other/vars.yml home/.ansible.cfg; `

	for name, c := range map[string]struct{ script, want string }{
		"protected":         {script: "true"},
		"loop of links":     {script: "ln -s .. fleet/group_vars/up"},
		"unrelated file":    {script: "chmod 666 other/vars.yml"},
		"unused config":     {script: "touch fleet/ansible.cfg; chmod 666 home/.ansible.cfg"},
		"missing inventory": {script: "rm fleet/inventory", want: "cannot read the inventory: .*fleet/inventory: no such file"},
		"inventory":         {script: "chmod o+w fleet/inventory", want: "fleet/inventory is writable"},
		"parent":            {script: "chmod 777 .", want: `\d is writable`},
		"sticky directory":  {script: "chmod 1777 fleet", want: "fleet is writable"},
		"variables":         {script: "chmod o+w fleet/group_vars/all/main.yml", want: "main.yml is writable"},
		"linked directory":  {script: "ln -s ../other fleet/host_vars; chmod 666 other/vars.yml", want: "vars.yml is writable"},
		"dangling link":     {script: "ln -s ../other/later fleet/host_vars", want: "other/later: no such file"},
		"config":            {script: "install -m 666 /dev/null fleet/ansible.cfg", want: "ansible.cfg is writable"},
		"config in home":    {script: "chmod 666 home/.ansible.cfg", want: `home/\.ansible.cfg is writable`},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			t.Setenv("HOME", dir+"/home")
			t.Setenv("ANSIBLE_CONFIG", dir+"/fleet/ansible.cfg")
			require.NoError(t, exec.CommandContext(t.Context(), "sh", "-ec", prepare+c.script).Run())

			err := verifyAnsibleFiles([]string{"fleet/inventory"})
			if c.want == "" {
				require.NoError(t, err)
				return
			}
			require.Error(t, err)
			require.Regexp(t, c.want, err.Error())
		})
	}
}
