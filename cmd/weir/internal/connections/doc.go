// Package connections reads a shop's stores and payment accounts with their keys, and compares their books with weir's.
package connections
