package checks

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/byhand"
)

// A Remedy is the list of steps that fix a finding, in order. It starts with a sentence, and commands may follow:
//
//	checks.Fixf("Stop %s, which occupies the port.", unit).Do(fix.DisableUnit{Unit: unit})
//	checks.Fixf("Find out why Patroni has stopped.").InspectOn(node, "journalctl -u patroni -n 50")
//
// Values are quoted or refused by package shell. One refused value refuses the whole remedy, and the check's general
// remedy applies instead.
type Remedy []Step

// A Step is one part of a remedy: either commands to paste, or advice.
type Step struct {
	// Summary is a sentence that says what the commands of this and the following steps do.
	Summary string `json:"summary,omitempty"`
	// Node is the node on which to paste the commands. It is empty if any machine will do.
	Node string `json:"node,omitempty"`
	// Run holds commands, or the lines of a file, that can be pasted unchanged.
	Run string `json:"run,omitempty"`
	// Advice is a sentence for a person to read.
	Advice string `json:"advice,omitempty"`
	// Repeatable is set if the commands can run unattended any number of times without harm.
	// Only the judge that wrote them can know that.
	Repeatable bool `json:"repeatable,omitempty"`
	// ReadOnly is set if the commands only look at something, and repair nothing.
	ReadOnly bool `json:"read_only,omitempty"`
	// IsText is set if Run holds no commands, but lines for a file or a DNS zone. They may be marked as shell comments.
	IsText bool `json:"is_text,omitempty"`
	// Here is set if the step is for the node that made the finding. [Remedy.ForVantage] fills in that node's name.
	Here bool `json:"-"`
	// IdentifiesMachine is set if the commands only show which machine a node is. They need no caution that it may be
	// the wrong one.
	IdentifiesMachine bool `json:"-"`
	// IsAside is set for advice on a rare case. The terminal shows it only with --verbose.
	IsAside bool `json:"-"`
	// Restarts is the [Cluster.Service] of which the commands restart a running member, if it has several. The commands
	// become a comment unless the run has confirmed that the cluster can spare the step's node.
	Restarts string `json:"-"`
	// Automation is set if the judge proposes the step for the generated playbook and script.
	Automation *Automation `json:"-"`

	// sentence and commands are the sources of Summary or Advice, and of Run. They hold the forms for both operating
	// systems.
	sentence, commands shell.Command
	// writtenPaths has one path a line. It is no slice, because steps are comparable.
	writtenPaths string
}

// Writes returns the paths of the files that the step's commands write, if they come from a [FileAction].
func (s Step) Writes() []string {
	if s.writtenPaths == "" {
		return nil
	}
	return strings.Split(s.writtenPaths, "\n")
}

// ByHand returns what a person does in place of pasting Run; see [shell.Command.ByHand].
func (s Step) ByHand() byhand.Form { return s.commands.HandForm(s.Run) }

// everyAffectedNodeLabel is shown in place of a node name in a remedy step if several nodes report the same fault about
// themselves.
const everyAffectedNodeLabel = "each node that sees it"

// Fixf returns a remedy of one sentence, which says what to do. It starts with a capital letter and ends with a full
// stop. See [shell.Sentencef] for the arguments.
func Fixf(format shell.Format, args ...any) Remedy {
	sentence := shell.Sentencef(format, args...)
	return Remedy{{Advice: sentence.String(), sentence: sentence}}
}

// Run returns r followed by commands that can be pasted on any machine. See [shell.Commandf] for the arguments.
func (r Remedy) Run(format shell.Format, args ...any) Remedy {
	return r.withCommands(Step{}, shell.Commandf(format, args...))
}

// RunHere returns r followed by commands for the node that made the finding.
func (r Remedy) RunHere(format shell.Format, args ...any) Remedy {
	return r.withCommands(Step{Here: true}, shell.Commandf(format, args...))
}

// RunOn returns r followed by commands for the named node.
func (r Remedy) RunOn(node string, format shell.Format, args ...any) Remedy {
	return r.withCommands(Step{Node: node}, shell.Commandf(format, args...))
}

// Inspect is like [Remedy.Run], for commands that change nothing.
func (r Remedy) Inspect(format shell.Format, args ...any) Remedy {
	return r.InspectOn("", format, args...)
}

// InspectHere is like [Remedy.RunHere], for commands that change nothing.
func (r Remedy) InspectHere(format shell.Format, args ...any) Remedy {
	return r.withCommands(Step{Here: true, ReadOnly: true, Repeatable: true}, shell.Commandf(format, args...))
}

// InspectOn is like [Remedy.RunOn], for commands that change nothing.
func (r Remedy) InspectOn(node string, format shell.Format, args ...any) Remedy {
	return r.withCommands(Step{Node: node, ReadOnly: true, Repeatable: true}, shell.Commandf(format, args...))
}

// AsReadOnly returns r as if all its commands had been added with [Remedy.Inspect]. It serves commands that come from
// a helper that also builds repairs.
func (r Remedy) AsReadOnly() Remedy {
	steps := r.Repeatable()
	for i, step := range steps {
		steps[i].ReadOnly = step.Run != ""
	}
	return steps
}

// AsText returns r with its last step marked as lines for a file or a DNS zone; see [Step.IsText].
func (r Remedy) AsText() Remedy {
	steps := slices.Clone(r)
	if last := len(steps) - 1; last >= 0 {
		steps[last].IsText = steps[last].Run != ""
	}
	return steps
}

// Do returns r followed by an action that a person carries out on the node that made the finding.
func (r Remedy) Do(action Action) Remedy { return r.withAction(Step{Here: true}, action) }

// DoOn returns r followed by an action that a person carries out on the named node.
func (r Remedy) DoOn(node string, action Action) Remedy {
	return r.withAction(Step{Node: node}, action)
}

// Automate is like [Remedy.Do], but also proposes the action for the generated playbook and script.
// The action must fix the fault on its own node, stop nothing and need no decision.
func (r Remedy) Automate(action AutomatableAction) Remedy {
	automation := action.Automation()
	if len(automation.Tasks) == 0 {
		return r.Do(action)
	}
	return r.withAction(Step{Here: true, Repeatable: true, Automation: &automation}, action)
}

func (r Remedy) withAction(step Step, action Action) Remedy {
	if writer, writesFiles := action.(FileAction); writesFiles {
		step.writtenPaths = strings.Join(writer.Writes(), "\n")
	}
	if inspection, ok := action.(interface{ IsReadOnly() bool }); ok && inspection.IsReadOnly() {
		step.ReadOnly, step.Repeatable = true, true
	}
	return r.withCommands(step, action.Command())
}

// withCommands returns r followed by the step with the given commands. A sentence that stands directly before the step
// becomes its summary. Empty commands add nothing, but their tasks go to that sentence.
func (r Remedy) withCommands(step Step, commands shell.Command) Remedy {
	last := len(r) - 1
	followsSentence := last >= 0 && r[last].Advice != ""

	if commands == (shell.Command{}) {
		if !followsSentence || step.Automation == nil {
			return r
		}
		step.sentence, step.Advice, step.Repeatable = r[last].sentence, r[last].Advice, false
		return r[:last].Then(Remedy{step})
	}

	step.commands = commands
	step.Run = commands.String()

	if followsSentence {
		step.sentence = r[last].sentence
		step.Summary = r[last].Advice
		r = r[:last]
	}
	return r.Then(Remedy{step})
}

// Then returns r followed by more steps.
func (r Remedy) Then(more ...Remedy) Remedy {
	return slices.Concat(append([]Remedy{r}, more...)...)
}

// IsRefused reports whether a value in the remedy is unsafe to paste.
func (r Remedy) IsRefused() bool {
	return slices.ContainsFunc(r, func(step Step) bool {
		hasUnsafeNode := step.commands != shell.Command{} && step.Node != "" && !shell.IsPlain(step.Node)
		return hasUnsafeNode || step.sentence.IsRefused() || step.commands.IsRefused()
	})
}

// Or returns r, or the fallback if r is empty or refused.
func (r Remedy) Or(fallback Remedy) Remedy {
	if len(r) == 0 || r.IsRefused() {
		return fallback
	}
	return r
}

// OnNode returns r with the given node on all commands that do not name one yet.
func (r Remedy) OnNode(node string) Remedy {
	steps := slices.Clone(r)
	for i, step := range steps {
		if step.Run != "" && step.Node == "" {
			steps[i].Node = node
			steps[i].Here = false
		}
	}
	return steps
}

// Repeatable returns r with all commands marked as safe to repeat; see [Step.Repeatable].
func (r Remedy) Repeatable() Remedy {
	steps := slices.Clone(r)
	for i, step := range steps {
		steps[i].Repeatable = step.Run != ""
	}
	return steps
}

// ForVantage returns r with a node name filled into all steps made by [RunHere]. The parameter vantage names the node
// that made the finding. Pass "" if several nodes made it; the steps then get a label that stands for all of them.
func (r Remedy) ForVantage(vantage string) Remedy {
	steps := slices.Clone(r)
	for i, step := range steps {
		if step.Here {
			steps[i].Node = cmp.Or(vantage, everyAffectedNodeLabel)
		}
	}
	return steps
}

// ForSystems returns r with each step in the form for the operating system of its node. Until then, a remedy has the
// forms for Ubuntu. osOf receives "" for a step that names no node.
func (r Remedy) ForSystems(osOf func(node string) OS) Remedy {
	var steps Remedy
	for _, step := range r {
		if osOf(step.Node).Family() == "rhel" {
			step = step.forRHEL()
		}
		if step.Run != "" || step.Advice != "" {
			steps = append(steps, step)
		}
	}
	return steps
}

func (s Step) forRHEL() Step {
	if s.commands != (shell.Command{}) {
		s.Run = s.commands.OnRHEL()
	}

	switch {
	case s.sentence == shell.Command{}:
	case s.Run == "":
		s.Summary = ""
		s.Advice = s.sentence.OnRHEL()
	default:
		s.Summary = s.sentence.OnRHEL()
	}
	return s
}

// Lines returns the step in a form that is safe to paste: its commands, or its advice as shell comments.
func (s Step) Lines() []string {
	if s.Run != "" {
		return strings.Split(s.Run, "\n")
	}
	return commentLines(s.Advice)
}

// SummaryLines returns the step's summary as shell comments, or nil if it has none.
func (s Step) SummaryLines() []string {
	if s.Summary == "" {
		return nil
	}
	return commentLines(s.Summary)
}

func commentLines(text string) []string {
	return strings.Split("# "+strings.ReplaceAll(text, "\n", "\n# "), "\n")
}

// String returns the remedy as a script to paste.
// Wherever the commands move to another node, a shell comment names that node.
func (r Remedy) String() string {
	var lines []string
	currentNode := ""
	for _, step := range r {
		lines = append(lines, step.SummaryLines()...)
		if step.Node != currentNode && (step.Node == everyAffectedNodeLabel || shell.IsPlain(step.Node)) {
			currentNode = step.Node
			lines = append(lines, "# on "+step.Node)
		}
		lines = append(lines, step.Lines()...)
	}
	return strings.Join(lines, "\n")
}

// FitRemedies rewrites the remedy of each finding for the operating systems of the nodes on which it runs.
// A node that ran no probes is assumed to have the system of the platform's first node.
func (s Scope) FitRemedies(findings []Finding) {
	systems := map[string]OS{}
	var firstSystem OS
	for _, vantage := range slices.Concat(s.PlatformVantages(), s.Vantages) {
		systems[vantage.Node] = vantage.OS
		firstSystem = cmp.Or(firstSystem, vantage.OS)
	}

	for i := range findings {
		finding := &findings[i]
		finding.Remedy = finding.Remedy.ForSystems(func(node string) OS {
			return cmp.Or(systems[cmp.Or(node, finding.Vantage)], firstSystem)
		})
	}
}
