package inventory

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// judgeDoubled judges the keys of one kind that stand twice in a mapping of YAML.
func (l *lint) judgeDoubled(check *checks.Check, kind platform.KeyKind) {
	for _, d := range l.inv.Doubled {
		switch {
		case d.Kind != kind:
		case kind == platform.HostKey:
			l.listedTwice(d.Key, d.Group, d.First, d.Line)
		default:
			where := fmt.Sprintf("%s:%d %s", l.file(d.File), d.First, d.Key)
			l.add(check.Warn(l, where, "%s appears twice: Ansible uses the last one and ignores the first", d.Key).
				Got("lines %d and %d", d.First, d.Line).
				WithRemedy(checks.Advise(fmt.Sprintf("in %s, make one entry of those at lines %d and %d", l.file(d.File), d.First, d.Line))))
		}
	}
}

func (l *lint) listedTwice(host, group string, first, second int) {
	l.add(hosts.Warn(l, host+" in "+section(group), "%s is listed twice in %s: should one of them be another host?", host, section(group)).
		Got("lines %d and %d", first, second))
}
