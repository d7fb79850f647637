package errortext

import (
	"strings"
	"sync"

	"carbonio-check/internal/x/lazyregexp"
)

// A rule words the errors that match its pattern as a whole. The clause may refer to the pattern's groups.
type rule struct {
	pattern *lazyregexp.Regexp
	clause  string
}

func newRule(pattern, clause string) rule {
	return rule{lazyregexp.New(`^(?:` + pattern + `)$`), clause}
}

const (
	// fileOperation matches the start of a PathError. The paths of an fs.FS lack the leading slash.
	fileOperation = `(?:open|openat|read|readdir|readdirent|readlink|l?stat|statfs) /?([^\s:./][^:]*): `
	notFound      = `(?:no such file or directory|file does not exist)`
	// program matches a command's name, but no path and no name of a file with an extension.
	program = `([a-z][a-z0-9-]*)`
)

// rules returns the rules, the more specific ones first.
var rules = sync.OnceValue(func() []rule {
	return []rule{
		// This machine
		newRule(`(?:this machine was too busy: )?(?:.*: )?(too many open files(?: in system)?)`, "this machine was too busy ($1)"),
		newRule(`this machine was too busy: its own timers were (\S+) late`, "this machine was too busy (delayed by $1)"),
		newRule(`this machine was too busy: its own timers were late`, "this machine was too busy"),
		newRule(`this machine was too busy: (?:.*: )?(.+)`, "this machine was too busy ($1)"),
		newRule(`not available with --root, which only reads files`, "the option --root only reads files"),
		newRule(`a defect in carbonio-check, please report it: (.+)`, `of a defect in carbonio-check, please report it ("$1")`),

		newRule(`the observations of (\S+) are incomplete: .*`, "the data file of $1 is incomplete"),

		// Privileges
		newRule(`permission denied: (only root .+)`, "$1"),
		newRule(`([^:]+ runs as \S+), so carbonio-check must run as root \(permission denied\)`, "root privileges are needed ($1)"),
		newRule(`run carbonio-check as root|[^:]+ so carbonio-check must run as root \(permission denied\)`, "root privileges are needed"),
		newRule(fileOperation+`permission denied( \(run carbonio-check as root\))?`, "access to /$1 was denied$2"),
		newRule(`(?:ca_file )?(/\S+|the system journal): permission denied`, "access to $1 was denied"),
		newRule(`(?:(?:open|read|stat): )?(?:permission )?denied`, "permission was denied"),
		newRule(`operation not permitted`, "the operation was not permitted"),
		newRule(`(?:route ip\+net: )?netlinkrib: ([^:]+)`, "the network interfaces could not be listed ($1)"),
		newRule(`adjtimex: ([^:]+)`, "the kernel's clock status could not be read ($1)"),
		newRule(`uname: ([^:]+)`, "the hostname could not be read ($1)"),

		// Files
		newRule(fileOperation+notFound, "/$1 does not exist"),
		newRule(`statfs (\S+): no answer within (\S+)`, "the file system of $1 did not respond within $2"),
		newRule(fileOperation+`([^:]+)`, "reading /$1 failed ($2)"),
		newRule(`(?:read: )?input/output error`, "an I/O error occurred"),
		newRule(`ca_file (\S+): `+notFound, "the CA file $1 does not exist"),
		newRule(`(access|secret)_key: (the [^:]+)`, "$2 (needed for the $1 key)"),

		// Programs
		newRule(`(?:\S+ did not run: |(?:could not list the )?installed packages: )?`+program+`: file does not exist`, "the $1 command was not found"),
		newRule(`\S+ exited with status 127: (?:\S+: )?`+program+`: command not found`, "the $1 command was not found"),
		newRule(`(?:\S*/)?(\S+ exited with status \d+): \S+: fatal: ([^:]+)`, "$1 ($2)"),
		newRule(`installed packages: ([^:]+)`, "the installed packages could not be listed ($1)"),
		newRule(`(\S+): output larger than (\d+ bytes)`, "$1 printed more than $2"),
		newRule(`([^:]+ (?:in time|does not respond)): context deadline exceeded`, "$1"),
		newRule(`ssh: ([^:]+)`, "the SSH connection failed ($1)"),
		newRule(`Failed to connect to the host via ssh: (\S+)@\S+: (Permission denied \(\S+\))\.`, `the SSH login as $1 failed with "$2"`),

		// Connections
		newRule(`no response within the timeout|context deadline exceeded|timed out|timeout`, "there was no response in time"),
		newRule(`no response within 1m0s`, "there was no response within a minute"),
		newRule(`no response within (\S+)`, "there was no response within $1"),
		newRule(`(?:dial \w+: )?lookup (\S+)(?: on \S+)?: no such host`, "the name $1 was not found"),
		newRule(`dial \w+ (\S+): connect: connection refused`, "$1 refused the connection"),
		newRule(`dial \w+ (\S+): (?:connect: )?([^:]+)`, "the connection to $1 failed ($2)"),
		newRule(`lookup (\S+): no name server responds: .*`, "no name server responded to the query for $1"),
		newRule(`TLS handshake with (\S+): (?:.*: )?(.+)`, "the TLS handshake with $1 failed ($2)"),
		newRule(`no valid response to StartTLS: (?:.*: )?(.+)`, "there was no valid response to StartTLS ($1)"),
		newRule(`connection refused`, "the connection was refused"),
		newRule(`(?:/\S+: )?(?:unexpected )?EOF`, "the connection was closed early"),
		newRule(`x509: certificate signed by unknown authority`, "its issuer is unknown"),
		newRule(`x509: malformed certificate`, "it is malformed"),

		// Consul
		newRule(`(?:/\S+: )?HTTP 500: No cluster leader`, "Consul has no leader"),
		newRule(`HTTP 500: No known Consul servers`, "the Consul agent does not know any Consul server"),
		newRule(`HTTP 500: Raft leader not found in server lookup mapping`, "Consul cannot find the address of its leader"),
		newRule(`HTTP 500: .*failed to get conn: (?:.*: )?(.+)`, "the Consul agent cannot connect to a Consul server ($1)"),
		newRule(`HTTP 500: .*failed to get conn`, "the Consul agent cannot connect to a Consul server"),
		newRule(`HTTP 500: rpc error`, "the Consul agent's request to a Consul server failed"),
		newRule(`HTTP 403: ACL not found`, "Consul does not recognize the token (ACL not found)"),
		newRule(`HTTP 403: Permission denied: .*lacks permission '(\S+)'`, "the Consul token lacks the permission $1"),

		// Other servers
		newRule(`HTTP (?:status )?(\d+)`, "the server returned HTTP $1"),
		newRule(`(HTTP \d+): ([^"]+)`, `the server returned $1 ("$2")`),
		newRule(`(/\S+): HTTP (?:status )?(\d+[^:]*)`, "the request for $1 returned HTTP $2"),
		newRule(`(/\S+): the response ([^:]+)`, "the response to $1 $2"),
		newRule(`([45]\d\d) "([^"]*)"`, `the server replied "$1 $2"`),
		newRule(`the IMAP server answers: ([^"]+)`, `the IMAP server replied "$1"`),
		newRule(`carbonio: ([^"]+)`, `the carbonio command reported "$1"`),
		newRule(`([A-Z_]+_AUTHORIZATION_FAILED): .*`, "Kafka denied access ($1)"),
		newRule(`(?:FATAL|ERROR): ([^"]+) \(SQLSTATE \w+\)`, `PostgreSQL reported "$1"`),
		newRule(`canceling statement due to lock timeout`, "the query timed out waiting for a lock"),

		// One of our own errors, after the name of the server or the file that it is about
		newRule(`([\w/-]*[./][\w./-]+): ((?:the|this|login) [^:]+)`, "$2 ($1)"),
	}
})

// releasedPhrases replaces what earlier releases stored in observations.
var releasedPhrases = strings.NewReplacer(
	"carbonio commands run as zextras: run carbonio-check as root", "run carbonio-check as root",
	"not run: --root reads another system", "not available with --root, which only reads files",
	"did not end in time", "did not finish in time",
	"zmcontrol status gave up", "zmcontrol status timed out",
	"printed an answer without", "did not return the field",
	"is not a link to a zone", "is not a link to a time zone file",
	"it is no YAML", "the file is not valid YAML",
	"the agent leaves out what its token may not read", "the Consul agent hides data that its token is not allowed to read",
	"it supports no version of Metadata that is known here", "its protocol version is not supported",
	"its answer is garbled: it may require TLS", "it may require TLS",
	": it does not speak the protocol", "",
	"this user may not send ICMP echo requests: run as root, or sysctl -w net.ipv4.ping_group_range='0 2147483647' (permission denied)",
	"the current user is not allowed to ping (run as root, or set net.ipv4.ping_group_range)",
	"this user may not send ICMP echo requests", "the current user is not allowed to ping",
	"no probe of the path MTU was answered: the target drops UDP silently", "the other node does not reply to UDP test packets",
	"the path MTU probes received no reply because the target silently drops UDP", "the other node does not reply to UDP test packets",
	"the probe was skipped because earlier probes of this address got no response", "this address did not respond to earlier tests",
	"was waiting for another probe", "was waiting for another check",
	"what was seen takes", "the collected data has",
)
