# A check for a Consul agent that has enable_local_script_checks = true. See /usr/share/doc/carbonio-check/docs/ci.md.
# The check belongs to a separate service. As a node check, a failure would take all of the
# node's services out of the mesh.
service {
  name = "carbonio-check"
  check {
    id       = "carbonio-check"
    name     = "Carbonio"
    # The command leaves out --no-config if sudo does not allow it, as with a rule that was written for 0.4.0.
    args     = ["/bin/sh", "-c", "/usr/bin/sudo -nl /usr/bin/carbonio-check all -o nagios --no-config >/dev/null 2>&1 && exec /usr/bin/sudo -n /usr/bin/carbonio-check all -o nagios --no-config || exec /usr/bin/sudo -n /usr/bin/carbonio-check all -o nagios"]
    # To use the system's configuration, use this line instead. It needs a separate sudoers entry.
    # args   = ["/usr/bin/sudo", "-n", "/usr/bin/carbonio-check", "all", "-o", "nagios", "-c", "/etc/carbonio-check/config.yaml"]
    interval = "1h"
    timeout  = "5m"
    status   = "warning" # until the first run, which takes place within an hour
  }
}
