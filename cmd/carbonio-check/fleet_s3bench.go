package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/fleet"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// togetherFormats are the renderings of what several nodes measured.
var togetherFormats = []format[s3bench.Together]{
	{"tty", s3bench.TogetherTTY},
	{"json", func(w io.Writer, t s3bench.Together, _ terminal.Terminal) error { return s3bench.JSON(w, t) }},
}

func newFleetS3bench(suite checks.Suite) *cobra.Command {
	f := &benchFlags{bucketFlags: bucketFlags{suite: suite}}
	play := fleet.Play{Playbook: fleet.Bench}
	cmd := &cobra.Command{
		Use:   "s3bench -i INVENTORY [-- OPTIONS OF ansible-playbook]",
		Short: "Measure the object storage from all mailstores: one by one, then all at once",
		Long: `Measure a bucket from every mailstore of the inventory: from one after the other,
then from all of them, which begin each step at the same instant. So it shows what
each gets when the others are busy too, and what the storage gives in all.

What carbonio-check s3bench says of the bucket, the keys and the limits holds here
too. Every mailstore writes no more than --bytes, twice.`,
		Example: `  carbonio-check fleet s3bench -i inventory -c config.yaml
  carbonio-check fleet s3bench -i inventory -c config.yaml --sizes 4MiB --threads 4 -o json`,
		RunE: func(cmd *cobra.Command, words []string) error {
			play.Ansible = words
			if dash := cmd.ArgsLenAtDash(); dash > 0 || dash < 0 && len(words) > 0 {
				return fmt.Errorf("%s: fleet s3bench takes no arguments but options of ansible-playbook, after --", words[0])
			}
			return f.fleet(cmd, play)
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringArrayVarP(&play.Inventory, "inventory", "i", nil, "Ansible inventory `PATH` (repeatable)")
	f.forBench(cmd)
	outputFlag(cmd, &f.outputs, formatNames(togetherFormats))
	return cmd
}

// fleet measures from all mailstores.
func (f *benchFlags) fleet(cmd *cobra.Command, play fleet.Play) error {
	outputs, err := openOutputs(togetherFormats, f.outputs, out(cmd))
	if err != nil {
		return err
	}
	defer outputs.discard()
	if err := f.parse(cmd); err != nil {
		return err
	}
	bucket, scope, err := f.choose()
	if err != nil {
		return err
	}
	b, program, err := newBrief(f.suite, play.Inventory, nil)
	if err != nil {
		return err
	}
	b.Bucket, b.Secrets = bucket, fetch([]platform.SecretRef{bucket.AccessKey, bucket.SecretKey})
	for _, s := range b.Secrets {
		if s.Error != "" {
			return errors.New(s.Error)
		}
	}
	dir, leave, err := workplace()
	if err != nil {
		return err
	}
	defer leave()
	play.Program, play.Brief, play.ID, play.Options = program, b, b.Run, f.ofNodes()
	for _, node := range b.Inventory.Topology().With(platform.Mailstore) {
		play.Hosts = append(play.Hosts, node.Name)
	}
	play.Nodes, play.Time = len(play.Hosts), 2*f.bench.Longest()+nodeTime
	if play.Nodes == 0 {
		return fmt.Errorf("%s has no mailstore: the group %s is empty", b.Inventory.File, platform.Mailstore)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "writing at most %s from each of %d mailstores, twice, below %s in %s, and deleting it again\n", s3bench.Size(f.bench.Bytes), play.Nodes, store.Root, bucket)
	outcome, err := perform(cmd, play, dir)
	if err != nil {
		return err
	}
	warn(cmd, leftBehind(outcome, b.Run))
	if cmd.Context().Err() != nil {
		return exit(exitInterrupted)
	}
	together := s3bench.NewTogether(shares(outcome, cleaning(cmd)), s3.Limits(scope))
	if err := outputs.write(together); err != nil {
		return err
	}
	return verdictExit(together.Verdict)
}

// ofNodes are the options that the nodes measure with.
func (f *benchFlags) ofNodes() []string {
	c := f.bench.WithDefaults()
	list := func(name string, values any) string {
		return "--" + name + "=" + strings.Join(strings.Fields(strings.Trim(fmt.Sprint(values), "[]")), ",")
	}
	out := []string{
		"--workload=" + c.Workload, list("threads", c.Threads), "--duration=" + c.Duration.String(),
		fmt.Sprintf("--objects=%d", c.Objects), fmt.Sprintf("--bytes=%d", c.Bytes), fmt.Sprintf("--seed=%d", c.Seed),
	}
	if len(c.Sizes) > 0 {
		out = append(out, list("sizes", c.Sizes))
	}
	if c.AllowObjectLock {
		out = append(out, "--allow-object-lock")
	}
	return out
}

// shares are what the nodes measured, or why they did not. The command that removes what they
// left is that of this machine.
func shares(outcome fleet.Outcome, remove string) []s3bench.Share {
	var out []s3bench.Share
	for host, failure := range outcome.Failed {
		out = append(out, s3bench.Share{Node: host, Failed: failure.Why})
	}
	for host, file := range outcome.Files {
		if _, failed := outcome.Failed[host]; failed {
			continue
		}
		share := s3bench.Share{Node: host}
		var err, other error
		share.Alone, err = readBench(host, file+fleet.Alone)
		share.Together, other = readBench(host, file)
		if err := errors.Join(err, other); err != nil {
			share.Failed = err.Error()
		}
		for _, r := range []*s3bench.Result{share.Alone, share.Together} {
			if r == nil {
				continue
			}
			if r.Remove = remove; len(r.Left) == 0 {
				r.Remove = ""
			}
		}
		out = append(out, share)
	}
	return out
}

// mostBench bounds what one node measured, in bytes.
const mostBench = 4 << 20

func readBench(host, file string) (*s3bench.Result, error) {
	text, err := readRegular(file, mostBench)
	if err != nil {
		return nil, err
	}
	r, err := s3bench.Read(text)
	switch {
	case err != nil:
		return nil, fmt.Errorf("its output is not a benchmark result: %w", err)
	case !strings.EqualFold(r.Node, host):
		return nil, errors.New("its output is from another node")
	}
	return &r, nil
}

// forControl adds the flags with which a control node runs the benchmark.
func (f *benchFlags) forControl(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.BoolVar(&f.briefed, "brief", false, "read from standard input what carbonio-check fleet s3bench sends")
	fs.StringVar(&f.as, "as", "", "`NAME` of this node in the inventory")
	fs.Float64Var(&f.begin, "begin", 0, "when all begin, in seconds since 1970")
	fs.Float64Var(&f.controlled, "now", 0, "what time it is on the control node, in seconds since 1970")
	for _, name := range []string{"brief", "as", "begin", "now"} {
		_ = fs.MarkHidden(name)
	}
}

// sameClock is how far a clock may be from the control node's and still be trusted: Ansible
// takes some of it to come here.
const sameClock = 2 * time.Second

// obey reads what a control node sent, and when all begin: by this clock, or where that is
// wrong, by the control node's.
func (f *benchFlags) obey(cmd *cobra.Command) error {
	if !f.briefed {
		return nil
	}
	cmd.SetErr(io.Discard) // notices would become part of the error that the control node shows
	var err error
	if f.brief, err = readBrief(cmd.InOrStdin()); err != nil || f.begin == 0 {
		return err
	}
	begin := moment(f.begin)
	if off := time.Since(moment(f.controlled)); off.Abs() > sameClock {
		begin = begin.Add(off)
	}
	f.bench.Begin = begin
	return nil
}

func moment(seconds float64) time.Time { return time.UnixMicro(int64(seconds * 1e6)) }
