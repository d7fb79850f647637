package runner

import (
	"sync"
	"syscall"
)

// A semaphore limits how many goroutines do something at once. Its capacity is the limit.
type semaphore chan struct{}

func (s semaphore) acquire() { s <- struct{}{} }
func (s semaphore) release() { <-s }

// A probeLimiter decides when a probe may start.
type probeLimiter struct {
	remoteSlots, localSlots semaphore
	maxPerHost              int
	hosts                   map[string]*hostProbeLimiter

	// ordinaryProbes counts the unfinished probes that may run concurrently.
	// Exclusive probes (see Probe.Alone) wait for all of those to end, and then run one at a time.
	ordinaryProbes sync.WaitGroup
	exclusiveSlot  semaphore
}

func newProbeLimiter(plan Plan, options Options) *probeLimiter {
	limiter := &probeLimiter{
		remoteSlots:   make(semaphore, capParallelismByFileLimit(options.Parallel, descriptorsPerProbe)),
		localSlots:    make(semaphore, options.Parallel),
		maxPerHost:    options.PerHost,
		hosts:         map[string]*hostProbeLimiter{},
		exclusiveSlot: make(semaphore, 1),
	}

	for _, probe := range plan.probes {
		if !probe.Alone {
			limiter.ordinaryProbes.Add(1)
		}
	}
	return limiter
}

// limiterForHost returns the limiter that all probes of this probe's target host share, and creates it on first use.
// The method must not be called concurrently.
func (l *probeLimiter) limiterForHost(probe scheduledProbe) *hostProbeLimiter {
	key := probe.targetHost()
	if l.hosts[key] == nil {
		l.hosts[key] = &hostProbeLimiter{slots: make(semaphore, l.maxPerHost)}
	}
	return l.hosts[key]
}

// acquire blocks until the probe may start. It returns the function to call when the probe has ended.
func (l *probeLimiter) acquire(probe scheduledProbe, host *hostProbeLimiter) (release func()) {
	endTurn := l.ordinaryProbes.Done
	if probe.Alone {
		l.ordinaryProbes.Wait()
		l.exclusiveSlot.acquire()
		endTurn = l.exclusiveSlot.release
	}

	hasHost := probe.targetHost() != ""
	if hasHost {
		host.slots.acquire()
	}

	slots := l.remoteSlots
	if probe.isLocal() {
		slots = l.localSlots
	}
	slots.acquire()

	return func() {
		slots.release()
		if hasHost {
			host.slots.release()
		}
		endTurn()
	}
}

// A hostProbeLimiter limits the concurrent probes of one host, and tracks whether the host responds.
//
// The limiter gives up on the host if one of the first probes times out before any probe has had a response. The probes
// that are still queued then do not run, because they would only time out too and prolong the run.
type hostProbeLimiter struct {
	slots      semaphore
	logGivenUp sync.Once

	mu           sync.Mutex
	hasResponded bool
	hasTimedOut  bool
}

func (h *hostProbeLimiter) recordResult(responded bool) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if responded {
		h.hasResponded = true
	} else {
		h.hasTimedOut = true
	}
}

func (h *hostProbeLimiter) isUnresponsive() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hasTimedOut && !h.hasResponded
}

const (
	// reservedDescriptors is the number of file descriptors kept for the program's own files and reports.
	reservedDescriptors = 16
	// descriptorsPerProbe is how many file descriptors a typical probe has open at once.
	descriptorsPerProbe = 4
	// maxDescriptorsPerProbe is how many file descriptors a probe that tries many ports may have open at once.
	maxDescriptorsPerProbe = 16
)

// capParallelismByFileLimit returns how many probes can run at once within the limit on open files (RLIMIT_NOFILE). The
// result never exceeds the argument parallel. Further probes would fail to open their sockets, and observe nothing.
func capParallelismByFileLimit(parallel, descriptorsEach int) int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || limit.Cur > 1<<20 {
		return parallel
	}
	return capParallelismByDescriptors(parallel, int(limit.Cur), descriptorsEach)
}

// capParallelismByDescriptors returns how many probes can run at once with the available file descriptors. The result
// is at least 1, and never exceeds the argument parallel.
func capParallelismByDescriptors(parallel, available, descriptorsEach int) int {
	return max(1, min(parallel, (available-reservedDescriptors)/descriptorsEach))
}
