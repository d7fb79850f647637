package packages

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// A RepositoryOrigin is a server from which apt or dnf is configured to fetch Carbonio's packages.
type RepositoryOrigin struct {
	// Address has the form "host:port". It is empty for a repository in a local directory.
	Address string `json:"address,omitempty"`
	// File is the configuration file that names the repository.
	File string `json:"file"`
}

const maxRepositoryOrigins = 8

var (
	commentPattern            = lazyregexp.New(`(?m)^[ \t]*[#;].*\n?|[ \t]#.*`)
	disabledRepositoryPattern = lazyregexp.New(`(?im)^enabled[ \t]*[:=][ \t]*(?:0|no|false|off)\b`)
	carbonioRepoPattern       = lazyregexp.New(`(?i)zextras|^carbonio`)
	postgresRepoPattern       = lazyregexp.New(`(?i)postgresql\.org|pgdg`)
	// httpURLPattern captures the scheme, the host name or IPv6 address, and the port. It never captures a login.
	httpURLPattern = lazyregexp.New(`^(https?)://(?:.*@)?(?:([\w.-]+)|\[([[:xdigit:]:]+)\])(?::(\d+))?(?:/|$)`)
)

// A repositoryFileFormat describes just enough of a file format to find the URIs of its entries.
type repositoryFileFormat struct {
	entrySeparator *lazyregexp.Regexp
	uris           *lazyregexp.Regexp
}

// repositoryFormatByExtension holds the file formats of sources.list(5) and dnf.conf(5).
var repositoryFormatByExtension = map[string]repositoryFileFormat{
	".list": {
		entrySeparator: lazyregexp.New(`\n`),
		uris:           lazyregexp.New(`^\s*deb\s+(?:\[[^\]]*\]\s*)?(\S+)`),
	},
	".sources": {
		entrySeparator: lazyregexp.New(`\n\r?\n`),
		uris:           lazyregexp.New(`(?im)^URIs:(.*(?:\n[ \t].*)*)`),
	},
	".repo": {
		entrySeparator: lazyregexp.New(`(?m)^\[`),
		uris:           lazyregexp.New(`(?m)^(?:baseurl|mirrorlist|metalink)[ \t]*=(.*(?:\n[ \t].*)*)`),
	},
}

var defaultPortByScheme = map[string]string{"http": "80", "https": "443"}

// RepositoryOrigins returns the distinct servers of Carbonio's enabled repositories.
// It does not check whether the package manager would accept the rest of each entry.
func RepositoryOrigins(host checks.Host) ([]RepositoryOrigin, error) {
	return findOrigins(host, func(description string) bool {
		return carbonioRepoPattern.MatchString(description) && !postgresRepoPattern.MatchString(description)
	})
}

// mirroredProjects lists the projects other than Carbonio whose repositories the installation needs.
var mirroredProjects = []struct {
	domain string
	// entryPattern matches a file name followed by an entry for the project's repository.
	entryPattern *lazyregexp.Regexp
}{
	{"postgresql.org", postgresRepoPattern},
	{"fedoraproject.org", lazyregexp.New(`(?i)\bepel\b`)},
}

// FindMirrorFile returns the file that configures a mirror in place of a server of PostgreSQL or EPEL, given as
// "host:port". It returns "" if the node has no such mirror, or also uses the project's own servers.
func FindMirrorFile(host checks.Host, server string) string {
	for _, project := range mirroredProjects {
		isOfProject := func(origin RepositoryOrigin) bool { return strings.Contains(origin.Address, "."+project.domain+":") }
		if !isOfProject(RepositoryOrigin{Address: server}) {
			continue
		}

		// The error is ignored, because a file that cannot be read is not known to configure a mirror.
		origins, _ := findOrigins(host, project.entryPattern.MatchString)
		if len(origins) > 0 && !slices.ContainsFunc(origins, isOfProject) {
			return origins[0].File
		}
	}
	return ""
}

// findOrigins returns the distinct servers of the enabled repositories that isWanted accepts. That function is called
// with the name of a file, followed by a space and the text of an entry.
func findOrigins(host checks.Host, isWanted func(description string) bool) ([]RepositoryOrigin, error) {
	aptFiles, aptErr := host.Glob("etc/apt/sources.list.d/*")
	dnfFiles, dnfErr := host.Glob("etc/yum.repos.d/*")

	var origins []RepositoryOrigin
	for _, file := range slices.Concat([]string{"etc/apt/sources.list"}, aptFiles, dnfFiles) {
		if _, known := repositoryFormatByExtension[path.Ext(file)]; !known {
			continue
		}

		content, err := host.ReadFile(file)
		if errors.Is(err, fs.ErrPermission) && isWanted(path.Base(file)) {
			return nil, err
		}

		for _, uri := range findURIs(path.Base(file), content, isWanted) {
			address := hostPortOfURI(uri)
			isListed := slices.ContainsFunc(origins, func(o RepositoryOrigin) bool { return o.Address == address })
			if !isListed && len(origins) < maxRepositoryOrigins {
				origins = append(origins, RepositoryOrigin{Address: address, File: "/" + file})
			}
		}
	}
	return origins, cmp.Or(aptErr, dnfErr)
}

// findURIs returns the URIs of the wanted, enabled repositories in a configuration file of apt or dnf.
func findURIs(fileName, content string, isWanted func(description string) bool) []string {
	format := repositoryFormatByExtension[path.Ext(fileName)]

	var uris []string
	for _, entry := range format.entrySeparator.Split(commentPattern.ReplaceAllString(content, ""), -1) {
		match := format.uris.FindStringSubmatch(entry)
		if match != nil && isWanted(fileName+" "+entry) && !disabledRepositoryPattern.MatchString(entry) {
			uris = append(uris, strings.Fields(match[1])...)
		}
	}
	return uris
}

// hostPortOfURI returns "host:port" for an HTTP or HTTPS URI, and "" for any other.
func hostPortOfURI(uri string) string {
	match := httpURLPattern.FindStringSubmatch(strings.Trim(uri, `"',`))
	if match == nil {
		return ""
	}

	scheme, host, port := match[1], match[2]+match[3], match[4]
	return net.JoinHostPort(strings.ToLower(host), cmp.Or(port, defaultPortByScheme[scheme]))
}
