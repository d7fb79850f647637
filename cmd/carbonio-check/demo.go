package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/fixtures/demo"
	"carbonio-check/runner"
)

// demoTimeout is plenty on loopback: only what is meant not to respond takes it.
const demoTimeout = 2 * time.Second

func newDemo(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	var o demo.Options
	var release string
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Show a made-up platform of 15 nodes, healthy or broken",
		Long: `Look at a made-up high-availability platform of 15 nodes from each of its nodes,
and judge the observations together: before the installation, or after it, with
Kafka, ZooKeeper, PostgreSQL, the directory and the mesh, or before an upgrade. Its services run inside
this process; no other machine is touched.`,
		Example: `  carbonio-check demo
  carbonio-check demo --broken
  carbonio-check demo --installed
  carbonio-check demo --installed --broken
  carbonio-check demo --installed --release 26.3
  carbonio-check demo --upgrade`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := f.open(cmd)
			if err != nil {
				return err
			}
			defer s.close()
			o.Installed = o.Installed || o.Upgrade
			if release != "" {
				if o.Release, err = demo.ParseRelease(release); err != nil {
					return fmt.Errorf("--release: %w", err)
				}
			}
			record, err := demo.Observe(cmd.Context(), suite, o, runner.Options{Timeout: f.timeout, Tool: version()})
			if err != nil {
				return err
			}
			return f.report(record, s)
		},
	}
	cmd.Flags().BoolVar(&o.Broken, "broken", false, "with a handful of faults")
	cmd.Flags().BoolVar(&o.Installed, "installed", false, "after the installation, with the clusters running")
	cmd.Flags().BoolVar(&o.Upgrade, "upgrade", false, "after the installation, and before an upgrade")
	cmd.Flags().StringVar(&release, "release", "", "Carbonio `RELEASE` to simulate, from "+demo.Releases[0].String()+" on (default: 25.6)")
	cmd.Flags().DurationVar(&f.timeout, "timeout", demoTimeout, "how long one probe may take")
	f.forReport(cmd)
	return cmd
}
