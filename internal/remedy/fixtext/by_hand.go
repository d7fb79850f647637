package fixtext

import (
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/byhand"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// This file gives an edit its form for a person, and arranges such forms.

// AsEdits returns a command that changes one file, with a backup and the edits as its form for a person.
func AsEdits(command shell.Command, edits ...checks.Edit) shell.Command {
	if len(edits) == 0 {
		return command
	}
	return command.ByHand(safecmd.Backup(edits[0].Path), Editing(edits...))
}

// Editing returns the step in which a person makes the edits; see [shell.Command.ByHand].
func Editing(edits ...checks.Edit) shell.Command {
	return shell.OnlyByHand(byhand.Form{Edits: strings.Join(xslices.Map(FormatEdits(edits), printable), "\n")})
}

// Additions returns the edits that add the lines to a file.
func Additions(path string, lines ...string) []checks.Edit {
	return xslices.Map(lines, func(line string) checks.Edit { return checks.Edit{Path: path, New: line} })
}

// Setting returns the edit that replaces the line of a setting whose present value is not recorded.
func Setting(path, key, line string) checks.Edit {
	return checks.Edit{Path: path, New: line, Remark: "this replaces any other line that sets " + key}
}

// printable returns observed text as one line that cannot control a terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\t':
			return ' '
		case !unicode.IsPrint(r):
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// ArrangeByHand is like [Arrange], with each step in the form for a person.
func ArrangeByHand(remedy checks.Remedy) []Block { return arrange(remedy, BlocksByHand) }

// BlocksByHand returns the blocks of one step in the form for a person. Commands that need a condition are commented.
func BlocksByHand(step checks.Step) []Block {
	form := step.ByHand()
	if form.StopIf != "" {
		step.Summary = strings.TrimSpace(step.Summary + " Do not go on if " + form.StopIf + ".")
		form = form.Commented()
	}
	if form.Edits == "" {
		step.Run = form.Commands
		return newBlocks(step)
	}

	sentence, remarks := step.Summary, ""
	if step.Automation != nil {
		sentence, _, remarks = CutEdits(sentence, step.Automation.Edits)
	}

	edits := Block{Prose: OnNode(step.Node, sentence), Kind: Edits, Lines: strings.Split(form.Edits, "\n")}
	var blocks []Block
	if form.Commands != "" {
		blocks = append(blocks, commandBlock(RunFirst, sentence, step.Node, form.Commands))
		edits.Prose, edits.IsContinuation = "Then edit:", true
	}
	blocks = append(blocks, edits)

	if form.LaterCommands != "" {
		return append(blocks, commandBlock(RunLater, remarks, step.Node, form.LaterCommands))
	}
	return append(blocks, Block{Prose: remarks})
}

// commandBlock returns a block of the given kind, unless its commands are commented.
func commandBlock(kind Kind, prose, node, commands string) Block {
	block := newBlock(checks.Step{Summary: prose, Node: node, Run: commands})
	if block.Kind == Run {
		block.Kind = kind
	}
	return block
}
