// Package xslices holds the slice functions that the standard package slices lacks.
// None of them changes its argument.
package xslices

import (
	"cmp"
	"iter"
	"slices"
)

// Filter returns the elements for which keep returns true, in order. It returns nil if there are none.
func Filter[T any](elements []T, keep func(T) bool) []T {
	var kept []T
	for _, element := range elements {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// Map returns the result of convert for each element, in order. It returns nil for an empty slice.
func Map[T, U any](elements []T, convert func(T) U) []U {
	if len(elements) == 0 {
		return nil
	}

	converted := make([]U, len(elements))
	for i, element := range elements {
		converted[i] = convert(element)
	}
	return converted
}

// All reports whether holds returns true for every element. It is true for an empty slice.
func All[T any](elements []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(elements, func(element T) bool { return !holds(element) })
}

// SortedUnique returns the distinct elements in ascending order.
func SortedUnique[T cmp.Ordered](elements []T) []T {
	sorted := slices.Clone(elements)
	slices.Sort(sorted)
	return slices.Compact(sorted)
}

// AppendMissing appends those of the elements that the list does not hold yet.
func AppendMissing[T comparable](list []T, elements ...T) []T {
	for _, element := range elements {
		if !slices.Contains(list, element) {
			list = append(list, element)
		}
	}
	return list
}

// Pointers yields a pointer to each element.
func Pointers[T any](elements []T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for i := range elements {
			if !yield(&elements[i]) {
				return
			}
		}
	}
}
