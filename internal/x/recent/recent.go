// Package recent keeps the newest part of a stream, in bounded memory.
package recent

// Append returns the list with one more element, and without its oldest one if it would exceed the limit.
func Append[T any](list []T, element T, limit int) []T {
	if len(list) >= limit {
		clear(list[:1]) // The array must not keep the element alive.
		list = list[1:]
	}
	return append(list, element)
}

// A Map holds at least the Limit entries that were put last, and at most twice as many.
type Map[K comparable, V any] struct {
	Limit int

	newer, older map[K]V
}

// Get returns the key's value, or the zero value. It changes nothing.
func (m *Map[K, V]) Get(key K) (value V, found bool) {
	if value, found = m.newer[key]; !found {
		value, found = m.older[key]
	}
	return value, found
}

// Put sets the key's value, and makes it the newest entry.
func (m *Map[K, V]) Put(key K, value V) {
	if m.newer == nil || len(m.newer) >= m.Limit {
		m.newer, m.older = make(map[K]V, len(m.newer)), m.newer
	}
	m.newer[key] = value
}

// Delete removes the key.
func (m *Map[K, V]) Delete(key K) {
	delete(m.newer, key)
	delete(m.older, key)
}
