// Package fixtext arranges a fix for a reader: its advice as prose, and its commands in labelled groups.
package fixtext

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// A Kind says what the lines of a block are for. Those for commands are labels.
type Kind string

// The kinds of lines.
const (
	// Text is lines for a file or a DNS zone, which the sentence before them introduces.
	Text Kind = ""
	// Edits is the lines that the fix changes; see [FormatEdits].
	Edits Kind = "Edits"
	// Inspect is commands that only look.
	Inspect Kind = "Inspect"
	// Run is commands that change something.
	Run Kind = "Run"
	// RunFirst and RunLater are the commands before and after edits that a person makes.
	RunFirst Kind = "First run"
	RunLater Kind = "Then run"
	// Guarded is commands that need a decision or an edit first. They are shell comments, so pasting them does nothing.
	Guarded Kind = "Remove the leading # and run"
)

const commentPrefix = "# "

// A Block is prose, followed by the lines that it introduces. Either may be missing.
type Block struct {
	// Prose may have line breaks, as in a list of changes.
	Prose string
	// IsContinuation is set if the prose only leads from the previous block to the lines.
	IsContinuation bool
	Kind           Kind
	// Nodes are the machines on which the lines run. There are none if any machine will do.
	Nodes []string
	// Lines must not be wrapped like prose.
	Lines []string
}

// Label returns the words that stand before the lines, such as "Run on svc1:", or "" if they need none.
func (b Block) Label() string {
	switch {
	case len(b.Lines) == 0 || b.Kind == Text || b.Kind == Edits:
		return ""
	case len(b.Nodes) == 0:
		return string(b.Kind) + ":"
	}
	return string(b.Kind) + " on " + strings.Join(b.Nodes, ", ") + ":"
}

// HasCommands reports whether the lines are meant for a shell.
func (b Block) HasCommands() bool { return b.Label() != "" }

// FittedLines returns the lines, with commands broken to fit the width where that is possible between words.
func (b Block) FittedLines(width int) []string {
	if !b.HasCommands() {
		return b.Lines
	}
	if !xslices.All(b.Lines, isComment) {
		return strings.Split(safecmd.WrapBetweenWords(strings.Join(b.Lines, "\n"), width), "\n")
	}

	commands := xslices.Map(b.Lines, func(line string) string { return strings.TrimPrefix(line, commentPrefix) })
	wrapped := safecmd.WrapBetweenWords(strings.Join(commands, "\n"), width-len(commentPrefix))
	return xslices.Map(strings.Split(wrapped, "\n"), func(line string) string { return commentPrefix + line })
}

func isComment(line string) bool { return strings.HasPrefix(line, commentPrefix) }

// CanBeIndented reports whether the lines still work if they are pasted with spaces before them. A here-document would
// never end.
func (b Block) CanBeIndented() bool {
	return !slices.ContainsFunc(b.Lines, func(line string) bool { return strings.Contains(line, "<<'") })
}

// Arrange returns the blocks of a remedy, in the order of its steps. A sentence that consecutive steps share stands
// once, and so do the commands that several nodes run in turn.
func Arrange(remedy checks.Remedy) []Block { return arrange(remedy, newBlocks) }

func arrange(remedy checks.Remedy, blocksOf func(checks.Step) []Block) []Block {
	var blocks []Block
	lastProse := ""
	for _, step := range remedy {
		parts := blocksOf(step)
		if parts[0].Prose == lastProse && len(parts) == 1 {
			parts[0].Prose = ""
		}
		lastProse = cmp.Or(parts[0].Prose, lastProse)

		for _, block := range parts {
			if len(blocks) == 0 || !blocks[len(blocks)-1].absorb(block) {
				blocks = append(blocks, block)
			}
		}
	}
	return blocks
}

// newBlocks returns the block of a step, after one for the edits if its prose shows any.
func newBlocks(step checks.Step) []Block {
	if step.Automation == nil {
		return []Block{newBlock(step)}
	}
	before, lines, after := CutEdits(cmp.Or(step.Summary, step.Advice), step.Automation.Edits)
	if len(lines) == 0 {
		return []Block{newBlock(step)}
	}

	edits := Block{Prose: before, Kind: Edits, Lines: lines}
	if step.Run == "" {
		edits.Prose = OnNode(step.Node, before)
		step.Node = ""
	}
	step.Summary, step.Advice = after, ""
	return []Block{edits, newBlock(step)}
}

// OnNode returns prose that names the node, which may be empty.
func OnNode(node, prose string) string {
	if node == "" || strings.Contains(" "+prose, " "+node) {
		return prose
	}
	if prose == "" {
		return "On " + node + ":"
	}

	// A fix starts with a verb or a conjunction. A word such as "LDAP" keeps its capitals.
	word := capitalizedWordPattern.FindString(prose)
	return "On " + node + ", " + strings.ToLower(word) + prose[len(word):]
}

var capitalizedWordPattern = lazyregexp.New(`^[A-Z][a-z]*\b`)

func newBlock(step checks.Step) Block {
	block := Block{Prose: cmp.Or(step.Summary, step.Advice)}
	if step.Run == "" {
		block.Prose = OnNode(step.Node, block.Prose)
		return block.withQuotedCommand()
	}

	if step.Node != "" {
		block.Nodes = []string{step.Node}
	}
	block.Lines = strings.Split(step.Run, "\n")

	switch {
	case step.IsText:
		block.Lines = xslices.Map(block.Lines, func(line string) string { return strings.TrimPrefix(line, commentPrefix) })
	case xslices.All(block.Lines, isComment):
		block.Kind = Guarded
		if strings.Contains(block.Prose, "#") { // The sentence has explained the sign.
			block.Kind = Run
		}
	case step.ReadOnly:
		block.Kind = Inspect
	default:
		block.Kind = Run
	}
	return block
}

// withQuotedCommand moves a command out of the advice, which quotes it below a line that ends with a colon.
func (b Block) withQuotedCommand() Block {
	sentence, command, hasCommand := strings.Cut(b.Prose, ":\n")
	if !hasCommand {
		return b
	}

	lines := xslices.Map(strings.Split(command, "\n"), func(line string) string { return commentPrefix + line })
	return Block{Prose: sentence + ".", Kind: Guarded, Lines: lines}
}

// absorb adds the next block to b if the two read as one, and reports whether it did.
func (b *Block) absorb(next Block) bool {
	switch {
	case next.Prose == "" && len(next.Lines) == 0:
	case len(b.Lines) == 0 && !strings.Contains(b.Prose, "\n") && (b.Prose == "" || next.Prose == ""):
		next.Prose = cmp.Or(b.Prose, next.Prose)
		*b = next
	case next.Prose != "" || next.Kind != b.Kind:
		return false
	case slices.Equal(b.Nodes, next.Nodes):
		b.Lines = append(b.Lines, next.Lines...)
	case slices.Equal(b.Lines, next.Lines):
		b.Nodes = append(b.Nodes, next.Nodes...)
	default:
		return false
	}
	return true
}
