package systemd

import "fmt"

// SystemctlIfExists is a command of systemctl, such as "enable --now", that does nothing where its unit is gone.
func SystemctlIfExists(verb, unit string) string {
	return fmt.Sprintf("if systemctl cat %s >/dev/null; then systemctl %s %[1]s; fi", unit, verb)
}
