// Package collect builds small lists: without duplicates, sorted, or with an element for each key.
package collect

import (
	"maps"
	"slices"
)

// FindOrAdd returns a pointer to the first element of all that satisfies match. If there is none,
// it appends fresh and returns a pointer to the new element.
func FindOrAdd[T any](all *[]T, fresh T, match func(T) bool) *T {
	i := slices.IndexFunc(*all, match)
	if i < 0 {
		i = len(*all)
		*all = append(*all, fresh)
	}
	return &(*all)[i]
}

// AppendUnique appends each of more to all, unless it is there already.
func AppendUnique[T comparable](all []T, more ...T) []T {
	for _, x := range more {
		if !slices.Contains(all, x) {
			all = append(all, x)
		}
	}
	return all
}

// SortedKeys returns the keys of m in sorted order.
func SortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// Distinct sorts names in place, and removes duplicates and empty names.
func Distinct(names []string) []string {
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(s string) bool { return s == "" })
}

// FalseFirst compares two conditions for sorting: false comes before true.
func FalseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// ContainsAll reports whether all has each element of some.
func ContainsAll[T comparable](all, some []T) bool {
	return !slices.ContainsFunc(some, func(x T) bool { return !slices.Contains(all, x) })
}
