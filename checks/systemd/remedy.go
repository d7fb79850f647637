package systemd

import "fmt"

// SystemctlIfExists returns a shell command that runs "systemctl VERB UNIT", and does nothing if the unit is gone.
// The verb may include options, as in "enable --now".
func SystemctlIfExists(verb, unit string) string {
	return fmt.Sprintf("if systemctl cat %s >/dev/null; then systemctl %s %[1]s; fi", unit, verb)
}
