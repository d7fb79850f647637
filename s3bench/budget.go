package s3bench

import "sync/atomic"

// A byteBudget limits the number of bytes that may be written. It is safe for concurrent use.
type byteBudget struct {
	limit  int64
	used   atomic.Int64
	parent *byteBudget // If parent is not nil, bytes spent from this budget are charged to the parent too.
}

// equalShare returns a new budget with 1/n of the remaining bytes, for one of n benchmark steps.
func (b *byteBudget) equalShare(n int) *byteBudget {
	return &byteBudget{limit: b.remaining() / int64(max(n, 1)), parent: b}
}

// trySpend deducts n bytes and returns true. If fewer are left, it deducts nothing and returns false.
func (b *byteBudget) trySpend(n int64) bool {
	if b.used.Add(n) > b.limit || b.parent != nil && !b.parent.trySpend(n) {
		b.used.Add(-n)
		return false
	}
	return true
}

func (b *byteBudget) remaining() int64 { return b.limit - b.used.Load() }

func (b *byteBudget) spent() int64 { return b.used.Load() }
