package fleetrun

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"carbonio-check/checks/network"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/observe"
)

// The playbook and the listener communicate through these files in the run's directory on the node.
const (
	// listenMarkerFile is the file whose existence keeps the port listener running.
	// The playbook removes it when all nodes have finished probing.
	listenMarkerFile = "listening"
	// listenResultFile receives the listener's observations when it has stopped.
	listenResultFile = "heard"
	// listenTempFile holds the listener's observations while they are written.
	listenTempFile = "unfinished"
)

// StartListener runs this program in the background with args, which must make it call [Listen].
// It passes on the fleet request from stdin, and returns once the new process is listening.
func StartListener(stdin io.Reader, runDir string, args []string) error {
	request, err := io.ReadAll(io.LimitReader(stdin, fleetproto.MaxRequestBytes))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(runDir, listenMarkerFile), nil, 0o600); err != nil {
		return err
	}

	program, err := os.Executable()
	if err != nil {
		return err
	}
	listener := exec.Command(program, args...)
	listener.Stdin = bytes.NewReader(request)
	listener.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

	stdout, err := listener.StdoutPipe()
	if err != nil {
		return err
	}
	if err := listener.Start(); err != nil {
		return err
	}

	if line, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		return fmt.Errorf("the port listener did not start: %s%w", line, err)
	}
	return nil
}

// Listen accepts connections on the ports that other nodes must reach, until the marker file in runDir is removed.
// It then writes its observations to runDir. It reads the fleet request from standard input.
func Listen(ctx context.Context, env app.Env, opts observe.Options, runDir string) error {
	var err error
	if opts.FleetRequest, err = fleetproto.ReadRequest(env.Stdin); err != nil {
		return err
	}
	opts.ListenFile = filepath.Join(runDir, listenMarkerFile)

	ctx, cancel := app.WithDeadline(ctx, opts.Deadline)
	defer cancel()
	observer, err := observe.NewObserver(ctx, env, opts, []string{network.TranslationCheck.ID})
	if err != nil {
		return err
	}
	node := observer.ObserveWithProgress(ctx, observer.Selection, listenerReadyNotifier{env.Stdout})

	var encoded bytes.Buffer
	if err := fleetproto.WriteObservations(&encoded, node); err != nil {
		return err
	}
	tempPath := filepath.Join(runDir, listenTempFile)
	if err := os.WriteFile(tempPath, encoded.Bytes(), 0o600); err != nil {
		return err
	}
	return os.Rename(tempPath, filepath.Join(runDir, listenResultFile))
}

// A listenerReadyNotifier is a runner.Progress that writes a line to standard output once the ports are open.
// [StartListener] waits for that line.
type listenerReadyNotifier struct{ stdout io.Writer }

// Start does nothing.
func (listenerReadyNotifier) Start(int) {}

// Began prints the line that tells the parent process that the ports are open. It is called only once, because the
// listening process runs a single probe.
func (n listenerReadyNotifier) Began(string) { fmt.Fprintln(n.stdout, "listening") }

// Ended does nothing.
func (listenerReadyNotifier) Ended(string) {}
