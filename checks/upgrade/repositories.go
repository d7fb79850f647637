package upgrade

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/url"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// An enabledRepository is a repository from which the package manager would upgrade packages.
type enabledRepository struct {
	// Name is the repository's URL for apt, and its ID for dnf.
	Name string `json:"name"`
	// Origin is the vendor that an apt repository names in its Release file.
	Origin string `json:"origin,omitempty"`
	// File is the apt source list that configures the repository. It is empty for dnf.
	File string `json:"file,omitempty"`
}

// observeRepositories returns the distinct enabled repositories, from apt or, if apt is absent, from dnf.
func observeRepositories(ctx context.Context, host checks.Host) ([]enabledRepository, error) {
	output, err := host.Run(ctx,
		"apt-get", "indextargets", "--format", "$(REPO_URI)|$(ORIGIN)|$(SOURCESENTRY)", "Created-By: Packages")
	listed := parseAptIndexTargets(output)
	if errors.Is(err, fs.ErrNotExist) {
		output, err = host.Run(ctx, "dnf", "-q", "repolist", "--enabled")
		listed = parseDNFRepolist(output)
	}

	var distinct []enabledRepository
	for _, repository := range listed {
		if !slices.Contains(distinct, repository) && len(distinct) < maxListedItems {
			distinct = append(distinct, repository)
		}
	}

	if err == nil && len(distinct) == 0 {
		err = errors.New("the package manager lists no repository: has apt-get update ever run?")
	}
	return distinct, err
}

// parseAptIndexTargets returns the repositories in lines of the form "URL|origin|file:line".
func parseAptIndexTargets(output string) []enabledRepository {
	var repositories []enabledRepository
	for line := range strings.Lines(output) {
		if fields := strings.Split(strings.TrimSpace(line), "|"); len(fields) == 3 {
			file, _, _ := strings.Cut(fields[2], ":")
			repository := enabledRepository{Name: platform.Redact(fields[0]), Origin: fields[1], File: file}
			repositories = append(repositories, repository)
		}
	}
	return repositories
}

func parseDNFRepolist(output string) []enabledRepository {
	var repositories []enabledRepository
	for line := range strings.Lines(output) {
		if fields := strings.Fields(line); len(fields) > 0 && !strings.HasPrefix(line, "repo id") {
			repositories = append(repositories, enabledRepository{Name: strings.TrimPrefix(fields[0], "*")})
		}
	}
	return repositories
}

// These lists identify the expected repositories, those of the operating system, Carbonio and PostgreSQL: for apt by
// host, for dnf by ID.
var (
	expectedRepoHostSuffixes = []string{".ubuntu.com", ".debian.org", ".postgresql.org", ".zextras.io", ".zextras.com"}

	expectedRepoIDPrefixes = []string{
		"rhel-", "rhui-", "codeready-", "baseos", "appstream", "crb", "powertools", "extras", "epel",
		"pgdg", "zextras", "carbonio",
	}
)

// isThirdParty reports whether the repository belongs neither to the operating system nor to Carbonio or PostgreSQL.
// A mirror of the operating system is recognised by its origin.
func (r enabledRepository) isThirdParty() bool {
	name := strings.ToLower(r.Name)

	parsed, err := url.Parse(name)
	if err != nil || parsed.Host == "" {
		return !hasAnyPrefix(name, expectedRepoIDPrefixes...)
	}

	isOSMirror := strings.HasPrefix(r.Origin, "Ubuntu") || r.Origin == "Debian" || r.Origin == "Canonical"
	isCarbonioMirror := strings.Contains(name, "zextras") || strings.Contains(name, "carbonio")
	hasExpectedHost := slices.ContainsFunc(expectedRepoHostSuffixes, func(suffix string) bool {
		return strings.HasSuffix(parsed.Hostname(), suffix)
	})
	return !isOSMirror && !isCarbonioMirror && !hasExpectedHost
}

// judgeRepositories returns a warning if a node has third-party repositories enabled.
func judgeRepositories(result checks.LocalResult[[]enabledRepository]) checks.Finding {
	node := result.Vantage

	repositories, hasData := result.Data()
	if !hasData {
		return repositoriesCheck.UnknownFromProbe(result, node)
	}

	thirdParty := xslices.Filter(repositories, enabledRepository.isThirdParty)
	if len(thirdParty) == 0 {
		return repositoriesCheck.Pass(result, node, "every enabled repository is the system's, Carbonio's or PostgreSQL's")
	}

	var remedy checks.Remedy
	var names, pastedValues []string
	for _, repository := range thirdParty {
		names = append(names, repository.Name)

		if step := disableRepositoryRemedy(repository, repositories); !slices.Contains(remedy, step[0]) {
			remedy = remedy.Then(step)
			pastedValues = append(pastedValues, repository.Name, cmp.Or(repository.File, repository.Name))
		}
	}

	return repositoriesCheck.Warn(result, node,
		"%s: the playbook would also upgrade everything from %s", node, strings.Join(names, ", ")).
		WithRemedy(remedy, pastedValues...)
}

// disableRepositoryRemedy returns one step that disables a repository.
// It renames the repository's apt file only if that file configures no repository that the upgrade needs.
func disableRepositoryRemedy(repository enabledRepository, enabled []enabledRepository) checks.Remedy {
	file := repository.File
	if file == "" {
		return checks.RunHere("dnf config-manager --set-disabled " + repository.Name)
	}

	isSharedFile := slices.ContainsFunc(enabled, func(other enabledRepository) bool {
		return other.File == file && !other.isThirdParty()
	})
	if isSharedFile {
		return checks.Advise("in " + file + ", comment out " + repository.Name)
	}
	return checks.RunHere("[ ! -e " + file + " ] || mv " + file + " " + file + ".disabled")
}
