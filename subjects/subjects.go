// Package subjects lists all modules of carbonio-check. A new module runs only once it is added to [Assemble].
//
// The tests here enforce the rules that span modules: the direction of imports, the references between checks, and
// the recorded cases that every check must have.
package subjects

import (
	"carbonio-check/checks"
	"carbonio-check/checks/access"
	"carbonio-check/checks/advanced"
	"carbonio-check/checks/backup"
	"carbonio-check/checks/certificate"
	"carbonio-check/checks/clock"
	"carbonio-check/checks/control"
	"carbonio-check/checks/directory"
	"carbonio-check/checks/dns"
	"carbonio-check/checks/hosts"
	"carbonio-check/checks/inventory"
	"carbonio-check/checks/kafka"
	"carbonio-check/checks/loadbalancer"
	"carbonio-check/checks/mail"
	"carbonio-check/checks/mesh"
	"carbonio-check/checks/network"
	"carbonio-check/checks/postgres"
	"carbonio-check/checks/replica"
	"carbonio-check/checks/repository"
	"carbonio-check/checks/resilience"
	"carbonio-check/checks/s3"
	"carbonio-check/checks/services"
	"carbonio-check/checks/site"
	"carbonio-check/checks/storage"
	"carbonio-check/checks/system"
	"carbonio-check/checks/upgrade"
	"carbonio-check/checks/video"
	"carbonio-check/checks/zookeeper"
)

// Assemble returns the suite of all modules in report order: first the administrator's own files, then each machine,
// the network between the machines, the services on them, and last the platform as a whole.
func Assemble() (checks.Suite, error) {
	return checks.Assemble(
		inventory.Module,
		control.Module,
		hosts.Module,
		system.Module,
		storage.Module,
		repository.Module,
		clock.Module,
		dns.Module,
		network.Module,
		services.Module,
		advanced.Module,
		certificate.Module,
		s3.Module,
		backup.Module,
		directory.Module,
		mesh.Module,
		postgres.Module,
		zookeeper.Module,
		kafka.Module,
		mail.Module,
		access.Module,
		loadbalancer.Module,
		video.Module,
		replica.Module,
		site.Module,
		resilience.Module,
		upgrade.Module,
	)
}
