package factsbench

import (
	"context"

	"weir/cmd/weir/bench/duckdb"
	"weir/views/facts"
	"weir/views/facts/scan"
)

// question is a query, and the SQL that gives the same rows in the same order. Without values, it lists orders.
type question struct {
	name          string
	query         facts.Query
	where, values []string
	sql           string
}

var questions = []question{{
	name: "revenue by day", query: facts.Query{Window: "day"}, values: []string{"count", "sum(captured_amount)"},
	sql: `select created_at // 86400000 * 86400000, currency, count(*), sum(captured_amount)
		from 'orders-*.parquet' group by 1, 2 order by 1, 2`,
}, {
	name: "two labels, filtered", query: facts.Query{By: []string{"region", "method"}},
	where: []string{"channel:ch0", "total>=50"}, values: []string{"count", "sum(total)"},
	sql: `select region, method, currency, count(*), sum(total)
		from 'orders-*.parquet' where channel = 'ch0' and total >= 5000 group by 1, 2, 3 order by 1, 2, 3`,
}, {
	name: "top products", values: []string{"count", "sales=sum(amount)"},
	query: facts.Query{Table: facts.Items, By: []string{"product"}, Sort: []string{"-sales"}, Limit: 20},
	sql: `select product, currency, count(*), sum(amount)
		from 'items-*.parquet' group by 1, 2 order by 4 desc, 1, 2 limit 20`,
}, {
	name: "refund rate by product", values: []string{"count", "sum(refunded_amount)/sum(amount)"},
	query: facts.Query{Table: facts.Items, By: []string{"product"}},
	sql: `select product, currency, count(*), sum(refunded_amount) / sum(amount)
		from 'items-*.parquet' group by 1, 2 order by 1, 2`,
}, {
	name: "monthly cohorts", values: []string{"distinct(customer)"},
	query: facts.Query{By: []string{"first_order_month", "month"}},
	// A bit for each month spares DuckDB a join and a distinct count.
	sql: `select printf('2025-%02d', cohort), printf('2025-%02d', m), count(*)
		from (select min(m) cohort, bit_or(1 << m) active
			from (select customer, month(epoch_ms(created_at)) m from 'orders-*.parquet') group by customer),
			range(1, 13) r(m)
		where active >> m & 1 = 1 group by cohort, m order by 1, 2`,
}, {
	name: "newest 50, rare filter", where: []string{"coupon:C150", "refunded:true"},
	sql: `select created_at, order_id
		from 'orders-*.parquet' where coupon = 'C150' and refunded = 'true' order by 1 desc, 2 desc limit 50`,
}}

// ask returns weir's answer in the form of DuckDB's.
func (qu question) ask(ctx context.Context, src facts.Source) (rows [][]any, err error) {
	q := qu.query
	if q.Where, err = scan.ParseWhere(qu.where); err != nil {
		return nil, err
	}
	if len(qu.values) == 0 {
		page, err := scan.Engine{}.List(ctx, src, q, facts.Key{})
		for _, key := range page.Keys {
			rows = append(rows, []any{float64(key.CreatedAt), key.ID})
		}
		return rows, err
	}
	q.Values = make([]facts.Value, len(qu.values))
	for i, text := range qu.values {
		if q.Values[i], err = scan.ParseValue(text); err != nil {
			return nil, err
		}
	}
	result, err := scan.Engine{}.Run(ctx, src, q)
	return duckdb.RowsOf(result), err
}
