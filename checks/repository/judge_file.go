package repository

import (
	"strings"

	"carbonio-check/checks"
)

// judgeFile returns the finding on whether one of Carbonio's source files is readable and not empty.
func (n nodeSources) judgeFile(file parsedFile) checks.Finding {
	isEmpty := strings.TrimSpace(file.Text) == ""

	switch {
	case file.ReadErr.Code == checks.CodePermissionDenied:
		return sourceFileCheck.Unknown(n, file.Path,
			"user %d cannot read it: run carbonio-check as root, as Ansible does", n.UID)

	case file.ReadErr.Code == checks.CodeOverloaded, file.ReadErr.Code == checks.CodeTooLarge:
		return sourceFileCheck.CouldNotCheck(n, file.Path, "%s", file.ReadErr)

	case file.ReadErr.Code != "":
		moveAway := formatSafeCommand("[ -f %s ] || mv --backup=numbered %[1]s %[1]s.bad\n", file.Path)
		return sourceFileCheck.Fail(n, file.Path, "it cannot be read, and the playbook will write one for RELEASE instead").
			Got("%s", file.ReadErr).
			Want("a regular file").
			WithRemedy(n.manualRemedy(moveAway + n.configureCarbonioRepoCommand()))

	case isEmpty && len(n.carbonioEntries) > 0:
		return sourceFileCheck.Skip(n, file.Path, "it is empty; %s is in use", n.carbonioEntries[0].File)

	case isEmpty:
		return sourceFileCheck.Fail(n, file.Path, "it is empty, and the playbook will write one for RELEASE instead").
			WithRemedy(n.addRepositoryRemedy())
	}
	return sourceFileCheck.Pass(n, file.Path, "it exists and is readable")
}

// judgeMissingFile returns the finding for a node without a source file for Carbonio.
// That is a failure before the installation. Afterwards it is a warning, because the node only misses updates.
func (n nodeSources) judgeMissingFile() checks.Finding {
	if n.incompleteReason != "" {
		return n.noCarbonioEntryFinding(sourceFileCheck)
	}

	finding := sourceFileCheck.Fail(n, n.standardPath,
		"no Carbonio repository is configured: the playbook will choose RELEASE")
	if n.node.Phase == checks.Health {
		finding = sourceFileCheck.Warn(n, n.standardPath, "no Carbonio repository is configured: the node gets no updates")
	}

	if len(n.IgnoredPaths) > 0 {
		ignored := n.IgnoredPaths[:min(len(n.IgnoredPaths), maxListedNames)]
		finding = finding.Got("only %s, which the package manager does not read", strings.Join(ignored, ", "))
	}
	return finding.Want("%s", n.standardPath).WithRemedy(n.addRepositoryRemedy())
}

// addRepositoryRemedy returns a remedy that configures Carbonio's repository on a node that has none.
// On an installed node a person must decide, because the node may use another channel or be meant to get no updates.
func (n nodeSources) addRepositoryRemedy() checks.Remedy {
	command := commandIfNoRepoEntry(n.standardPath, n.writeEntryCommand(" >> "))
	if n.node.Phase == checks.Health {
		return n.manualRemedy(command)
	}
	return n.automaticRemedy(command, n.standardPath)
}
