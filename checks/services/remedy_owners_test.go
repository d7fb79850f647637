package services

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
)

func TestOnlyAProgramsOwnDirectoryIsGivenBack(t *testing.T) {
	for _, test := range []struct {
		program *programs.Program
		line    string
		want    string
	}{
		{programs.LDAP, "olcDbDirectory: value #0: invalid path: Permission denied", "for file in /opt/zextras/data/ldap;"},
		{programs.Kafka, "java.nio.file.AccessDeniedException: /var/lib/queue/kafka/logs/a-0/0.log", "chown -hR carbonio-queue:"},
		{programs.Kafka, "java.io.FileNotFoundException: /var/lib/queue/kafka2/a (Permission denied)", "namei -l /var/lib/queue/kafka2/a"},
		{programs.Kafka, "java.nio.file.AccessDeniedException: /var/lib/queue/kafka/../a", "namei -l /var/lib/queue/a"},
		{programs.Nginx, `[emerg] open() "/opt/zextras/log/nginx.log" failed (13: Permission denied)`, "namei -l /opt/zextras/log/nginx.log"},
		{programs.LDAP, "daemon: bind(7) failed errno=13 (Permission denied)", ""},
		{programs.LDAP, "mdb_db_open: cannot open /opt/zextras/data/ldap/mdb/db: No such file or directory", ""},
		{programs.Consul, "[ERROR] agent: rpc error making call: Permission denied", ""},
		{programs.Postfix, "fatal: open /opt/zextras/data/postfix/data/master.lock: Permission denied", ""},
	} {
		remedy := serviceStatus{Program: test.program, errorLines: errorlines.Lines{test.line}}.deniedFileRemedy()

		assert.Equal(t, test.want == "", remedy == nil, test.line)
		assert.Contains(t, remedy.String(), test.want, test.line)
	}
}
