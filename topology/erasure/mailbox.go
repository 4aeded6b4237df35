package erasure

import "maps"

// Mailboxes holds the email hashes with which a customer's account has ordered.
type Mailboxes struct {
	// Own are those that no other account has. Their guest orders count as the customer's, and are erased with them.
	Own []string `json:"own,omitempty"`
	// Shared are the others, sorted. Their guest orders stay.
	Shared []string `json:"shared,omitempty"`
}

// Mailboxes returns the mailboxes of the customer's account.
func (r *Request) Mailboxes() Mailboxes { return r.traces().Mailboxes }

// WithMailboxes returns a copy of the request with other mailboxes.
func (r *Request) WithMailboxes(m Mailboxes) *Request {
	with, t := *r, r.traces()
	with.Traces = &Traces{Orders: t.Orders, Names: maps.Clone(t.Names), Renames: t.Renames, Mailboxes: m}
	return &with
}

// HasMailbox reports whether a guest with this email hash is the customer.
func (r *Request) HasMailbox(hash string) bool { return r.traces().mailboxes[hash] }

// SharedMailbox returns the name under which a mark notes that an erased customer shared a mailbox with another.
func SharedMailbox(hash string) string { return "shared email:" + hash }
