package dns

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnswerPoolStoresEqualAnswersOnce(t *testing.T) {
	pool := newAnswerPool()
	first := pool.newIndex(resolverData{Records: []string{"A a.example.com 10.0.0.1", "A b.example.com 10.0.0.2"}})
	second := pool.newIndex(resolverData{Records: []string{
		"A a.example.com 10.0.0.1", "A b.example.com 10.0.0.2 local", "A c.example.com 10.0.0.3",
	}})
	assert.Same(t, first.answers[0], second.answers[0])

	fromDNS, _ := first.answerTo(dnsQuestion{"A", "b.example.com"})
	fromHostsFile, _ := second.answerTo(dnsQuestion{"A", "b.example.com"})
	assert.False(t, fromDNS.IsLocal)
	assert.True(t, fromHostsFile.IsLocal)

	_, wasAsked := first.answerTo(dnsQuestion{"A", "c.example.com"})
	assert.False(t, wasAsked)
}
