package repository

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

func (v view) judgeSyntax(f parsed) checks.Finding {
	if r, ok := v.refusalIn(f.source); ok {
		return v.stops(r)
	}
	active := 0
	for _, e := range f.entries {
		if !e.ofCarbonio() {
			continue
		}
		switch {
		case e.Problem != "":
			return v.stops(v.refusalOf(e))
		case e.Disabled || e.Source:
			continue
		case e.Rival != "":
			return syntax.Warn(v, f.Path, "%s names no key for the same URL and suite: apt takes both only as long as that one comes first, and else reads no list at all", e.Rival).
				Got("%s", clip(e.Raw)).Want("one entry").WithRemedy(v.propose(v.without(e.Rival)))
		case v.apt && e.Arches != nil && !slices.Contains(e.Arches, "amd64"):
			return syntax.Fail(v, f.Path, "line %d is not for amd64, the only architecture that Carbonio has", e.Line).
				Got("%s", clip(strings.Join(e.Arches, ", "))).Want("amd64").WithRemedy(v.mend(v.changed(e, forAMD64), e.File))
		case v.apt && e.mentions("repo.zextras.io") && len(e.Components) > 0 && !slices.Contains(e.Components, "main"):
			return syntax.Fail(v, f.Path, "line %d does not name the component main, the only one that Carbonio has", e.Line).
				Got("%s", clip(strings.Join(e.Components, " "))).Want("main").WithRemedy(v.mend(v.changed(e, func(e *entry) { e.Components = []string{"main"} }), e.File))
		}
		if found, said := v.judgeURLs(syntax, f.Path, e); said {
			return found
		}
		active++
	}
	switch {
	case active == 0 && len(v.carbonio) > 0:
		return syntax.Skip(v, f.Path, "it has no enabled entry; %s is in use", v.carbonio[0].File)
	case active == 0:
		return syntax.Fail(v, f.Path, "it has no enabled entry, only comments or disabled ones").Want("%s", v.sample()).WithRemedy(v.propose(v.enable(f)))
	}
	return syntax.Pass(v, f.Path, "its entry is valid and enabled")
}

// judgeOthers judges the lists that are not Carbonio's: one that apt does not understand
// stops it altogether, and one that may not be read may be such.
func (v view) judgeOthers() []checks.Finding {
	var out []checks.Finding
	done := map[string]bool{}
	for _, f := range v.ours {
		done[f.Path] = true
	}
	add := func(f checks.Finding) {
		if !done[f.Target] {
			out, done[f.Target] = append(out, f), true
		}
	}
	for _, f := range v.Files {
		if r, ok := v.refusalIn(f); ok && (path.Ext(f.Path) == ".repo") != v.apt {
			add(v.stops(r))
		}
	}
	if !v.apt {
		return out
	}
	for _, r := range v.Refused {
		add(v.stops(r))
	}
	for _, f := range v.Files {
		switch f.Unseen.Code {
		case checks.CodePermissionDenied:
			add(syntax.Unknown(v, f.Path, "user %d cannot read it, and one malformed list stops apt: run carbonio-check as root", v.UID))
		case checks.CodeTooLarge:
			if v.Apt == nil {
				add(syntax.CouldNotCheck(v, f.Path, "%s", f.Unseen))
			}
		case "":
			for _, e := range v.entries {
				if e.File == f.Path && e.Problem != "" && path.Ext(f.Path) != ".repo" {
					add(v.stops(v.refusalOf(e)))
				}
			}
		}
	}
	return out
}

// refusalIn is what is wrong with a file, in whomever's entry: what apt refuses, or else a flaw.
func (v view) refusalIn(f source) (refusal, bool) {
	if i := slices.IndexFunc(v.Refused, func(r refusal) bool { return r.Path == f.Path }); i >= 0 {
		return v.Refused[i], true
	}
	return refusal{Path: f.Path, Code: flawed, Flaw: f.Flaw}, f.Flaw != text.Flaw{}
}

// refusalOf is what was recorded of an entry with a problem.
func (v view) refusalOf(e entry) refusal {
	for _, r := range v.Refused {
		if r.Path == e.File && (r.Line == e.Line || r.Line == 0) {
			return r
		}
	}
	return refused(e)
}

// stops is the finding about a list that the package manager does not understand.
func (v view) stops(r refusal) checks.Finding {
	target, what := r.Path, r.Code.about(r.Word)
	if target == "" {
		target = "the lists of apt"
	}
	if r.Line > 0 {
		what = fmt.Sprintf("line %d: %s", r.Line, what)
	}
	if r.Code.undecided() {
		return syntax.Unknown(v, target, "%s", what).Got("%s", clip(r.Raw))
	}
	if r.Flaw != (text.Flaw{}) {
		what = flawed.about(r.Flaw.String())
	}
	switch {
	case r.Code == flawed:
		what += ", so " + v.manager() + " misreads it"
	case r.Code == noMethod:
		what += ", and apt therefore ends with an error"
	case v.apt && r.Code != notRead:
		what += ", and apt therefore reads no list at all"
	}
	f := syntax.Fail(v, target, "%s", what)
	if r.Raw != "" {
		f = f.Got("%s", clip(r.Raw))
	}
	if r.Apt != "" {
		f = f.WithEvidence("apt", "%s", r.Apt)
	}
	fix := v.propose(v.withdraw(r))
	switch fixed := repaired(r.Raw); {
	case r.Flaw != text.Flaw{}:
		fix = v.mend(mended(r.Path, r.Flaw), r.Path)
	case r.Code == noMethod:
		fix = either(v.mend(v.rescheme(r), r.Path), fix)
	case path.Ext(r.Path) == ".list" && r.Line > 0 && fixed != "" && r.Code != conflicting && r.Code != notRead:
		f = f.Want("%s", fixed)
		fix = either(v.mend(rewritten(r.Path, r.Raw, fixed), r.Path), fix)
	case v.ofCarbonio(r):
		f = f.Want("%s", v.sample())
	}
	return f.WithRemedy(fix)
}

// rescheme corrects the URL that apt has no method for.
func (v view) rescheme(r refusal) string {
	urls := listEntry(r.Raw).URIs
	for _, e := range v.entries {
		if e.File == r.Path && e.Line == r.Line {
			urls = e.URIs
		}
	}
	for _, url := range urls {
		if meant := meantURL(url); meant != "" {
			return reworded(r.Path, url, meant)
		}
	}
	return ""
}

// ofCarbonio says whether a list that was refused is Carbonio's.
func (v view) ofCarbonio(r refusal) bool {
	return slices.ContainsFunc(v.ours, func(f parsed) bool { return f.Path == r.Path })
}

// withdraw takes out what the package manager does not understand. Carbonio's own
// is written anew.
func (v view) withdraw(r refusal) string {
	aside := setAside(r.Path)
	if path.Ext(r.Path) == ".list" && r.Line > 0 {
		aside = commentedOut(r.Path, r.Raw)
	}
	switch {
	case r.Path == "" || r.Code == notRead || aside == "":
		return ""
	case r.Code == conflicting && r.Path == v.expected: // the other one is to go
		return v.without(r.Rival)
	case !v.ofCarbonio(r) || r.Code == conflicting || len(v.carbonio) > 0:
		return aside
	case v.install() == "":
		return ""
	case r.Path == v.expected:
		return v.install()
	}
	return aside + "\n" + v.install()
}

// without takes out an entry; where it is in a stanza, Carbonio's own is written anew.
func (v view) without(rival string) string {
	for _, e := range v.entries {
		if off := commentedOut(e.File, e.Raw); e.String() == rival && path.Ext(e.File) == ".list" && off != "" {
			return off
		}
	}
	return v.install()
}

// changed writes a one-line entry anew, with a change; empty for a stanza, and where what
// else is in the entry is not known or not safe to paste.
func (v view) changed(e entry, change func(*entry)) string {
	if path.Ext(e.File) != ".list" || len(e.URIs) != 1 {
		return ""
	}
	e.options = maps.Clone(e.options)
	change(&e)
	words := []string{"deb"}
	if len(e.options) > 0 {
		var given []string
		for _, name := range slices.Sorted(maps.Keys(e.options)) {
			given = append(given, name+"="+e.options[name])
		}
		words = append(words, "["+strings.Join(given, " ")+"]")
	}
	words = slices.Concat(words, e.URIs, e.Suites, e.Components)
	return rewritten(e.File, e.Raw, strings.Join(words, " "))
}

// forAMD64 makes an entry one for the only architecture that Carbonio has.
func forAMD64(e *entry) {
	if e.Arches == nil {
		return // it is for that of the system
	}
	delete(e.options, "arch+")
	delete(e.options, "arch-")
	e.options["arch"] = "amd64"
}

// enable is how to use a file in which nothing is enabled.
func (v view) enable(f parsed) string {
	for _, e := range f.entries {
		if e.ofCarbonio() && e.Disabled && e.ID != "" {
			return pasted("dnf config-manager --save --setopt=%s.enabled=1", e.ID)
		}
		if e.ofCarbonio() && e.Disabled {
			return edited(f.Path, "'s/^[Ee]nabled:.*/Enabled: yes/'")
		}
	}
	return v.install()
}

// repaired is a one-line entry without what keeps apt from understanding it, as
// comes from a page that it was copied from; empty where that is not enough.
func repaired(raw string) string {
	l := strings.Join(text.Fields(text.Clean(raw)), " ")
	l = touching.ReplaceAllString(l, "$1 [")
	if strings.Count(l, "[") == 1 && !strings.Contains(l, "]") {
		l = strings.Replace(l, " http", "] http", 1)
	}
	l = glued.ReplaceAllString(l, "$1 $2")
	switch e := listEntry(l); e.Problem {
	case pathWithComponent:
		if strings.Trim(e.Word, "./") == "" {
			return ""
		}
		l = strings.Replace(l, " "+e.Word+" ", " "+strings.TrimRight(e.Word, "/")+" ", 1)
	case noComponent:
		if mention.MatchString(l) {
			l += " main"
		}
	}
	e := listEntry(l)
	if e.conflict(map[string]options{}); e.Problem != "" || l == raw {
		return ""
	}
	return l
}

var (
	touching = regexp.MustCompile(`^(deb(?:-src)?)\[`)
	glued    = regexp.MustCompile(`^(deb(?:-src)?\s+\[[^\]]*\])([^\s])`)
)
