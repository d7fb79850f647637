package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// replicaProblem is a fault in the replication of one account. An account is counted only under its worst problem.
type replicaProblem string

const (
	// problemSameMailstore means that the only replica is on the account's own mailstore.
	problemSameMailstore replicaProblem = "on-itself"
	// problemUnavailable means that the destination mailstore reports the replica as unavailable, and the replica
	// receives no changes.
	problemUnavailable replicaProblem = "unavailable"
	// problemNoKafka means that the replica's destination mailstore cannot connect to Kafka.
	problemNoKafka replicaProblem = "cut-off"
	// problemPaused means that an administrator has paused the replication.
	problemPaused replicaProblem = "paused"
	// problemStalled means that the replica lags behind and receives no changes.
	problemStalled replicaProblem = "behind"
	// problemUnknownDestination means that the replica is unavailable and its destination is not a mailstore.
	problemUnknownDestination replicaProblem = "astray"
	// problemAccountGone means that LDAP has no such account on this mailstore.
	problemAccountGone replicaProblem = "gone"
	// problemNoReplica means that the account has no replica.
	problemNoReplica replicaProblem = "missing"
	// problemEqualPriority means that two replicas of the account have the same priority.
	problemEqualPriority replicaProblem = "tied"
	// problemCatchingUp means that the replica is incomplete, but is receiving changes.
	problemCatchingUp replicaProblem = "catching-up"
)

// problemsBySeverity lists every replicaProblem, starting with the most severe.
var problemsBySeverity = []replicaProblem{
	problemSameMailstore, problemUnavailable, problemNoKafka, problemPaused, problemStalled,
	problemUnknownDestination, problemAccountGone, problemNoReplica, problemEqualPriority, problemCatchingUp,
}

// severityRank returns the problem's position in problemsBySeverity, so a lower rank is more severe.
func (p replicaProblem) severityRank() int { return slices.Index(problemsBySeverity, p) }

// maxListedProblemAccounts limits how many accounts an observation names, because account names are personal data.
const maxListedProblemAccounts = 10

// accountsData summarizes the replication of the accounts on one mailstore.
type accountsData struct {
	// Accounts is the number of accounts that should have a replica: the active accounts of people and rooms.
	Accounts   int                    `json:"accounts,omitempty"`
	Replicated int                    `json:"replicated"`
	Problems   map[replicaProblem]int `json:"troubles,omitempty"`
	Worst      []problemAccount       `json:"worst,omitempty"`
	// LDAPError is the error from listing the accounts in LDAP.
	// If it is set, the probe could not find out which accounts lack a replica.
	LDAPError string `json:"unlisted,omitempty"`
	// LDAPSample describes the answer behind LDAPError, if it was not understood.
	LDAPSample string `json:"unlisted_sample,omitempty"`
}

// problemAccount is an account with its worst replication problem.
type problemAccount struct {
	Name        string         `json:"name"`
	Problem     replicaProblem `json:"trouble"`
	Destination string         `json:"destination,omitempty"`
	// Lag is the number of changes that the replica is behind.
	Lag int64 `json:"lag,omitempty"`

	id       string
	position replicaPosition
}

// replicaPosition records the progress of a replica. It changes whenever the replica receives any data.
type replicaPosition struct{ sequence, item lenientInt }

// accountStatus is one account in the output of Carbonio's command getAccountStatus.
type accountStatus struct {
	Name     string          `json:"accountName" carbonio:"required"`
	ID       string          `json:"accountId"`
	Paused   *lenientBool    `json:"paused" carbonio:"required"`
	Sequence *lenientInt     `json:"sequence" carbonio:"required"`
	Replicas []replicaStatus `json:"replicas" carbonio:"required"`
}

// replicaStatus is one replica in the output of Carbonio's command getAccountStatus.
type replicaStatus struct {
	Destination string       `json:"destination" carbonio:"required"`
	Available   *lenientBool `json:"available" carbonio:"required"`
	Connected   *lenientBool `json:"canConnectToKafka"`
	Priority    *lenientInt  `json:"priority"`
	Sequence    *lenientInt  `json:"sequence"`
	Item        lenientInt   `json:"itemId"`
}

// position returns the replica's progress. An unavailable replica need not have a sequence number.
func (r replicaStatus) position() replicaPosition {
	position := replicaPosition{item: r.Item}
	if r.Sequence != nil {
		position.sequence = *r.Sequence
	}
	return position
}

func (r replicaStatus) hasSamePriorityAs(other replicaStatus) bool {
	return r.Priority != nil && other.Priority != nil && *r.Priority == *other.Priority
}

// observeAccounts compares the replicas that Carbonio lists for a mailstore with its accounts in LDAP, and returns
// a summary.
func observeAccounts(ctx context.Context, host checks.Host, target checks.Target[accountsParams]) (accountsData, error) {
	mailstore, params := target.Name, target.Ask
	if !platform.IsValidFQDN(mailstore) { // Validate the name, because it becomes a part of an LDAP filter.
		return accountsData{}, fmt.Errorf("%s is not a valid mailstore name", checks.TruncateErrorDetail(mailstore))
	}

	var inLDAP, exempt map[string]bool
	var ldapErr error
	var ldapSearch sync.WaitGroup
	ldapSearch.Go(func() { inLDAP, exempt, ldapErr = listMailstoreAccounts(ctx, host, mailstore) })

	statuses, err := fetchAccountStatuses(ctx, host, params.Command, "mailHost", mailstore)
	ldapSearch.Wait()

	// LDAP alone can show that a mailstore has no accounts. That matters most while its mailbox service is down.
	hasNoAccounts := ldapErr == nil && maps.Equal(inLDAP, exempt)
	if err != nil && (!hasNoAccounts || checks.ClassifyError(err).Code == checks.CodeNotInEdition) {
		return accountsData{}, err
	}

	data := accountsData{Problems: map[replicaProblem]int{}}
	if ldapErr != nil {
		data.LDAPError = checks.ClassifyError(ldapErr).String()
		data.LDAPSample = checks.ClassifyError(ldapErr).Sample
		inLDAP = nil
	}

	for _, status := range statuses {
		data.countAccount(params.classifyAccount(mailstore, status, inLDAP))
		delete(inLDAP, strings.ToLower(status.Name))
	}
	// The accounts that remain are in LDAP, but Carbonio lists no replica for them.
	for name := range inLDAP {
		if !exempt[name] {
			data.countAccount(problemAccount{Name: name, Problem: problemNoReplica})
		}
	}

	// Query the lagging replicas a second time. Otherwise a replica that is catching up would be reported as broken.
	if err := data.detectCatchingUp(ctx, host, params.Command); err != nil {
		return accountsData{}, err
	}
	return data, nil
}

// listMailstoreAccounts returns the accounts that LDAP assigns to a mailstore, and those of them that need no replica.
// The exempt accounts are the ones that the script activateReplica skips.
func listMailstoreAccounts(
	ctx context.Context, host checks.Host, mailstore string,
) (accounts, exempt map[string]bool, err error) {
	accounts, accountsErr := searchLDAPAccounts(ctx, host, "(zimbraMailHost="+mailstore+")")
	exempt, exemptErr := searchLDAPAccounts(ctx, host, "(&(zimbraMailHost="+mailstore+
		")(|(!(zimbraAccountStatus=active))(zimbraIsSystemAccount=TRUE)(zimbraIsSystemResource=TRUE)(zimbraIsExternalVirtualAccount=TRUE)))")
	return accounts, exempt, errors.Join(accountsErr, exemptErr)
}

// fetchAccountStatuses runs Carbonio's command getAccountStatus with a selector, "mailHost" or "accounts", and returns
// the accounts.
func fetchAccountStatuses(
	ctx context.Context, host checks.Host, subcommand, selector, value string,
) ([]accountStatus, error) {
	var reply struct {
		Values []accountStatus `json:"values" carbonio:"required"`
	}
	answer, err := carbonio.QueryJSON(ctx, host, &reply, subcommand, "getAccountStatus", selector, value)
	if err != nil {
		return nil, err
	}

	lacksSequence := func(replica replicaStatus) bool { return bool(*replica.Available) && replica.Sequence == nil }
	for _, account := range reply.Values {
		if slices.ContainsFunc(account.Replicas, lacksSequence) {
			return nil, answer.Unexpected("returned an available replica without the field \"sequence\"")
		}
	}
	return reply.Values, nil
}

// classifyAccount returns the account with its worst problem, which is empty if the account is healthy.
// inLDAP is the set of the mailstore's accounts in LDAP, or nil if LDAP could not be searched.
func (p accountsParams) classifyAccount(mailstore string, status accountStatus, inLDAP map[string]bool) problemAccount {
	remote := xslices.Filter(status.Replicas, func(replica replicaStatus) bool {
		return !strings.EqualFold(replica.Destination, mailstore)
	})

	account := problemAccount{Name: status.Name, id: status.ID}
	switch {
	case inLDAP != nil && !inLDAP[strings.ToLower(status.Name)]:
		account.Problem = problemAccountGone
	case len(status.Replicas) == 0:
		account.Problem = problemNoReplica
	case len(remote) == 0:
		account.Problem = problemSameMailstore
	}
	if account.Problem != "" {
		return account
	}

	for i, replica := range remote {
		problem := p.classifyReplica(status, replica, remote[:i])
		if problem != "" && (account.Problem == "" || problem.severityRank() < account.Problem.severityRank()) {
			account.Problem = problem
			account.Destination = replica.Destination
			account.Lag = status.replicaLag(replica)
			account.position = replica.position()
		}
	}
	return account
}

// classifyReplica returns the problem of one replica, or "" if it has none. The argument earlier holds the replicas
// that Carbonio lists before this one for the same account. The function tests for causes before their symptoms, so the
// order of its cases matters.
func (p accountsParams) classifyReplica(
	account accountStatus, replica replicaStatus, earlier []replicaStatus,
) replicaProblem {
	isAvailable := bool(*replica.Available)

	switch {
	case !isAvailable && !p.isPossibleMailstore(replica.Destination):
		return problemUnknownDestination
	case !isAvailable:
		return problemUnavailable
	case replica.Connected != nil && !bool(*replica.Connected):
		return problemNoKafka
	case bool(*account.Paused):
		return problemPaused
	case account.replicaLag(replica) > int64(p.MaxLag):
		return problemStalled
	case slices.ContainsFunc(earlier, replica.hasSamePriorityAs):
		return problemEqualPriority
	}
	return ""
}

// replicaLag returns the number of changes that a replica is behind the account. It returns 0 while the account's or
// the replica's mailstore is down, because Carbonio then reports that mailstore's sequence number as 0.
func (a accountStatus) replicaLag(replica replicaStatus) int64 {
	sequence := replica.position().sequence
	if sequence <= 0 {
		return 0
	}
	return int64(max(*a.Sequence-sequence, 0))
}

// isPossibleMailstore reports whether the destination is one of the mailstores, or they are not known.
func (p accountsParams) isPossibleMailstore(destination string) bool {
	return len(p.Mailstores) == 0 ||
		slices.ContainsFunc(p.Mailstores, func(mailstore string) bool {
			return strings.EqualFold(mailstore, destination)
		})
}

// countAccount adds an account, healthy or not, to the summary.
func (d *accountsData) countAccount(account problemAccount) {
	if account.Problem != problemAccountGone {
		d.Accounts++
		if account.Problem != problemNoReplica {
			d.Replicated++
		}
	}
	d.recordProblem(account)
}

// recordProblem counts the account's problem, if it has one, and keeps the account in the list of examples if its
// problem is among the most severe.
func (d *accountsData) recordProblem(account problemAccount) {
	if account.Problem == "" {
		return
	}
	d.Problems[account.Problem]++

	if i, _ := slices.BinarySearchFunc(d.Worst, account, compareWorstFirst); i < maxListedProblemAccounts {
		d.Worst = slices.Insert(d.Worst, i, account)
		d.Worst = d.Worst[:min(len(d.Worst), maxListedProblemAccounts)]
	}
}

// compareWorstFirst orders accounts by the severity of their problem, then by descending lag, then by name.
func compareWorstFirst(a, b problemAccount) int {
	return cmp.Or(
		cmp.Compare(a.Problem.severityRank(), b.Problem.severityRank()),
		cmp.Compare(b.Lag, a.Lag),
		cmp.Compare(a.Name, b.Name),
	)
}

// accountIDPattern matches a UUID. Only such an ID is copied from Carbonio's output to a command line.
var accountIDPattern = lazyregexp.New(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)

// detectCatchingUp finds out whether the replicas that seem stalled or unavailable are in fact catching up. A new
// replica, for example, is unavailable until it is complete. The function queries a sample of these replicas a second
// time. It needs no pause before that, because Carbonio's command itself takes seconds. If all sampled stalled replicas
// have advanced, all stalled replicas count as catching up. The same rule applies to the unavailable replicas.
func (d *accountsData) detectCatchingUp(ctx context.Context, host checks.Host, subcommand string) error {
	stuckByID := map[string]problemAccount{}
	var ids []string
	for _, account := range d.Worst {
		if account.Problem != problemUnavailable && account.Problem != problemStalled {
			continue
		}
		stuckByID[account.id] = account
		if accountIDPattern.MatchString(account.id) {
			ids = append(ids, account.id)
		}
	}

	if len(ids) > 0 {
		statuses, err := fetchAccountStatuses(ctx, host, subcommand, "accounts", strings.Join(ids, ","))
		if err != nil {
			return err
		}
		for _, status := range statuses {
			if stuckByID[status.ID].hasReplicaAdvanced(status) {
				delete(stuckByID, status.ID)
			}
		}
	}

	isStuck := map[replicaProblem]bool{}
	for _, account := range stuckByID {
		isStuck[account.Problem] = true
	}
	for _, problem := range []replicaProblem{problemUnavailable, problemStalled} {
		if !isStuck[problem] {
			d.reclassifyAsCatchingUp(problem)
		}
	}
	return nil
}

// hasReplicaAdvanced reports whether the account's faulty replica has received data since it was first queried. The
// argument later is the account's status from a second query.
func (a problemAccount) hasReplicaAdvanced(later accountStatus) bool {
	return slices.ContainsFunc(later.Replicas, func(replica replicaStatus) bool {
		return replica.Destination == a.Destination && replica.position() != a.position
	})
}

// reclassifyAsCatchingUp moves every account with the given problem to problemCatchingUp.
func (d *accountsData) reclassifyAsCatchingUp(problem replicaProblem) {
	if d.Problems[problem] == 0 {
		return
	}

	d.Problems[problemCatchingUp] += d.Problems[problem]
	delete(d.Problems, problem)
	for i := range d.Worst {
		if d.Worst[i].Problem == problem {
			d.Worst[i].Problem = problemCatchingUp
		}
	}
}
