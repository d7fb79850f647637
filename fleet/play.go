// Package fleet runs carbonio-check on all nodes of a platform at once, through Ansible.
//
// [Play.Run] writes the embedded Ansible collection and the playbook's variables to a work directory
// (workdir.go), and starts ansible-playbook (ansible.go). The collection's action plugin does all the work on a host.
// Its callback plugin prints a JSON line for each task on each host, from which the package tracks how far the hosts
// are (outcome.go). Hosts that did not finish are cleaned up by a second playbook (cleanup.go).
//
// The package does not interpret the nodes' results. It returns the paths of their files in an [Outcome].
package fleet

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"
)

// ErrNoAnsible means that ansible-playbook is not installed, so this machine is not the control node.
var ErrNoAnsible = errors.New(
	"ansible-playbook is not installed, so run this command on the Ansible control node, " +
		"or see \"Without Ansible\" in docs/fleet.md")

// These are the embedded Ansible playbooks that a [Play] can run.
const (
	// PlaybookObserve runs the probes on every node.
	PlaybookObserve = "all"
	// PlaybookBenchmark measures the object storage from the mailstores.
	PlaybookBenchmark = "s3bench"
)

// A host's additional result files have the name of its main file, followed by one of these suffixes.
const (
	// ListenerFileSuffix marks the file with the connections that a host received during a run with [Play.Listen].
	ListenerFileSuffix = " heard"
	// SoloBenchmarkFileSuffix marks the file with the benchmark that a host ran while the other hosts were idle.
	SoloBenchmarkFileSuffix = " alone"
)

// A Play describes one run of a playbook from the embedded Ansible collection.
type Play struct {
	// Playbook is [PlaybookObserve] or [PlaybookBenchmark].
	Playbook string
	// Inventory holds the paths of the Ansible inventories.
	Inventory []string
	// Hosts names the hosts that take part in a benchmark, or that are to be cleaned up.
	Hosts []string
	// Program is the path of the binary that is copied to each node that lacks it.
	Program string
	// ID identifies the run. It is part of the name of the run's directory on each node.
	ID string
	// Brief is the request that each node reads from standard input. It is encoded as JSON.
	Brief any
	// Options are the flags with which the program runs on the nodes.
	Options []string
	// Subjects names the modules (such as dns) and the single checks that the nodes run.
	Subjects []string
	// Time limits the whole run, or one measurement of a benchmark.
	Time time.Duration
	// Overtime is the grace period after the time limit, in which the nodes may still send their results and clean up.
	Overtime time.Duration
	// Nodes is the number of nodes. Ansible runs one fork for each.
	Nodes int
	// Keep leaves the program on the nodes after the run.
	Keep bool
	// Listen makes each node listen on the ports that other nodes must reach.
	Listen bool
	// Ansible holds additional arguments for ansible-playbook.
	Ansible []string
	// SearchPath lists the directories in which ansible-playbook is looked up, and becomes its PATH.
	// If it is nil, the PATH of this process is used.
	SearchPath []string
}

// A Watcher receives the progress of a [Play].
type Watcher interface {
	// Began is called when a host starts its first task.
	Began(host string)
	// Ended is called when a host has finished or failed.
	Ended(host string)
	// Cleaning is called before the hosts that did not reach their last task are cleaned up.
	Cleaning()
}

// A StageWatcher is a [Watcher] that also follows each host between Began and Ended.
type StageWatcher interface {
	Watcher
	// Entered is called when a host starts a stage, which is one word such as "login" or "checks".
	Entered(host, stage string)
	// Failed is called before Ended if the host has failed. isUnreachable is set if SSH could not connect, or was cut off.
	Failed(host string, isUnreachable bool)
}

// Run runs the play in dir, an empty directory that also receives the hosts' result files.
// No other play may run on this machine at the same time.
// The failure of a host is part of the outcome. Run returns an error only if no host could start.
func (p Play) Run(ctx context.Context, dir string, watcher Watcher) (Outcome, error) {
	playCtx, stopPlay := context.WithCancel(ctx)
	defer stopPlay()

	cmd, err := p.preparePlaybook(playCtx, dir, p.Playbook)
	if err != nil {
		return Outcome{}, err
	}
	if err := p.populateWorkDir(dir); err != nil {
		return Outcome{}, err
	}

	deadline := time.AfterFunc(p.maxDuration(), stopPlay)
	defer deadline.Stop()

	hosts := hostTracker{}
	var typedPasswords []string
	playbookErr := p.runPlaybook(ctx, cmd, func(event taskEvent) {
		if len(hosts) == 0 {
			// The time that the user spends typing passwords does not count towards the deadline.
			deadline.Reset(p.maxDuration())
		}

		switch {
		case event.Host == "":
			typedPasswords = event.TypedPasswords
		// Tasks on the control node are ignored.
		case event.Host == "localhost":
		// Failures after cancellation are ignored, because Ctrl-C also ends ssh, which is not the host's fault.
		case playCtx.Err() != nil && event.isFailure():
		default:
			hosts.recordEvent(event, watcher)
		}
	})

	outcome := hosts.playOutcome(filepath.Join(dir, p.ID))
	if playbookErr != nil {
		p.terminateLeftoverProcesses()
	}
	p.cleanUpHosts(ctx, dir, hosts, typedPasswords, watcher)
	outcome.Left = hosts.namesWithRunDir()

	switch {
	case len(hosts) > 0 || ctx.Err() != nil:
		return outcome, nil
	case playCtx.Err() != nil:
		return outcome, fmt.Errorf("ansible-playbook did not start any task within %s", p.maxDuration())
	}
	return outcome, playbookErr
}

// maxDuration returns the time after which ansible-playbook is stopped, in case the timeouts of its tasks fail.
func (p Play) maxDuration() time.Duration {
	if p.Playbook == PlaybookBenchmark {
		// A benchmark takes p.Time once for the preparation, once for each node's run on its own, and once for the run
		// of all nodes together.
		return time.Duration(p.Nodes+2)*p.Time + p.Overtime
	}
	return p.Time + p.Overtime
}
