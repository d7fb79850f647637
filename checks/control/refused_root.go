package control

// This file handles nodes that refuse the login as root, as cloud images do. All of them get the same fix, so that the
// report shows them as one problem.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// redirectionPattern matches the text of the command that cloud images put in front of root's key, and captures the user
// that it asks for. The first form is DISABLE_USER_OPTS in cloud-init's ssh_util.py, and the second that of older images.
var redirectionPattern = lazyregexp.New(`Please login as the (?:user "(.*?)"|(\S+) user) rather than (?:the user "root"|root user)`)

// userNamePattern matches the names that may go into a command.
var userNamePattern = lazyregexp.New(`^[A-Za-z_][\w.-]{0,31}$`)

// requestedUser returns the user that a node asks for in place of root, or "" if it names none that can be used.
// cloud-init asks for NONE if the image has no default user.
func requestedUser(output string) string {
	match := redirectionPattern.FindStringSubmatch(output)
	if match == nil {
		return ""
	}

	user := match[1] + match[2]
	if !userNamePattern.MatchString(user) || user == "NONE" || user == rootUser {
		return ""
	}
	return user
}

// isRedirected reports whether the node accepted root's key, but asked for another user.
func (o loginOutcome) isRedirected() bool {
	return o.State == loginCommandRefused && redirectionPattern.MatchString(o.Message)
}

// wasRefusedAsRoot reports whether Ansible failed because the node does not let root in.
func (v Visit) wasRefusedAsRoot() bool {
	wasDenied := v.failedAtLogin() && strings.Contains(v.Why, "Permission denied (")
	return wasDenied && v.user() == rootUser || redirectionPattern.MatchString(v.Why)
}

// rootRefusals describes the nodes of a run that refuse the login as root.
type rootRefusals struct {
	// visits holds the outcome of "carbonio-check fleet" by node. It is empty for other runs.
	visits map[string]Visit
	// login has the options of the run, or the usual ones if it was no run of fleet.
	login Visit
	// users are the users that the nodes ask for.
	users []string
	// redirecting are the nodes that ask for another user, and that fleet has reached.
	redirecting  []string
	hasInventory bool
}

func findRootRefusals(scope checks.Scope, observations checks.Observations) rootRefusals {
	r := rootRefusals{visits: map[string]Visit{}, hasInventory: scope.Topology.Inventory != nil}

	var outputs []string
	for result := range fleetVisitProbe.Results(observations) {
		r.visits[result.Target.Name] = result.Target.Ask
		r.login = result.Target.Ask
		outputs = append(outputs, result.Target.Ask.Why)
	}
	r.login = r.login.orUsualOptions(scope)

	for result := range loginProbe.Results(observations) {
		outcome, _ := result.Data()
		outputs = append(outputs, outcome.Message)
		if outcome.isRedirected() && r.wasReached(result.Target.Name) {
			r.redirecting = append(r.redirecting, result.Target.Name)
		}
	}

	r.users = slices.DeleteFunc(xslices.SortedUnique(xslices.Map(outputs, requestedUser)), func(user string) bool { return user == "" })
	return r
}

// wasReached reports whether fleet has run the checks on the node.
func (r rootRefusals) wasReached(node string) bool {
	visit, wasVisited := r.visits[node]
	return wasVisited && visit.Why == ""
}

// deferToVisit returns the finding on a login, or a skip if it would only repeat that the node has refused Ansible as root.
// A failure stays, because the visit is then reported as its consequence.
func (r rootRefusals) deferToVisit(result loginResult, finding checks.Finding) checks.Finding {
	node := result.Target.Name
	if r.visits[node].wasRefusedAsRoot() && (finding.Status == checks.Warn || finding.Status == checks.Unknown) {
		return sshCheck.Skip(checks.Unobserved(result.Vantage), node, "%s refuses Ansible's login as root (see %s)", node, FleetNodesCheck.ID)
	}
	return finding
}

// remedy returns the remedy for a node that refuses root. If fleet has reached the node as another user, only the login of
// Carbonio's playbooks is left to mend.
func (r rootRefusals) remedy(node string) checks.Remedy {
	const useInventory = "set ansible_user and ansible_become in the inventory"

	switch {
	case slices.Contains(r.redirecting, node):
		unblock := checks.Fixf("Remove the cloud image's forced command that blocks root's SSH key.")
		return r.login.ansibleRemedy(unblock, strings.Join(r.redirecting, ","),
			`-b -m replace -a 'path=/root/.ssh/authorized_keys regexp="^no-port-forwarding.*exit 142. " backup=true'`).
			Then(checks.Fixf("If root logins are not allowed, " + useInventory + " instead."))
	case r.wasReached(node):
		return checks.Fixf("Carbonio's playbooks log in as root, unless you " + useInventory + ".").Then(allowRootRemedy)
	case r.hasInventory:
		return r.otherUserRemedy().Then(checks.Fixf("To run Carbonio's playbooks as another user than root, " + useInventory +
			". An ansible_user there overrides --user."))
	}
	return r.otherUserRemedy()
}

var allowRootRemedy = checks.Fixf("To log in as root, add your public key to /root/.ssh/authorized_keys on each of these nodes, and " +
	"allow key logins with sshd's option PermitRootLogin.")

// otherUserRemedy returns the remedy that runs fleet as another user than root.
func (r rootRefusals) otherUserRemedy() checks.Remedy {
	switch len(r.users) {
	case 0:
		return checks.Fixf(`Run fleet with "-- --user NAME --become" at the end, where NAME is a user who has your SSH key and may ` +
			"use sudo. If sudo needs a password, also add --ask-become-pass.").Then(allowRootRemedy)
	case 1:
		sentence := checks.Fixf("Run fleet as the user %s, and keep any other arguments that you gave.", r.users[0])
		return r.login.without("--user", "--become").fleetRemedy(sentence, shell.Commandf("--user %s --become", r.users[0]))
	}
	return checks.Fixf(`The nodes ask for different users (%s), but "-- --user NAME --become" names only one. Set ansible_user `+
		`for each node in an inventory, and run fleet with "-- --become" at the end.`, english.List(r.users))
}

// judgeUnprivilegedVisits returns the group of the results that are missing because fleet ran without root on some nodes.
// The runner drops it unless another module adds such a result.
func judgeUnprivilegedVisits(scope checks.Scope, observations checks.Observations) []checks.Finding {
	var nodes []string
	var last checks.ProbeResult[Visit, checks.NoParams]
	for result := range fleetVisitProbe.Results(observations) {
		if scope.Vantage(result.Target.Name).Unprivileged {
			nodes = append(nodes, result.Target.Name)
			last = result
		}
	}
	if len(nodes) == 0 {
		return nil
	}

	const maxListed = 3
	sentence := checks.Fixf("Repeat the run with --become, and keep any other arguments that you gave. If sudo needs a password, " +
		"also add --ask-become-pass.")
	group := FleetNodesCheck.Unknown(last, fault.NodesWithoutRootRef().Target(),
		"some checks need root, but Ansible did not become root on %s", english.ListUpTo(nodes, maxListed)).
		WithRemedy(last.Target.Ask.without("--become").fleetRemedy(sentence, shell.Commandf("--become")))
	return []checks.Finding{group.AsGroup()}
}
