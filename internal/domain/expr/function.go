package expr

import (
	"math"
	"strings"
	"time"
)

// Function is a function with one argument.
type Function struct {
	Help  string // for editors
	Takes []Type
	Gives Type // NoType means the same type as the argument

	number func(float64) float64
	text   func(string) string
}

// Functions lists the functions by name. An unknown argument gives an unknown result, except in known().
var Functions = map[string]Function{
	"known": {Help: "whether a field has a value: known(coupon)",
		Takes: []Type{Text, Number, Money, Bool, Time, Duration}, Gives: Bool},
	"abs": {Help: "absolute value", Takes: []Type{Number, Money, Duration}, number: math.Abs},
	"hour": {Help: "hour of the day in UTC: hour(at)",
		Takes: []Type{Time}, Gives: Number, number: func(at float64) float64 { return float64(utc(at).Hour()) }},
	"weekday": {Help: "day of the week in UTC, 1 is Monday: weekday(at)",
		Takes: []Type{Time}, Gives: Number, number: weekday},
	"lower": {Help: "converts a string to lower case", Takes: []Type{Text}, text: strings.ToLower},
}

func utc(ms float64) time.Time { return time.UnixMilli(int64(ms)).UTC() }

// weekday returns the day of the week in UTC, from 1 (Monday) to 7 (Sunday).
func weekday(at float64) float64 { return float64((utc(at).Weekday()+6)%7 + 1) }
