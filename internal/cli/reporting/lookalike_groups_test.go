package reporting

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNoteOnLookalikeGroups(t *testing.T) {
	const (
		hosts = "\n" + newNodeName + "\n"
		video = "[videoServers]\nvideo.example.com\n"
		note  = "the inventory has [mailstore] instead of Carbonio's group [applicationServers], so it gives no node that role"
	)

	for name, test := range map[string]struct {
		inventory, selection string
		want                 []string
	}{
		"another subject":             {"[mailstore]" + hosts + video, "storage.opt-mount", []string{note}},
		"another inventory check":     {"[mailstore]" + hosts + video, "inventory.hosts", []string{note}},
		"the finding names the group": {"[mailstore]" + hosts + video, "inventory.groups", nil},
		"the finding names no group":  {"[mailstore]" + hosts, "inventory.groups", []string{note}},
		"the user's own groups":       {"[applicationServers]" + hosts + "[mailstore]\n[webservers]\n", "storage.opt-mount", nil},
		"two groups": {"[applicationServer]" + hosts + "[mta]" + hosts, "storage.opt-mount", []string{
			"the inventory has [mta] and [applicationServer] instead of Carbonio's groups [mtaServers] and [applicationServers], " +
				"so it gives no node those roles",
		}},
	} {
		node := newNode{disks: []disk{{"/", 100, 90}}}
		assert.ElementsMatch(t, test.want, node.check(t, topologyOf(t, test.inventory), test.selection).Run.Notes, name)
	}
}
