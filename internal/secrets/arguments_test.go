package secrets

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCommandsAndLogsShareTheirPasswordOptions(t *testing.T) {
	for _, command := range []string{
		`mysql -u root -pPlum7 zimbra`,
		`ldapsearch -D cn=config -w Plum7 -x`,
		`ldapmodify -xw Plum7`,
		`ldappasswd -s Plum7`,
		`curl -u admin:Plum7 http://localhost/`,
		`curl -sSuadmin:Plum7`,
		`curl --user=admin:Plum7`,
		`smbclient -U admin%Plum7`,
		`redis-cli -a Plum7`,
		`check_snmp -C Plum7`,
		`check_smtp --authpass Plum7`,
		`keytool -storepass Plum7`,
		`openssl rsa -passin pass:Plum7`,
		`consul agent -encrypt=Plum7`,
		`env COMMUNITY=Plum7 run`,
		`run -a -P Plum7`,
		`run -proxypass Plum7`,
		`mkdir -p x && ssh host run -p Plum7`,
	} {
		assert.Contains(t, GuessPasswords(strings.Fields(command), ""), "Plum7", command)
		assert.NotContains(t, RedactLogLine(t.Context(), "ERROR command failed: "+command), "Plum")
	}
}

func TestOnlyTheLoggedSecretIsRemoved(t *testing.T) {
	// The secret stands between « and ».
	for _, marked := range []string{
		`mysql -p«123» zimbra`,
		`mysql -p«'Plum Plum'» zimbra`,
		`mysql -p«Plum\ Plum» zimbra`,
		`mysql -p«plum-plum» zimbra`,
		`sshpass -p «1234» ssh -p 22 host`,
		`Command ['ldapsearch', '-w', «'Plum Plum',» '-x'] failed`,
		`args=["run","-w",«"Plum7"]» failed`,
		`Command [run, -w, «Plum7,» -x] failed`,
		`error="curl -u «\"admin:Plum Plum\"» failed"`,
		`cannot parse <password>«Plum <Plum»</password> here`,
		`cannot parse <a:authToken type="x">«<![CDATA[Plum]]>»</a:authToken>`,
		`cannot parse <password>«Plum»`,
		`<key name="ldap_root_password"> <value>«Plum»</value></key>`,
		`<property name="db.password" value=«"Plum"»/>`,
		`invalid key: encrypt = "«PlumPlumPlumAAAABBBBCC==»"`,
		`{"encrypt": "«/lumPlum+lumAAAABBBBCC==»"}`,
	} {
		before, rest, _ := strings.Cut(marked, "«")
		secret, after, _ := strings.Cut(rest, "»")
		assert.Equal(t, before+"[redacted]"+after, RedactLogLine(t.Context(), before+secret+after))
	}
}

func TestHarmlessLoggedArgumentsStay(t *testing.T) {
	for _, line := range []string{
		`mkdir -p /x`,
		`"/bin/mkdir -p data/Store" failed`,
		`'ssh -i key -p 2222': exit status 255`,
		`check_disk -w 80% -p /opt/Backup`,
		`mysql -u root -P 7306 -p`,
		`java -Xmx512m -XX:+UseG1GC`,
		`curl -X POST -u admin`,
		`check_http -u http://localhost/`,
		`docker run -u 1000:1000`,
		`consul connect envoy -admin-bind localhost:0 -proxy-id files`,
		`option -p requires an argument`,
		`systemctl show -p ActiveState`,
		`failed to encrypt: permission denied; encrypt=true key=carbonio-files/db-name`,
	} {
		assert.Equal(t, line, RedactLogLine(t.Context(), line))
	}
}

func TestArgumentsPastTheLimitAreRemoved(t *testing.T) {
	examined := strings.Repeat("-v ", maxLoggedArguments)
	assert.Equal(t, examined+"[redacted]", RedactLogLine(t.Context(), examined+"-v -pPlum7"))
}

func FuzzRedactArguments(f *testing.F) {
	f.Add(`['run', '-w', "a b", -proxypass=x --key`)
	f.Fuzz(func(t *testing.T, rest string) {
		assert.Regexp(t, `^mysql -p\[redacted\] `, redactArguments("mysql -pPlum7 "+rest))
	})
}
