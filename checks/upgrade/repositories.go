package upgrade

import (
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
)

// observeRepositories returns the enabled repositories.
func observeRepositories(ctx context.Context, host checks.Host) ([]packages.Repository, error) {
	enabled, err := packages.ManagerOf(host).Repositories(ctx)
	if err == nil && len(enabled) == 0 {
		err = errors.New("the package manager has no enabled repository")
	}
	return enabled[:min(len(enabled), maxListedItems)], err
}

func isThirdParty(repository packages.Repository) bool {
	return repository.Publisher() == packages.PublisherOther
}

func repositoryName(repository packages.Repository) string { return repository.Name }

// judgeRepositories returns a warning if a node has third-party repositories enabled.
func judgeRepositories(result checks.LocalResult[[]packages.Repository]) checks.Finding {
	node := result.Vantage

	repositories, hasData := result.Data()
	if !hasData {
		return repositoriesCheck.UnknownFromProbe(result, node)
	}

	thirdParty := xslices.Filter(repositories, isThirdParty)
	if len(thirdParty) == 0 {
		return repositoriesCheck.Pass(result, node, "every enabled repository is the system's, Carbonio's or PostgreSQL's")
	}

	return repositoriesCheck.Warn(result, node,
		"%s: the playbook would also upgrade everything from %s", node, strings.Join(xslices.Map(thirdParty, repositoryName), ", ")).
		WithRemedy(disableRepositoriesRemedy(thirdParty, repositories))
}

// disableRepositoriesRemedy returns the remedy that disables the third-party repositories among the enabled ones.
func disableRepositoriesRemedy(thirdParty, enabled []packages.Repository) checks.Remedy {
	hasPublisher := func(publisher packages.Publisher) bool {
		return slices.ContainsFunc(enabled, func(other packages.Repository) bool { return other.Publisher() == publisher })
	}

	// If one of these is not recognised, it may be among the third parties, as a mirror with a neutral name.
	if !hasPublisher(packages.PublisherCarbonio) || !hasPublisher(packages.PublisherSystem) {
		return checks.Fixf("Until the upgrade is done, disable those that are no mirror of Carbonio, PostgreSQL or the system.")
	}

	remedy := checks.Fixf("If these repositories are no mirrors that the upgrade needs, disable them until it is done. " +
		"Their packages get no updates until you enable them again.")
	if thirdParty[0].IsDNF() {
		return remedy.RunHere("dnf config-manager --set-disabled %s", xslices.Map(thirdParty, repositoryName))
	}

	var renamed []string
	var edits checks.Remedy
	for _, repository := range thirdParty {
		file := repository.File
		isSharedFile := file == "/etc/apt/sources.list" || slices.ContainsFunc(enabled, func(other packages.Repository) bool {
			return other.File == file && !isThirdParty(other)
		})

		switch {
		case isSharedFile:
			edits = edits.Then(checks.Fixf("In %s, comment out only the entry for %s.", file, repository.Name).
				Or(checks.Fixf("In %s, comment out only the third party's entry.", file)))
		case !slices.Contains(renamed, file):
			renamed = append(renamed, file)
			remedy = remedy.RunHere("test ! -e %s || mv --backup=numbered %[1]s %[2]s", file, file+".disabled")
		}
	}
	return remedy.Then(edits)
}
