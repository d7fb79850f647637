package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

// A trouble is what is wrong with the replicas of an account.
type trouble string

// The troubles, from the gravest. An account has one: its gravest.
const (
	onItself    trouble = "on-itself"   // the only replica is on the mailstore that the account is on
	unavailable trouble = "unavailable" // the destination does not offer the replica, nor receives it
	cutOff      trouble = "cut-off"     // the destination cannot connect to Kafka
	paused      trouble = "paused"      // somebody paused the replication
	behind      trouble = "behind"      // it lacks changes, and receives none
	astray      trouble = "astray"      // the destination is no mailstore, and offers none
	gone        trouble = "gone"        // the directory has no such account on this mailstore
	missing     trouble = "missing"     // there is no replica
	tied        trouble = "tied"        // two replicas have the same priority
	catchingUp  trouble = "catching-up" // it is not complete, and receives changes
)

var troubles = []trouble{onItself, unavailable, cutOff, paused, behind, astray, gone, missing, tied, catchingUp}

// A roll is how the accounts of a mailstore are replicated: counts, and no more than a few
// accounts, because their names are personal data.
type roll struct {
	// Accounts are those that should have a replica: active, and of people or rooms.
	Accounts   int             `json:"accounts,omitempty"`
	Replicated int             `json:"replicated"`
	Troubles   map[trouble]int `json:"troubles,omitempty"`
	Worst      []account       `json:"worst,omitempty"`
	// Unlisted is why the directory did not list the accounts: who lacks a replica is
	// unknown then.
	Unlisted string `json:"unlisted,omitempty"`
}

// maxWorst is how many accounts are kept.
const maxWorst = 10

// An account is one with a trouble.
type account struct {
	Name        string  `json:"name"`
	Trouble     trouble `json:"trouble"`
	Destination string  `json:"destination,omitempty"`
	Lag         int64   `json:"lag,omitempty"` // changes
	id          string
	at          progress
}

// progress is how far a replica is: it grows while the replica receives anything.
type progress struct{ Sequence, Item number }

// A status is an account as getAccountStatus lists it.
type status struct {
	Name     string    `json:"accountName"`
	ID       string    `json:"accountId"`
	Paused   flag      `json:"paused"`
	Sequence number    `json:"sequence"`
	Replicas []replica `json:"replicas"`
}

type replica struct {
	Destination string `json:"destination"`
	Available   *flag  `json:"available"`
	Connected   *flag  `json:"canConnectToKafka"`
	Priority    number `json:"priority"`
	Sequence    number `json:"sequence"`
	Item        number `json:"itemId"`
}

// A number is written as such or as a text.
type number int64

// UnmarshalJSON reads it. What is not known is 0.
func (n *number) UnmarshalJSON(text []byte) error {
	word := strings.Trim(string(text), `"`)
	if word == "null" || word == "" {
		return nil
	}
	v, err := strconv.ParseInt(word, 10, 64)
	*n = number(v)
	return err
}

func observeAccounts(ctx context.Context, host checks.Host, t checks.Target[source]) (roll, error) {
	if !platform.ValidFQDN(t.Name) { // it is part of a filter
		return roll{}, fmt.Errorf("%s is no name of a mailstore", checks.TruncateDetail(t.Name))
	}
	var all, exempt map[string]bool
	var allErr, exemptErr error
	var wg sync.WaitGroup
	wg.Go(func() {
		all, allErr = search(ctx, host, "(zimbraMailHost="+t.Name+")")
		// The same that activateReplica leaves out.
		exempt, exemptErr = search(ctx, host, "(&(zimbraMailHost="+t.Name+")(|(!(zimbraAccountStatus=active))(zimbraIsSystemAccount=TRUE)(zimbraIsSystemResource=TRUE)(zimbraIsExternalVirtualAccount=TRUE)))")
	})
	listed, err := listing(ctx, host, t.Ask.Command, "mailHost", t.Name)
	wg.Wait()
	if err != nil {
		return roll{}, err
	}
	out := roll{Troubles: map[trouble]int{}}
	if err := errors.Join(allErr, exemptErr); err != nil {
		out.Unlisted, all = checks.ClassifyError(err).String(), nil
	}
	for _, s := range listed {
		a := t.Ask.examine(t.Name, s, all)
		out.add(a)
		delete(all, strings.ToLower(s.Name))
		if a.Trouble != gone {
			out.Accounts++
		}
		if a.Trouble != gone && a.Trouble != missing {
			out.Replicated++
		}
	}
	for name := range all {
		if !exempt[name] {
			out.Accounts++
			out.add(account{Name: name, Trouble: missing})
		}
	}
	if err := out.again(ctx, host, t.Ask); err != nil {
		return roll{}, err // what may be on its way is not called broken
	}
	return out, nil
}

// listing asks for the accounts that a condition holds for.
func listing(ctx context.Context, host checks.Host, command, condition, value string) ([]status, error) {
	var in struct {
		Values []status `json:"values"`
	}
	err := carbonio.RunJSON(ctx, host, &in, command, "getAccountStatus", condition, value)
	for _, s := range in.Values {
		for _, r := range s.Replicas {
			if r.Available == nil && err == nil {
				err = fmt.Errorf("carbonio %s getAccountStatus does not say whether replicas are available", command)
			}
		}
	}
	return in.Values, err
}

// examine names the gravest trouble of an account. known are the accounts that the
// directory has on the mailstore; nil where it did not list them.
func (s source) examine(host string, a status, known map[string]bool) account {
	elsewhere := slices.DeleteFunc(a.Replicas, func(r replica) bool { return strings.EqualFold(r.Destination, host) })
	worst := account{Name: a.Name, id: a.ID}
	switch {
	case known != nil && !known[strings.ToLower(a.Name)]:
		worst.Trouble = gone
	case len(a.Replicas) == 0:
		worst.Trouble = missing
	case len(elsewhere) == 0:
		worst.Trouble = onItself
	}
	if worst.Trouble != "" {
		return worst
	}
	for i, r := range elsewhere {
		var lag number
		if r.Sequence > 0 { // either is 0 while its mailstore is down
			lag = max(a.Sequence-r.Sequence, 0)
		}
		is := func(t trouble) {
			if worst.Trouble == "" || rank(t) < rank(worst.Trouble) {
				worst.Trouble, worst.Destination, worst.Lag, worst.at = t, r.Destination, int64(lag), progress{r.Sequence, r.Item}
			}
		}
		switch { // the first is the cause of those after it
		case !bool(*r.Available) && !s.known(r.Destination):
			is(astray)
		case !bool(*r.Available):
			is(unavailable)
		case r.Connected != nil && !bool(*r.Connected):
			is(cutOff)
		case bool(a.Paused):
			is(paused)
		case int64(lag) > int64(s.Lag):
			is(behind)
		case slices.ContainsFunc(elsewhere[:i], func(o replica) bool { return o.Priority == r.Priority }):
			is(tied)
		}
	}
	return worst
}

// known says whether a replica can be there: on a mailstore, or on whatever it says where
// no inventory names them.
func (s source) known(destination string) bool {
	return len(s.Mailstores) == 0 || slices.ContainsFunc(s.Mailstores, func(m string) bool { return strings.EqualFold(m, destination) })
}

func rank(t trouble) int { return slices.Index(troubles, t) }

// add counts an account, and keeps it if it is among the worst.
func (r *roll) add(a account) {
	if a.Trouble == "" {
		return
	}
	r.Troubles[a.Trouble]++
	i, _ := slices.BinarySearchFunc(r.Worst, a, worse)
	if i < maxWorst {
		r.Worst = slices.Insert(r.Worst, i, a)
		r.Worst = r.Worst[:min(len(r.Worst), maxWorst)]
	}
}

func worse(a, b account) int {
	return cmp.Or(cmp.Compare(rank(a.Trouble), rank(b.Trouble)), cmp.Compare(b.Lag, a.Lag), cmp.Compare(a.Name, b.Name))
}

// idForm keeps the text of a listing out of our command lines.
var idForm = regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)

// again looks once more at the worst of those that are behind, or not offered: a replica
// is not before it is complete. The command itself takes seconds, in which one that
// receives changes gets further. If all of these do, the others are taken to do so as well.
func (r *roll) again(ctx context.Context, host checks.Host, ask source) error {
	still := map[string]account{}
	var ids []string
	for _, a := range r.Worst {
		if a.Trouble == unavailable || a.Trouble == behind {
			still[a.id] = a
			if idForm.MatchString(a.id) {
				ids = append(ids, a.id)
			}
		}
	}
	if len(ids) > 0 {
		listed, err := listing(ctx, host, ask.Command, "accounts", strings.Join(ids, ","))
		if err != nil {
			return err
		}
		for _, s := range listed {
			for _, replica := range s.Replicas {
				if was := still[s.ID]; replica.Destination == was.Destination && (progress{replica.Sequence, replica.Item}) != was.at {
					delete(still, s.ID)
				}
			}
		}
	}
	for _, t := range []trouble{unavailable, behind} {
		if !slices.ContainsFunc(slices.Collect(maps.Values(still)), func(a account) bool { return a.Trouble == t }) {
			r.rename(t, catchingUp)
		}
	}
	return nil
}

func (r *roll) rename(from, to trouble) {
	if r.Troubles[from] == 0 {
		return
	}
	r.Troubles[to] += r.Troubles[from]
	delete(r.Troubles, from)
	for i := range r.Worst {
		if r.Worst[i].Trouble == from {
			r.Worst[i].Trouble = to
		}
	}
}
