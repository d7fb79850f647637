package repository

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// judgeManagerConfig returns the findings on the package manager's general configuration and pins.
// It returns nil if they have no problem.
func (n nodeSources) judgeManagerConfig() []checks.Finding {
	generalTarget := "the configuration of " + n.managerName()
	config := n.DNFConfig
	if n.usesApt {
		config = n.AptConfig
	}

	var findings []checks.Finding
	hasError := map[string]bool{}
	for _, configErr := range config.Errors {
		if target := cmp.Or(configErr.Path, generalTarget); !hasError[target] {
			hasError[target] = true
			findings = append(findings, n.judgeConfigError(target, configErr))
		}
	}

	for _, file := range config.DeniedPaths {
		findings = append(findings, syntaxCheck.Unknown(n, file,
			"%s", n.describeDeniedFile(file)))
	}
	if len(findings) == 0 {
		findings = n.judgeManagerQueryProblems(generalTarget, config)
	}

	for _, file := range config.Flawed {
		if !hasError[file.Path] {
			findings = append(findings, syntaxCheck.Warn(n, file.Path,
				"%s has %s, so %s may ignore its settings", file.Path, file.Flaw.String(), n.managerName()).
				WithRemedy(n.repairEncodingRemedy(file.Path, file.Flaw)))
		}
	}
	return findings
}

// judgeManagerQueryProblems returns a finding if the package manager could not be run or printed warnings, and nil
// otherwise.
func (n nodeSources) judgeManagerQueryProblems(target string, config managerConfigReport) []checks.Finding {
	if config.QueryErr.Code != "" {
		return []checks.Finding{syntaxCheck.Unknown(n, target,
			"could not run %s to validate its configuration because %s", n.managerName(), config.QueryErr)}
	}

	warnings := xslices.Filter(config.Warnings, func(warning string) bool { return !n.isAboutFaultyEntry(warning) })
	if len(warnings) == 0 {
		return nil
	}

	finding := syntaxCheck.Warn(n, target, "dnf is ignoring part of its configuration").
		WithEvidence("dnf", "%s", multiline.Join(warnings)).
		WithRemedy(n.showConfigErrorsRemedy())
	return []checks.Finding{finding}
}

// isAboutFaultyEntry reports whether a warning from dnf names an entry that already has a finding of its own.
func (n nodeSources) isAboutFaultyEntry(warning string) bool {
	return slices.ContainsFunc(n.entries, func(entry repoEntry) bool {
		isNamed := strings.Contains(warning, entry.File) || entry.ID != "" && strings.Contains(warning, " "+entry.ID)
		return entry.Problem != "" && isNamed
	})
}

func (n nodeSources) judgeConfigError(target string, configErr configError) checks.Finding {
	file, manager := configErr.Path, n.managerName()

	if configErr.LacksSemicolon {
		addSemicolon := substitution{
			taskName:    "End each of apt's options with a semicolon",
			path:        file,
			pattern:     missingSemicolonRegexp,
			replacement: `\1;`,
		}
		return syntaxCheck.Fail(n, target, "apt fails because a line in %s does not end with a semicolon", file).
			WithEvidence("apt", "%s", configErr.Message).
			WithRemedy(n.automate(checks.Fixf("End each option in %s with a semicolon.", file), addSemicolon))
	}

	if configErr.Flaw != (text.EncodingProblem{}) {
		return syntaxCheck.Fail(n, target, "%s has %s, so %s fails", file, configErr.Flaw.String(), manager).
			WithEvidence(manager, "%s", configErr.Message).
			WithRemedy(n.repairEncodingRemedy(file, configErr.Flaw))
	}

	return syntaxCheck.Fail(n, target, "%s fails because of an error in its configuration", manager).
		Got("%s", configErr.Message).
		WithRemedy(n.showConfigErrorsRemedy())
}

// showConfigErrorsRemedy returns the remedy for a mistake in the configuration that only a person can correct.
func (s packageSystem) showConfigErrorsRemedy() checks.Remedy {
	sentence := checks.Fixf("Correct the errors that %s reports, and repeat the following command until it "+
		"reports no errors.", s.managerName())
	if s.usesApt {
		return sentence.InspectHere("apt-get update --print-uris >/dev/null\napt-cache policy >/dev/null")
	}
	return sentence.InspectHere("dnf repolist >/dev/null")
}
