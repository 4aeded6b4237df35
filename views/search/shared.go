package search

import "net/url"

// Values returns the distinct values of a filter, sorted. If known isn't nil, it lists the valid ones.
func Values(params url.Values, name string, known []string) ([]string, error) {
	return values(params, name, known)
}

// Value returns a parameter that may appear only once. If known isn't nil, it lists the valid values.
func Value(params url.Values, name, otherwise string, known []string) (string, error) {
	return one(params, name, otherwise, known)
}

// Worth converts an amount in minor units to approximate euros, for sorting.
func Worth(minor int64, currency string) float64 { return worth(minor, currency) }
