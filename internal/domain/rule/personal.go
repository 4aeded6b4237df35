package rule

import (
	"regexp"
	"slices"
	"strings"

	"weir/internal/domain/field"
	"weir/internal/event"
)

// IsPersonalField reports whether a custom field can hold free text, such as a name. To be safe, fields that aren't
// declared in this process count as personal.
func IsPersonalField(name string) bool {
	return event.AttributeOf(name) == nil || event.PrivacyOf(name) == event.Personal
}

var (
	// groupedBy matches a feature's "by KEY" clause. A personal key doesn't make the feature's value personal.
	groupedBy = regexp.MustCompile(` by [a-z_.]+`)
	// countingFeature matches features that always yield a number, regardless of their input.
	countingFeature = regexp.MustCompile(
		`^(count|sum|mean|stddev|min|max|distinct|rate|since_first|since_last|percentile)\(`)
	expressionNames     = regexp.MustCompile(`\b[a-z][a-z0-9_.]*`)
	expressionConstants = regexp.MustCompile(`"[^"]*"|'[^']*'|@[a-z0-9_]+`)
	// unreservedCall matches the name of a call only, because a feature or custom field may have the same name.
	unreservedCall = regexp.MustCompile(`\b(` + approxName + `|` + modelScoreName + `|` + uncitedName + `)\s*\(`)
)

// harmlessNames are the names of surges that aren't fields.
var harmlessNames = []string{SurgeTraits, "surge.declined", "surge.paid", "surge.usual"}

// isPersonalObject reports whether a name stands for a personal field. So do its subfields, such as card.age.
func isPersonalObject(name string) bool {
	f := field.BuiltInOfRules(name)
	return name == "client" || f != nil && f.Privacy() == event.Personal
}

// ReadsPersonal reports whether the value of an expression or feature may be personal data. Masking and erasure both
// use it on the comparisons in an alert's explanation.
func ReadsPersonal(expression string, isNumber bool) bool {
	return slices.ContainsFunc(valueNames(expression), func(name string) bool {
		object, _, _ := strings.Cut(name, ".")
		switch privacy := event.PrivacyOf(name); {
		case privacy == event.Personal:
			return true
		case event.AttributeOf(name) != nil, privacy != event.Unknown && IsReserved(name):
			return false
		case slices.Contains(harmlessNames, name):
			return false
		case isPersonalObject(object):
			return true
		}
		return !IsReserved(name) && !isNumber // a named feature, which could hold anything
	})
}

// ShowsFreeText reports whether a value of an expression or feature may be free text from one of the fields it reads.
// The expression's own constants and lists aren't.
func ShowsFreeText(expression, value string) bool {
	if strings.Contains(expression, value) {
		return false
	}
	return slices.ContainsFunc(valueNames(expression), func(name string) bool { return event.IsFreeText(name, value) })
}

// ReadsFreeText reports whether the value of an expression or feature can come from a field that may hold free text.
func ReadsFreeText(expression string) bool {
	return slices.ContainsFunc(valueNames(expression), func(name string) bool {
		return event.PrivacyOf(name) == event.FreeText
	})
}

// valueNames returns the fields and features that the value of an expression can come from.
func valueNames(expression string) []string {
	if countingFeature.MatchString(expression) {
		return nil
	}

	expression = groupedBy.ReplaceAllString(expressionConstants.ReplaceAllString(expression, ""), "")
	expression = unreservedCall.ReplaceAllString(expression, "(")
	return expressionNames.FindAllString(expression, -1)
}
