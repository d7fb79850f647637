package repository

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

var (
	// aptMethods are the schemes that apt fetches as it is installed; addedMethods those for which
	// it needs a setting or another package.
	aptMethods   = []string{"http", "https", "file", "copy", "cdrom", "mirror", "mirror+http", "mirror+https", "mirror+file", "mirror+copy"}
	addedMethods = []string{"ftp", "ssh", "rsh", "mirror+ftp", "s3", "gs", "tor", "tor+http", "tor+https", "spacewalk", "ar+https"}
	// dnfSchemes are those of dnf, and of its plugins.
	dnfSchemes = []string{"http", "https", "ftp", "ftps", "sftp", "file", "s3"}
)

// methodless are the entries whose scheme apt is not known to have a method for.
func methodless(host checks.Host, entries []entry) []refusal {
	var out []refusal
	for _, e := range entries {
		for _, uri := range e.URIs {
			scheme, _, _ := strings.Cut(uri, ":")
			if e.Disabled || slices.Contains(aptMethods, scheme) || len(out) == maxRefused {
				continue
			}
			e.Problem, e.Word = noMethod, scheme
			if there, _ := host.Exists("usr/lib/apt/methods/" + scheme); there || slices.Contains(addedMethods, scheme) {
				e.Problem = addedMethod
			}
			out = once(out, refused(e))
		}
	}
	return out
}

var (
	// web is a URL with a host, to which a path can be added.
	web = regexp.MustCompile(`(?i)^https?://([^/]*@)?(\[[0-9a-f:.]+\]|[^/:@\s<>'",#]+)(:\d*)?([/?][^\s<>"#]*)?$`)
	// inChannel is a place in a channel of Carbonio's own repository, and rhel is what
	// the manual has there beside ubuntu.
	inChannel = regexp.MustCompile(`(?i)^repo\.zextras\.io/(release|rc)(?:/(.*))?$`)
	rhel      = regexp.MustCompile(`^rhel\d+$`)
)

// A badURL is one from which nothing can be fetched.
type badURL struct {
	url, why, meant string
	fatal           bool // also beside a good one
}

// readURL says what is wrong with a URL that the package manager takes until it fetches.
func (v view) readURL(e entry, url string) badURL {
	scheme, rest, _ := strings.Cut(strings.ToLower(url), ":")
	bad := badURL{url: url, meant: meantURL(url), fatal: v.apt}
	switch m := inChannel.FindStringSubmatch(path.Clean(placeOf(url))); {
	case !v.apt && strings.Contains(url, "$"): // see judgeURLs
	case !v.apt && strings.IndexAny(url, "#;") == 0:
		bad.why, bad.fatal = "is taken for a URL: dnf knows no comment after a value", true
	case !v.apt && scheme != "file" && !strings.HasPrefix(rest, "//"):
		bad.why, bad.fatal = "is not a URL", true
	case !v.apt && !slices.Contains(dnfSchemes, scheme):
		bad.why = "does not begin with a protocol that dnf knows"
	case (scheme == "http" || scheme == "https") && !web.MatchString(url):
		bad.why = "is not a URL"
	case m == nil, v.apt && len(e.Components) == 0:
	case v.apt && m[2] != "ubuntu":
		bad.why, bad.meant = "is not where the manual has Carbonio's packages", "https://repo.zextras.io/"+m[1]+"/ubuntu"
	case !v.apt && !rhel.MatchString(m[2]):
		bad.why, bad.meant = "is not where the manual has Carbonio's packages", "https://repo.zextras.io/"+m[1]+"/rhel"+v.is
	}
	return bad
}

// mistyped is https:// with a slip, or none of it, before a host.
var mistyped = regexp.MustCompile(`^(?i:[htps]{3,6}[:;]?/+)?([\w-]+\.)`)

// meantURL is a URL without the quotes or brackets around it, and with its scheme corrected;
// empty where that is not enough.
func meantURL(url string) string {
	meant := strings.Trim(url, `<>()'"`)
	if !strings.HasPrefix(meant, "http://") {
		meant = mistyped.ReplaceAllString(meant, "https://$1")
	}
	if meant == url || !web.MatchString(meant) {
		return ""
	}
	return meant
}

// judgeURLs judges the URLs of an entry, if anything is to be said. dnf tries one after the other.
func (v view) judgeURLs(c *checks.Check, target string, e entry) (f checks.Finding, said bool) {
	var all []badURL
	for _, url := range e.URIs {
		if bad := v.readURL(e, url); bad.why != "" {
			all = append(all, bad)
		}
	}
	if len(all) == 0 {
		unfilled := !v.apt && v.DNF == nil && e.mentions("$")
		return c.Unknown(v, target, "the URL has a variable that only dnf can fill in, and it could not be asked"), unfilled
	}
	bad, say := all[0], c.Warn
	if len(all) == len(e.URIs) || slices.ContainsFunc(all, func(b badURL) bool { return b.fatal }) {
		say = c.Fail
	}
	f = say(v, target, "%s %s", clip(bad.url), bad.why)
	switch {
	case strings.IndexAny(bad.url, "#;") == 0:
		f = f.WithRemedy(v.mend(edited(e.File, `-E '/^baseurl/s/\s+[#;].*//'`), e.File))
	case bad.meant != "" && v.spelled(e.File, bad.url):
		f = f.Want("%s", clip(bad.meant)).WithRemedy(v.mend(reworded(e.File, bad.url, bad.meant), e.File))
	case bad.meant != "":
		f = f.Want("%s", clip(bad.meant))
	}
	return f, true
}

// spelled says whether a word stands in a file as it is, and not with variables or quotes.
func (v view) spelled(file, word string) bool {
	return slices.ContainsFunc(v.Files, func(f source) bool { return f.Path == file && strings.Contains(f.Text, word) })
}
