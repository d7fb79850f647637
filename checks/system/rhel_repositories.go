package system

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

var rhelRepositoriesCheck = &checks.Check{
	ID:     "system.rhel-repositories",
	Title:  "BaseOS, AppStream, CodeReady and EPEL are enabled",
	Why:    "Carbonio's packages depend on packages of all four.",
	Manual: "dnf repolist --enabled",
	Remedy: checks.RunHere("subscription-manager repos --enable rhel-9-for-x86_64-baseos-rpms\n" +
		"dnf install -y https://dl.fedoraproject.org/pub/epel/epel-release-latest-9.noarch.rpm"),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("RHEL 8 and 9"),
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
	},
	Probes: []checks.AnyProbe{rhelRepositoriesProbe},
}

// rhelRepositoriesProbe has a long timeout, because dnf takes a second or more to start.
var rhelRepositoriesProbe = func() *checks.LocalProbe[[]string] {
	probe := checks.NewLocalProbe("repositories", observeEnabledRepositories)
	probe.Timeout = 20 * time.Second
	return probe
}()

// observeEnabledRepositories returns the IDs of the repositories that dnf has enabled.
// It does not use subscription-manager, which needs root and knows neither EPEL nor a cloud's mirrors.
func observeEnabledRepositories(ctx context.Context, host checks.Host) ([]string, error) {
	// Do not run dnf on Debian or Ubuntu, which may have it to build images of other systems.
	// The check is skipped there, and dnf would take longer than all other probes together.
	if isDebian, err := host.Exists("etc/debian_version"); isDebian || err != nil {
		return []string{}, err
	}

	output, err := host.Run(ctx, "dnf", "-q", "repolist", "--enabled")
	return parseRepolist(output), err
}

// parseRepolist returns the repository IDs in the output of "dnf repolist".
// It removes the marks "*" and "!" that older versions put before an ID.
func parseRepolist(output string) []string {
	ids := []string{}
	for line := range strings.Lines(output) {
		fields := strings.Fields(line)
		if len(fields) < 2 || fields[0] == "repo" && fields[1] == "id" {
			continue
		}
		ids = append(ids, strings.TrimLeft(fields[0], "*!"))
	}
	return ids
}

// A requiredRepository is a RHEL repository that Carbonio's packages depend on.
type requiredRepository struct {
	name          string
	enableCommand string
	// idKeywords identify the repository by a part of its ID, because the full ID varies. For example, BaseOS is
	// rhel-9-for-x86_64-baseos-rpms with a subscription and rhel-9-baseos-rhui-rpms in a cloud.
	idKeywords []string
}

func requiredRepositories(os checks.OS) []requiredRepository {
	version := majorVersion(os)

	// A repository has one ID on RHEL itself and another on rebuilds such as Rocky Linux.
	enable := func(rhelID, rebuildID string) string {
		if os.ID != "rhel" {
			return "dnf config-manager --set-enabled " + rebuildID
		}
		return "subscription-manager repos --enable " + rhelID
	}
	codeReadyRebuildID := "crb"
	if version == "8" {
		codeReadyRebuildID = "powertools"
	}

	return []requiredRepository{
		{
			name:          "BaseOS",
			enableCommand: enable("rhel-"+version+"-for-x86_64-baseos-rpms", "baseos"),
			idKeywords:    []string{"baseos"},
		},
		{
			name:          "AppStream",
			enableCommand: enable("rhel-"+version+"-for-x86_64-appstream-rpms", "appstream"),
			idKeywords:    []string{"appstream"},
		},
		{
			name:          "CodeReady",
			enableCommand: enable("codeready-builder-for-rhel-"+version+"-x86_64-rpms", codeReadyRebuildID),
			idKeywords:    []string{"codeready-builder", "crb", "powertools"},
		},
		{
			name:          "EPEL",
			enableCommand: "dnf install -y https://dl.fedoraproject.org/pub/epel/epel-release-latest-" + version + ".noarch.rpm",
			idKeywords:    []string{"epel"},
		},
	}
}

// matchesID reports whether id names this repository.
// It rejects repositories that have a similar ID but are no substitute, such as epel-cisco-openh264.
func (r requiredRepository) matchesID(id string) bool {
	idContains := func(keyword string) bool { return strings.Contains(strings.ToLower(id), keyword) }
	isVariant := slices.ContainsFunc([]string{"debug", "source", "testing", "cisco", "modular"}, idContains)
	return slices.ContainsFunc(r.idKeywords, idContains) && !isVariant
}

func judgeRHELRepositories(result nodeResult[[]string]) checks.Finding {
	var missing, commands []string
	for _, repository := range requiredRepositories(result.node.OS) {
		if !slices.ContainsFunc(result.data, repository.matchesID) {
			missing = append(missing, repository.name)
			commands = append(commands, repository.enableCommand)
		}
	}

	if len(missing) > 0 && result.Proof().IsComplete() {
		return rhelRepositoriesCheck.Fail(result, result.Vantage, "not enabled: %s", strings.Join(missing, ", ")).
			Got("%s", strings.Join(result.data, "\n")).
			Want("BaseOS, AppStream, CodeReady, EPEL").
			WithRemedy(checks.RunHere(strings.Join(commands, "\n")).Automatable("dnf repolist --enabled"))
	}

	// If the repository list is incomplete, the Pass method returns an unknown finding instead of a pass.
	return rhelRepositoriesCheck.Pass(result, result.Vantage, "BaseOS, AppStream, CodeReady and EPEL are enabled")
}
