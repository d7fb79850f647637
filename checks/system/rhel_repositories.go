package system

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var rhelRepositoriesCheck = &checks.Check{
	ID:       "system.rhel-repositories",
	Title:    "BaseOS, AppStream, CodeReady and EPEL are enabled",
	Headline: checks.Headline{Problem: "a RHEL repository is not enabled", Repair: "RHEL repositories are now enabled"},
	Why: "Carbonio needs packages from BaseOS, AppStream, CodeReady and EPEL, so it cannot be installed or upgraded " +
		"without them. On RHEL, " +
		"Carbonio's installer enables them with subscription-manager. It stops if that fails, for example on a cloud " +
		"image without a subscription.",
	Manual: "dnf repolist --enabled",
	Remedy: checks.Fixf("Enable BaseOS, AppStream, CodeReady and EPEL. This command lists the disabled repositories.").
		InspectHere("dnf repolist --disabled"),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("RHEL 8 and 9"),
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
	},
	Probes: []checks.AnyProbe{rhelRepositoriesProbe, osProbe},
	Limits: []string{
		"A repository is recognized by a word such as \"baseos\" in its ID, and on an unregistered node also in its URL. " +
			"Such a node is told to register unless it has BaseOS, AppStream, a cloud's RHUI or a repository with Red Hat's key.",
	},
}

var rhelRepositoriesProbe = checks.NewLocalProbe("repositories", observeEnabledRepositories)

// observeEnabledRepositories returns the sorted IDs of the repositories that dnf has enabled.
// It does not use subscription-manager, which needs root and knows neither EPEL nor a cloud's mirrors.
func observeEnabledRepositories(ctx context.Context, host checks.Host) ([]string, error) {
	// The check is skipped on Debian and Ubuntu, so apt need not run.
	if isDebian, err := host.Exists("etc/debian_version"); isDebian || err != nil {
		return []string{}, err
	}

	repositories, err := packages.ManagerOf(host).Repositories(ctx)

	ids := []string{}
	for _, repository := range repositories {
		ids = append(ids, repository.Name)
	}
	slices.Sort(ids)
	return ids, err
}

// unmanagedReposPattern matches the setting in rhsm.conf with which "subscription-manager repos" does nothing and
// succeeds.
var unmanagedReposPattern = lazyregexp.New(`(?m)^manage_repos[ \t]*[=:][ \t]*0`)

// isUnregistered reports whether the node is known to lack the certificate of a subscription, although
// subscription-manager manages its repositories.
func isUnregistered(host checks.Host) bool {
	config, configErr := host.ReadFile("etc/rhsm/rhsm.conf")
	hasCertificate, certificateErr := host.Exists("etc/pki/consumer/cert.pem")
	return configErr == nil && certificateErr == nil && !hasCertificate && !unmanagedReposPattern.MatchString(config)
}

// redHatKey is the vendor in the file name of the key that signs RHEL's packages.
const redHatKey = "redhat-release"

// mirrorPathPattern matches the directory of a required repository in the URL of a mirror or a medium.
var mirrorPathPattern = lazyregexp.New(`(?i)\b(baseos|appstream|codeready-builder|crb|epel)\b`)

// findMirrorHints returns the words that show what the enabled repositories serve, because the administrator chooses the
// ID of a mirror or a medium. A word is a match of mirrorPathPattern, or redHatKey. The rest of a URL may be secret.
func findMirrorHints(ctx context.Context, host checks.Host) []string {
	// rhelRepositoriesProbe reports the error.
	repositories, _ := packages.ManagerOf(host).Repositories(ctx)

	var hints []string
	for _, repository := range repositories {
		if isRepositoryVariant(repository.Name) {
			continue
		}

		if repository.Origin == redHatKey {
			hints = append(hints, redHatKey)
		}
		for _, url := range repository.URLs {
			hints = append(hints, mirrorPathPattern.FindAllString(strings.ToLower(url), -1)...)
		}
	}
	return xslices.SortedUnique(hints)
}

// A requiredRepository is a RHEL repository that Carbonio's packages depend on.
type requiredRepository struct {
	name   string
	enable shell.Command
	// needsSubscription is set if enable works only on a registered node.
	needsSubscription bool
	// idKeywords identify the repository by a part of its ID, because the full ID varies. For example, BaseOS is
	// rhel-9-for-x86_64-baseos-rpms with a subscription and rhel-9-baseos-rhui-rpms in a cloud.
	idKeywords []string
}

// redHatIDPattern captures the parts of the ID of BaseOS or AppStream on RHEL itself: a cloud's prefix, the
// architecture if the ID names it, and the suffix, such as "-rhui-rpms".
var redHatIDPattern = lazyregexp.New(`^((?:rhui-)?)rhel-\d+(?:-for(-\w+))?-(?:baseos|appstream)((?:-\w+)*-rpms)$`)

// redHatRepositoryIDs returns the IDs of BaseOS, AppStream and CodeReady on RHEL itself. A cloud or an extended
// subscription names all three after one scheme, so they follow the one that is enabled.
func redHatRepositoryIDs(version string, enabled []string) (baseOS, appStream, codeReady string) {
	prefix, arch, suffix := "", "-x86_64", "-rpms"
	for _, id := range enabled {
		if match := redHatIDPattern.FindStringSubmatch(id); match != nil && !isRepositoryVariant(id) {
			prefix, arch, suffix = match[1], match[2], match[3]
		}
	}

	stem := prefix + "rhel-" + version
	if arch != "" {
		stem += "-for" + arch
	}
	return stem + "-baseos" + suffix, stem + "-appstream" + suffix, prefix + "codeready-builder-for-rhel-" + version + arch + suffix
}

func requiredRepositories(os checks.OS, enabled []string) []requiredRepository {
	version := majorVersion(os)

	baseOS, appStream, codeReady := "baseos", "appstream", "crb"
	switch {
	case os.ID == "rhel":
		baseOS, appStream, codeReady = redHatRepositoryIDs(version, enabled)
	case version == "8":
		codeReady = "powertools"
	}

	// A cloud serves RHEL through Red Hat's Update Infrastructure (RHUI), of which subscription-manager knows nothing.
	needsSubscription := os.ID == "rhel" && !slices.ContainsFunc(enabled, func(id string) bool { return strings.Contains(id, "rhui") })
	enable := func(id string) shell.Command {
		if needsSubscription {
			return shell.Commandf("subscription-manager repos --enable %s", id)
		}
		return shell.Commandf("dnf config-manager --set-enabled %s", id)
	}

	// Installing the package changes nothing if EPEL is installed but switched off.
	enableEPEL := shell.Commandf("dnf install -y https://dl.fedoraproject.org/pub/epel/epel-release-latest-%s.noarch.rpm &&\n"+
		"dnf config-manager --set-enabled epel", version)

	return []requiredRepository{
		{name: "BaseOS", enable: enable(baseOS), needsSubscription: needsSubscription, idKeywords: []string{"baseos"}},
		{name: "AppStream", enable: enable(appStream), needsSubscription: needsSubscription, idKeywords: []string{"appstream"}},
		{
			name:              "CodeReady",
			enable:            enable(codeReady),
			needsSubscription: needsSubscription,
			idKeywords:        []string{"codeready-builder", "crb", "powertools"},
		},
		{name: "EPEL", enable: enableEPEL, idKeywords: []string{"epel"}},
	}
}

// matchesID reports whether id names this repository.
func (r requiredRepository) matchesID(id string) bool {
	return idContainsAny(id, r.idKeywords...) && !isRepositoryVariant(id)
}

// isRepositoryVariant reports whether id names a repository that is no substitute for the one with a similar ID, such as
// epel-cisco-openh264.
func isRepositoryVariant(id string) bool {
	return idContainsAny(id, "debug", "source", "testing", "cisco", "modular")
}

func idContainsAny(id string, keywords ...string) bool {
	return slices.ContainsFunc(keywords, func(keyword string) bool { return strings.Contains(strings.ToLower(id), keyword) })
}

// judgeRHELRepositories returns a failure if a repository is missing before the installation. Afterwards that is a
// warning, because the node only misses updates.
//
// The remedy is no task of the playbook, because it depends on a subscription or a cloud that the node cannot verify.
func (input judgeInput) judgeRHELRepositories(result pernode.Result[[]string]) checks.Finding {
	system := input.osDataOf(result.Vantage)
	lacksSubscription := system.Unregistered && result.Node.OS.ID == "rhel"
	served := slices.Concat(result.Data, system.MirrorHints)

	missing := xslices.Filter(requiredRepositories(result.Node.OS, result.Data), func(repository requiredRepository) bool {
		return !slices.ContainsFunc(served, repository.matchesID)
	})

	// Without an inventory, Carbonio is installed in another way than with the playbook.
	isPlaybookDue := result.Node.Phase == checks.Preinstall && input.scope.Topology.Inventory != nil
	if len(missing) == 0 && lacksSubscription && isPlaybookDue {
		finding := rhelRepositoriesCheck.Warn(result, result.Vantage,
			"the repositories are enabled, but the node has no subscription, so Carbonio's installer will fail when it "+
				"runs subscription-manager").
			WithRemedy(checks.Fixf("If a cloud provider or a mirror serves all of this node's repositories, turn off the " +
				"subscription's repositories. Otherwise, register the node.").
				RunHere("subscription-manager config --rhsm.manage_repos=0"))
		finding.Marks.Add(mark.StopsAnsibleInstallation)
		return finding
	}

	// If the repository list is incomplete, the Pass method returns an unknown finding instead of a pass.
	if len(missing) == 0 || !result.Proof().IsComplete() {
		return rhelRepositoriesCheck.Pass(result, result.Vantage, "BaseOS, AppStream, CodeReady and EPEL are enabled")
	}

	report := rhelRepositoriesCheck.Fail
	if result.Node.Phase == checks.Health && result.Scope.Upgrade.IsZero() {
		report = rhelRepositoriesCheck.Warn
	}

	finding := report(result, result.Vantage, "the required %s %s not enabled",
		listRepositories(missing), english.ByCount(len(missing), "repository is", "repositories are"))
	switch {
	case !lacksSubscription:
		finding = finding.WithRemedy(enableRemedy(missing))
	case slices.ContainsFunc(served, servesRHEL):
		finding = finding.WithRemedy(enableWithoutSubscriptionRemedy(missing))
	default:
		finding = report(result, result.Vantage, "the node is not registered with Red Hat, so dnf cannot install RHEL's packages").
			WithRemedy(checks.Fixf("Register the node with your Red Hat account, or configure a mirror of RHEL's repositories.").
				RunHere("subscription-manager register").
				Then(enableRemedy(missing)))
		// Every fix that installs a package needs this one. Only the hostname precedes it, because Red Hat records that.
		finding.Marks.SetPrerequisites([]string{checkid.SystemHostname})
	}
	return finding.Got("%s", multiline.Join(result.Data)).Want("BaseOS, AppStream, CodeReady and EPEL")
}

// servesRHEL reports whether the ID of a repository, or a mirror's hint, shows a source of RHEL's own packages.
func servesRHEL(id string) bool {
	return idContainsAny(id, "baseos", "appstream", "rhui", redHatKey) && !isRepositoryVariant(id)
}

func listRepositories(repositories []requiredRepository) string {
	return english.List(xslices.Map(repositories, func(repository requiredRepository) string { return repository.name }))
}

// enableRemedy returns the remedy that enables the repositories, or nil if there are none.
func enableRemedy(repositories []requiredRepository) checks.Remedy {
	if len(repositories) == 0 {
		return nil
	}

	commands := xslices.Map(repositories, func(repository requiredRepository) shell.Command { return repository.enable })
	return checks.Fixf("Unless your own mirror provides the same packages, enable %s. If a repository ID is "+
		"rejected, look up the correct ID in dnf's list of disabled repositories.", listRepositories(repositories)).
		RunHere("%s", safecmd.Chain(commands...))
}

// enableWithoutSubscriptionRemedy is like enableRemedy for a node on which subscription-manager cannot enable anything.
func enableWithoutSubscriptionRemedy(repositories []requiredRepository) checks.Remedy {
	ofRedHat := xslices.Filter(repositories, func(repository requiredRepository) bool { return repository.needsSubscription })
	others := xslices.Filter(repositories, func(repository requiredRepository) bool { return !repository.needsSubscription })
	if len(ofRedHat) == 0 {
		return enableRemedy(others)
	}

	return checks.Fixf("Add %s from a mirror, unless an enabled repository has the same packages. Red Hat's own servers "+
		"need a subscription, which this node does not have.", listRepositories(ofRedHat)).
		Then(enableRemedy(others))
}

// osDataOf returns what osProbe has recorded on a node, or the zero value.
func (input judgeInput) osDataOf(node string) osData {
	for result := range osProbe.Results(input.observations) {
		if result.Vantage == node {
			data, _ := result.Data()
			return data
		}
	}
	return osData{}
}
