package platform

import (
	"slices"
	"strings"
)

// PlaybookVars are the variables that the playbooks of Carbonio read.
var PlaybookVars = []string{
	"webmailHostname", "default_domain", "public_ip_address", "postgres_version",
	"patroni_role", "ldap_role", "broker_id", "zookeeper_id",
}

// ansibleVars are those of Ansible itself whose values a look or a judge reads.
var ansibleVars = []string{
	"ansible_host", "ansible_ssh_host", "ansible_port", "ansible_ssh_port", "ansible_user", "ansible_ssh_user",
	"ansible_connection", "ansible_ssh_executable", "ansible_group_priority",
}

// sshVars hold arguments of ssh. It is only asked whether they are [UsualSSH].
var sshVars = []string{"ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"}

// Needed is the inventory with only those values that a look or a judge reads. All others
// are [Hidden]: no name tells that a variable holds no secret.
func (inv *Inventory) Needed() *Inventory {
	needed := inv.neededVars()
	return inv.withVars(func(v Var) Var {
		switch {
		case needed[v.Key], slices.Contains(sshVars, v.Key) && UsualSSH(v.Value):
		case strings.Contains(v.Value, " #"): // that a comment has become part of it is judged
			v.Value = Hidden + " #"
		default:
			v.Value = Hidden
		}
		return v
	})
}

// neededVars are the variables that are read, and those that their templates name.
func (inv *Inventory) neededVars() map[string]bool {
	named := map[string][]string{}
	inv.withVars(func(v Var) Var {
		for _, m := range simpleTemplate.FindAllStringSubmatch(v.Value, -1) {
			named[v.Key] = append(named[v.Key], m[1])
		}
		return v
	})
	needed := map[string]bool{}
	for queue := slices.Concat(PlaybookVars, ansibleVars); len(queue) > 0; queue = queue[1:] {
		if key := queue[0]; !needed[key] {
			needed[key] = true
			queue = append(queue, named[key]...)
		}
	}
	return needed
}

// withVars is a copy of the inventory with what f makes of each variable.
func (inv *Inventory) withVars(f func(Var) Var) *Inventory {
	out := *inv
	out.Groups = mapped(inv.Groups, func(g Group) Group {
		g.Vars = mapped(g.Vars, f)
		g.Hosts = mapped(g.Hosts, func(h Host) Host {
			h.Vars = mapped(h.Vars, f)
			return h
		})
		return g
	})
	out.Beside = mapped(inv.Beside, func(file VarsFile) VarsFile {
		file.Vars = mapped(file.Vars, f)
		return file
	})
	return &out
}

func mapped[T any](all []T, f func(T) T) []T {
	out := slices.Clone(all)
	for i := range out {
		out[i] = f(out[i])
	}
	return out
}

// UsualSSH says whether arguments of ssh leave it as it is who logs in where, and by which way.
func UsualSSH(arguments string) bool {
	return each(strings.Fields(strings.ReplaceAll(arguments, "-o ", "-o")), func(word string) bool {
		return word == "-C" || strings.HasPrefix(word, "-oControl") || strings.HasPrefix(word, "-oServerAlive") ||
			strings.HasPrefix(word, "-oPreferredAuthentications=publickey")
	})
}
