package byhand

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestASharedConditionIsStatedOnce(t *testing.T) {
	first := Form{StopIf: "it is a link"}

	assert.Equal(t, "it is a link", first.Then("\n", first).StopIf)
	assert.Equal(t, "it is a link, or if it is missing", first.Then("\n", Form{StopIf: "it is missing"}).StopIf)
}
