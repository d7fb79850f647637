package repository

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// A refusal is one list that apt does not understand.
type refusal struct {
	Path string  `json:"path,omitempty"`
	Line int     `json:"line,omitempty"`
	Raw  string  `json:"raw,omitempty"` // of that line
	Code problem `json:"code"`
	Word string  `json:"word,omitempty"` // the word that is not understood
	// Rival is the entry that says something else of the same archive.
	Rival string    `json:"rival,omitempty"`
	Apt   string    `json:"apt,omitempty"` // apt's own words
	Flaw  text.Flaw `json:"flaw,omitzero"`
}

// An aptAnswer is what apt said. It named no list but those in Refused.
type aptAnswer struct {
	// Indexes are the package lists of Carbonio and PostgreSQL that it would fetch.
	Indexes []string `json:"indexes,omitempty"`
}

// A dnfAnswer is what dnf said: the repositories of Carbonio and PostgreSQL as it
// understands them, with its variables filled in.
type dnfAnswer struct {
	Repos []dnfRepo `json:"repos,omitempty"`
}

type dnfRepo struct {
	ID      string   `json:"id"`
	Path    string   `json:"path"`
	URLs    []string `json:"urls,omitempty"`
	Enabled bool     `json:"enabled,omitempty"`
	Checked bool     `json:"checked,omitempty"` // gpgcheck or repo_gpgcheck
	Keys    []string `json:"keys,omitempty"`
}

const (
	maxRefused = 20
	maxIndexes = 100
	// asking is the part of the look's time in which the package manager is to answer:
	// what it does not say in time is read from the files.
	asking = 0.6
)

// ask asks the package managers about the lists that were read: their word
// counts more than our reading.
func (s *sources) ask(ctx context.Context, host checks.Host, lists []source) {
	ctx, cancel := checks.WithTimeFraction(ctx, asking)
	defer cancel()
	entries := aptLists(lists)
	stopped := map[string]bool{}
	for _, e := range entries {
		if e.Problem != "" && !stopped[e.File] {
			stopped[e.File] = true
			s.Refused = append(s.Refused, refused(e))
		}
	}
	if len(s.Refused) == 0 { // apt looks for its methods when it has understood all
		s.Refused = methodless(host, entries)
	}
	if len(entries) > 0 || configured(host, aptConf) {
		s.askApt(ctx, host, entries)
	}
	s.AptSetup.askPins(ctx, host)
	s.AptSetup.findFlaws(host)
	s.Refused = s.Refused[:min(len(s.Refused), maxRefused)]
	for i, r := range s.Refused {
		if at := slices.IndexFunc(lists, func(f source) bool { return f.Path == r.Path }); at >= 0 {
			s.Refused[i] = r.explained(lists[at].Flaw)
		}
	}
	if slices.ContainsFunc(s.Files, func(f source) bool { return strings.HasSuffix(f.Path, ".repo") }) {
		s.askDNF(ctx, host)
	}
}

// explained is a refusal with the flaw of its file, unless that is in another entry.
func (r refusal) explained(flaw text.Flaw) refusal {
	if flaw.Line == 0 || flaw.Line == r.Line || strings.HasSuffix(r.Path, ".sources") {
		r.Flaw = flaw
	}
	if r.Flaw.Encoding != "" {
		r.Raw, r.Word = "", ""
	}
	return r
}

// refused is an entry that apt does not understand.
func refused(e entry) refusal {
	return refusal{Path: e.File, Line: e.Line, Raw: clip(platform.Redact(e.Raw)), Code: e.Problem, Word: clip(platform.Redact(e.Word)), Rival: e.Rival}
}

// askApt asks apt what it would fetch. Each of its errors is of a list, or else of its setup: then
// it has not read the lists.
func (s *sources) askApt(ctx context.Context, host checks.Host, entries []entry) {
	out, errs, err := s.AptSetup.run(ctx, host, AptLists)
	if err != nil {
		if configured(host, aptConf) {
			s.AptSetup.Unasked = checks.ClassifyError(err)
		}
		return
	}
	var ofLists []string
	for _, words := range errs {
		if listed.MatchString(words) || ofOption.MatchString(words) || slices.ContainsFunc(s.Refused, func(r refusal) bool { return r.is(words) }) {
			ofLists = append(ofLists, words)
		} else {
			s.AptSetup.complain(host, setupFile.FindString(words), words)
		}
	}
	if len(errs) == 0 || len(ofLists) > 0 {
		s.Apt, s.Refused = &aptAnswer{indexes(out, entries)}, confirmed(s.Refused, ofLists)
	}
}

// indexes are the package lists of Carbonio and PostgreSQL among what apt would fetch.
func indexes(out string, entries []entry) []string {
	var archives, found []string
	for _, e := range entries {
		if e.ofCarbonio() || e.ofPostgres() {
			archives = append(archives, e.archives()...)
		}
	}
	for line := range strings.Lines(out) {
		uri, isURI := strings.CutPrefix(line, "'")
		uri, _, _ = strings.Cut(uri, "' ")
		index, _, isIndex := strings.Cut(uri, "/Packages")
		ours := slices.ContainsFunc(archives, func(a string) bool { return strings.HasPrefix(placeOf(uri), a) })
		if isURI && isIndex && ours && len(found) < maxIndexes {
			found = append(found, platform.Redact(index+"/Packages"))
		}
	}
	return found
}

// listed is the list in an error of apt; those of an option and of a method name none:
// https://salsa.debian.org/apt-team/apt/-/blob/main/apt-pkg/sourcelist.cc.
var (
	listed   = regexp.MustCompile(`/etc/apt/sources\.list(?:\.d/[A-Za-z0-9_:.-]+\.(?:list|sources))?`)
	ofOption = regexp.MustCompile(`^(Conflicting values|Invalid value) set`)
)

// is says whether an error of apt is this refusal.
func (r refusal) is(words string) bool {
	if r.Code == noMethod || r.Code == addedMethod {
		return strings.Contains(words, "/methods/"+r.Word+" ") || strings.Contains(words, "method '"+r.Word+"'")
	}
	return r.Path == listed.FindString(words) || ofOption.MatchString(words) && (r.Code == conflicting || r.Code == badSignedBy)
}

// confirmed are the refusals that apt itself pronounces, with its words. Those that it does not
// confirm are none.
func confirmed(ours []refusal, errs []string) []refusal {
	var out []refusal
	for _, words := range errs {
		meant := xslices.Filter(ours, func(r refusal) bool { return r.is(words) })
		if len(meant) == 0 {
			meant = []refusal{{Path: listed.FindString(words), Code: notUnderstood}}
		}
		for _, r := range meant {
			if r.Apt = clip(words); r.Code == addedMethod {
				r.Code = noMethod
			}
			out = append(out, r)
		}
	}
	return out
}

// dnfSaid is what [DNFScript] prints.
type dnfSaid struct {
	Repos  []dnfRepo `json:"repos"`
	Error  string    `json:"error"`
	Logged []string  `json:"logged"`
}

// askDNF asks dnf. On RHEL 8 it has a Python of its own.
func (s *sources) askDNF(ctx context.Context, host checks.Host) {
	out, err := host.Run(ctx, "/usr/libexec/platform-python", "-I", "-c", DNFScript)
	if err != nil {
		out, err = host.Run(ctx, "/usr/bin/python3", "-I", "-c", DNFScript)
	}
	var said dnfSaid
	if err = cmp.Or(err, json.Unmarshal([]byte(out), &said)); said.Error != "" {
		_, err = host.ReadFile(dnfFile)
		if hindered.MatchString(said.Error) {
			err = errors.New(said.Error)
		} else if !errors.Is(err, fs.ErrPermission) {
			s.DNFSetup.complain(host, setupFile.FindString(said.Error), platform.Redact(said.Error))
			return
		}
	}
	if err != nil {
		if there, _ := host.Exists(dnfFile); there {
			s.DNFSetup.Unasked = checks.ClassifyError(err)
		}
		return
	}
	s.DNF = &dnfAnswer{said.ours()}
	for _, words := range said.Logged {
		denied := slices.ContainsFunc(s.Files, func(f source) bool {
			return f.Unseen.Code == checks.CodePermissionDenied && strings.Contains(words, f.Path)
		})
		if !denied && !hindered.MatchString(words) && !strings.Contains(words, "is missing name") { // it takes the ID
			s.DNFSetup.Ignored = once(s.DNFSetup.Ignored, clip(platform.Redact(words)))
		}
	}
}

// ours are the repositories of Carbonio and PostgreSQL, without their secrets.
func (d dnfSaid) ours() []dnfRepo {
	var out []dnfRepo
	for _, r := range d.Repos {
		about := strings.Join(append([]string{r.Path, r.ID}, r.URLs...), " ")
		if (mention.MatchString(about) || named(r.Path, "zextras", "carbonio", "pgdg")) && len(out) < maxIndexes {
			for _, all := range []*[]string{&r.URLs, &r.Keys} {
				*all = slices.DeleteFunc(*all, func(s string) bool { return s == "" })
				for i, s := range *all {
					(*all)[i] = platform.Redact(s)
				}
			}
			out = append(out, r)
		}
	}
	return out
}

// DNFScript prints what dnf's own library says of its repositories. Unlike the command it
// needs no cache and writes no log: https://dnf.readthedocs.io/en/latest/api_base.html.
const DNFScript = `import dnf, json, logging
said = {"logged": []}
log = logging.Handler(logging.WARNING)
log.emit = lambda record: said["logged"].append(record.getMessage())
logging.getLogger("dnf").handlers = [log]
try:
    b = dnf.Base()
    b.conf.read()
    b.conf.substitutions.update_from_etc(b.conf.installroot)
    b.conf.substitutions["releasever"] = b.conf.substitutions.get("releasever") or ""
    b.read_all_repos()
    said["repos"] = [{"id": r.id, "path": r.repofile,
        "urls": list(r.baseurl) + [u for u in (r.mirrorlist, r.metalink) if u], "enabled": bool(r.enabled),
        "checked": bool(r.gpgcheck or r.repo_gpgcheck), "keys": list(r.gpgkey)} for r in b.repos.all()]
except dnf.exceptions.Error as e:
    said["error"] = str(e)
print(json.dumps(said))`
