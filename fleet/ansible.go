package fleet

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"carbonio-check/report/terminal"
)

const (
	// interruptGracePeriod is the time that ansible-playbook gets to exit after SIGINT, before it is killed.
	interruptGracePeriod = 5 * time.Second
	// maxOutputTailBytes is how much of the end of Ansible's output is kept for an error message.
	maxOutputTailBytes = 2000
)

// preparePlaybook writes the playbook's entry file and variables to dir, and returns the command that runs it.
func (p Play) preparePlaybook(ctx context.Context, dir, playbook string) (*exec.Cmd, error) {
	searchPath := p.SearchPath
	if searchPath == nil {
		searchPath = filepath.SplitList(os.Getenv("PATH"))
	}
	program, err := findAnsiblePlaybook(searchPath)
	if err != nil {
		return nil, err
	}

	playbookPath := filepath.Join(dir, playbook+".yml")
	args := []string{
		playbookPath,
		"--extra-vars", "@" + filepath.Join(dir, variablesFileName),
		"--forks", strconv.Itoa(p.Nodes),
	}
	for _, inventory := range p.Inventory {
		args = append(args, "--inventory", inventory)
	}

	cmd := exec.CommandContext(ctx, program, append(args, p.Ansible...)...)
	cmd.Env = append(os.Environ(),
		"PATH="+strings.Join(searchPath, string(filepath.ListSeparator)),
		p.runIDEnvironmentVariable(),
		"ANSIBLE_STDOUT_CALLBACK=carbonio.check.progress",
		"ANSIBLE_NOCOLOR=1",
		"ANSIBLE_RETRY_FILES_ENABLED=0",
		"ANSIBLE_KEEP_REMOTE_FILES=0",
		"PYTHONDONTWRITEBYTECODE=1",
	)
	cmd.Stdin = os.Stdin // Ansible needs standard input, because it prompts for a password with --ask-pass.
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	cmd.WaitDelay = interruptGracePeriod
	cmd.SysProcAttr = interruptWhenParentDies()

	entry := []byte("- import_playbook: carbonio.check." + playbook + "\n")
	return cmd, errors.Join(p.writeVariables(dir), os.WriteFile(playbookPath, entry, 0o600))
}

// findAnsiblePlaybook returns the path of ansible-playbook. It ignores relative directories, as [exec.LookPath] does.
func findAnsiblePlaybook(searchPath []string) (string, error) {
	for _, dir := range searchPath {
		if program, err := exec.LookPath(filepath.Join(dir, "ansible-playbook")); err == nil && filepath.IsAbs(dir) {
			return program, nil
		}
	}
	return "", ErrNoAnsible
}

// runPlaybook runs ansible-playbook until it exits, and passes each of its events to handleEvent.
func (p Play) runPlaybook(ctx context.Context, cmd *exec.Cmd, handleEvent func(taskEvent)) error {
	p.logPlaybookStart(ctx, cmd)
	defer logPlaybookEnd(ctx, cmd, time.Now())

	stdoutReader, stdoutWriter := io.Pipe()
	stderr := &tailBuffer{}
	cmd.Stdout = stdoutWriter
	cmd.Stderr = stderr

	exited := make(chan error, 1)
	go func() {
		// Linux takes the end of the thread that started a process for the death of its parent.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()

		exited <- cmd.Run()
		stdoutWriter.Close()
	}()

	otherOutput := readEvents(stdoutReader, handleEvent)
	if err := <-exited; err != nil {
		return fmt.Errorf("ansible-playbook: %w: %s", err, findErrorLine(otherOutput+stderr.String()))
	}
	return nil
}

// readEvents passes each event in Ansible's standard output to handleEvent, until the output ends.
// It returns the end of the remaining output, which is not events.
func readEvents(stdout io.Reader, handleEvent func(taskEvent)) string {
	otherOutput := &tailBuffer{}
	reader := bufio.NewReader(stdout)

	for {
		line, readErr := reader.ReadBytes('\n')

		var event taskEvent
		if json.Unmarshal(line, &event) == nil {
			handleEvent(event)
		} else {
			_, _ = otherOutput.Write(line)
		}

		if readErr != nil {
			return otherOutput.String()
		}
	}
}

// findErrorLine returns the line of Ansible's output that states the error, or else the last non-empty line.
// An error that ends in a colon is joined with the next line, which has its reason.
// The other lines hold warnings and the usage text.
func findErrorLine(output string) string {
	lastLine := ""
	for line := range strings.Lines(output) {
		line = terminal.SanitizeLine(strings.TrimSpace(line))
		switch {
		case line == "":
			continue
		case isErrorLine(lastLine):
			return lastLine + " " + line
		case isErrorLine(line) && !strings.HasSuffix(line, ":"):
			return line
		}
		lastLine = line
	}
	return lastLine
}

func isErrorLine(line string) bool {
	return strings.Contains(line, "ERROR") || strings.Contains(line, " error: ")
}

// A tailBuffer keeps the last maxOutputTailBytes bytes that are written to it.
type tailBuffer struct{ bytes.Buffer }

func (t *tailBuffer) Write(b []byte) (int, error) {
	n, err := t.Buffer.Write(b)
	if excess := t.Len() - maxOutputTailBytes; excess > 0 {
		t.Next(excess)
	}
	return n, err
}
