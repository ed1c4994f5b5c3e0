package fake

// Go 1.19 has no package slices.

func filter[T any](items []T, isKept func(T) bool) (kept []T) {
	for _, each := range items {
		if isKept(each) {
			kept = append(kept, each)
		}
	}
	return kept
}

func some[T any](items []T, matches func(T) bool) bool { return len(filter(items, matches)) > 0 }

func contains[T comparable](items []T, wanted T) bool {
	return some(items, func(each T) bool { return each == wanted })
}

func without[T comparable](items []T, unwanted T) []T {
	return filter(items, func(each T) bool { return each != unwanted })
}
