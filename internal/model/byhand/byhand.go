// Package byhand defines the form of a fix that a person carries out.
//
// A fix for a program guards itself with tests, checksums and temporary files. A person reads the condition, edits the
// file, and types a few plain commands.
package byhand

import "strings"

// A Form is a change as a person makes it. Any part may be missing. It has no slices, because commands are comparable.
type Form struct {
	// StopIf is a clause that states when the commands would do harm.
	StopIf string
	// Commands come before the edits. Without edits they are the whole change.
	Commands string
	// Edits are the changed lines, each file's below its path.
	Edits string
	// LaterCommands come after the edits.
	LaterCommands string
}

// Then returns the form that makes both changes, with the separator between their commands.
func (f Form) Then(separator string, next Form) Form {
	if f.Edits != "" && next.Edits == "" {
		next.Commands, next.LaterCommands = "", next.Commands
	}

	if next.StopIf == f.StopIf {
		next.StopIf = ""
	}

	return Form{
		StopIf:        join(f.StopIf, ", or if ", next.StopIf),
		Commands:      join(f.Commands, separator, next.Commands),
		Edits:         join(f.Edits, "\n", next.Edits),
		LaterCommands: join(f.LaterCommands, separator, next.LaterCommands),
	}
}

func join(left, separator, right string) string {
	if left == "" || right == "" {
		return left + right
	}
	return left + separator + right
}

// Commented returns the form with its commands as shell comments.
func (f Form) Commented() Form {
	f.Commands, f.LaterCommands = CommentOut(f.Commands), CommentOut(f.LaterCommands)
	return f
}

// CommentOut returns commands as shell comments. It leaves the lines that are comments already.
func CommentOut(commands string) string {
	var commented strings.Builder
	for line := range strings.Lines(commands) {
		commented.WriteString("# " + strings.TrimPrefix(line, "# "))
	}
	return commented.String()
}
