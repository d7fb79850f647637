package s3bench

import (
	"cmp"
	"slices"
)

// MultiNodeSchema identifies the JSON format of a [MultiNodeResult].
const MultiNodeSchema = "carbonio-check/s3bench-together/v1"

// A MultiNodeResult holds the benchmarks of one bucket from several nodes.
// Each node ran once on its own, and then all nodes ran at the same time.
type MultiNodeResult struct {
	Schema string        `json:"schema"`
	Nodes  []NodeResults `json:"nodes"`
	Sums   []StepTotal   `json:"sums"`

	// Verdict is the worst verdict that any node got while all nodes were running.
	Verdict string `json:"verdict"`
}

// NodeResults holds the two results of one node in a multi-node benchmark.
type NodeResults struct {
	Node     string  `json:"node"`
	Alone    *Result `json:"alone"`
	Together *Result `json:"together"`
	Failed   string  `json:"failed,omitempty"` // Failed is the reason why one of the two results is missing.
}

// A StepTotal is the sum of the rates of all nodes in one step of a multi-node benchmark.
type StepTotal struct {
	Op      string `json:"op"`
	Size    int64  `json:"size"`
	Threads int    `json:"threads"` // Threads is the thread count on each node.
	Unit    string `json:"unit"`

	// Alone is the sum of the rates from the separate runs, which is the total if nodes did not slow each other down.
	Alone float64 `json:"alone"`

	// Together is the sum of the rates while all nodes were running.
	Together float64 `json:"together"`
}

// NewMultiNodeResult judges the results of each node and adds up their rates. The overall verdict depends only on
// the simultaneous runs, because that is how the nodes work in production. It sorts nodes by name, in place.
func NewMultiNodeResult(nodes []NodeResults, limits Limits) MultiNodeResult {
	slices.SortStableFunc(nodes, func(a, b NodeResults) int { return cmp.Compare(a.Node, b.Node) })

	verdict := VerdictOK
	for _, node := range nodes {
		if node.Alone == nil || node.Together == nil {
			verdict = worseVerdict(verdict, VerdictUndetermined)
			continue
		}

		node.Alone.ApplyLimits(limits)
		node.Together.ApplyLimits(limits)
		verdict = worseVerdict(verdict, node.Together.Verdict)
	}

	return MultiNodeResult{
		Schema:  MultiNodeSchema,
		Nodes:   append([]NodeResults{}, nodes...),
		Sums:    sumRatesOverNodes(nodes),
		Verdict: verdict,
	}
}

// sumRatesOverNodes returns a total for each step that every node measured both alone and together with the others.
func sumRatesOverNodes(nodes []NodeResults) []StepTotal {
	totals := []StepTotal{}
	if len(nodes) == 0 || nodes[0].Alone == nil {
		return totals
	}

	for _, step := range nodes[0].Alone.Steps {
		total := StepTotal{Op: step.Op, Size: step.Size, Threads: step.Threads, Unit: step.Unit}
		isComplete := true

		for _, node := range nodes {
			alone, together := node.findAloneAndTogetherSteps(step)
			isComplete = isComplete && alone.isMeasured() && together.isMeasured()
			total.Alone += alone.Rate
			total.Together += together.Rate
		}

		if isComplete {
			totals = append(totals, total)
		}
	}
	return totals
}

// findAloneAndTogetherSteps returns this node's measurements of the given step, from its run alone and from its run
// together with the other nodes. A missing measurement is returned as an unmeasured step.
func (n NodeResults) findAloneAndTogetherSteps(step StepResult) (alone, together StepResult) {
	return n.Alone.findStep(step.Op, step.Size, step.Threads), n.Together.findStep(step.Op, step.Size, step.Threads)
}
