// Package checkid declares the subjects and checks that the diagnosis or another module must know, apart from those that
// the package checks exports. The module that owns a check takes its ID from here too, so none can be misspelt.
package checkid

import "strings"

// The subjects.
const (
	Clock      = "clock"
	Directory  = "directory"
	Hosts      = "hosts"
	Network    = "network"
	Replica    = "replica"
	Repository = "repository"
	Storage    = "storage"
	System     = "system"
)

// The checks.
const (
	AccessClients       = "access.clients"
	AccessDomains       = "access.domains"
	AccessRoundTrip     = "access.roundtrip"
	AccessWebmail       = "access.webmail"
	CertificateChain    = "certificate.chain"
	CertificateKey      = "certificate.key"
	CertificateNames    = "certificate.names"
	CertificatePEM      = "certificate.pem"
	ControlAnsible      = "control.ansible"
	ControlCollections  = "control.collections"
	ControlSSH          = "control.ssh"
	DirectoryAgreements = "directory.agreements"
	DNSDKIM             = "dns.dkim"
	DNSMX               = "dns.mx"
	DNSOutgoing         = "dns.outgoing"
	DNSReverse          = "dns.reverse"
	HostsSyntax         = "hosts.syntax"
	InventoryGroups     = "inventory.groups"
	LoadBalancerPorts   = "loadbalancer.ports"
	MailAccepts         = "mail.accepts"
	MailFilters         = "mail.filters"
	MailLookups         = "mail.lookups"
	MailQueue           = "mail.queue"
	MailRelay           = "mail.relay"
	MailSenders         = "mail.senders"
	MailSockets         = "mail.sockets"
	MeshServices        = "mesh.services"
	MeshToken           = "mesh.token"
	NetworkFirewall     = "network.firewall"
	NetworkInterface    = "network.interface"
	NetworkMTU          = "network.mtu"
	NetworkPath         = "network.path"
	PostgresConnections = "postgres.connections"
	PostgresHAProxy     = "postgres.haproxy"
	PostgresUnlocked    = "postgres.unlocked"
	ReplicaAccounts     = "replica.accounts"
	S3Bucket            = "s3.bucket"
	S3Shared            = "s3.shared"
	S3Throughput        = "s3.throughput"
	ServicesHealth      = "services.health"
	StorageDisks        = "storage.disks"
	StorageErrors       = "storage.errors"
	StorageOptMount     = "storage.opt-mount"
	StorageSize         = "storage.size"
	SystemArch          = "system.arch"
	SystemCPU           = "system.cpu"
	SystemHostname      = "system.hostname"
	SystemMemory        = "system.memory"
	SystemOOMKills      = "system.oom-kills"
	SystemPorts         = "system.ports"
)

// SubjectOf returns the subject of a check: "dns" for "dns.forward".
func SubjectOf(checkID string) string {
	subject, _, _ := strings.Cut(checkID, ".")
	return subject
}
