package meshdef

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/shell"
	"carbonio-check/fixtures/carbonio"
)

// unusualHCL has comments, quoted keys, and a "name" in nested blocks and in a block that is no service.
const unusualHCL = `service = {
  "name" = "a" # }
  "tags" = ["x"] /* } */
  meta = { name = "not this one" } // {
}
services = [{ name = "b", checks = [{ name = "nor this", tcp = "b:1" }] }, { name = "c" }]
node_meta { name = "d" }
`

// twoChecksHCL has settings that belong to one check each.
var twoChecksHCL = carbonio.Output("definitions/with-secrets")

func TestParseFile(t *testing.T) {
	assert.Equal(t, []Service{{Name: "a"}, {Name: "b", TCPAddress: "b:1"}, {Name: "c"}}, parseFile("", unusualHCL))
	assert.Equal(t, []Service{{Name: "a", File: "/a.hcl"}}, parseFile("/a.hcl", "\n"))

	assert.Empty(t, parseFile("", "datacenter = \"dc1\"\nacl { name = \"x\" }"))
	assert.Empty(t, parseFile("", `service { name = "x; reboot" }`))
	assert.Empty(t, parseFile("", "service = "+strings.Repeat("[", checks.MaxFileSize)))
}

func TestOnlyDefinitionsCountTowardsTheLimit(t *testing.T) {
	for suffix, isTooMany := range map[string]bool{".env": false, ".hcl": true} {
		files := map[string]string{Dir + "/z.hcl": twoChecksHCL}
		for i := range maxFiles {
			files[fmt.Sprint(Dir, "/", i, suffix)] = ""
		}

		services, err := Read(checks.Host{Files: checkstest.FakeFiles(files)})
		assert.Equal(t, isTooMany, err != nil, suffix)
		assert.NotEmpty(t, services, suffix)
	}
}

func TestRead(t *testing.T) {
	var registered []string
	services, err := Read(checks.Host{
		Learned: func(secret string) { registered = append(registered, secret) },
		Files: checkstest.FakeFiles(map[string]string{
			Dir + "/a.hcl": twoChecksHCL,

			// These are the other files of carbonio-files-hcl, in carbonio-files-ce.
			Dir + "/a.env":                    "CHECK_TIMEOUT=3s\n",
			Dir + "/.b.hcl.Xy12Ab":            `services { name = "b" }`,
			Dir + "/templates/c-template.hcl": `services { name = "c" }`,
		}),
	})
	require.NoError(t, err)
	require.Len(t, services, 1)

	assert.True(t, services[0].HasSidecar)
	assert.Equal(t, HTTPCheck{
		URL:     "http://me:password@a:1/second?key=query-key&v=1",
		Method:  "POST",
		Header:  http.Header{"Host": {"mail.example.com"}, "Authorization": {"Bearer second-key"}},
		Body:    "} \"body\n",
		Timeout: 3 * time.Second,
	}, services[0].HTTPCheck)
	assert.Equal(t, "http://a:1/second", services[0].HTTPCheck.PublicURL())

	assert.ElementsMatch(t, []string{
		"service-token", "sidecar-token", "first-key", "Bearer second-key", "second-key", `} "body`, "password",
		"bWU6cGFzc3dvcmQ=", "query-key",
	}, registered)
}

func FuzzParseFile(f *testing.F) {
	for _, text := range []string{unusualHCL, twoChecksHCL, `}]= service {{ name = = "`, "service { name = <<A\n/*"} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		for _, service := range parseFile("", text) {
			require.True(t, shell.IsPlain(service.Name))
		}
	})
}
