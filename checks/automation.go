package checks

import (
	"net/netip"

	"carbonio-check/checks/shell"
)

// An Action is a typed change to a node, such as "set the host name". Package fix has the common ones.
type Action interface {
	// Command returns the commands with which a person makes the change.
	// They are safe to run twice, and are [shell.Refused] if a value of the action is unsafe.
	Command() shell.Command
}

// A FileAction is an action that writes files. The runner decides by their paths whether it may be offered.
type FileAction interface {
	Action
	// Writes returns the paths of the files that the action creates or changes.
	Writes() []string
}

// An AutomatableAction is an action that the generated playbook and script can carry out too.
type AutomatableAction interface {
	Action
	// Automation returns the same change as Ansible tasks. It has none if this instance needs a person.
	Automation() Automation
}

// An Automation is a judge's proposal to carry out a step in the generated playbook or script. The playbook runs the
// tasks, and the script runs the step's own commands.
// The runner accepts or withholds it once all findings are known.
type Automation struct {
	Tasks []Task
	// Preconditions must hold before the play changes anything. Together they state that what the tasks change is
	// either as it was observed or already as wanted, so that an outdated playbook stops.
	Preconditions []Precondition

	// Edits show a person what the step changes in files.
	Edits []Edit `json:"-"`
	// HasPlainCommand is set if the step's command is short and needs no guard, so that reports show it and not the edits.
	HasPlainCommand bool
	// DoneTest succeeds if the change has been made, and changes nothing. Without it, the script runs the step and
	// compares the files.
	DoneTest shell.Command

	// OnlyBeforeInstallation is set if the change would harm a running Carbonio, as a new name, address or time does.
	OnlyBeforeInstallation bool
	// Addresses lists the addresses of nodes that the tasks write. An independent source must confirm each of them.
	Addresses []NodeAddress

	// Withheld is the reason why the step is left to a person after all. The runner sets it.
	Withheld string
}

// An Edit is the change of one line of a file. It is made from observed text, and so has no secrets.
type Edit struct {
	Path string
	// Old is empty if the line is added, and New if it is removed.
	Old, New string
	// Remark stands in place of both if the line is unknown, or if the file is no text.
	Remark string
}

// A NodeAddress is an address that a fix gives to a node's name.
type NodeAddress struct {
	Node    string
	Address netip.Addr
}

// A Task is one call of an Ansible module. It must be idempotent, and support check mode.
type Task struct {
	// Name says what the task does, without values: "Set the host name". The playbook merges the tasks of several nodes
	// if they differ only in the values of Args.
	Name string
	// Module is the module's full name, such as "ansible.builtin.lineinfile".
	Module string
	// Args are the module's arguments.
	Args map[string]TaskValue
	// Keywords are further keywords of the task, such as "register" and "changed_when". A "when" is combined with the
	// playbook's own condition.
	Keywords map[string]TaskValue
}

// A TaskValue is a value in a [Task]: a [TaskText], [TaskList], [TaskFlag] or [TaskExpression].
type TaskValue interface{ isTaskValue() }

type (
	// A TaskText is text that Ansible must not evaluate.
	TaskText string
	// A TaskList is a list of texts that Ansible must not evaluate.
	TaskList []string
	// A TaskFlag is a Boolean.
	TaskFlag bool
	// A TaskExpression is text that Ansible evaluates, such as "{{ key.dest }}". It must be a constant.
	TaskExpression string
)

func (TaskText) isTaskValue()       {}
func (TaskList) isTaskValue()       {}
func (TaskFlag) isTaskValue()       {}
func (TaskExpression) isTaskValue() {}

// A Precondition is a statement about the content of a file. A missing file counts as empty.
type Precondition struct {
	Path string
	// Pattern is a regular expression of Python, in which ^ and $ match at each line.
	Pattern string
	// OfChecksum applies the pattern to the SHA-256, in hexadecimal, of the file's entries instead of its text. The
	// entries are its lines without comments and white space, sorted and joined.
	OfChecksum bool
	// MustNotMatch reverses the test. Otherwise the pattern must match.
	MustNotMatch bool
	// Expected says in words what must hold: "the host name is localhost or mta1.example.com".
	Expected string
}
