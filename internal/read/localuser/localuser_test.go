package localuser

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestPrivateGID(t *testing.T) {
	const ann = "ann:x:1000:1001::/home/ann:/bin/sh\n"

	for name, test := range map[string]struct{ passwd, group, want string }{
		"without members":           {ann, "ann:x:1001:\n", "1001"},
		"with only the user":        {ann, "ann:x:1001:ann\n", "1001"},
		"with another member":       {ann, "ann:x:1001:ann,bob\n", ""},
		"another's primary group":   {ann + "bob:x:1002:1001::/:/bin/sh\n", "ann:x:1001:\n", ""},
		"with another name":         {ann, "users:x:1001:\n", ""},
		"another group has the ID":  {ann, "ann:x:1001:\nstaff:x:1001:bob\n", ""},
		"a group that is not local": {ann, "", ""},
		"a user who is not local":   {"", "ann:x:1001:\n", ""},
	} {
		files := fstest.MapFS{
			"etc/passwd": {Data: []byte("root:x:0:0::/root:/bin/sh\n" + test.passwd)},
			"etc/group":  {Data: []byte("root:x:0:\nsudo:x:27:ann,bob\n" + test.group)},
		}
		assert.Equal(t, test.want, PrivateGID(checks.Host{Files: files}, "1000"), name)
	}
}
