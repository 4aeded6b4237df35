// Package books lets rules, metrics, monitors and panels be changed while weir runs. Each kind has a book: a Kafka
// topic of numbered revisions. Every process follows the books that it uses, so all of them switch to a new revision
// without a restart. Until a book has its first revision, the configured file applies.
package books

import (
	"context"
	"errors"

	"weir/topology/client"
	"weir/topology/rulebook"
)

// Book combines the revisions in a topic with the file that applies when there are none.
type Book struct {
	Store    *rulebook.Store
	FileName string
	File     rulebook.Document // applies while the topic has no revisions
	Given    bool              // the file was configured by the user, rather than built in
	// Topic is set for monitors and panels, whose topic is created by the first write.
	Topic *client.TopicSpec
	// Check, if set, refuses documents that are valid in themselves, but not with this installation's settings.
	Check func(rulebook.Document) error
	// Admit, if set, refuses changes that the running instances can't follow. Unlike Check, it may connect to Kafka.
	Admit func(ctx context.Context, before, next rulebook.Document) error
}

// Newest reads the newest revision. At revision 0, it returns the local file if the user configured one. Otherwise it
// returns the file that the processors published, falling back to the built-in one.
func (b *Book) Newest(ctx context.Context) (rulebook.Book, error) {
	book, err := b.Store.Read(ctx)
	if err = b.unlessUncreated(err); err == nil && book.Revision == 0 && (b.Given || book.At.IsZero()) {
		book = rulebook.Book{Document: b.File, StandIns: book.StandIns}
	}
	return book, err
}

// unlessUncreated returns err, unless it says that a topic is missing that the first write will create.
func (b *Book) unlessUncreated(err error) error {
	if b.Topic != nil && errors.Is(err, rulebook.ErrMissing) {
		return nil
	}
	return err
}

// History reads the retained revisions, newest first. The file is appended as revision 0, unless revision 1 has already
// been deleted.
func (b *Book) History(ctx context.Context) ([]rulebook.Book, error) {
	books, err := b.Store.History(ctx)
	if err = b.unlessUncreated(err); err != nil {
		return nil, err
	}
	if len(books) == 0 {
		return []rulebook.Book{{Document: b.File}}, nil
	}
	if oldest := books[len(books)-1]; oldest.Revision == 1 {
		books = append(books, rulebook.Book{Document: b.File})
	}
	return books, nil
}

// Write stores a document as the successor of the given revision.
func (b *Book) Write(ctx context.Context, book rulebook.Book, next rulebook.Document, author, comment string) (rulebook.Book, error) {
	written, err := WriteTogether(ctx, []Draft{{Book: b, On: book, Next: next}}, author, comment)
	if err != nil {
		return rulebook.Book{}, err
	}
	return written[0], nil
}

// Draft is a document that is to succeed a revision of a book.
type Draft struct {
	Book *Book
	On   rulebook.Book
	Next rulebook.Document
}

// WriteTogether stores all drafts or none, and returns their revisions. Each must be for another book.
func WriteTogether(ctx context.Context, drafts []Draft, author, comment string) ([]rulebook.Book, error) {
	parts := make([]rulebook.Part, len(drafts))
	for i, d := range drafts {
		if d.Book.Check != nil {
			if err := d.Book.Check(d.Next); err != nil {
				return nil, err
			}
		}
		if d.Book.Admit != nil {
			if err := d.Book.Admit(ctx, d.On.Document, d.Next); err != nil {
				return nil, err
			}
		}
		if d.Book.Topic != nil && d.On.Revision == 0 {
			if err := d.Book.create(ctx); err != nil {
				return nil, err
			}
		}
		parts[i] = rulebook.Part{Store: d.Book.Store, Change: rulebook.Change{On: d.On.Revision, Base: d.On.Document,
			Next: d.Next, Author: author, Comment: comment}}
	}
	return rulebook.WriteTogether(ctx, parts...)
}

// AsFile gives each definition in a file version 1, and the file's name as its author, so that it looks like a
// definition from a book. It modifies d in place.
func AsFile(d rulebook.Document, name string) rulebook.Document {
	for _, all := range [][]rulebook.Rule{d.Rules, d.Metrics, d.Entries} {
		for i := range all {
			all[i].Version, all[i].Author = 1, name
		}
	}
	return d
}

// RuleChange is who changes something and why. On is the revision that it is based on, −1 for the newest, whichever that is.
type RuleChange struct {
	Author, Comment string
	On              int64
}
