package dns

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/x/xslices"
)

// serverAnswers is the result of [queryServer] for one server.
type serverAnswers struct {
	server  string
	answers []dnsAnswer
	err     error
}

// queryEachServer sends the questions to all servers at once, and yields the results in the order of the servers.
// It serves the probes with a long time limit, so it stops waiting for a server that answers nothing at all.
func queryEachServer(
	ctx context.Context, network checks.Network, servers []string, questions []dnsQuestion, newFollowUps func() followUpFunc,
) iter.Seq[serverAnswers] {
	return func(yield func(serverAnswers) bool) {
		var queries sync.WaitGroup
		defer queries.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		results := make([]chan serverAnswers, len(servers))
		for i, server := range servers {
			results[i] = make(chan serverAnswers, 1)
			queries.Go(func() {
				address := withDNSPort(server)
				ctx, stop := silence.Watch(ctx, silenceOfServer(network, address, questions))
				defer stop()

				answers, err := queryServer(ctx, network, address, questions, newFollowUps())
				results[i] <- serverAnswers{server, answers, err}
			})
		}

		for _, result := range results {
			if !yield(<-result) {
				return
			}
		}
	}
}

// silenceOfServer returns the test that a server answers neither the questions nor those about well-known names.
func silenceOfServer(network checks.Network, address string, questions []dnsQuestion) silence.Test {
	return func(ctx context.Context, patience time.Duration) bool {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()

		answers, err := queryServer(ctx, network, address, slices.Concat(externalQuestions, questions), noFollowUps)
		return err == nil && xslices.All(answers, func(answer dnsAnswer) bool { return answer.Contact.State == peer.NoResponse })
	}
}
