package shell

import (
	"slices"
	"unique"

	"carbonio-check/internal/model/byhand"
)

// A command with guards also has a form for a person, which reports show by default. This file carries that form through
// the composition of commands.

// handForms holds a command's form for a person, for each operating system.
type handForms struct{ ubuntu, rhel byhand.Form }

// OnlyByHand returns a command that is empty for a program, and has the given form for a person.
func OnlyByHand(form byhand.Form) Command { return Command{}.withHandForms(handForms{form, form}) }

// ByHand returns the command with the steps that a person makes in its place, each only if the one before it has succeeded.
// Without steps, a person leaves the command out.
func (c Command) ByHand(steps ...Command) Command {
	if c.isRefused {
		return c
	}

	chain := Join(" &&\n", steps...)
	c.isRefused = chain.isRefused
	return c.withHandForms(chain.handForms())
}

// HandForm returns the form for a person of script, which is the command's text for one of the operating systems.
// Any other script is its own form.
func (c Command) HandForm(script string) byhand.Form {
	switch script {
	case "":
	case c.String():
		return c.handForms().ubuntu
	case c.OnRHEL():
		return c.handForms().rhel
	}
	return byhand.Form{Commands: script}
}

func (c Command) differsByHand() bool { return c.byHand != unique.Handle[handForms]{} }

func (c Command) handForms() handForms {
	if c.differsByHand() {
		return c.byHand.Value()
	}
	return handForms{byhand.Form{Commands: c.ubuntu}, byhand.Form{Commands: c.rhel}}
}

func (c Command) withHandForms(forms handForms) Command {
	c.byHand = unique.Handle[handForms]{}
	if forms != c.handForms() {
		c.byHand = unique.Make(forms)
	}
	return c
}

func (f handForms) then(separator Format, next handForms) handForms {
	return handForms{f.ubuntu.Then(string(separator), next.ubuntu), f.rhel.Then(string(separator), next.rhel)}
}

// cutCommands returns the first commands, and the forms without them.
func (f handForms) cutCommands() (Command, handForms) {
	commands := Command{ubuntu: f.ubuntu.Commands, rhel: f.rhel.Commands}
	f.ubuntu.Commands, f.rhel.Commands = "", ""
	return commands, f
}

func isArgumentWithHandForm(arg any) bool {
	command, isCommand := arg.(Command)
	return isCommand && command.differsByHand()
}

// expandByHand returns the forms of a command whose arguments have forms of their own. Their edits follow the whole format,
// so a command that must come after an edit needs [Join].
func expandByHand(format Format, args []any) handForms {
	var rest handForms
	args = slices.Clone(args)
	for i, arg := range args {
		if command, isCommand := arg.(Command); isCommand {
			commands, others := command.handForms().cutCommands()
			args[i] = commands
			rest = rest.then("\n", others)
		}
	}
	return expand(format, args, formatWord).handForms().then("\n", rest)
}
