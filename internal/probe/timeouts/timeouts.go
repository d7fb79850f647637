// Package timeouts lets the runner learn that a probe has given up waiting, whichever of its limits it has hit. A probe
// stores such a timeout in its data as the server's fault, but on a busy machine it may be our own.
package timeouts

import (
	"context"
	"sync"
)

// Notes are what one attempt of a probe has noted.
type Notes struct {
	HasTimedOut bool
	// Unit is the local program whose port the probe has tested, or "".
	Unit  string
	Reply Reply
}

// A Reply is how a program has treated a connection.
type Reply int

// The replies, from the least to the most sign of life.
const (
	NotConnected Reply = iota
	AcceptedInVain
	Answered
)

// A Recorder collects the notes of one attempt.
type Recorder struct {
	mu    sync.Mutex
	notes Notes
}

type contextKey struct{}

// Record returns a context for an attempt, and the recorder that gets its notes.
func Record(ctx context.Context) (context.Context, *Recorder) {
	recorder := &Recorder{}
	return context.WithValue(ctx, contextKey{}, recorder), recorder
}

// Notes returns what has been noted so far.
func (r *Recorder) Notes() Notes {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.notes
}

// Note notes that a wait has timed out.
func Note(ctx context.Context) {
	update(ctx, func(notes *Notes) { notes.HasTimedOut = true })
}

// NoteReply notes how the program of a local unit has treated a connection to one of its ports.
func NoteReply(ctx context.Context, unit string, reply Reply) {
	update(ctx, func(notes *Notes) { notes.Unit, notes.Reply = unit, reply })
}

func update(ctx context.Context, change func(*Notes)) {
	if recorder, ok := ctx.Value(contextKey{}).(*Recorder); ok {
		recorder.mu.Lock()
		defer recorder.mu.Unlock()
		change(&recorder.notes)
	}
}
