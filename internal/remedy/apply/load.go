package apply

// This file turns rows of the table into commands.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Node is the machine whose programs get a new value. The zero value stands for an unknown one, and is enough for
// Postfix and nginx, which reload in the same way on every system.
type Node struct {
	checks.Vantage
	topology platform.Topology
}

// On returns a node of the platform.
func On(scope checks.Scope, name string) Node {
	vantage := scope.Vantage(name)
	vantage.Node = name
	return Node{vantage, scope.Topology}
}

// Load returns the steps that follow a change which a person has made. They are for the probing node; see
// [checks.Remedy.OnNode].
func (n Node) Load(settings ...Setting) checks.Remedy {
	plan := n.Plan(settings...)
	return plan.Remedy(shell.Sentencef("Then make %s load the settings.", plan.nameReaders()))
}

// A Plan is the way in which some settings reach their readers on one node.
type Plan struct {
	node     Node
	settings []Setting
	// readers is in the order of [InLoadOrder].
	readers readers
}

// Plan returns the plan for the settings.
func (n Node) Plan(settings ...Setting) Plan {
	all := xslices.Filter(programs.All, func(program *programs.Program) bool {
		return slices.ContainsFunc(settings, func(setting Setting) bool { return slices.Contains(setting.readers, program) })
	})
	return Plan{n, settings, InLoadOrder(all)}
}

// InLoadOrder returns the programs in the order in which one chain makes them load their files. Postfix follows the others,
// because its reload makes it try the restarted filters and LDAP again at once. nginx is last, because its reload fails on
// any error in its files, even an old one, and that ends the chain.
func InLoadOrder(readers []*programs.Program) []*programs.Program {
	last := []*programs.Program{programs.Postfix, programs.Nginx}
	return slices.SortedStableFunc(slices.Values(readers), func(a, b *programs.Program) int {
		return slices.Index(last, a) - slices.Index(last, b)
	})
}

// LimitedTo returns the plan without the readers that none of the components brings.
func (p Plan) LimitedTo(components []platform.Component) Plan {
	p.readers = xslices.Filter(p.readers, func(reader *programs.Program) bool { return reader.BelongsOn(platform.Node{Components: components}) })
	return p
}

// Remedy returns the sentence and the plan's cautions, and one chain of the changes and the plan's commands.
func (p Plan) Remedy(sentence shell.Command, changes ...shell.Command) checks.Remedy {
	remedy := checks.Fixf("%s", p.withCautions(sentence)).RunHere("%s", safecmd.Chain(p.commands(changes)...))

	// The two issues were corrected in carbonio-core 4.5.13 and 4.6.5.
	isAffected := !p.node.Release.Before(platform.Release26_6) && p.node.Release.Before(platform.Release26_9)
	if isAffected && !p.node.OS.UsesZmcontrol() && len(p.parameters()) > 0 {
		return remedy.Then(checks.Fixf("If the printed value is the old one, update carbonio-core, because configd in Carbonio 26.6 " +
			"may be unable to write main.cf (CO-3994, CO-4222). Until then, also set the value with postconf -e as root, and reload Postfix."))
	}
	return remedy
}

// Commented is like [Plan.Remedy] for commands that need a person's decision.
func (p Plan) Commented(sentence shell.Command, changes ...shell.Command) checks.Remedy {
	return checks.Fixf("%s", p.withCautions(sentence)).RunHere("%s", safecmd.Commented(p.commands(changes)...))
}

// withCautions returns the sentence, followed by what a person must know before running the commands.
func (p Plan) withCautions(sentence shell.Command) shell.Command {
	sentences := []shell.Command{sentence}
	if len(p.regenerated()) > 0 {
		sentences = append(sentences, shell.Sentencef("Regenerating the files overwrites manual edits, so a backup comes first."))
	}

	var interrupted []string
	for _, reader := range p.readers {
		if reader.RestartInterrupts != "" {
			interrupted = xslices.AppendMissing(interrupted, reader.RestartInterrupts)
		}
	}
	if len(interrupted) > 0 {
		sentences = append(sentences, shell.Sentencef("This briefly interrupts %s.", english.List(interrupted)))
	} else {
		sentences = append(sentences, shell.Sentencef("This interrupts nothing."))
	}

	if p.hasReadersElsewhere() {
		sentences = append(sentences, shell.Sentencef("Take one node at a time. A global change needs this on every node with the same component."))
	}
	return shell.Join(" ", sentences...)
}

// commands backs up the readers' files, makes the changes, regenerates the files, makes each reader load them, and prints
// the values in force.
func (p Plan) commands(changes []shell.Command) []shell.Command {
	commands := append(p.backups(), changes...)

	commands = append(commands, programs.RewriteCommand(p.regenerated()...))
	if p.writesTables() {
		commands = append(commands, fix.AsZextras("/opt/zextras/libexec/zmmtainit"))
	}

	for _, reader := range p.readers {
		commands = append(commands, reader.ReloadCommand(p.node.OS))
	}

	if parameters := p.parameters(); len(parameters) > 0 {
		commands = append(commands, shell.Commandf("%s %s", carbonio.PostconfPath, parameters))
	}
	for _, setting := range p.settings {
		commands = append(commands, setting.show)
	}
	return commands
}

// backups copies whole directories, because a single file may be missing. Only SpamAssassin's lies elsewhere. No edit of
// that file can be in use, because each start of amavis overwrites it.
func (p Plan) backups() []shell.Command {
	regenerated := p.regenerated()

	var commands []shell.Command
	if slices.Contains(regenerated, programs.Postfix) {
		commands = append(commands, safecmd.BackupDirectory("/opt/zextras/common/conf"))
	}
	if slices.ContainsFunc(regenerated, func(program *programs.Program) bool { return program != programs.Postfix }) {
		// The copy has passwords and keys, and the user zextras must not be able to put a link in its place.
		commands = append(commands, shell.Commandf("cp -aT --backup=numbered /opt/zextras/conf/ %s", safecmd.BackupPath("/root/carbonio-conf")))
	}
	return commands
}

// regenerated returns the readers whose files configd must write.
func (p Plan) regenerated() readers {
	changesMainCF := slices.ContainsFunc(p.settings, func(setting Setting) bool {
		return !setting.isInTables && slices.Contains(setting.readers, programs.Postfix)
	})
	return xslices.Filter(p.readers, func(reader *programs.Program) bool {
		return len(reader.Generated) > 0 && (reader != programs.Postfix || changesMainCF)
	})
}

func (p Plan) writesTables() bool {
	return slices.ContainsFunc(p.settings, func(setting Setting) bool { return setting.isInTables })
}

func (p Plan) parameters() []string {
	var parameters []string
	for _, setting := range p.settings {
		if setting.parameter != "" {
			parameters = xslices.AppendMissing(parameters, setting.parameter)
		}
	}
	return parameters
}

func (p Plan) hasReadersElsewhere() bool {
	return slices.ContainsFunc(p.node.topology.Nodes, func(other platform.Node) bool {
		return other.Name != p.node.Node && slices.ContainsFunc(p.readers, func(reader *programs.Program) bool { return reader.BelongsOn(other) })
	})
}

func (p Plan) nameReaders() string {
	return english.List(xslices.Map(p.readers, func(reader *programs.Program) string {
		if !shell.IsHarmless(reader.Name) { // A sentence refuses an apostrophe.
			return reader.Unit
		}
		return reader.Name
	}))
}
