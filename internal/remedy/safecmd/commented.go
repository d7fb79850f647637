package safecmd

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/byhand"
)

// This file turns commands that need a person's decision into shell comments, so that pasting them does nothing.

// Commented returns a [Chain] of the commands as a comment.
func Commented(commands ...shell.Command) shell.Command {
	chain := shell.Join(" &&\n", commands...)
	if chain.IsRefused() {
		return chain
	}

	ubuntu, rhel := chain.String(), chain.OnRHEL()
	return shell.PerOS(commentScript(ubuntu, chain.HandForm(ubuntu)), commentScript(rhel, chain.HandForm(rhel)))
}

// CommentedStep returns a step that already fits its node's system, with its commands as a comment and with the reason.
func CommentedStep(step checks.Step, reason string) checks.Step {
	commented := checks.Remedy{}.RunOn(step.Node, "%s", commentScript(step.Run, step.ByHand()))[0]
	commented.Summary = strings.TrimSpace(step.Summary + " " + reason)
	commented.Here = step.Here
	return commented
}

func commentScript(script string, form byhand.Form) shell.Command {
	return fromScript(byhand.CommentOut(script)).ByHand(shell.OnlyByHand(form.Commented()))
}
