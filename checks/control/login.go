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
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// loginParams describes how Ansible logs in to a node.
type loginParams struct {
	// Host is the name or address that is passed to ssh.
	Host string `json:"host"`
	User string `json:"user"`
	// Port is 0 if ssh should choose the port from its own configuration.
	Port             int    `json:"port,omitempty"`
	Key              string `json:"key,omitempty"`
	SkipHostKeyCheck bool   `json:"trusting,omitempty"`
	// Unsupported names the Ansible settings that the probe does not reproduce, such as a jump host or a password.
	Unsupported []string `json:"others,omitempty"`
	// Vault names an encrypted file that may hold other settings for the login.
	Vault string `json:"vault,omitempty"`
	// KnownState is the outcome of Ansible's own login during "carbonio-check fleet". If it is set, ssh is not run.
	KnownState loginState `json:"known,omitempty"`
}

// supportedHostVars lists the inventory variables that the login probe applies to its ssh command.
var supportedHostVars = []string{
	"ansible_host", "ansible_ssh_host", "ansible_user", "ansible_ssh_user", "ansible_port", "ansible_ssh_port",
}

// unsupportedHostVars lists the inventory variables that change Ansible's login but that the probe does not apply.
// Passwords and private keys are secrets, so the inventory parser keeps only the names of those variables.
var unsupportedHostVars = []string{
	"ansible_connection", "ansible_password", "ansible_ssh_pass", "ansible_ssh_password",
	"ansible_private_key_file", "ansible_ssh_private_key_file",
	"ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args", "ansible_ssh_executable",
}

// unsupportedAnsibleFlags lists the command-line options that change Ansible's login but that the probe does not apply.
var unsupportedAnsibleFlags = []string{
	"--connection", "--connection-password-file", "--private-key", "--key-file", "--ssh-common-args", "--ssh-extra-args",
}

// hostVarTable holds inventory variables, keyed by variable name and then by host name.
type hostVarTable map[string]map[string]platform.InventoryVar

func newHostVarTable(inventory *platform.Inventory) hostVarTable {
	hostVars := hostVarTable{}
	for _, key := range slices.Concat(supportedHostVars, unsupportedHostVars) {
		hostVars[key] = inventory.VarByHost(key)
	}
	return hostVars
}

// loginTargets returns the inventory's nodes, or none if this machine is not a control node.
// The control node itself is included if it is in the inventory, because Ansible also reaches it through SSH.
// After "carbonio-check fleet", only the nodes that Ansible tried to run on are included.
//
// A list of names needs no login for the installer. It gets only the logins that have failed, to find out why.
func loginTargets(scope checks.Scope, host checks.Host) ([]checks.Target[loginParams], error) {
	inventory := scope.Topology.InventoryOrList()
	if inventory == nil || isFleetNode(scope) {
		return nil, nil
	}
	controller, config := inspectControllerFiles(host, newControllerParams(scope))
	if !inventory.IsHostList && controller.notControlNodeReason(scope, scope.Self().Node) != "" {
		return nil, nil
	}

	hostVars := newHostVarTable(inventory)
	visits, isFleetRun := FleetVisits.Value(scope)
	visitsByLowerName := map[string]Visit{}
	for name, visit := range visits {
		visitsByLowerName[strings.ToLower(name)] = visit
	}

	var targets []checks.Target[loginParams]
	for _, node := range scope.Topology.Nodes {
		params := config.loginParamsFor(node.Name, hostVars)
		params.Vault = inventory.UnreadVaultFile(node.Name)

		visit, visited := visitsByLowerName[strings.ToLower(node.Name)]
		if isFleetRun && !visited || inventory.IsHostList && !visit.failedAtLogin() {
			continue
		}
		if visited {
			params = params.withFleetVisit(visit)
		}
		if inventory.IsHostList {
			params.User = cmp.Or(visit.user(), controller.User)
		}

		if hostVars["ansible_connection"][node.Name].Value != "local" {
			targets = append(targets, checks.Target[loginParams]{Name: node.Name, Node: node.Name, Ask: params})
		}
	}
	return targets, nil
}

// withFleetVisit returns p updated with the result of Ansible's own login to the node during "carbonio-check fleet". It
// adds the Ansible options that the probe cannot reproduce, and sets KnownState if running ssh would be pointless.
func (p loginParams) withFleetVisit(visit Visit) loginParams {
	for _, option := range slices.Concat(visit.Options, visit.Withheld) {
		if flag, _, _ := strings.Cut(option, "="); slices.Contains(unsupportedAnsibleFlags, flag) {
			p.Unsupported = append(p.Unsupported, flag)
		}
	}

	switch {
	case visit.Silent > 0:
		p.KnownState = loginAnsibleTimedOut
	case (visit.Why == "" || visit.hasUnverifiedHostKey()) && len(p.Unsupported) > 0:
		p.KnownState = loginDoneByAnsible
	}
	return p
}

// loginParamsFor returns how Ansible logs in to the node when it is run with "-u root", as the Carbonio manual shows.
func (c ansibleConfig) loginParamsFor(node string, hostVars hostVarTable) loginParams {
	params := loginParams{
		Key:              c.privateKeyFile,
		SkipHostKeyCheck: c.skipHostKeyCheck,
		Unsupported:      slices.Clip(c.unsupportedOptions),
	}

	// lookup returns the value of one of the node's connection variables.
	// If only Ansible can evaluate the value, as with a template, the variable is recorded as unsupported.
	lookup := func(suffix string) string {
		for _, key := range []string{"ansible_" + suffix, "ansible_ssh_" + suffix} {
			variable, ok := hostVars[key][node]
			if !ok {
				continue
			}
			if variable.Opaque == "" {
				return variable.Value
			}
			params.Unsupported = append(params.Unsupported, key)
		}
		return ""
	}
	params.Host = cmp.Or(lookup("host"), node)
	params.User = cmp.Or(lookup("user"), rootUser)
	params.Port, _ = strconv.Atoi(lookup("port"))

	for _, key := range unsupportedHostVars {
		if variable, ok := hostVars[key][node]; ok && !isHarmlessConnectionValue(variable.Value) {
			params.Unsupported = append(params.Unsupported, key)
		}
	}
	return params
}

// A loginOutcome is the result of an attempt to log in to a node.
type loginOutcome struct {
	State loginState `json:"state"`
	// Message is the relevant line of output from ssh or from the node.
	Message string `json:"words,omitempty"`
}

// isSilence reports whether nothing came back from the node. A refusal, or a connection without a greeting, shows that
// the node is running.
func (o loginOutcome) isSilence() bool {
	return o.State == loginUnreachable && reactionInError(o.Message) == mark.Dropped
}

// reactionInError returns what became of the connection, according to the error of an ssh that has not reached a server.
func reactionInError(message string) mark.Reaction {
	switch {
	case strings.Contains(message, "Connection refused"):
		return mark.Refused
	case strings.Contains(message, "ssh: connect to host"):
		return mark.Dropped
	}
	return mark.Mute
}

// A loginState classifies how an SSH login ended.
type loginState string

const (
	loginSucceeded       loginState = "in"
	loginDoneByAnsible   loginState = "proven"     // Ansible logged in with settings that the probe does not reproduce.
	loginAnsibleTimedOut loginState = "hung"       // The node did not respond to Ansible, so ssh was not tried.
	loginCommandRefused  loginState = "restricted" // The node accepted the key but did not run the command.
	loginKeyRefused      loginState = "refused"
	loginTooManyKeys     loginState = "exhausted" // The node allows fewer login attempts than ssh has keys to offer.
	loginHostKeyUnknown  loginState = "unknown"
	loginHostKeyChanged  loginState = "changed"
	loginNameNotFound    loginState = "nameless"
	loginDNSUnavailable  loginState = "silenced"
	loginUnreachable     loginState = "unreached"
	loginDisconnected    loginState = "dropped" // The SSH server closed the connection.
	loginOtherError      loginState = "unclear"
)

// maxLoginAttempts limits how often a login is tried when the server closes the connection.
// A busy SSH server drops some connections at random.
const maxLoginAttempts = 3

// observeLogin returns the outcome of logging in to a node.
//
// It runs ssh rather than using a library, because only ssh reads the keys, the agent, known_hosts and its
// configuration as it will for Ansible. The login runs nothing but "true", stores no host key and shares no connection.
// Ansible options such as a jump host or a password are not reproduced.
// If any are set, a failed login is judged as unknown.
func observeLogin(ctx context.Context, host checks.Host, target checks.Target[loginParams]) (loginOutcome, error) {
	params := target.Ask
	if params.KnownState != "" {
		return loginOutcome{State: params.KnownState}, nil
	}

	// The host and user must be shell-safe, because ssh substitutes them into commands in its own configuration.
	if !shell.IsPlain(params.Host, params.User) {
		return loginOutcome{}, fmt.Errorf("%q is not a valid user and hostname", params.User+"@"+params.Host)
	}

	for attempt := 1; ; attempt++ {
		output, err := host.Run(ctx, "ssh", params.sshArguments()...)
		if err == nil {
			return loginOutcome{State: loginSucceeded}, nil
		}
		exit, exited := errors.AsType[*checks.ExitError](err)
		if !exited {
			return loginOutcome{}, err
		}

		outcome := classifySSHExit(exit.Code, output, exit.Stderr)
		if outcome.State != loginDisconnected || attempt == maxLoginAttempts || !checks.WaitBeforeRetry(ctx) {
			return outcome, nil
		}
	}
}

// sshConnectTimeoutSeconds is half of Ansible's connection timeout.
// A node that takes longer is almost certainly down, and the whole run would wait for it.
const sshConnectTimeoutSeconds = "5"

// sshArguments returns the arguments for a login that never prompts, stores no host key and leaves no connection open.
// The option -E sends ssh's own messages to standard output, which separates them from the node's standard error.
func (p loginParams) sshArguments() []string {
	hostKeyChecking := "StrictHostKeyChecking=yes"
	if p.SkipHostKeyCheck {
		hostKeyChecking = "StrictHostKeyChecking=no"
	}

	options := []string{
		"BatchMode=yes", "ConnectTimeout=" + sshConnectTimeoutSeconds,
		hostKeyChecking, "UpdateHostKeys=no", "CheckHostIP=no",
		"ControlMaster=no", "ControlPath=none", "ClearAllForwardings=yes", "PermitLocalCommand=no", "LogLevel=INFO",
		"ServerAliveInterval=5", "ServerAliveCountMax=2",
	}
	if p.SkipHostKeyCheck {
		options = append(options, "UserKnownHostsFile=/dev/null", "GlobalKnownHostsFile=/dev/null")
	}

	args := []string{"-E", "/dev/stdout", "-n", "-T", "-x", "-a", "-l", p.User}
	for _, option := range options {
		args = append(args, "-o", option)
	}
	if p.Port > 0 {
		args = append(args, "-p", strconv.Itoa(p.Port))
	}
	if p.Key != "" {
		args = append(args, "-i", p.Key)
	}
	return append(args, "--", p.Host, "true")
}

// sshFailureMessages maps OpenSSH's error messages to login states. The first match wins.
// The order matters because ssh also prints "Host key verification failed" for a changed host key.
var sshFailureMessages = []struct {
	message string
	state   loginState
}{
	{"REMOTE HOST IDENTIFICATION HAS CHANGED", loginHostKeyChanged},
	{"host key is known for", loginHostKeyUnknown},
	{"Host key verification failed", loginHostKeyUnknown},
	{"Permission denied (", loginKeyRefused},
	{"Too many authentication failures", loginTooManyKeys},
	{"Temporary failure in name resolution", loginDNSUnavailable},
	{"Could not resolve hostname", loginNameNotFound},
	{"ssh: connect to host", loginUnreachable},
	{"during banner exchange", loginUnreachable}, // The port is open, but no SSH server responds.
	{"not responding.", loginUnreachable},
	{"kex_exchange_identification:", loginDisconnected},
	{"Unable to negotiate with", loginDisconnected},
	{"Received disconnect from", loginDisconnected},
	{"Connection closed by", loginDisconnected},
	{"Connection reset by", loginDisconnected},
}

const (
	// sshErrorExitStatus is the exit status of ssh for its own errors. Other statuses come from the remote command.
	sshErrorExitStatus = 255
	// sshCannotOpenLogMessage starts ssh's message that it cannot open its log file.
	// That is the only error of ssh itself whose exit status is not 255.
	sshCannotOpenLogMessage = "Couldn't open logfile"
)

// classifySSHExit returns the outcome of an ssh command that exited with a non-zero status.
func classifySSHExit(status int, stdout, stderr string) loginOutcome {
	if status != sshErrorExitStatus && !strings.HasPrefix(stderr, sshCannotOpenLogMessage) {
		// The node ran a forced command instead of ours, and that command's output explains why.
		nodeOutput := strings.Join(strings.Fields(stdout), " ")
		return loginOutcome{State: loginCommandRefused, Message: checks.TruncateErrorDetail(cmp.Or(nodeOutput, stderr))}
	}

	for _, failure := range sshFailureMessages {
		for line := range strings.Lines(stdout) {
			if strings.Contains(line, failure.message) {
				message := checks.TruncateErrorDetail(strings.Trim(line, "@ \t\r\n"))
				return loginOutcome{State: failure.state, Message: message}
			}
		}
	}

	output := strings.TrimSpace(stdout)
	lastLine := strings.TrimSpace(output[strings.LastIndexByte(output, '\n')+1:])
	return loginOutcome{State: loginOtherError, Message: checks.TruncateErrorDetail(cmp.Or(lastLine, stderr))}
}
