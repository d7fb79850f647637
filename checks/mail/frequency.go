package mail

// This file finds the most frequent values of a stream, in linear time and bounded memory.

import (
	"cmp"
	"hash/maphash"
	"slices"
	"time"
)

// maxCountedTexts is the number of different senders, reasons or domains up to which their counts are exact.
const maxCountedTexts = 220_000

// frequentMap holds a value for up to capacity keys. When it is full, it forgets the rarer half of them.
//
// A new key starts with the weight of the heaviest forgotten one, as in the Space-Saving algorithm. A key that makes up
// more than 2/capacity of the stream is therefore never missing at the end, however late it appears.
type frequentMap[K comparable, V any] struct {
	capacity int
	entries  map[K]weighted[V]
	floor    int
	// onForget, if set, receives each forgotten entry.
	onForget func(K, V)
}

type weighted[V any] struct {
	value  V
	weight int
}

func newFrequentMap[K comparable, V any](capacity int) *frequentMap[K, V] {
	return &frequentMap[K, V]{capacity: capacity, entries: map[K]weighted[V]{}}
}

// get returns the key's value, or the zero value if the key is new or forgotten.
func (m *frequentMap[K, V]) get(key K) V { return m.entries[key].value }

// put counts one occurrence of the key, and replaces its value.
func (m *frequentMap[K, V]) put(key K, value V) {
	entry, isKnown := m.entries[key]
	if !isKnown && len(m.entries) >= m.capacity {
		m.forgetRareKeys()
	}
	m.entries[key] = weighted[V]{value: value, weight: max(entry.weight, m.floor) + 1}
}

func (m *frequentMap[K, V]) forgetRareKeys() {
	weights := make([]int, 0, len(m.entries))
	for _, entry := range m.entries {
		weights = append(weights, entry.weight)
	}
	slices.Sort(weights)
	m.floor = weights[len(weights)/2]

	for key, entry := range m.entries {
		if entry.weight > m.floor {
			continue
		}
		delete(m.entries, key)
		if m.onForget != nil {
			m.onForget(key, entry.value)
		}
	}
}

// textRanking counts messages by a text, such as their sender. It keeps only the leading texts, and the hashes of the rest.
type textRanking struct {
	size    int
	seed    maphash.Seed
	tallies *frequentMap[uint64, compactTally]
	// leaders holds up to size texts, by descending count and then alphabetically.
	leaders []rankedText
}

// compactTally is a messageTally in half the space.
type compactTally struct {
	messages   int
	oldestUnix int64
}

type rankedText struct {
	text string
	messageTally
}

func newTextRanking(size int) *textRanking {
	return &textRanking{size: size, seed: maphash.MakeSeed(), tallies: newFrequentMap[uint64, compactTally](maxCountedTexts)}
}

// add counts a message that arrived at the given time.
func (r *textRanking) add(text string, arrival time.Time) {
	hash := maphash.String(r.seed, text)
	tally := r.tallies.get(hash)
	if tally.messages == 0 || arrival.Unix() < tally.oldestUnix {
		tally.oldestUnix = arrival.Unix()
	}
	tally.messages++
	r.tallies.put(hash, tally)

	// A text can enter the lead only when its count rises, which is now.
	ranked := rankedText{text, messageTally{Messages: tally.messages, Oldest: time.Unix(tally.oldestUnix, 0).UTC()}}
	r.leaders = slices.DeleteFunc(r.leaders, func(leader rankedText) bool { return leader.text == text })
	place, _ := slices.BinarySearchFunc(r.leaders, ranked, func(a, b rankedText) int {
		return cmp.Or(b.Messages-a.Messages, cmp.Compare(a.text, b.text))
	})
	r.leaders = slices.Insert(r.leaders, place, ranked)
	r.leaders = r.leaders[:min(len(r.leaders), r.size)]
}
