package provider

import (
	"slices"
	"strings"
)

// Store is one of a shop's stores.
type Store struct {
	Name  string   `json:"name"`  // the value of the label store
	Sites []string `json:"sites"` // the addresses that it has had, as SiteOf writes them
	// Prefix starts the store's ids of orders, customers and products, if another store counts them from 1 too.
	Prefix string `json:"prefix,omitempty"`
}

// SiteOf returns a store's address without scheme, www and final slash, such as example.com/shop.
func SiteOf(address string) string {
	if _, rest, ok := strings.Cut(address, "://"); ok {
		address = rest
	}
	return strings.TrimRight(strings.TrimPrefix(strings.ToLower(address), "www."), "/")
}

// storeAt returns the store at a site. One that was never connected with a key is named after the site.
func (s *Settings) storeAt(site string) Store {
	if i := slices.IndexFunc(s.Stores, func(store Store) bool { return slices.Contains(store.Sites, site) }); i >= 0 {
		return s.Stores[i]
	}
	return Store{Name: site}
}
