package reporting

import (
	"errors"

	"carbonio-check/history"
	"carbonio-check/report"
)

// A runStore is the locked [history.Store] in a [StateDir], with the one in the spare directory.
type runStore struct {
	dir StateDir
	// regular is nil if openErr is set.
	regular *history.Store
	openErr error
	// spare is nil until it is needed.
	spare *history.Store
}

// openStore returns an error only if another run has the store open. The caller must call [runStore.close].
func (d StateDir) openStore() (*runStore, error) {
	store := &runStore{dir: d}
	if store.regular, store.openErr = history.Open(d.path); errors.Is(store.openErr, history.ErrBusy) {
		return nil, store.openErr
	}

	if d.hasSpare() {
		var err error
		if store.spare, err = history.Open(d.spare); errors.Is(err, history.ErrBusy) {
			store.close()
			return nil, err
		}
	}
	return store, nil
}

func (s *runStore) close() {
	for _, store := range []*history.Store{s.regular, s.spare} {
		if store != nil {
			store.Close()
		}
	}
}

// usesSpare reports whether the spare directory has runs.
func (s *runStore) usesSpare() bool { return s.spare != nil && !s.spare.IsEmpty() }

// lastComparableRun is [history.Store.LastComparableRun] for both directories.
func (s *runStore) lastComparableRun(result report.Report, machine string) (history.Run, []string, error) {
	if s.usesSpare() {
		if run, damaged, err := s.spare.LastComparableRun(result, machine); err == nil && !run.Started.IsZero() {
			return run, damaged, nil
		}
	}

	if s.openErr != nil {
		return history.Run{}, nil, s.openErr
	}
	return s.regular.LastComparableRun(result, machine)
}

// write stores the run with [history.Store.Save] or [history.Store.Replace], in the spare directory if it must.
func (s *runStore) write(store func(*history.Store, history.Run) error, run history.Run) error {
	err := s.openErr
	if err == nil && s.spare != nil {
		err = s.regular.TakeRuns(s.spare)
	}
	if err == nil {
		err = store(s.regular, run)
	}
	if err == nil {
		return nil
	}

	if s.spare == nil && s.dir.makeSpare() == nil {
		s.spare, _ = history.Open(s.dir.spare)
	}
	if s.spare == nil || store(s.spare, run) != nil {
		return err
	}
	return nil
}
