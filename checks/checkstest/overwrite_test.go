package checkstest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOverwritten(t *testing.T) {
	tests := map[string]string{
		"sort /etc/a >/etc/a":                       "/etc/a",
		"grep -v x < /etc/a | sudo tee /etc/a":      "/etc/a",
		"openssl pkcs12 -in /tmp/a.crt -out a.crt":  "a.crt",
		"su - zextras -c 'cat a b > a'":             "a",
		"sed s/x/y/ a > b; mv b a":                  "a",
		"sed s/x/y/ a > b\ncp b a":                  "a",
		"cp a a":                                    "a",
		"sed s/x/y/ a > b &&\n mv b a":              "",
		"cp -p a b && sed s/x/y/ a > b && mv b a":   "",
		"cp --backup=numbered a b && iconv b > a":   "",
		"cp --backup=numbered a b && iconv a > a":   "a",
		"mv a a.bad\necho x > a":                    "",
		"sed -i /x/d a; echo 'a > a' >> a # a > a":  "",
		"cat /dev/null a >/dev/null 2>&1; ps -o a=": "",
	}

	for script, want := range tests {
		assert.Equal(t, want, findOverwrittenInput(script), script)
	}
}
