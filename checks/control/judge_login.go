package control

import (
	"cmp"
	"fmt"
	"strings"

	"carbonio-check/checks"
)

// judgeLogin judges the login to one node. What keeps every client out is a failure, which a
// finding about the node explains; wrong is how bad a wrong key is.
func judgeLogin(s checks.ProbeResult[access, login], wrong verdict) checks.Finding {
	l, got := s.Data()
	node, a := s.Target.Name, s.Target.Ask
	port := cmp.Or(a.Port, 22)
	say := func(format string, args ...any) checks.Finding {
		return ssh.Fail(s, node, format, args...).Got("%s", l.Words)
	}
	switch {
	case !got:
		return ssh.UnknownFromProbe(s, node)
	case l.State == in:
		return ssh.Pass(s, node, "%s can log in to %s without a password", a.User, node)
	case l.State == proven:
		return ssh.Pass(s, node, "Ansible has logged in to %s, with %s", node, strings.Join(a.Others, ", "))
	case l.State == hung:
		return ssh.Skip(s, node, "not tried: %s did not answer Ansible (%s)", node, EveryNode.ID)
	case len(a.Others) > 0:
		return ssh.Unknown(s, node, "Ansible logs in to %s with %s, which carbonio-check does not use", node, strings.Join(a.Others, ", ")).Got("%s", l.Words)
	case l.State == nameless:
		return say("%s does not resolve on %s", a.Host, s.Vantage).CausedBy(checks.AddressRefs(node)...).
			WithRemedy(checks.RunHere("getent ahosts "+a.Host+"   # nothing: it needs a line in /etc/hosts, or a record in DNS").Repeatable(), a.Host)
	case l.State == unreached:
		return say("there is no SSH connection to %s", node).CausedBy(checks.PortRef(node, port, "tcp"), checks.PingRef(node)).
			WithRemedy(checks.RunOn(node, sshServer).Repeatable())
	case l.State == dropped:
		return say("the SSH server of %s ends the connection", node).CausedBy(checks.PortRef(node, port, "tcp")).
			WithRemedy(checks.RunOn(node, sshServer).Repeatable())
	case l.State == restricted:
		return wrong(s, node, "%s can log in to %s, but not run commands there", a.User, node).Got("%s", l.Words).
			WithRemedy(checks.RunOn(node, unrestrict))
	case l.State == silenced:
		return ssh.Unknown(s, node, "no name server responds for %s", a.Host).Got("%s", l.Words).CausedBy(checks.ResolversRef(s.Vantage))
	case l.State == unclear:
		return ssh.Unknown(s, node, "ssh could not be used to log in to %s", node).Got("%s", l.Words)
	}
	return judgeKeys(s, l, wrong)
}

// sshServer shows whether the SSH server runs, under both of its names, and what it says.
const sshServer = "systemctl status ssh sshd; journalctl -u ssh -u sshd -n 50"

// unrestrict removes what cloud-init puts before the key of root, so that people log in as
// another user.
const unrestrict = `sed -i 's/^no-port-forwarding.*exit 142" //' /root/.ssh/authorized_keys`

// nameKey finds the key that a node accepts, by offering one at a time. IdentityFile lines add up,
// also with -i, so the configuration is left out for that (ssh_config(5)).
func nameKey(a access) checks.Remedy {
	try := fmt.Sprintf(`ssh -F none -o IdentitiesOnly=yes -o BatchMode=yes -i "${key%%.pub}" -p %d %s@%s true`, cmp.Or(a.Port, 22), a.User, a.Host)
	return checks.RunHere(`for key in ~/.ssh/*.pub; do ` + try + ` 2>/dev/null && printf 'Host ` + a.Host + `\n  IdentitiesOnly yes\n  IdentityFile %s\nHost *\n' "${key%.pub}" && break; done`).
		Then(checks.Advise("put the lines that this prints at the top of ~/.ssh/config"))
}

// judgeKeys judges a login that failed because of a key, of the node or of the user.
func judgeKeys(s checks.ProbeResult[access, login], l login, wrong verdict) checks.Finding {
	node, a := s.Target.Name, s.Target.Ask
	option, known := "", a.Host
	if a.Port > 0 && a.Port != 22 {
		option, known = fmt.Sprintf("-p %d ", a.Port), fmt.Sprintf("'[%s]:%d'", a.Host, a.Port)
	}
	if a.Key != "" {
		option += "-i " + a.Key + " "
	}
	words := []string{a.Host, a.User, cmp.Or(a.Key, "none")}
	try := fmt.Sprintf("ssh %s%s@%s true", option, a.User, a.Host)
	compare := try + "   # compare the fingerprint before you answer yes"
	switch l.State {
	case changed:
		return wrong(s, node, "%s presents a changed host key", node).Got("%s", l.Words).Want("the key in known_hosts, unless the node was installed again").
			WithRemedy(checks.RunHere("ssh-keygen -R "+known+"   # only if the node was installed again\n"+compare), words...)
	case unknown:
		return wrong(s, node, "the host key of %s is not known: Ansible asks whether to accept it", node).Got("%s", l.Words).
			WithRemedy(checks.RunHere(compare), words...)
	case exhausted:
		return wrong(s, node, "ssh offers %s more keys than it allows attempts", node).Got("%s", l.Words).Want("only the key for this node").
			WithRemedy(nameKey(a), words...)
	case refused:
		return wrong(s, node, "%s accepts no SSH key for %s", node, a.User).Got("%s", l.Words).
			WithRemedy(checks.RunHere(fmt.Sprintf("ssh-copy-id %s%s@%s", option, a.User, a.Host)), words...)
	}
	return ssh.Unknown(s, node, "%s", checks.DefectMessage("the login to %s ended as %q", node, l.State))
}
