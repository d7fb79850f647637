package xslices

// JoinByKeys returns the groups of items that share a key, directly or through other items. It keeps the items' order.
func JoinByKeys[T any, K comparable](items []T, keysOf func(T) []K) [][]T {
	// Each item points to an earlier item of its group, and the first item of a group points to itself.
	earlier := make([]int, len(items))
	findFirst := func(i int) int {
		for earlier[i] != i {
			earlier[i] = earlier[earlier[i]]
			i = earlier[i]
		}
		return i
	}

	itemsByKey := map[K]int{}
	for i, item := range items {
		earlier[i] = i
		for _, key := range keysOf(item) {
			if other, isShared := itemsByKey[key]; isShared {
				a, b := findFirst(i), findFirst(other)
				earlier[max(a, b)] = min(a, b)
			}
			itemsByKey[key] = i
		}
	}

	groups := make([][]T, len(items))
	for i, item := range items {
		first := findFirst(i)
		groups[first] = append(groups[first], item)
	}
	return Filter(groups, func(group []T) bool { return len(group) > 0 })
}
