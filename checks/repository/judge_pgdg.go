package repository

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// judgePGDG judges PostgreSQL's repository. A missing one is a warning, as the
// playbook configures it.
func (v view) judgePGDG() checks.Finding {
	const target = "PostgreSQL's repository"
	if len(v.postgres) == 0 {
		i := slices.IndexFunc(v.entries, func(e entry) bool { return e.ofPostgres() && !e.Disabled && !e.Source && e.Problem != "" })
		if i >= 0 {
			e := v.entries[i]
			if e.Problem.undecided() {
				return pgdg.Unknown(v, target, "%s: %s", e, e.Problem.about(e.Word))
			}
			return pgdg.Fail(v, target, "%s is not understood: %s", e, e.Problem.about(e.Word)).Got("%s", clip(e.Raw)).CausedBy(syntax.Ref(e.File)).WithRemedy(v.propose(v.installPGDG()))
		}
		if v.unread != "" {
			return pgdg.Unknown(v, target, "none was found, but %s", v.unread)
		}
		f := pgdg.Warn(v, target, "it is not configured: the playbook configures it, but a manual installation must do so itself")
		return f.Want("apt.postgresql.org (Ubuntu), download.postgresql.org (RHEL)").WithRemedy(v.createPGDG())
	}
	for _, e := range v.postgres {
		if f, said := v.judgeURLs(pgdg, target, e); said {
			return f
		}
	}
	if v.apt {
		return v.aptPGDG(target)
	}
	return v.dnfPGDG(target)
}

// aptPGDG wants the suite of this system, and of that the component main: the servers
// are there, and in the one called 15 there is only what main no longer holds.
func (v view) aptPGDG(target string) checks.Finding {
	want := v.is + "-pgdg"
	servers := func(e entry) bool {
		return slices.Contains(e.Components, "main") && (e.Arches == nil || slices.Contains(e.Arches, "amd64"))
	}
	for _, e := range v.postgres {
		if e.mentions("-pgdg") && !slices.ContainsFunc(e.Suites, func(s string) bool { return strings.HasPrefix(s, want) }) {
			f := pgdg.Fail(v, target, "%s is for another release of the operating system", e).
				Got("%s", clip(strings.Join(e.Suites, " "))).Want("%s", want)
			return f.WithRemedy(either(v.mend(v.changed(e, func(e *entry) { e.Suites = []string{want} }), e.File), v.propose(v.installPGDG())))
		}
	}
	if e := v.postgres[0]; e.mentions("-pgdg") && !slices.ContainsFunc(v.postgres, servers) {
		f := pgdg.Fail(v, target, "%s does not take the component main for amd64, in which PostgreSQL 16 is", e).
			Got("%s", clip(e.Raw)).Want("%s main", want)
		return f.WithRemedy(either(v.mend(v.changed(e, func(e *entry) {
			forAMD64(e)
			e.Components = []string{"main"}
		}), e.File), v.propose(v.installPGDG())))
	}
	return pgdg.Pass(v, target, "%s", v.postgres[0])
}

// dnfPGDG wants the repository of PostgreSQL 16, and RHEL's own module disabled:
// on RHEL 8 its default stream overrides PGDG.
func (v view) dnfPGDG(target string) checks.Finding {
	state := ""
	modules, _, _ := ini(v.Module)
	for _, m := range modules {
		state = m.options["state"]
	}
	const disable = "dnf -qy module disable postgresql"
	switch {
	case !slices.ContainsFunc(v.postgres, func(e entry) bool { return e.mentions("16") }):
		return pgdg.Fail(v, target, "it is configured, but not enabled for PostgreSQL 16").
			Got("%s", clip(v.postgres[0].Raw)).Want("[pgdg16] with enabled=1").WithRemedy(checks.RunHere("dnf config-manager --set-enabled pgdg16"))
	case state == "enabled":
		return pgdg.Fail(v, target, "the system's own postgresql module is enabled and overrides this repository").
			Got("state=%s", state).Want("state=disabled in %s", moduleFile).WithRemedy(checks.RunHere(disable))
	case state != "disabled" && v.is == "8":
		return pgdg.Warn(v, target, "the system's own postgresql module is not disabled, and its default stream overrides this repository: the playbook disables the module, but a manual installation must do so itself").
			Want("state=disabled in %s", moduleFile).WithRemedy(checks.RunHere(disable))
	}
	return pgdg.Pass(v, target, "%s", v.postgres[0])
}

// createPGDG configures it where there is none. An installed node would get another PostgreSQL
// with its next update.
func (v view) createPGDG() checks.Remedy {
	if !v.apt || !v.supported() || v.self.Phase == checks.Health {
		return v.propose(v.installPGDG())
	}
	add := fmt.Sprintf(`printf '\n%%s\n' '`+pgdgLine+`' >> `+pgdgFile, v.is)
	return v.mend(unlessWritten(pgdgFile, download(postgresKey, postgresRing, true)+" &&\n"+add), pgdgFile)
}

func (v view) installPGDG() string {
	switch {
	case !v.supported():
		return ""
	case v.apt:
		return download(postgresKey, postgresRing, true) + " &&\n" + fmt.Sprintf(`echo "`+pgdgLine+`" > `+pgdgFile, v.is)
	}
	return fmt.Sprintf("dnf -y install https://download.postgresql.org/pub/repos/yum/reporpms/EL-%s-x86_64/pgdg-redhat-repo-latest.noarch.rpm", v.is) +
		"\ndnf -qy module disable postgresql"
}
