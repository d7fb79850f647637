package procfs

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestParse(t *testing.T) {
	table := `137 69 8:17 /mail /opt/a\040-\040b ro,noatime shared:7 master:1 - ext4 /dev/sdb1 rw,errors=remount-ro
a malformed line
140 69 0:52 / /mnt rw - tmpfs  rw,size=4k
`
	assert.Equal(t, []Mount{
		{
			ID: "137", Device: "8:17", Root: "/mail", Point: "/opt/a - b", Type: "ext4", Source: "/dev/sdb1",
			Options: []string{"ro", "noatime"}, FilesystemOptions: []string{"rw", "errors=remount-ro"},
		},
		{
			ID: "140", Device: "0:52", Root: "/", Point: "/mnt", Type: "tmpfs", Source: "",
			Options: []string{"rw"}, FilesystemOptions: []string{"rw", "size=4k"},
		},
	}, ParseMounts(table))
}
