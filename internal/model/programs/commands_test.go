package programs_test

import (
	"fmt"
	"strings"
	"testing"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
)

// The golden file was read against the scripts in src/bin of carbonio-core-utils, at 3929a9d3. Each accepts these actions, and its
// "restart" is a stop and a start, except for the two programs that have a command of their own.
func TestCommandsUnderZmcontrol(t *testing.T) {
	for _, system := range []checks.OS{{ID: "ubuntu", Version: "22.04"}, {ID: "rhel", Version: "8.10"}} {
		var table strings.Builder
		for _, program := range xslices.Filter(programs.All, (*programs.Program).IsMailService) {
			fmt.Fprintln(&table, program.Unit)
			for _, action := range []programs.Action{programs.Start, programs.Stop, programs.Status, programs.Restart} {
				fmt.Fprintf(&table, "  %-8s %s\n", action, program.Command(system, action))
			}

			reload := program.ReloadCommand(system)
			fmt.Fprintf(&table, "  recover  %s\n  reload   %s\n", program.RecoverCommand(system), reload)
			if byHand := reload.HandForm(reload.String()).Commands; byHand != reload.String() {
				fmt.Fprintf(&table, "  by hand  %s\n", byHand)
			}
		}
		checkstest.Golden(t, "testdata/zmcontrol.golden", table.String())
	}
}
