package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// An access is how Ansible logs in to a node.
type access struct {
	Host     string `json:"host"` // as ssh is to find it
	User     string `json:"user"`
	Port     int    `json:"port,omitempty"` // zero: the one that ssh takes
	Key      string `json:"key,omitempty"`
	Trusting bool   `json:"trusting,omitempty"` // host keys are not checked
	// Others are settings of Ansible's that are not followed here: a jump host, a password.
	Others []string `json:"others,omitempty"`
	// Known is what carbonio-check fleet has just found out, where ssh could add nothing to it.
	Known state `json:"known,omitempty"`
}

// unfollowed are variables of a host that change how Ansible logs in, besides those that
// are followed. A password and a private key are secrets, of which only the name is known.
var unfollowed = []string{
	"ansible_connection", "ansible_password", "ansible_ssh_pass", "ansible_ssh_password", "ansible_private_key_file", "ansible_ssh_private_key_file",
	"ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args", "ansible_ssh_executable",
}

// nodes are those of the inventory, the control node itself too where it is one: Ansible
// logs in to it like to any other. After carbonio-check fleet they are those that it went to.
func nodes(scope checks.Scope, host checks.Host) ([]checks.Target[access], error) {
	inv := scope.Topology.Inventory
	if inv == nil {
		return nil, nil
	}
	c, s := stand(host, placeOf(scope))
	if c.elsewhere(scope, scope.Self().Node) != "" {
		return nil, nil
	}
	values := map[string]map[string]platform.Var{}
	for _, key := range append([]string{"ansible_host", "ansible_ssh_host", "ansible_user", "ansible_ssh_user", "ansible_port", "ansible_ssh_port"}, unfollowed...) {
		values[key] = inv.Values(key)
	}
	var out []checks.Target[access]
	came, fleet := FleetVisits.Value(scope)
	went := map[string]Visit{}
	for name, visit := range came {
		went[strings.ToLower(name)] = visit
	}
	for _, n := range scope.Topology.Nodes {
		a := s.access(n.Name, values)
		if visit, ok := went[strings.ToLower(n.Name)]; ok {
			a = a.after(visit)
		} else if fleet {
			continue
		}
		if values["ansible_connection"][n.Name].Value != "local" {
			out = append(out, checks.Target[access]{Name: n.Name, Node: n.Name, Ask: a})
		}
	}
	return out, nil
}

// unfollowedOptions are to the command line what unfollowed is to the inventory.
var unfollowedOptions = []string{"--connection", "--connection-password-file", "--private-key", "--key-file", "--ssh-common-args", "--ssh-extra-args"}

// after is the access to a node that Ansible has just gone to.
func (a access) after(v Visit) access {
	for _, option := range slices.Concat(v.Options, v.Withheld) {
		if name, _, _ := strings.Cut(option, "="); slices.Contains(unfollowedOptions, name) {
			a.Others = append(a.Others, name)
		}
	}
	switch {
	case v.Silent > 0:
		a.Known = hung
	case v.Why == "" && len(a.Others) > 0:
		a.Known = proven
	}
	return a
}

// access is how Ansible logs in to a node when it is called as in the manual, with -u root.
func (s settings) access(node string, values map[string]map[string]platform.Var) access {
	a := access{Host: node, User: root, Key: s.Key, Trusting: s.Trusting, Others: slices.Clip(s.Others)}
	value := func(name string) string {
		for _, key := range []string{"ansible_" + name, "ansible_ssh_" + name} {
			if v, ok := values[key][node]; ok && v.Opaque != "" {
				a.Others = append(a.Others, key)
			} else if ok {
				return v.Value
			}
		}
		return ""
	}
	a.Host, a.User = cmp.Or(value("host"), a.Host), cmp.Or(value("user"), a.User)
	a.Port, _ = strconv.Atoi(value("port")) // none: ssh decides
	for _, key := range unfollowed {
		if v, ok := values[key][node]; ok && !usual(v.Value) {
			a.Others = append(a.Others, key)
		}
	}
	return a
}

// A login is how an attempt to log in ended.
type login struct {
	State state `json:"state"`
	// Words are those of ssh, or of the node.
	Words string `json:"words,omitempty"`
}

// state is how far a login came.
type state string

const (
	in         state = "in"         // a command was run
	proven     state = "proven"     // Ansible has run one, in a way that is not followed here
	hung       state = "hung"       // Ansible has waited in vain
	restricted state = "restricted" // the node accepts the key, and does not run the command
	refused    state = "refused"    // no key was accepted
	exhausted  state = "exhausted"  // the node allows fewer attempts than ssh has keys
	unknown    state = "unknown"    // the host key is not known
	changed    state = "changed"    // the host key is another one
	nameless   state = "nameless"   // the name does not resolve
	silenced   state = "silenced"   // no resolver responds
	unreached  state = "unreached"  // there is no connection
	dropped    state = "dropped"    // the SSH server ended the connection
	unclear    state = "unclear"    // anything else
)

// attempts is how often a connection that the server ends is made: a busy one refuses
// some, of which ours may be one.
const attempts = 3

func observeLogin(ctx context.Context, host checks.Host, t checks.Target[access]) (login, error) {
	if t.Ask.Known != "" {
		return login{State: t.Ask.Known}, nil
	}
	if !checks.IsShellSafe(t.Ask.Host, t.Ask.User) { // ssh gives them to commands of its own configuration
		return login{}, fmt.Errorf("%q is not the name of a host", t.Ask.User+"@"+t.Ask.Host)
	}
	for attempt := 1; ; attempt++ {
		said, err := host.Run(ctx, "ssh", t.Ask.arguments()...)
		exited, ended := errors.AsType[*checks.ExitError](err)
		switch {
		case err == nil:
			return login{State: in}, nil
		case !ended:
			return login{}, err
		}
		l := parseLogin(exited.Code, said, exited.Stderr)
		if l.State != dropped || attempt == attempts || !checks.WaitBeforeRetry(ctx) {
			return l, nil
		}
	}
}

// connectTimeout is half of Ansible's own, in seconds: a node that does not accept a connection
// by then is gone, and all others wait for this look.
const connectTimeout = "5"

// arguments log in without a question, and leave no trace here: no host key is stored, and
// no connection stays open. What ssh says goes to standard output (-E), apart from what
// the node says.
func (a access) arguments() []string {
	out := []string{"-E", "/dev/stdout", "-n", "-T", "-x", "-a", "-l", a.User}
	options := []string{
		"BatchMode=yes", "ConnectTimeout=" + connectTimeout, "StrictHostKeyChecking=yes", "UpdateHostKeys=no", "CheckHostIP=no",
		"ControlMaster=no", "ControlPath=none", "ClearAllForwardings=yes", "PermitLocalCommand=no", "LogLevel=INFO",
		"ServerAliveInterval=5", "ServerAliveCountMax=2",
	}
	if a.Trusting {
		options[2] = "StrictHostKeyChecking=no"
		options = append(options, "UserKnownHostsFile=/dev/null", "GlobalKnownHostsFile=/dev/null")
	}
	for _, o := range options {
		out = append(out, "-o", o)
	}
	if a.Port > 0 {
		out = append(out, "-p", strconv.Itoa(a.Port))
	}
	if a.Key != "" {
		out = append(out, "-i", a.Key)
	}
	return append(out, "--", a.Host, "true")
}

// endings are the words of OpenSSH by which its failures are told apart. The first that is
// there counts: a changed host key is also one that could not be verified.
var endings = []struct {
	words string
	state state
}{
	{"REMOTE HOST IDENTIFICATION HAS CHANGED", changed},
	{"host key is known for", unknown},
	{"Host key verification failed", unknown},
	{"Permission denied (", refused},
	{"Too many authentication failures", exhausted},
	{"Temporary failure in name resolution", silenced},
	{"Could not resolve hostname", nameless},
	{"ssh: connect to host", unreached},
	{"during banner exchange", unreached}, // nobody answers there
	{"not responding.", unreached},
	{"kex_exchange_identification:", dropped},
	{"Unable to negotiate with", dropped},
	{"Received disconnect from", dropped},
	{"Connection closed by", dropped},
	{"Connection reset by", dropped},
}

// ownFailure is the exit status of ssh for its own failures; any other is the command's,
// unless ssh could not even begin to write down what it does.
const (
	ownFailure = 255
	noLog      = "Couldn't open logfile"
)

// parseLogin reads how ssh ended: its status, what it said, and the last words of the node.
func parseLogin(status int, said, node string) login {
	if status != ownFailure && !strings.HasPrefix(node, noLog) {
		lines := strings.Fields(said) // what the node prints instead
		return login{restricted, checks.TruncateDetail(cmp.Or(strings.Join(lines, " "), node))}
	}
	for _, e := range endings {
		for line := range strings.Lines(said) {
			if strings.Contains(line, e.words) {
				return login{e.state, checks.TruncateDetail(strings.Trim(line, "@ \t\r\n"))}
			}
		}
	}
	last := strings.TrimSpace(said)
	return login{unclear, checks.TruncateDetail(cmp.Or(strings.TrimSpace(last[strings.LastIndexByte(last, '\n')+1:]), node))}
}
