package phrase

import (
	"slices"
	"strings"
)

// maxListedNames is the largest number of names that a message lists.
const maxListedNames = 50

// Suggest completes a message about an unknown name: ": did you mean X?" if a valid name is near,
// else ": there is A, B, C" if the valid names are few, else "".
func Suggest(name string, valid []string) string {
	nearest, distanceLimit := "", 2 // one edit, or two in a longer name
	if len(name) > 5 {
		distanceLimit = 3
	}
	for _, v := range valid {
		if max(len(v)-len(name), len(name)-len(v)) >= distanceLimit {
			continue
		}
		if d := distance(normalizeName(name), normalizeName(v)); d < distanceLimit {
			nearest, distanceLimit = v, d
		}
	}
	switch {
	case nearest != "":
		return ": did you mean " + nearest + "?"
	case len(valid) > maxListedNames || len(valid) == 0:
		return ""
	}
	return ": there is " + strings.Join(valid, ", ")
}

// normalizeName removes differences that are easily overlooked: case, and _ versus -.
func normalizeName(name string) string {
	return strings.ReplaceAll(strings.ToLower(name), "_", "-")
}

// distance returns how many bytes have to be inserted, deleted, replaced or swapped with the next
// byte to turn a into b (the optimal string alignment distance).
func distance(a, b string) int {
	// last and row hold the distances from the two previous prefixes of a to each prefix of b.
	var last, row []int
	for i := range len(a) + 1 {
		next := make([]int, len(b)+1)
		for j := range next {
			switch {
			case i == 0 || j == 0:
				next[j] = i + j
			case a[i-1] == b[j-1]:
				next[j] = row[j-1]
			default:
				next[j] = 1 + slices.Min([]int{row[j-1], row[j], next[j-1]})
				if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
					next[j] = min(next[j], 1+last[j-2])
				}
			}
		}
		last, row = row, next
	}
	return row[len(b)]
}
