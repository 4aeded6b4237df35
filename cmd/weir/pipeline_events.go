package main

import "github.com/spf13/cobra"

// eventCommands returns the commands below weir pipeline that show events and rows.
func eventCommands(system) []*cobra.Command { return nil }
