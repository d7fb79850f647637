package directory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
)

func judgePasswords(s checks.ProbeResult[trial, binds]) checks.Finding {
	node := s.Target.Name
	seen, got := s.Data()
	switch {
	case !got:
		f := passwords.UnknownFromProbe(s, node)
		for _, m := range s.Target.Ask.Masters {
			f = f.CausedBy(reachable.Ref(m.Name), checks.PortRef(m.Name, ldapPort, "tcp"), checks.PingRef(m.Name))
		}
		return f
	case len(seen.Accepted)+len(seen.Refused) == 0:
		return passwords.Skip(s, node, "the local configuration of %s has no password for the directory", node)
	case len(seen.Refused) == 0:
		return passwords.Pass(s, node, "the directory accepts the passwords of %s: %s", node, strings.Join(seen.Accepted, ", "))
	}
	verdict, stops := passwords.Fail, "its services cannot log in"
	if i := slices.IndexFunc(accounts, func(a account) bool { return slices.Contains(seen.Refused, a.key) }); i >= 0 { // the worst is the first
		if stops = accounts[i].stops; accounts[i].minor {
			verdict = passwords.Warn
		}
	}
	return verdict(s, node, "the directory refuses %s of %s: %s", strings.Join(seen.Refused, ", "), node, stops).
		Got("invalid credentials (49), from %s", seen.Master).Want("the login is accepted").
		WithRemedy(setPasswords(seen.Refused...), seen.Refused...)
}

// setPasswords ends with the command that asks, which would take a line after it for the answer.
func setPasswords(keys ...string) checks.Remedy {
	list := strings.Join(keys, " ")
	return checks.Advise("the master on which they were last changed shows the right ones: su - zextras -c 'zmlocalconfig -s "+list+"'").Then(
		checks.Advise("enter them when asked, and then restart Carbonio on the node"),
		checks.RunHere(`su - zextras -c 'for key in `+list+`; do read -rsp "$key: " new && test -n "$new" && zmlocalconfig -f -e "$key=$new"; echo; done'`))
}
