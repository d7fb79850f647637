# A check for a Consul agent that has enable_local_script_checks = true. See /usr/share/doc/carbonio-check/docs/ci.md.
# The check belongs to a separate service. As a node check, a failure would take all of the
# node's services out of the mesh.
service {
  name = "carbonio-check"
  check {
    id       = "carbonio-check"
    name     = "Carbonio"
    args     = ["/usr/bin/sudo", "-n", "/usr/bin/carbonio-check", "all", "-o", "nagios", "-c", "/etc/carbonio-check/config.yaml"]
    interval = "1h"
    timeout  = "5m"
    status   = "warning" # until the first run, which takes place within an hour
  }
}
