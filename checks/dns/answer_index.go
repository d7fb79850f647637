package dns

import (
	"reflect"
	"strings"
)

// An answerPool stores each distinct answer once. Each of a thousand nodes has two thousand answers, and nearly all of
// them are the same on every node. They are not all the same, because systemd-resolved answers for the node's own name.
type answerPool struct {
	// questionNumbers numbers the normalized questions from 0.
	questionNumbers map[dnsQuestion]int
	answers         map[answerPoolKey]*dnsAnswer
}

// An answerPoolKey holds the fields in which answers usually differ.
type answerPoolKey struct {
	question      dnsQuestion
	rcode, values string
}

func newAnswerPool() *answerPool {
	return &answerPool{questionNumbers: map[dnsQuestion]int{}, answers: map[answerPoolKey]*dnsAnswer{}}
}

// share returns the pool's copy of the answer.
func (p *answerPool) share(answer *dnsAnswer) *dnsAnswer {
	key := answerPoolKey{answer.dnsQuestion, answer.Rcode, strings.Join(answer.Values, " ")}
	if !reflect.DeepEqual(p.answers[key], answer) {
		p.answers[key] = new(*answer)
	}
	return p.answers[key]
}

// An answerIndex holds the answers of one DNS server. Nodes that got identical answers share the same answerIndex.
type answerIndex struct {
	answers []*dnsAnswer
	// conclusiveCount is the number of conclusive answers. If it is 0, the checks of DNS records ignore this server.
	conclusiveCount int

	// questionNumbers is the map of the pool. byQuestionNumber has nil for a question that this server did not get.
	questionNumbers  map[dnsQuestion]int
	byQuestionNumber []*dnsAnswer
}

// newIndex returns the index of one server's answers, and stores them in the pool.
func (p *answerPool) newIndex(data resolverData) *answerIndex {
	answers := data.allAnswers()
	for i := range answers {
		if _, isKnown := p.questionNumbers[answers[i].normalized()]; !isKnown {
			p.questionNumbers[answers[i].normalized()] = len(p.questionNumbers)
		}
	}

	index := &answerIndex{
		answers:          make([]*dnsAnswer, len(answers)),
		questionNumbers:  p.questionNumbers,
		byQuestionNumber: make([]*dnsAnswer, len(p.questionNumbers)),
	}
	for i := range answers {
		answer := p.share(&answers[i])
		index.answers[i] = answer
		index.byQuestionNumber[p.questionNumbers[answer.normalized()]] = answer
		if answer.isConclusive() {
			index.conclusiveCount++
		}
	}
	return index
}

// answerTo returns the answer to a normalized question, and whether the server got that question.
func (x *answerIndex) answerTo(question dnsQuestion) (dnsAnswer, bool) {
	number, isKnown := x.questionNumbers[question]
	if !isKnown || number >= len(x.byQuestionNumber) || x.byQuestionNumber[number] == nil {
		return dnsAnswer{}, false
	}
	return *x.byQuestionNumber[number], true
}
