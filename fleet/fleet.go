// Package fleet looks at a platform from all of its nodes at once, through Ansible.
package fleet

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"carbonio-check/ansible"
	"carbonio-check/report/terminal"
)

// ErrNoAnsible is that this machine is not the one that the playbooks are run from.
var ErrNoAnsible = errors.New("ansible-playbook is not installed here: run this where the Carbonio playbooks are run, or look at each node by hand, as docs/fleet.md says")

// A Play is one run of the collection.
type Play struct {
	Playbook  string // [Look] or [Bench]
	Inventory []string
	Hosts     []string // that take part in a benchmark, or are to be cleaned
	Program   string   // the file to copy to nodes that lack it
	ID        string   // of the run
	Brief     any      // what the nodes are told through standard input, as JSON
	Options   []string
	Subjects  []string
	Time      time.Duration // that the run may take, or one measurement of a benchmark
	Overtime  time.Duration // after that, for the nodes to say what they saw and to clean up
	Nodes     int           // how many there are
	Keep      bool          // the program on the nodes
	Listen    bool          // on the nodes, where others must reach them
	Ansible   []string      // more options of ansible-playbook
}

// The playbooks.
const (
	Look  = "all"
	Bench = "s3bench"
)

// What a file may say besides, by the end of its name: who came to a host, and what it
// measured while no other did.
const (
	Heard = " heard"
	Alone = " alone"
)

// A Watcher is told how far a play is.
type Watcher interface {
	Began(host string)
	Ended(host string)
	Cleaning() // of hosts that did not come to their end
}

// longest is when ansible-playbook is ended, should the limits of its tasks not have done that.
func (p Play) longest() time.Duration {
	if p.Playbook == Bench { // the preparation, each alone, and all together
		return time.Duration(p.Nodes+2)*p.Time + p.Overtime
	}
	return p.Time + p.Overtime
}

// Run runs the play in a folder of its own; no other may run on this machine. The files of the
// outcome are in that folder. A host that fails costs itself; an error is for what costs all.
func (p Play) Run(ctx context.Context, dir string, watcher Watcher) (Outcome, error) {
	limited, end := context.WithCancel(ctx)
	defer end()
	cmd, err := p.command(limited, dir, p.Playbook)
	if err != nil {
		return Outcome{}, err
	}
	if err := p.write(dir); err != nil {
		return Outcome{}, err
	}
	deadline := time.AfterFunc(p.longest(), end)
	defer deadline.Stop()
	all := hosts{}
	var typed []string
	err = perform(cmd, func(e event) {
		if len(all) == 0 {
			deadline.Reset(p.longest()) // the time for typing passwords does not count
		}
		switch {
		case e.Host == "":
			typed = e.Typed
		case e.Host == "localhost":
		case limited.Err() == nil || !e.failed(): // Ctrl-C ends ssh too, which is not the host's failure
			all.note(e, watcher)
		}
	})
	out := all.outcome(filepath.Join(dir, p.ID))
	if err != nil {
		p.endStragglers()
	}
	p.clean(ctx, dir, all, typed, watcher)
	out.Left = all.those(func(h *host) bool { return h.folder })
	switch {
	case len(all) > 0 || ctx.Err() != nil:
		return out, nil
	case limited.Err() != nil:
		return out, fmt.Errorf("ansible-playbook began no task in %s", p.longest())
	}
	return out, err
}

// perform runs ansible-playbook to its end, and notes each event.
func perform(cmd *exec.Cmd, note func(event)) error {
	said, stdout := io.Pipe()
	complaints, ended := &tail{}, make(chan error, 1)
	cmd.Stdout, cmd.Stderr = stdout, complaints
	go func() {
		ended <- cmd.Run()
		stdout.Close()
	}()
	others := follow(said, note)
	if err := <-ended; err != nil {
		return fmt.Errorf("ansible-playbook: %w: %s", err, complaint(others+complaints.String()))
	}
	return nil
}

// command runs a playbook of the collection.
func (p Play) command(ctx context.Context, dir, playbook string) (*exec.Cmd, error) {
	program, err := exec.LookPath("ansible-playbook")
	if err != nil {
		return nil, ErrNoAnsible
	}
	file := filepath.Join(dir, playbook+".yml")
	args := []string{file, "--extra-vars", "@" + filepath.Join(dir, "vars.json"), "--forks", strconv.Itoa(p.Nodes)}
	for _, inventory := range p.Inventory {
		args = append(args, "--inventory", inventory)
	}
	cmd := exec.CommandContext(ctx, program, append(args, p.Ansible...)...)
	cmd.Env = append(os.Environ(), p.mark(), "ANSIBLE_STDOUT_CALLBACK=carbonio.check.progress", "ANSIBLE_NOCOLOR=1", "ANSIBLE_RETRY_FILES_ENABLED=0", "ANSIBLE_KEEP_REMOTE_FILES=0", "PYTHONDONTWRITEBYTECODE=1")
	cmd.Stdin = os.Stdin // for --ask-pass
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	cmd.WaitDelay = 5 * time.Second
	return cmd, errors.Join(p.writeVariables(dir), os.WriteFile(file, []byte("- import_playbook: carbonio.check."+playbook+"\n"), 0o600))
}

// unpack is the beginning of a program that is packed: it puts the program in its own place,
// and runs it. By its second line remove.sh knows a copy that broke off.
const unpack = `#!/bin/sh
# run %s
tail -n +5 "$0" | gzip -d > "$0.new" && chmod 0700 "$0.new" && mv "$0.new" "$0" && exec "$0" "$@"
exit 1
`

// pack writes a program as a script that unpacks it, which is a third as large: fifteen nodes
// take that from one control node at the same time.
func pack(program, packed, run string) error {
	from, err := os.Open(program)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(packed, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(to, unpack, run)
	z, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // there is such a level
	_, copied := io.Copy(z, from)
	return errors.Join(err, copied, z.Close(), to.Close())
}

// write writes the collection and the program, and makes the folder for the results.
func (p Play) write(dir string) error {
	return errors.Join(os.Mkdir(filepath.Join(dir, p.ID), 0o700), pack(p.Program, filepath.Join(dir, "program"), p.ID),
		os.CopyFS(filepath.Join(dir, "collections/ansible_collections/carbonio/check"), ansible.Collection))
}

// writeVariables writes those of the playbook.
func (p Play) writeVariables(dir string) error {
	control, _ := os.Hostname() // without it, what an earlier run left goes when its time is over

	list := func(words []string) []string { return append([]string{}, words...) } // [] rather than null
	vars, err := json.Marshal(map[string]any{
		"carbonio_check_brief":    p.Brief,
		"carbonio_check_program":  filepath.Join(dir, "program"),
		"carbonio_check_control":  control,
		"carbonio_check_longest":  int(p.longest().Seconds()),
		"carbonio_check_results":  dir,
		"carbonio_check_hosts":    list(p.Hosts),
		"carbonio_check_options":  list(p.Options),
		"carbonio_check_subjects": list(p.Subjects),
		"carbonio_check_time":     int(p.Time.Seconds()),
		"carbonio_check_keep":     p.Keep,
		"carbonio_check_listen":   p.Listen,
	})
	return errors.Join(err, os.WriteFile(filepath.Join(dir, "vars.json"), vars, 0o600))
}

// complaint is the line of what Ansible said that names the error: around it are warnings and
// all of its options.
func complaint(said string) string {
	last := ""
	for line := range strings.Lines(said) {
		if line = terminal.Line(strings.TrimSpace(line)); strings.Contains(line, "ERROR") || strings.Contains(line, " error: ") {
			return line
		} else if line != "" {
			last = line
		}
	}
	return last
}

// A tail keeps the end of what is written to it.
type tail struct{ bytes.Buffer }

const mostTail = 2000

func (t *tail) Write(b []byte) (int, error) {
	n, err := t.Buffer.Write(b)
	if extra := t.Len() - mostTail; extra > 0 {
		t.Next(extra)
	}
	return n, err
}
