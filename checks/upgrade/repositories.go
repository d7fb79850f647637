package upgrade

import (
	"context"
	"errors"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// observeRepositories returns the enabled repositories.
func observeRepositories(ctx context.Context, host checks.Host) ([]packages.Repository, error) {
	enabled, err := packages.ManagerOf(host).Repositories(ctx)
	if err == nil && len(enabled) == 0 {
		err = errors.New("the package manager has no enabled repositories")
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
		return repositoriesCheck.Pass(result, node, "only the operating system, Carbonio and PostgreSQL "+
			"repositories are enabled")
	}

	return repositoriesCheck.Warn(result, node,
		"the playbook would also upgrade packages on %s from the %s %s", node,
		english.ByCount(len(thirdParty), "repository", "repositories"), english.List(xslices.Map(thirdParty, repositoryName))).
		WithRemedy(disableRepositoriesRemedy(thirdParty, repositories))
}

// disableRepositoriesRemedy returns the remedy that disables the third-party repositories among the enabled ones.
func disableRepositoriesRemedy(thirdParty, enabled []packages.Repository) checks.Remedy {
	hasPublisher := func(publisher packages.Publisher) bool {
		return slices.ContainsFunc(enabled, func(other packages.Repository) bool { return other.Publisher() == publisher })
	}

	// If one of these is not recognised, it may be among the third parties, as a mirror with a neutral name.
	if !hasPublisher(packages.PublisherCarbonio) || !hasPublisher(packages.PublisherSystem) {
		return checks.Fixf("Disable the third-party repositories until the upgrade is finished, unless they are mirrors of " +
			"the Carbonio, PostgreSQL or operating system repositories.")
	}

	remedy := checks.Fixf("Disable the third-party repositories until the upgrade is finished, unless they are mirrors that " +
		"the upgrade needs. While a repository is disabled, its packages are not updated.")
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
				Or(checks.Fixf("In %s, comment out only the third-party entry.", file)))
		case !slices.Contains(renamed, file):
			renamed = append(renamed, file)
			remedy = remedy.RunHere("%s", safecmd.DisableIfPresent(file))
		}
	}
	return remedy.Then(edits)
}
