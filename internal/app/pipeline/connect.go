package pipeline

import (
	"github.com/twmb/franz-go/pkg/kadm"

	"weir/configs"
	"weir/internal/files/connect"
	"weir/topology/rule"
)

// connector returns the server that inspects new sources, using the current rules and metrics.
func connector(cfg *configs.Config, deps Deps, adm *kadm.Client) *connect.Server {
	c := &connect.Server{Cluster: connect.Cluster{Config: cfg, Admin: adm},
		Rules: func() *rule.Set { return nil }, Metrics: func() []byte { return nil }}
	if deps.Rules != nil {
		c.Rules = deps.Rules.Load
	}
	if book := deps.MetricBook; book != nil {
		c.Metrics = func() []byte { newest, _ := book.Newest(); return newest.Document.YAML() }
	}
	return c
}
