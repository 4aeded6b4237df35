package tokens

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"weir/topology/access"
	"weir/topology/compacted"
)

// Roster holds the users who signed in at the identity provider and the revoked sessions. They share the tokens' topic,
// under their own key prefixes.
type Roster struct {
	access.People
	topic *compacted.Replica
}

var _ PeopleBook = (*Roster)(nil)

// Key prefixes, each followed by an id. Sign-outs have their own prefix so that they can't overwrite a removal that
// this server hasn't seen yet.
const (
	personKey  = "person:"
	endingKey  = "ended:" // removals and restores
	signOutKey = "signed-out:"
)

// apply applies a record about a user or session. It returns false for any other record.
func (r *Roster) apply(key string, value []byte) (isApplied bool, err error) {
	if id, ok := strings.CutPrefix(key, personKey); ok {
		var p access.Person
		if value == nil {
			r.RemovePerson(id)
		} else if err = json.Unmarshal(value, &p); err == nil && p.ID == id {
			r.PutPerson(p)
		}
		return true, err
	}
	store := func(e access.Ending) { r.People.End(e) }
	of, ok := strings.CutPrefix(key, signOutKey)
	if !ok {
		store = r.PutEnding
		of, ok = strings.CutPrefix(key, endingKey)
	}
	if ok {
		var e access.Ending
		if value == nil {
			r.RemoveOutdated(of, time.Now())
		} else if err = json.Unmarshal(value, &e); err == nil && e.Of == of {
			store(e)
		}
	}
	return ok, err
}

// End implements PeopleBook. This server rejects the sessions even if the write to Kafka fails.
func (r *Roster) End(ctx context.Context, e access.Ending) error {
	if !r.People.End(e) {
		return nil
	}
	if e.IsRemoval() {
		return r.topic.WriteJSON(ctx, endingKey+e.Of, e)
	}
	return r.topic.WriteJSON(ctx, signOutKey+e.Of, e)
}

// Restore implements PeopleBook.
func (r *Roster) Restore(ctx context.Context, e access.Ending) error {
	r.PutEnding(e)
	return r.topic.WriteJSON(ctx, endingKey+e.Of, e)
}

// Note stores a user who just signed in, and deletes expired users and revocations.
func (r *Roster) Note(ctx context.Context, p access.Person) error {
	r.PutPerson(p)
	err := r.topic.WriteJSON(ctx, personKey+p.ID, p)
	persons, endings := r.Outdated(time.Now())
	for _, id := range persons {
		err = errors.Join(err, r.topic.Write(ctx, personKey+id, nil))
	}
	for _, of := range endings {
		err = errors.Join(err, r.topic.Write(ctx, endingKey+of, nil), r.topic.Write(ctx, signOutKey+of, nil))
	}
	return err
}
