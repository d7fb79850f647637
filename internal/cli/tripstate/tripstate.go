// Package tripstate keeps, in the state directory, what scheduled runs have done with the test accounts. The package
// roundtrip decides from it whether a run may log in, and send.
package tripstate

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/statefile"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const fileName = "round-trips.json"

// A State belongs to one scheduled run. A nil State records nothing.
type State struct {
	dir        string
	accounts   map[string]*account
	onlyLogsIn bool
	// atStart is what a run that only logs in has found in the file. Such a run does not lock out a full one.
	atStart map[string]account
}

type account struct {
	roundtrip.Record
	// Checksum shows that the password has changed. Its 16 bits are too few to find the password.
	Checksum [2]byte `json:"Checksum"`

	// wasTried is set if the current look has a result for the account, and vantage is the node that has it.
	wasTried bool
	vantage  string
}

// Begin returns the state of the accounts, which is usable even with an error. It marks the run as unfinished, so that the
// next one holds back if this one is killed. If it cannot, this one does, or a full disk would let every run send.
func Begin(dir string, logins []testaccount.Login, readSecret func(platform.SecretRef) (string, error)) (*State, error) {
	state, readErr := load(dir, logins, readSecret)

	marked := map[string]*account{}
	for user, current := range state.accounts {
		marked[user] = new(*current)
		if current.IsSendingDue() {
			marked[user].UnfinishedAt = time.Now().UTC()
		}
	}

	if err := statefile.Write(dir, fileName, marked); err != nil {
		state.accounts = marked
		return state, fmt.Errorf("no test message is sent, because %s cannot be written: %w", fileName, err)
	}
	return state, readErr
}

// BeginLogins is like [Begin] for a run that sends no message. It returns no state if it could not store a refusal, because a
// wrong password would then be tried every few minutes.
func BeginLogins(dir string, logins []testaccount.Login, readSecret func(platform.SecretRef) (string, error)) (*State, error) {
	state, readErr := load(dir, logins, readSecret)
	state.onlyLogsIn = true

	if err := statefile.Write(dir, fileName, state.accounts); err != nil {
		return nil, fmt.Errorf("the test account does not log in, because %s cannot be written: %w", fileName, err)
	}
	state.atStart, _ = read(dir)
	return state, readErr
}

// load returns the stored state of the accounts, which is usable even with an error.
func load(dir string, logins []testaccount.Login, readSecret func(platform.SecretRef) (string, error)) (*State, error) {
	stored, err := read(dir)

	state := &State{dir: dir, accounts: map[string]*account{}}
	for _, login := range logins {
		current := stored[login.User]
		password, _ := readSecret(login.Password) // The probe reports an error.
		if hash := sha256.Sum256([]byte(password)); [2]byte(hash[:]) != current.Checksum {
			current.Checksum = [2]byte(hash[:])
			current.RefusedAt, current.EarlyRetries = time.Time{}, nil
		}
		state.accounts[login.User] = &current
	}
	return state, err
}

// Records returns the record of each account.
func (s *State) Records() roundtrip.Records {
	records := roundtrip.Records{}
	for user, account := range s.accounts {
		records[user] = account.Record
	}
	return records
}

// Note takes the results of the round trips from the nodes' observations.
func (s *State) Note(nodes ...runner.Node) {
	if s == nil {
		return
	}

	for _, node := range nodes {
		for _, observation := range node.Observations {
			account := s.accounts[observation.Target.Name]

			var data roundtrip.Data
			if observation.Kind != roundtrip.ProbeKind || account == nil || json.Unmarshal(observation.Data, &data) != nil ||
				len(data.Attempts) == 0 {
				continue
			}

			// The steps of a round trip that was cut short must not replace a failure.
			if observation.Unseen == nil {
				account.Last = data
				account.wasTried, account.vantage = true, observation.Vantage
			}
			account.Last.SentAt = data.SentAt
		}
	}
}

// AllowResending lets the next round trip send at once if a message was refused or late. Otherwise that failure would
// stand for an hour, and a second look could only repeat it.
func (s *State) AllowResending() {
	if s == nil || s.onlyLogsIn {
		return
	}

	hasFailed := func(attempt roundtrip.Attempt) bool {
		return attempt.Send.Outcome == roundtrip.Failed || attempt.IsLate()
	}
	for _, account := range s.accounts {
		if slices.ContainsFunc(account.Last.Attempts, hasFailed) {
			account.Last.SentAt = time.Time{}
		}
	}
}

// Review takes the report of a look, and pauses the logins of each account that was refused. It reports whether a pause has
// ended with its fault, so that another look may log in.
func (s *State) Review(result report.Report) (mayRetry bool) {
	if s == nil {
		return false
	}

	for user, account := range s.accounts {
		if account.wasTried && account.review(findFault(result, user, account.vantage)) {
			mayRetry = true
		}
		account.wasTried = false
	}
	return mayRetry
}

// findFault returns what the report says in place of a warning about the account, or "" if it blames nothing else.
func findFault(result report.Report, user, vantage string) string {
	for _, finding := range result.Findings {
		isOfAccount := finding.Check == checkid.AccessRoundTrip && finding.Target == user && finding.Vantage == vantage
		if isOfAccount && finding.Status != checks.Warn {
			return finding.Message
		}
	}
	return ""
}

func (a *account) review(fault string) (mayRetry bool) {
	hasLoggedIn := func(attempt roundtrip.Attempt) bool { return attempt.Login.Outcome == roundtrip.Succeeded }
	if slices.ContainsFunc(a.Last.Attempts, hasLoggedIn) {
		a.EarlyRetries = nil
	}

	// Submission refuses every password while the mailbox fails on logins. Only further logins show how long that outage lasts.
	isOutage := fault != "" && slices.ContainsFunc(a.Last.Attempts, roundtrip.Attempt.HasLoginError)
	if !a.Last.IsRefused || isOutage {
		a.RefusedAt = time.Time{}
		return false
	}

	a.RefusedAt = a.Last.Refusal().Login.At
	if fault != "" {
		a.Last.RefusedDuring = fault
		return false
	}
	return a.Last.RefusedDuring != "" && a.AllowEarlyRetry()
}

// Finish stores the state.
func (s *State) Finish() error {
	if s == nil {
		return nil
	}
	if stored, err := read(s.dir); err == nil && s.onlyLogsIn && !reflect.DeepEqual(stored, s.atStart) {
		return nil // A full run has logged in meanwhile, and the record of its messages must not be lost.
	}

	if err := statefile.Write(s.dir, fileName, s.accounts); err != nil {
		return fmt.Errorf("%s cannot be written: %w", fileName, err)
	}
	return nil
}

func read(dir string) (map[string]account, error) {
	accounts, err := statefile.Read[map[string]account](dir, fileName)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s cannot be read, and is started anew: %w", fileName, err)
	}
	return accounts, nil
}
