// Package apply has the steps that follow a change, and make it take effect in every program that reads the value.
//
// No fix leaves that to configd. Under systemd, configd writes a changed setting to the files, but restarts nothing. And a
// request for one program's files makes it note the change as seen, and skip the files of all others (compileActions in
// state.py of carbonio-jython). So a fix takes a [Setting] from the table in readers.go, and gets its last steps from a [Node].
package apply

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
)

// These steps are for the probing node; see [checks.Remedy.OnNode].
var (
	// PostfixReload is for a table or a parameter that LDAP does not hold.
	PostfixReload = checks.Fixf("Then reload Postfix.").RunHere("%s", programs.Postfix.Reload)

	// PendingSetups gives newly installed or upgraded services their access to Consul.
	PendingSetups = checks.Fixf("Run the pending setup scripts. The command prompts for the cluster credential password.").
			RunHere("pending-setups -a")
)

// InTemplate returns the sentence that keeps a person from correcting only a generated file.
func InTemplate(file programs.GeneratedFile) checks.Remedy {
	return checks.Fixf("Carbonio overwrites %s, so make any correction in its template %s, or in the LDAP setting that the template uses.",
		file.Path, file.Template)
}

// InMainTemplate is like [InTemplate] for a program's main file. It returns nil if that is not generated.
func InMainTemplate(program *programs.Program) checks.Remedy {
	if len(program.Generated) == 0 {
		return nil
	}
	return InTemplate(program.Generated[0])
}

// AsRestartIn returns the remedy with its last step marked as a restart in a cluster; see [checks.Step.Restarts].
func AsRestartIn(service string, remedy checks.Remedy) checks.Remedy {
	marked := slices.Clone(remedy)
	marked[len(marked)-1].Restarts = service
	return marked
}
