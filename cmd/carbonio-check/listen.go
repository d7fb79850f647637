package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/checks/network"
	"carbonio-check/fleet"
	"carbonio-check/runner"
)

// newListen is what carbonio-check fleet --listen runs on the nodes. It goes on in the
// background until the file "listening" in the folder is gone, and then leaves what it heard
// there, in the file "heard".
func newListen(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	stay := false
	cmd := &cobra.Command{
		Use:    "listen --brief --as NAME FOLDER",
		Short:  "Listen where other nodes must reach this one, for carbonio-check fleet",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			f.listening = filepath.Join(args[0], "listening")
			if !stay {
				return f.listenBehind(cmd)
			}
			var err error
			if f.brief, err = readBrief(cmd.InOrStdin()); err != nil {
				return err
			}
			return f.listen(cmd, args[0])
		},
	}
	f.forLooking(cmd)
	f.forBrief(cmd)
	cmd.Flags().BoolVar(&stay, "stay", false, "in the foreground")
	return cmd
}

// listenBehind runs the same again in the background, and returns when that listens.
func (f *flags) listenBehind(cmd *cobra.Command) error {
	told, err := io.ReadAll(io.LimitReader(cmd.InOrStdin(), mostBrief))
	if err != nil {
		return err
	}
	if err := os.WriteFile(f.listening, nil, 0o600); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	behind := exec.Command(self, append(os.Args[1:], "--stay")...)
	behind.Stdin = bytes.NewReader(told)
	behind.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	said, err := behind.StdoutPipe()
	if err != nil {
		return err
	}
	if err := behind.Start(); err != nil {
		return err
	}
	if line, err := bufio.NewReader(said).ReadString('\n'); err != nil {
		return fmt.Errorf("nothing listens: %s%w", line, err)
	}
	return nil
}

// listen listens, and keeps what was heard.
func (f *flags) listen(cmd *cobra.Command, folder string) error {
	ctx, cancel := f.limited(cmd.Context())
	defer cancel()
	node, _, err := f.lookWith(ctx, []string{network.Translation.ID}, func() (runner.Progress, func()) { return listens{out(cmd)}, func() {} })
	if err != nil {
		return err
	}
	var text bytes.Buffer
	unfinished := filepath.Join(folder, "unfinished")
	if err := pack(&text, node); err != nil {
		return err
	}
	if err := os.WriteFile(unfinished, text.Bytes(), 0o600); err != nil {
		return err
	}
	return os.Rename(unfinished, filepath.Join(folder, "heard"))
}

// withHeard adds to each node who came to it, which the collection leaves in a file beside its own.
func withHeard(nodes []runner.Node) []runner.Node {
	var out []runner.Node
	heard := map[string]runner.Node{}
	for _, n := range nodes {
		file, is := strings.CutSuffix(n.File, fleet.Heard)
		if is && slices.ContainsFunc(nodes, func(o runner.Node) bool { return o.File == file && o.Run.ID == n.Run.ID && o.Name() == n.Name() }) {
			heard[file] = n
		} else {
			out = append(out, n)
		}
	}
	for i := range out {
		if h, ok := heard[out[i].File]; ok {
			out[i].Renew(h)
		}
	}
	return out
}

// listens says that the look has begun.
type listens struct{ w io.Writer }

// Start has nothing to say.
func (l listens) Start(int) {}

// Began is called once: there is one look.
func (l listens) Began(string) { fmt.Fprintln(l.w, "listening") }

// Ended has nothing to say.
func (l listens) Ended(string) {}
