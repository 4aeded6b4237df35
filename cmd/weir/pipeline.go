package main

import "github.com/spf13/cobra"

func newPipeline(sys system) *cobra.Command {
	return parent(&cobra.Command{
		Use:   "pipeline",
		Short: "Show how events flow through a running weir, and where they wait",
	}, eventCommands(sys)...)
}
