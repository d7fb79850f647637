// Package tripstate keeps, in the state directory, what the runs have done with the test accounts. The package roundtrip
// decides from it whether a run may log in, and send.
//
// The file has a lock of its own, which a run holds only while it uses an account. A run that makes no round trip does not
// touch the directory.
package tripstate

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/statefile"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/secrets/redact"
	"carbonio-check/internal/x/xtime"
)

const (
	fileName     = "round-trips.json"
	lockFileName = "round-trips.lock"

	// maxLockWait outlasts another run's wait for late messages.
	maxLockWait      = roundtrip.MaxTransitTime + roundtrip.ReplyTimeout
	lockPollInterval = 100 * time.Millisecond
)

// errKilled keeps a run that is killed each time from trying a wrong password each time.
var errKilled = errors.New("a run was killed in the last hour while it tried the test account's password; to try now, add --mail-flow")

// A State is one run's access to the file. It implements [roundtrip.Scheduler].
type State struct {
	dir  string
	warn func(messages ...string)

	// testsNow is set while the run's first look ignores the limits.
	testsNow atomic.Bool

	mutex sync.Mutex
	// refusals holds the accounts whose refusal this run has seen, and has yet to review.
	refusals map[string]refusal

	// open holds, for each turn that has begun, the account's UnfinishedAt from before it.
	open map[string]time.Time
	// unlock and accounts are set while this run has the lock.
	unlock   func()
	accounts map[string]account
}

type account struct {
	roundtrip.Record
	// Checksum shows that the password has changed. Its 16 bits are too few to find the password.
	Checksum [2]byte `json:"Checksum"`
	// IsAccepted is set if the password has logged in, and only faults have refused it since.
	IsAccepted bool `json:"IsAccepted,omitempty"`
}

// New returns the state in a directory, which it does not open yet. With testsNow, the limits are lifted until [State.EndLook].
func New(dir string, testsNow bool, warn func(messages ...string)) *State {
	state := &State{dir: dir, warn: warn, refusals: map[string]refusal{}, open: map[string]time.Time{}}
	state.testsNow.Store(testsNow)
	return state
}

// EndLook follows each observation. Retries and rechecks keep the limits, or --wait would lock the account.
func (s *State) EndLook() { s.testsNow.Store(false) }

// Begin implements [roundtrip.Scheduler]. Without a file that it can write, it returns an error, because each run would then
// send mail and try a wrong password. Only a test that a person wants now goes ahead.
func (s *State) Begin(ctx context.Context, turn roundtrip.Turn) (*roundtrip.Record, error) {
	record, err := s.begin(ctx, turn)
	if err != nil && s.testsNow.Load() {
		s.warn("later runs will not know of this round trip, because " + err.Error())
		return nil, nil
	}
	return record, err
}

func (s *State) begin(ctx context.Context, turn roundtrip.Turn) (record *roundtrip.Record, err error) {
	err = s.update(ctx, func() error {
		record, err = s.beginTurn(turn)
		return err
	})
	return record, err
}

// beginTurn marks the round trip as unfinished, so that the next run holds back if this one is killed.
func (s *State) beginTurn(turn roundtrip.Turn) (*roundtrip.Record, error) {
	current := s.accounts[turn.User]
	if hash := sha256.Sum256([]byte(turn.Password)); [2]byte(hash[:]) != current.Checksum {
		current.Checksum, current.IsAccepted = [2]byte(hash[:]), false
		current.RefusedAt, current.EarlyRetries = time.Time{}, nil
	}
	if current.WasKilled() && !current.IsAccepted && current.MayLogIn() && !s.testsNow.Load() {
		return nil, errKilled
	}

	record := current.Record
	if !turn.OnlyLogsIn && !current.WasKilled() {
		current.UnfinishedAt = time.Now().UTC()
	}
	if err := s.store(turn.User, current); err != nil {
		return nil, err
	}

	s.open[turn.User] = record.UnfinishedAt
	if s.testsNow.Load() {
		return nil, nil
	}
	return &record, nil
}

// End implements [roundtrip.Scheduler].
func (s *State) End(turn roundtrip.Turn, data roundtrip.Data, isComplete bool) {
	s.end(turn, data, isComplete, "")
}

// end stores the result of a turn. In a fleet run, vantage is the node that has it.
func (s *State) end(turn roundtrip.Turn, data roundtrip.Data, isComplete bool, vantage string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	defer s.releaseIfIdle()

	unfinishedAt, isOpen := s.open[turn.User]
	if !isOpen {
		return
	}
	delete(s.open, turn.User)

	current := s.accounts[turn.User]
	current.UnfinishedAt = unfinishedAt
	if len(data.Attempts) > 0 {
		current.note(withoutPassword(data, turn.Password), isComplete)
	}
	if data.IsRefused {
		s.refusals[turn.User] = refusal{at: data.Refusal().Login.At, vantage: vantage}
	}

	if err := s.store(turn.User, current); err != nil {
		s.warn(err.Error())
	}
}

// note takes the result of a round trip. A refusal pauses the logins at once, before the run knows its reason.
func (a *account) note(data roundtrip.Data, isComplete bool) {
	sentAt := slices.MaxFunc([]time.Time{a.Last.SentAt, data.SentAt}, time.Time.Compare)
	if isComplete || data.IsRefused {
		a.Last = data
		a.RefusedAt = data.Refusal().Login.At
	} else {
		a.Last = a.Last.WithMessagesOf(data)
	}
	a.Last.SentAt = sentAt

	hasLoggedIn := func(attempt roundtrip.Attempt) bool { return attempt.Login.Outcome == roundtrip.Succeeded }
	if slices.ContainsFunc(data.Attempts, hasLoggedIn) {
		a.IsAccepted = true
		a.RefusedAt, a.EarlyRetries = time.Time{}, nil
	}
}

// withoutPassword returns the data without the password, which a server may have repeated in its reply.
func withoutPassword(data roundtrip.Data, password string) roundtrip.Data {
	var known secrets.Set
	known.Add(password)

	var observation checks.Observation
	observation.Data, _ = json.Marshal(data) // Data can always be encoded, and decoded again.
	redact.Observation(&observation, &known)

	var redacted roundtrip.Data
	_ = json.Unmarshal(observation.Data, &redacted)
	return redacted
}

// update calls change while this run has the lock, for which it waits. The run keeps the lock while a turn is open.
func (s *State) update(ctx context.Context, change func() error) error {
	try := func() error {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		defer s.releaseIfIdle()

		if err := s.acquire(); err != nil {
			return err
		}
		return change()
	}

	for giveUp := time.Now().Add(maxLockWait); ; {
		err := try()
		if !errors.Is(err, roundtrip.ErrBusy) || time.Now().After(giveUp) || !xtime.Sleep(ctx, lockPollInterval) {
			return err
		}
	}
}

// acquire takes the lock and reads the file, unless this run has done so.
func (s *State) acquire() error {
	if s.unlock != nil {
		return nil
	}

	unlock, err := statefile.Lock(s.dir, lockFileName)
	if errors.Is(err, statefile.ErrLocked) {
		return roundtrip.ErrBusy
	}
	if err != nil {
		return unwritableError{dir: s.dir, err: err}
	}
	s.unlock = unlock

	s.accounts, err = statefile.Read[map[string]account](s.dir, fileName)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.warn(fmt.Sprintf("%s cannot be read, and is started anew: %v", fileName, err))
	}
	if err != nil || s.accounts == nil {
		s.accounts = map[string]account{}
	}
	return nil
}

func (s *State) releaseIfIdle() {
	if s.unlock != nil && len(s.open) == 0 {
		s.unlock()
		s.unlock, s.accounts = nil, nil
	}
}

// store writes the file. It keeps the other accounts, which may be those of another configuration.
func (s *State) store(user string, current account) error {
	s.accounts[user] = current
	if err := statefile.Write(s.dir, fileName, s.accounts); err != nil {
		return unwritableError{dir: s.dir, err: err}
	}
	return nil
}

// An unwritableError reports that the state directory cannot hold the file. It does not wrap its cause, for which a probe would
// blame a lack of privileges.
type unwritableError struct {
	dir string
	err error
}

func (e unwritableError) Error() string {
	return fmt.Sprintf("the test account's limits cannot be kept in %s (%v)", e.dir, e.err)
}
