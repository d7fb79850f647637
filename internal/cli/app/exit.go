package app

import "fmt"

// An ExitStatus is the exit status of the program. A command returns it as an error to end the program
// with that status and without a further message.
type ExitStatus int

// These exit statuses are the same for all commands. The status of a verdict comes from report.Report.ExitCode.
const (
	// ExitOK means that nothing failed.
	ExitOK ExitStatus = 0
	// ExitFailed means that the command ran and found a problem.
	ExitFailed ExitStatus = 1
	// ExitCannotRun means that the command could not do its work.
	ExitCannotRun ExitStatus = 2
	// ExitUndetermined means that nothing failed, but too little was observed for a verdict.
	ExitUndetermined ExitStatus = 3
	// ExitInterrupted means that a signal ended the command early.
	ExitInterrupted ExitStatus = 130
)

func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }
