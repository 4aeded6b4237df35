package table

// ImportsKey is the key of a reserved row in each partition of the orders table. The row is an Imports.
const ImportsKey = "\x00imports"

// UndosKey is the key of another such row, which is an Undos.
const UndosKey = "\x00undos"

// Add widens the times of imports and of the live feed by those of another partition.
func (i *Imports) Add(other *Imports) {
	earlier := func(a, b int64) int64 {
		if a == 0 || b == 0 {
			return max(a, b)
		}
		return min(a, b)
	}
	i.ImportedToMs, i.OrderedToMs = max(i.ImportedToMs, other.ImportedToMs), max(i.OrderedToMs, other.OrderedToMs)
	i.LiveMs = earlier(i.LiveMs, other.LiveMs)
	i.LivePaymentsMs = earlier(i.LivePaymentsMs, other.LivePaymentsMs)
	i.LiveShipmentsMs = earlier(i.LiveShipmentsMs, other.LiveShipmentsMs)
}
