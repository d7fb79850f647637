package packages

import (
	"net/url"
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// A Repository is an enabled source of packages.
type Repository struct {
	// Name is the repository's URL for apt, and its ID for dnf.
	Name string `json:"name"`
	// Origin is the vendor that an apt repository names in its Release file. For dnf, it is the vendor in the name of
	// the signing key's file, such as "EPEL-9" in RPM-GPG-KEY-EPEL-9.
	Origin string `json:"origin,omitempty"`
	// File is the file that configures the repository. Release 0.3.0 recorded none for dnf.
	File string `json:"file,omitempty"`
	// URLs holds dnf's base URLs and mirror lists, without logins and queries. It is empty for apt.
	URLs []string `json:"urls,omitempty"`
}

// IsDNF reports whether the repository is one of dnf, so that its name is an ID.
func (r Repository) IsDNF() bool { return r.File == "" || path.Ext(r.File) == ".repo" }

// A Publisher is the party whose packages a repository serves.
type Publisher string

// The publishers.
const (
	PublisherCarbonio   Publisher = "carbonio"
	PublisherPostgreSQL Publisher = "postgresql"
	// PublisherSystem stands for the operating system, including EPEL.
	PublisherSystem Publisher = "system"
	PublisherOther  Publisher = "other"
)

var (
	carbonioWordPattern = lazyregexp.New(`(?i)zextras|carbonio`)

	systemDomains = []string{
		"ubuntu.com", "debian.org", "redhat.com", "rockylinux.org", "almalinux.org", "centos.org", "fedoraproject.org",
	}
	systemOriginPattern = lazyregexp.New(`(?i)^(Ubuntu|Debian$|Canonical$|redhat-release|Rocky|AlmaLinux|EPEL)`)
	// systemPathPattern matches the directories in which RHEL and its rebuilds, and so their mirrors, keep repositories.
	systemPathPattern = lazyregexp.New(`(?i)/(baseos|appstream|crb|powertools|codeready-builder|epel|rhui)(/|$)`)
	// systemIDPattern identifies a repository of the system in the observations of release 0.3.0, which have no URLs.
	systemIDPattern = lazyregexp.New(`(?i)^(rhel-|rhui-|codeready-|baseos|appstream|crb|powertools|extras|epel)`)
)

// Publisher returns whose packages the repository serves, directly or as a mirror.
//
// A mirror of Carbonio or PostgreSQL may have any URL, so the repository's ID and the name of its file count too.
func (r Repository) Publisher() Publisher {
	description := strings.Join(append([]string{r.Name, r.Origin, path.Base(r.File)}, r.URLs...), " ")

	switch {
	case postgresRepoPattern.MatchString(description):
		return PublisherPostgreSQL
	case r.isOfSystem():
		return PublisherSystem
	case carbonioWordPattern.MatchString(description):
		return PublisherCarbonio
	}
	return PublisherOther
}

func (r Repository) isOfSystem() bool {
	switch {
	case systemOriginPattern.MatchString(r.Origin):
		return true
	case !r.IsDNF():
		return isSystemURL(r.Name)
	case r.File == "":
		return systemIDPattern.MatchString(r.Name)
	}
	return slices.ContainsFunc(r.URLs, isSystemURL)
}

func isSystemURL(address string) bool {
	// A redacted login and dnf's variables are not valid in the host of a URL.
	parsed, err := url.Parse(invalidHostPartPattern.ReplaceAllString(address, ""))
	if err != nil {
		return false
	}

	isInDomain := func(domain string) bool { return strings.HasSuffix("."+strings.ToLower(parsed.Hostname()), "."+domain) }
	return slices.ContainsFunc(systemDomains, isInDomain) || systemPathPattern.MatchString(parsed.Path)
}

var invalidHostPartPattern = lazyregexp.New(`[^/]*@|[${}]`)
