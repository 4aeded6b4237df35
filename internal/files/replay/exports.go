package replay

import (
	"context"
	"fmt"
	"strings"

	"weir/internal/app/env"
	"weir/topology/spelling"
	"weir/views/imports"
)

// explainExports returns the error for files in which no record was an event, if weir import can read them. Otherwise
// it returns nil.
//
// A replay doesn't send that reading. It can't compare it with the stored orders, ask questions or be undone.
func explainExports(ctx context.Context, e *env.Env, files []string) error {
	shop := e.Shop.Settings()
	o := imports.Options{Tables: e.Tables, ShopZone: shop.Location().String(), ShopCurrency: shop.Currency}
	p, err := imports.Propose(ctx, files, o)
	if err != nil || len(p.Used) == 0 || p.Preview.Orders == 0 {
		return nil // the replay's own message says why the records were refused
	}

	var names []string
	for _, name := range p.Used {
		names = append(names, spelling.ShellWord(name))
	}
	return fmt.Errorf("nothing was sent, because no record is an event in a configured format. As an export, the "+
		"input has %s.\nTo load and check them, run:\n  weir import %[2]s\n"+
		"To replay them instead, first save their mapping:\n  weir connect --write mapping.yaml %[2]s\n"+
		"  weir replay --config mapping.yaml %[2]s", spelling.Count(p.Preview.Orders, "order"), strings.Join(names, " "))
}
