package imports

// Outlook says what an import would change in the weir that receives it.
type Outlook struct {
	New         int64 `json:"new" doc:"orders that weir doesn't have"`
	Unchanged   int64 `json:"unchanged"`
	Changed     int64 `json:"changed" doc:"orders that weir has with other amounts, or at an earlier step"`
	Conflicting int64 `json:"conflicting" doc:"other orders under an id that weir knows; they stop the import"`

	Changes  []Reason `json:"changes" doc:"how the changed orders differ"`
	Replaces []string `json:"replaces" doc:"earlier imports of the same files, which are undone first"`
	Limits   []string `json:"limits" doc:"what an undo couldn't take back exactly, as sentences"`
}
