package repository

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
)

// judgeFile returns the finding on whether one of Carbonio's source files is readable and not empty.
func (n nodeSources) judgeFile(file parsedFile) checks.Finding {
	isEmpty := strings.TrimSpace(file.Text) == ""

	switch {
	// Ansible reads the file as root, so a denial to another user proves nothing.
	case file.ReadErr.Code == checks.CodePermissionDenied && n.UID == 0 && n.channel.expectsRC() && file.Path == n.standardPath:
		return sourceFileCheck.Fail(n, file.Path,
			"even root cannot read %s, so Ansible would install the RELEASE channel instead of RC", file.Path).
			WithRemedy(checks.Fixf("Find out what denies the access, such as an SELinux label, and correct it.").
				InspectHere("ls -lZL %s", file.Path))

	case file.ReadErr.Code == checks.CodePermissionDenied:
		return sourceFileCheck.Unknown(n, file.Path,
			"%s", n.describeDeniedFile(file.Path))

	case file.ReadErr.Code == checks.CodeOverloaded, file.ReadErr.Code == checks.CodeTooLarge:
		return sourceFileCheck.CouldNotCheck(n, file.Path, "%s", file.ReadErr)

	case file.ReadErr.Code != "":
		return sourceFileCheck.Fail(n, file.Path, "%s is unreadable, so %s cannot use it", file.Path, n.managerName()).
			Got("%s", file.ReadErr).
			Want("a regular file").
			WithRemedy(n.unreadableFileRemedy(file.Path))

	case isEmpty && len(n.carbonioEntries) > 0:
		return sourceFileCheck.Skip(n, file.Path, "the file is empty, and %s is used instead", n.carbonioEntries[0].File)

	case isEmpty && n.CarbonioMirror != "":
		return sourceFileCheck.Skip(n, file.Path, "the file is empty, and %s is used instead", n.CarbonioMirror)

	case isEmpty:
		return sourceFileCheck.Fail(n, file.Path, "%s is empty, so %s cannot install Carbonio", file.Path, n.managerName()).
			WithRemedy(n.addCarbonioRemedy())
	}
	return sourceFileCheck.Pass(n, file.Path, "%s exists and is readable", file.Path)
}

// describeDeniedFile returns the message for a file that may not be read. Even root can be denied, as by SELinux.
func (n nodeSources) describeDeniedFile(path string) string {
	if n.UID == 0 {
		return "access to " + path + " was denied"
	}
	return fmt.Sprintf("user %d cannot read %s (run carbonio-check as root)", n.UID, path)
}

// judgeMissingFile returns the finding for a node without a source file for Carbonio.
// That is a failure before the installation. Afterwards it is a warning, because the node only misses updates.
// If RC is expected it is always a failure, because Ansible would add RELEASE.
func (n nodeSources) judgeMissingFile() checks.Finding {
	if n.incompleteReason != "" {
		return n.noCarbonioEntryFinding(sourceFileCheck)
	}

	if n.CarbonioMirror != "" {
		return sourceFileCheck.Pass(n, n.CarbonioMirror, "a repository in %s provides Carbonio's packages", n.CarbonioMirror)
	}

	finding := sourceFileCheck.Fail(n, n.standardPath,
		"no Carbonio repository is configured in %s or elsewhere, so %s cannot find the packages", n.standardPath, n.managerName())
	switch {
	case n.channel.expectsRC():
		finding = sourceFileCheck.Fail(n, n.standardPath,
			"no Carbonio repository is configured in %s or elsewhere, so Ansible would install the RELEASE channel instead of RC",
			n.standardPath)
	case n.node.Phase == checks.Health:
		finding = sourceFileCheck.Warn(n, n.standardPath,
			"no Carbonio repository is configured in %s or elsewhere, so Carbonio cannot be updated", n.standardPath)
	}

	if len(n.IgnoredPaths) > 0 {
		ignored := n.IgnoredPaths[:min(len(n.IgnoredPaths), maxListedNames)]
		finding = finding.Got("only %s, which the package manager does not read", strings.Join(ignored, ", "))
	}
	return finding.Want("%s", n.standardPath).WithRemedy(n.addCarbonioRemedy())
}

// unreadableFileRemedy returns the remedy for a source file that is no regular file, such as a directory.
func (n nodeSources) unreadableFileRemedy(file string) checks.Remedy {
	move := safecmd.Disable(file)
	remedy := checks.Fixf("Rename %s if it is not a regular file.", file).
		RunHere("%s", safecmd.Wrap(shell.Commandf("test -f %s || %s", file, move)).ByHand(safecmd.StopIf("it is one by now"), move))

	if len(n.carbonioEntries) == 0 && n.isSupportedRelease() {
		remedy = remedy.Then(n.restoreCarbonioRemedy(file))
	}
	return n.withRefresh(remedy)
}
