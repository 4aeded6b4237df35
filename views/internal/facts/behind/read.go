package behind

import (
	"context"
	"slices"

	"weir/views/internal/facts"
)

// Row returns an order's value in a column. It is valid only during the callback that receives it.
type Row func(column string) facts.Cell

// Read calls each for every wanted order, with its value in the map. It skips the blocks that can't have any.
func Read[T any](ctx context.Context, source facts.Source, wanted map[facts.Key]T, each func(T, Row)) error {
	var times []int64
	for key := range wanted {
		times = append(times, key.CreatedAt)
	}
	slices.Sort(times)
	read := facts.Read{Table: facts.Orders, Time: facts.CreatedAt, Skip: func(created facts.Period) bool {
		i, _ := slices.BinarySearch(times, created.From)
		return i == len(times) || created.To != 0 && times[i] >= created.To
	}}
	columns, indexes := source.Schema().Columns[facts.Orders], map[string]int{}
	for i, c := range columns {
		read.Columns, indexes[c.Name] = append(read.Columns, c.Name), i
	}
	return source.Scan(ctx, read, func(b *facts.Block) error {
		var current int32
		row := func(column string) facts.Cell {
			i := indexes[column]
			if v := &b.Vectors[i]; columns[i].Kind.IsText() {
				return facts.Cell{Text: string(v.Entry(v.Codes[current]))}
			}
			return facts.Cell{Number: b.Vectors[i].Numbers[current]}
		}
		for _, current = range b.Rows {
			at := row(facts.CreatedAt).Number
			if _, ok := slices.BinarySearch(times, at); !ok {
				continue
			}
			if value, ok := wanted[facts.Key{ID: row(facts.OrderID).Text, CreatedAt: at}]; ok {
				each(value, row)
			}
		}
		return ctx.Err()
	})
}
