package upgrade

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checklist"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

// knownIssuesManualSection is the section of the upgrade manual that lists the problems that interrupt the package
// manager.
var knownIssuesManualSection = platform.SourceManualUpgrade.WithDetail("known issues")

// configGeneratorPackage is an obsolete package.
// It conflicts with service-discover-template, which replaced it in Carbonio 24.5.
const configGeneratorPackage = "config-generator"

// conffilePrompts lists the configuration files for which dpkg prompts if they were modified, each with the answer that
// the Carbonio manual recommends.
var conffilePrompts = []struct {
	packageName, file string
	answer            checks.Remedy
}{
	{
		packageName: "carbonio-prometheus",
		file:        "/etc/carbonio/carbonio-prometheus/prometheus.yml",
		answer: checks.Fixf("Answer Y to install the new file. If you use the upgrade playbook, it keeps the old file. In that case, " +
			"replace the file with prometheus.yml.dpkg-dist after the upgrade."),
	},
	{
		packageName: programs.Dispatcher.Unit,
		file:        "/etc/carbonio/message-dispatcher/mongooseim.toml",
		answer:      checks.Fixf("Answer N to keep the current file, as the upgrade playbook does."),
	},
}

// findModifiedConffiles returns the files in conffilePrompts that differ from the version in their installed package.
func findModifiedConffiles(ctx context.Context, host checks.Host, installed []string) ([]string, error) {
	var modified []string
	for _, prompt := range conffilePrompts {
		i := slices.IndexFunc(installed, func(name string) bool {
			return strings.TrimSuffix(name, "-ce") == prompt.packageName
		})
		if i < 0 {
			continue
		}

		// If the file or dpkg is absent (ErrNotExist), the upgrade will not prompt about the file. rpm never prompts.
		differs, err := isConffileModified(ctx, host, installed[i], prompt.file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return modified, err
		}
		if differs {
			modified = append(modified, prompt.file)
		}
	}
	return modified, nil
}

// isConffileModified reports whether a configuration file differs from the MD5 sum that dpkg has recorded for it.
func isConffileModified(ctx context.Context, host checks.Host, packageName, file string) (bool, error) {
	content, err := host.ReadFile(file)
	if err != nil {
		return false, err
	}

	conffiles, err := host.Run(ctx, "dpkg-query", "-W", "-f", "${Conffiles}", packageName)
	for line := range strings.Lines(conffiles) {
		// Each line of dpkg's output holds a path and an MD5 sum. A line with a third field, "obsolete", is ignored.
		if fields := strings.Fields(line); len(fields) == 2 && fields[0] == file {
			return fields[1] != fmt.Sprintf("%x", md5.Sum([]byte(content))), err
		}
	}
	return false, err
}

// judgeKnownIssues returns a finding for each known issue that would interrupt the package manager on a node.
func judgeKnownIssues(scope checks.Scope, result softwareResult, data softwareData) []checks.Finding {
	node := result.Vantage
	var findings []checks.Finding

	if data.HasConfigGenerator {
		remedy := checks.Fixf("Just before the upgrade, replace the package with its successor.").
			RunHere("apt-get install service-discover-template")
		if scope.Vantage(node).OS.Family() == "rhel" {
			remedy = checks.Fixf("Just before the upgrade, remove the package. The upgrade installs its successor.").
				RunHere("rpm -e --nodeps %s", configGeneratorPackage)
		}
		findings = append(findings, manualStepsCheck.Fail(result, configGeneratorPackage,
			"%s has the package %s, which conflicts with its successor and will stop the upgrade", node, configGeneratorPackage).
			WithRemedy(remedy).
			WithSources(knownIssuesManualSection))
	}

	for _, prompt := range conffilePrompts {
		if slices.Contains(data.ModifiedConffiles, prompt.file) {
			warning := manualStepsCheck.Warn(result, path.Base(prompt.file),
				"%s on %s has been modified, so a manual upgrade may prompt you to choose between this file and the new version",
				prompt.file, node).
				WithRemedy(prompt.answer).
				WithSources(knownIssuesManualSection)
			warning.Checklist.Stage = checklist.During
			findings = append(findings, warning)
		}
	}

	if data.ConffilesErr.Code != "" {
		findings = append(findings, manualStepsCheck.CouldNotCheck(result,
			"configuration files", "%s", data.ConffilesErr))
	}
	return findings
}
