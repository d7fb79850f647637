package repository

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform/text"
)

// manager is the name of the package manager.
func (s system) manager() string {
	name, _, _ := strings.Cut(s.refresh, " ")
	return name
}

// judgeSetup reports what the package manager says of its own configuration.
func (v view) judgeSetup() []checks.Finding {
	s, target := v.DNFSetup, "the configuration of "+v.manager()
	if v.apt {
		s = v.AptSetup
	}
	var out []checks.Finding
	done := map[string]bool{}
	for _, c := range s.Errors {
		if name := cmp.Or(c.Path, target); !done[name] {
			out, done[name] = append(out, v.judgeComplaint(name, c)), true
		}
	}
	for _, p := range s.Denied {
		out = append(out, syntax.Unknown(v, p, "user %d cannot read it, and one malformed line stops apt: run carbonio-check as root", v.UID))
	}
	switch ignored := v.unexplained(s.Ignored); {
	case len(out) > 0:
	case s.Unasked.Code != "":
		out = append(out, syntax.Unknown(v, target, "only %s can judge it, and could not be asked: %s", v.manager(), s.Unasked))
	case len(ignored) > 0:
		out = append(out, syntax.Warn(v, target, "dnf ignores a part of it").WithEvidence("dnf", "%s", strings.Join(ignored, "\n")).
			WithRemedy(checks.RunHere("dnf repolist     # correct what it names")))
	}
	for _, f := range xslices.Filter(s.Flawed, func(f source) bool { return !done[f.Path] }) {
		out = append(out, syntax.Warn(v, f.Path, "it has %s, so %s may ignore what it says", f.Flaw.String(), v.manager()).
			WithRemedy(v.mend(mended(f.Path, f.Flaw), f.Path)))
	}
	return out
}

// unexplained is what dnf says of other files than those that fail by themselves.
func (v view) unexplained(said []string) []string {
	return xslices.Filter(said, func(words string) bool {
		return !slices.ContainsFunc(v.entries, func(e entry) bool {
			return e.Problem != "" && (strings.Contains(words, e.File) || e.ID != "" && strings.Contains(words, " "+e.ID))
		})
	})
}

func (v view) judgeComplaint(target string, c complaint) checks.Finding {
	switch {
	case c.Unended:
		return syntax.Fail(v, target, "a line does not end with a semicolon, and apt therefore ends with an error").WithEvidence("apt", "%s", c.Words).
			WithRemedy(v.mend(edited(c.Path, `-E 's/%s/\1;/'`, command(unendedOption)), c.Path))
	case c.Flaw != text.Flaw{}:
		return syntax.Fail(v, target, "it has %s, and %s ends with an error", c.Flaw.String(), v.manager()).WithEvidence(v.manager(), "%s", c.Words).
			WithRemedy(v.mend(mended(c.Path, c.Flaw), c.Path))
	}
	again := "dnf repolist"
	if v.apt {
		again = "apt-get update --print-uris >/dev/null && apt-cache policy >/dev/null"
	}
	return syntax.Fail(v, target, "%s ends with an error", v.manager()).Got("%s", c.Words).
		WithRemedy(checks.RunHere(again + "     # correct what it names, and paste this again"))
}
