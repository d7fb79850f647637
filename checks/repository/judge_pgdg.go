package repository

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/read/dnfconf"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/x/lazyregexp"
)

// pgdgTarget is the target of the finding about PostgreSQL's repository.
const pgdgTarget = "PostgreSQL's repository"

// judgePGDG returns the finding on the repository of the PostgreSQL project (PGDG).
func (n nodeSources) judgePGDG() checks.Finding {
	if len(n.postgresEntries) == 0 {
		return n.judgeMissingPGDG()
	}

	for _, entry := range n.postgresEntries {
		if finding, found := n.judgeURLs(pgdgCheck, pgdgTarget, entry); found {
			return finding
		}
	}

	if n.usesApt {
		return n.judgeAptPGDG()
	}
	return n.judgeDNFPGDG()
}

// judgeMissingPGDG returns the finding for a node without a usable entry for PostgreSQL's repository.
// If there is no entry at all, that is only a warning, because the playbook adds one.
func (n nodeSources) judgeMissingPGDG() checks.Finding {
	for _, entry := range n.entries {
		if !entry.isPostgres() || !entry.providesPackages() || entry.Problem == "" {
			continue
		}

		description := entry.Problem.describe(entry.ProblemWord)
		if entry.Problem.isLimitOfOurParser() {
			return pgdgCheck.Unknown(n, pgdgTarget, "could not check the entry at %s because %s", entry, description)
		}
		return pgdgCheck.Fail(n, pgdgTarget, "the entry at %s cannot be used because %s", entry, description).
			Got("%s", truncateQuotedText(entry.Raw)).
			CausedBy(syntaxCheck.Ref(entry.File))
	}

	if n.incompleteReason != "" {
		return pgdgCheck.Unknown(n, pgdgTarget, "no PostgreSQL repository was found, but %s", n.incompleteReason)
	}

	if n.isOneOfListed {
		return pgdgCheck.Skip(n, pgdgTarget, "only some roles need PostgreSQL's repository, and the roles are unknown")
	}

	server := "download.postgresql.org"
	if n.usesApt {
		server = "apt.postgresql.org"
	}
	finding := pgdgCheck.Warn(n, pgdgTarget,
		"PostgreSQL's repository is missing and must be added unless you use Carbonio's Ansible installer").
		Want("%s", server).
		WithRemedy(n.addPGDGRemedy())
	finding = headline.Mark(finding, "PostgreSQL's repository is missing", "PostgreSQL's repository is configured")
	finding.Marks.Add(mark.StopsManualInstallation)
	return finding
}

// judgeAptPGDG returns a failure unless the entries have this system's suite and the component main for amd64.
// The PostgreSQL server packages are in the component "main".
// A component such as "15" holds only the packages that "main" no longer has.
func (n nodeSources) judgeAptPGDG() checks.Finding {
	wantSuite := n.osRelease + "-pgdg"

	for _, entry := range n.postgresEntries {
		hasSuite := slices.ContainsFunc(entry.Suites, func(suite string) bool { return strings.HasPrefix(suite, wantSuite) })
		if entry.mentionsAnyKeyword("-pgdg") && !hasSuite && len(entry.releaseSuites("-pgdg")) > 0 {
			return pgdgCheck.Fail(n, pgdgTarget, "the entry at %s is for a different release of the operating system", entry).
				Got("%s", truncateQuotedText(strings.Join(entry.Suites, " "))).
				Want("%s", wantSuite).
				WithRemedy(n.correctSuiteRemedy(entry, wantSuite))
		}
	}

	first := n.postgresEntries[0]
	providesServers := slices.ContainsFunc(n.postgresEntries, func(entry repoEntry) bool {
		return (slices.Contains(entry.Components, "main") || entry.isForeign()) && entry.includesAMD64()
	})
	if first.mentionsAnyKeyword("-pgdg") && !providesServers {
		addMain := rewriteEntry(first, func(e *repoEntry) {
			limitToAMD64(e)
			if !slices.Contains(e.Components, "main") {
				e.Components = slices.Concat([]string{"main"}, e.Components)
			}
		})
		return pgdgCheck.Fail(n, pgdgTarget, "the entry at %s is missing the amd64 \"main\" component, which "+
			"contains PostgreSQL 16", first).
			Got("%s", truncateQuotedText(first.Raw)).
			Want("%s main", wantSuite).
			WithRemedy(n.automate(checks.Fixf("Add the component \"main\" for amd64 to the entry in %s.", first.File), addMain))
	}
	return pgdgCheck.Pass(n, pgdgTarget, "the PostgreSQL repository is configured at %s", first)
}

// judgeDNFPGDG returns the finding on whether the repository for PostgreSQL 16 is enabled and RHEL's own module
// "postgresql" is disabled. On RHEL 8, that module's default stream overrides PGDG.
func (n nodeSources) judgeDNFPGDG() checks.Finding {
	moduleState := ""
	if sections, _, _ := dnfconf.Parse(n.PostgresModule); len(sections) > 0 {
		moduleState = sections[len(sections)-1].Options["state"]
	}

	switch {
	case !slices.ContainsFunc(n.postgresEntries, n.offersUsablePostgres):
		return pgdgCheck.Fail(n, pgdgTarget, "the PostgreSQL repository is configured, but it is not enabled for PostgreSQL 16").
			Got("%s", truncateQuotedText(n.postgresEntries[0].Raw)).
			Want("[pgdg16] with enabled=1").
			WithRemedy(n.enablePGDG16Remedy())

	case moduleState == "enabled":
		return pgdgCheck.Fail(n, pgdgTarget, "the distribution's postgresql module is enabled, and it overrides the "+
			"PostgreSQL repository").
			Got("state=%s", moduleState).
			Want("state=disabled in %s", postgresModulePath).
			WithRemedy(disableModuleRemedy)

	case moduleState != "disabled" && n.osRelease == "8":
		finding := pgdgCheck.Warn(n, pgdgTarget,
			"the distribution's postgresql module overrides the PostgreSQL repository and must be disabled unless you "+
				"use Carbonio's Ansible installer").
			Want("state=disabled in %s", postgresModulePath).
			WithRemedy(disableModuleRemedy)
		finding.Marks.Add(mark.StopsManualInstallation)
		return finding
	}
	return pgdgCheck.Pass(n, pgdgTarget, "the PostgreSQL repository is configured at %s", n.postgresEntries[0])
}

// pgdgVersionPattern captures the major version in the ID of one of PostgreSQL's repositories for dnf.
var pgdgVersionPattern = lazyregexp.New(`^pgdg(\d+)`)

// offersUsablePostgres reports whether a dnf entry is for a version of PostgreSQL that the node's release may use.
func (n nodeSources) offersUsablePostgres(entry repoEntry) bool {
	if match := pgdgVersionPattern.FindStringSubmatch(entry.ID); match != nil {
		if major, _ := strconv.Atoi(match[1]); support.MayUsePostgres(n.release, major) {
			return true
		}
	}
	return entry.mentionsAnyKeyword("16")
}

func (n nodeSources) enablePGDG16Remedy() checks.Remedy {
	sentence := checks.Fixf("Enable the repository for PostgreSQL 16.")
	if n.editsForeignEntry(setDNFOption{repoID: "pgdg16"}) {
		return foreignEntryAdvice(sentence)
	}

	var files []string
	for _, entry := range n.entries {
		if entry.ID == "pgdg16" {
			files = append(files, entry.File)
		}
	}
	return sentence.Do(managed.Edit(shell.Commandf("dnf config-manager --set-enabled pgdg16"), files...))
}

var disableModuleRemedy = checks.Fixf("If nothing on this node uses the distribution's PostgreSQL, disable its module. The " +
	"module's packages will no longer get updates.").
	RunHere("dnf -qy module disable postgresql")

// addPGDGRemedy returns a remedy that configures PostgreSQL's repository on a node that has none.
func (n nodeSources) addPGDGRemedy() checks.Remedy {
	if n.usesApt {
		action := n.addAptRepository(postgres, pgdgListPath, pgdgAptLineFormat, pgdgAptURL)
		return n.addRepositoryRemedy(shell.Sentencef("the PostgreSQL repository.%s", keyNote(action.key)), action)
	}
	if !n.isSupportedRelease() {
		return nil
	}

	return n.withRefresh(n.addUnlessMirroredSentence(shell.Sentencef("the PostgreSQL repository.")).
		RunHere("dnf -y install "+pgdgRepoPackageFormat, n.osRelease).
		Then(disableModuleRemedy))
}
