package services

// This file has the fix for a program that may not open a file. Usually root has restored the file, or has run the program
// by hand.

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/permissions"
)

// deniedFileRemedy returns the steps that give a program its files back, or nil if it has logged no denial.
func (s serviceStatus) deniedFileRemedy() checks.Remedy {
	user := s.User()
	file, isDenied := s.errorLines.DeniedFile()

	switch {
	case !isDenied || user == "":
		return nil
	case s.OwnDir != "" && (file == "" || strings.HasPrefix(file+"/", s.OwnDir+"/")):
		change := permissions.Change{Targets: []permissions.Target{{Path: s.OwnDir}}, Owner: user, Group: user, Mode: "u+rwX", IsRecursive: true}
		return change.Remedy(checks.Fixf("The service runs as the user %s, and was denied access. Give %s back to that user.", user, s.OwnDir))
	case file == "":
		return nil
	}

	// Any other file may belong to another program, and its name comes from a log. So a person decides.
	return checks.Fixf("The service runs as the user %s, and was denied access to %s. Correct the owner or the mode that keeps that user out. "+
		"This command shows them for each part of the path.", user, file).
		InspectHere("namei -l %s", file).
		Or(nil)
}
