// Package subjects names the subjects of carbonio-check.
package subjects

import (
	"carbonio-check/checks"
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

// Assemble puts the subjects together, in the order of a report: what the
// administrator wrote, what the machine is, what is between the machines, what
// runs on them, and what all of it can lose.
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
		certificate.Module,
		s3.Module,
		backup.Module,
		directory.Module,
		mesh.Module,
		postgres.Module,
		zookeeper.Module,
		kafka.Module,
		mail.Module,
		loadbalancer.Module,
		video.Module,
		replica.Module,
		site.Module,
		resilience.Module,
		upgrade.Module,
	)
}
