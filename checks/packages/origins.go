package packages

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// An RepositoryOrigin is where a list of apt or dnf takes Carbonio's packages from.
type RepositoryOrigin struct {
	// Address is "host:port"; empty where the list names none, as for a folder of this machine.
	Address string `json:"address,omitempty"`
	File    string `json:"file"`
}

const mostOrigins = 8

var (
	listComment = regexp.MustCompile(`(?m)^[ \t]*[#;].*\n?|[ \t]#.*`)
	disabled    = regexp.MustCompile(`(?im)^enabled[ \t]*[:=][ \t]*(?:0|no|false|off)\b`)
	ofZextras   = regexp.MustCompile(`(?i)zextras|^carbonio`)
	ofPostgres  = regexp.MustCompile(`(?i)postgresql\.org|pgdg`)
	// webServer captures the scheme, the host and the port, and never the login.
	webServer = regexp.MustCompile(`^(https?)://(?:.*@)?(?:([\w.-]+)|\[([[:xdigit:]:]+)\])(?::(\d+))?(?:/|$)`)
)

// listFormats are what is between two entries, and the addresses of an entry, by the
// extension of the file: sources.list(5), dnf.conf(5).
var listFormats = map[string]struct{ between, uris *regexp.Regexp }{
	".list":    {regexp.MustCompile(`\n`), regexp.MustCompile(`^\s*deb\s+(?:\[[^\]]*\]\s*)?(\S+)`)},
	".sources": {regexp.MustCompile(`\n\r?\n`), regexp.MustCompile(`(?im)^URIs:(.*(?:\n[ \t].*)*)`)},
	".repo":    {regexp.MustCompile(`(?m)^\[`), regexp.MustCompile(`(?m)^(?:baseurl|mirrorlist|metalink)[ \t]*=(.*(?:\n[ \t].*)*)`)},
}

// RepositoryOrigins are those of the entries that are enabled, each address once. Whether the package
// manager understands the rest of an entry is not looked at.
func RepositoryOrigins(host checks.Host) ([]RepositoryOrigin, error) {
	apt, aptErr := host.Glob("etc/apt/sources.list.d/*")
	dnf, dnfErr := host.Glob("etc/yum.repos.d/*")
	var out []RepositoryOrigin
	for _, file := range slices.Concat([]string{"etc/apt/sources.list"}, apt, dnf) {
		if _, read := listFormats[path.Ext(file)]; !read {
			continue
		}
		text, err := host.ReadFile(file)
		if errors.Is(err, fs.ErrPermission) && ofZextras.MatchString(path.Base(file)) {
			return nil, err
		}
		for _, uri := range carbonioURIs(path.Base(file), text) {
			address := addressOf(uri)
			if len(out) < mostOrigins && !slices.ContainsFunc(out, func(o RepositoryOrigin) bool { return o.Address == address }) {
				out = append(out, RepositoryOrigin{address, "/" + file})
			}
		}
	}
	return out, cmp.Or(aptErr, dnfErr)
}

// carbonioURIs are those of the entries that are Carbonio's, by their text or the file's name.
func carbonioURIs(name, text string) []string {
	format := listFormats[path.Ext(name)]
	var out []string
	for _, entry := range format.between.Split(listComment.ReplaceAllString(text, ""), -1) {
		m := format.uris.FindStringSubmatch(entry)
		if m != nil && ofZextras.MatchString(name+" "+entry) && !ofPostgres.MatchString(entry) && !disabled.MatchString(entry) {
			out = append(out, strings.Fields(m[1])...)
		}
	}
	return out
}

func addressOf(uri string) string {
	m := webServer.FindStringSubmatch(strings.Trim(uri, `"',`))
	if m == nil {
		return ""
	}
	return net.JoinHostPort(strings.ToLower(m[2]+m[3]), cmp.Or(m[4], map[string]string{"http": "80", "https": "443"}[m[1]]))
}
