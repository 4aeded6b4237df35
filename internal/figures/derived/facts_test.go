package derived_test

import (
	"context"
	"fmt"
	"testing"

	"weir/internal/figures/derived"
	"weir/internal/figures/derived/derivedtest"
	"weir/internal/figures/facts"
	"weir/topology/table"
)

// countedScans counts the scans of a snapshot.
type countedScans struct {
	facts.Versioned
	scans *int
}

func (c countedScans) Scan(ctx context.Context, r facts.Read, each func(*facts.Block) error) error {
	*c.scans++
	return c.Versioned.Scan(ctx, r, each)
}

func (c countedScans) Since(other facts.Versioned) (removed, added facts.Source) {
	return c.Versioned.Since(other.(countedScans).Versioned)
}

func countScans(t *testing.T) (*derivedtest.Server, *int) {
	s, scans := derivedtest.Start(t), new(int)
	open := s.Derived.Facts
	s.Derived.Facts = func(ctx context.Context) (facts.Source, func(), error) {
		source, release, err := open(ctx)
		return countedScans{source.(facts.Versioned), scans}, release, err
	}
	return s, scans
}

func TestAQueryOnUnchangedFactsReadsNothing(t *testing.T) {
	s, scans := countScans(t)
	for orders := 1; orders <= 3; orders++ {
		s.Orders.Put(derived.Key{ID: fmt.Sprint(orders)}, &table.Order{Created: true, CreatedAtMs: 1000, LastAtMs: 1000})
		for range 3 {
			all, err := s.Derived.OpenFacts(t.Context(), 0)
			if err != nil {
				t.Fatal(err)
			}
			groups, err := all.Query(t.Context(), facts.Query{})
			if all.Close(); err != nil || groups[0].Values[0] != float64(orders) || *scans != orders {
				t.Fatalf("%d orders: got %v, %v after %d scans", orders, groups, err, *scans)
			}
		}
	}
}

func TestARepeatedSurveyScansOnlyForFraudReports(t *testing.T) {
	s, scans := countScans(t)
	for orders := 1; orders <= 4; orders++ {
		s.Orders.Put(derived.Key{ID: fmt.Sprint(orders)}, &table.Order{Created: true, CreatedAtMs: 1000, LastAtMs: 1000})
		all, err := s.Derived.OpenFacts(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}
		*scans = 0
		shop, err := all.Survey(t.Context())
		if all.Close(); err != nil || shop.Orders != orders || orders > 2 && *scans != 1 {
			t.Fatalf("%d orders: got %+v, %v after %d scans", orders, shop, err, *scans)
		}
	}
}
