package rule

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/model"
	"weir/internal/event"
)

// ModelDefinition declares a model, whose score rules read with model_score("name").
type ModelDefinition struct {
	// What conditions call it, as in `model_score("fraud")`.
	Name string `yaml:"name"`
	// What it scores, for people.
	Help string `yaml:"help,omitempty"`
	// The event type that it scores.
	On string `yaml:"on,omitempty"`
	// Notes for people, such as the training period and the results.
	Trained map[string]string `yaml:"trained,omitempty"`
	// What the trees read. Don't change their values, positions or features, because the trees were trained on them.
	Inputs []InputDefinition `yaml:"inputs"`
	// The trained trees, as `weir model train` writes them.
	Trees string `yaml:"trees"`

	Text string `yaml:"-"`
	at   source
}

// InputDefinition is one input of a model.
type InputDefinition struct {
	// An expression of the event and the features of at most one kind of entity. The model gets money in major units,
	// durations and times in seconds, conditions as 0 or 1, and unknown values as NaN.
	Value string `yaml:"value"`
	// What explanations call the input. You can change them.
	Words string `yaml:"words,omitempty"`
}

// Limits of models.
const (
	maxModels     = 8
	maxInputWords = 200 // bytes
)

// modelScoreName is the function that reads a model. Like approx, it doesn't reserve its name.
const modelScoreName = "model_score"

// modelCall matches a call of model_score, and captures the model's name. It allows for YAML's escaped quotes.
var modelCall = regexp.MustCompile(`\b` + modelScoreName + "\\s*\\(\\s*[\"'`\\\\]+([a-z0-9_]+)")

// ModelsIn returns the names of the models that a condition reads.
func ModelsIn(condition string) (names []string) {
	for _, match := range modelCall.FindAllStringSubmatch(condition, -1) {
		names = append(names, match[1])
	}
	return names
}

// Model is a compiled model.
type Model struct {
	Name string
	Hash uint32 // of everything that decides a score

	def     *ModelDefinition
	on      string
	trees   *model.Ensemble // nil after CompileInputs
	inputs  []input
	sources []inputSource // the event, and then each kind of entity
}

type input struct {
	*node
	words string
}

// inputSource is the event or a kind of entity, with the inputs that are evaluated there.
type inputSource struct {
	kind    string // "" for the event
	columns []int
}

// A condition on a model's score has a kind of its own, so that it becomes one part of a clause.
const modelKindPrefix = "model "

func isModelKind(kind string) bool { return strings.HasPrefix(kind, modelKindPrefix) }

// Model returns the model with the given name, or nil.
func (s *Set) Model(name string) *Model { return s.models[name] }

// Definition returns the model as it was declared. The caller must not change it.
func (m *Model) Definition() *ModelDefinition { return m.def }

// Trees returns the number of the model's trees.
func (m *Model) Trees() int { return m.trees.Trees() }

// On returns the event type that the model scores.
func (m *Model) On() string { return m.on }

func (b *builder) addModel(def *ModelDefinition) {
	fail := func(key string, err error) { b.problem(def.at, "model "+def.Name, key, err) }
	if _, taken := b.models[def.Name]; taken {
		fail("name", errors.New("duplicate model name"))
		return
	}
	b.models[def.Name] = nil // until it is known to be right
	before := len(b.problems)
	if !nameText.MatchString(def.Name) {
		fail("name", errors.New("use only lowercase letters, digits and _, starting with a letter"))
	}
	trees, err := model.Parse(def.Trees)
	switch {
	case err != nil:
		fail("trees", err)
	case trees.Inputs() != len(def.Inputs):
		fail("inputs", fmt.Errorf("the trees read %d inputs, but the list has %d; restore the list, or train the "+
			"model again", trees.Inputs(), len(def.Inputs)))
	default:
		if m := b.checkInputs(def, fail); len(b.problems) == before {
			m.trees, b.models[def.Name] = trees, m
		}
	}
}

// checkInputs returns the model without its trees.
func (b *builder) checkInputs(def *ModelDefinition, fail func(string, error)) *Model {
	m := &Model{Name: def.Name, def: def, on: cmp.Or(def.On, event.PaymentAttempted.String()), sources: []inputSource{{}}}
	on, err := checkTypes([]string{m.on})
	if err == nil && (on&^field.AnyOrder != 0 || m.on == event.OrderLabelledFraud.String()) {
		err = errors.New("a model can only score events of orders, such as payment.attempted or order.created")
	}
	if err != nil {
		fail("on", err)
		return m
	}
	identity := []string{m.on, strings.Join(strings.Fields(def.Trees), "")}
	check := &checker{b: b, on: on, types: []string{m.on}, kind: "order", accepted: def.at.accepted}
	for i, d := range def.Inputs {
		e, err := check.parse(d.Value)
		if err == nil {
			err = checkInput(e)
		}
		if err != nil {
			fail(fmt.Sprintf("inputs.%d.value", i), err)
			continue
		}
		if len(d.Words) > maxInputWords {
			fail(fmt.Sprintf("inputs.%d.words", i), fmt.Errorf("too long (maximum %d bytes)", maxInputWords))
		}
		m.inputs = append(m.inputs, input{e, d.Words})
		identity = append(append(identity, d.Value), readingTexts(e)...)
		k := slices.IndexFunc(m.sources, func(s inputSource) bool { return s.kind == e.Binding.kind })
		if k < 0 {
			k, m.sources = len(m.sources), append(m.sources, inputSource{kind: e.Binding.kind})
		}
		m.sources[k].columns = append(m.sources[k].columns, i)
	}
	if len(m.sources) > maxInputKinds+1 {
		fail("inputs", fmt.Errorf("the inputs use more than %d kinds of entities", maxInputKinds))
	}
	m.Hash = uint32(xxhash.Sum64String(strings.Join(identity, "\n")))
	return m
}

// maxInputKinds keeps a model's parts within what the alerts group accepts.
const maxInputKinds = 24

func checkInput(e *node) error {
	switch {
	case e.Type == Text:
		return expr.Errorf(e.At, `%s is a string, but a model needs numbers; compare it, as in country == "DE"`, e.Text)
	case e.Binding.kind == manyKinds:
		return expr.Errorf(e.At, "an input can only use features of one entity kind")
	}
	return nil
}

// modelScore checks a call of model_score.
func (c *checker) modelScore(e *node) (*node, error) {
	if !c.readsModels {
		return nil, expr.Errorf(e.At, "%s can only be used in the when, unless and bands of a rule", modelScoreName)
	}
	if len(e.Kids) != 1 || !e.Kids[0].IsLiteral() || e.Kids[0].Type != Text {
		return nil, expr.Errorf(e.At, `%[1]s requires the name of a model in quotes, as in %[1]s("fraud")`,
			modelScoreName)
	}
	name := e.Kids[0]
	m, defined := c.b.models[name.Str]
	switch {
	case !defined && len(c.b.models) == 0:
		return nil, expr.Errorf(name.At, "unknown model %q; create one with `weir model train`", name.Str)
	case !defined:
		return nil, expr.Errorf(name.At, "unknown model %q; use one of %s", name.Str,
			strings.Join(sortedKeys(c.b.models), ", "))
	case m == nil:
		return nil, expr.Errorf(name.At, "model %s has an error; fix that first", name.Str)
	case slices.ContainsFunc(c.types, func(t string) bool { return t != m.on }):
		return nil, expr.Errorf(e.At, "model %s only scores %s; set the rule's `on` to that", m.Name, m.on)
	case c.drop:
		return nil, expr.Errorf(e.At, "a model always counts late events; remove `late: drop`")
	}
	e.Op, e.Type, e.Binding.kind, e.Binding.model, e.Kids = opModel, Number, modelKindPrefix+m.Name, m, nil
	return e, nil
}

// checkScoreLimit refuses a comparison of a score with a constant that is outside its range, such as a percentage.
func checkScoreLimit(score, limit *node) error {
	if score.Op == opModel && limit.IsLiteral() && (limit.Num < 0 || limit.Num > 1) {
		return expr.Errorf(limit.At, "a model's score is between 0 and 1; write 80%% as 0.8")
	}
	return nil
}

// defaultTypes returns the event types of a rule that has no `on`.
func (b *builder) defaultTypes(def *Definition) words {
	if def.isSurge() {
		return words{event.PaymentAttempted.String()}
	}
	for _, name := range ModelsIn(def.When + " " + def.Unless) {
		if m := b.models[name]; m != nil {
			return words{m.on}
		}
	}
	return words{event.OrderCreated.String()}
}

// CompileInputs compiles a model's inputs without its trees, to collect training data with the code that scores. The
// set has the document's features and lists, but none of its rules or models. For each event of the model's type,
// Set.Observe and the entities group return findings for Model.Fill.
func CompileInputs(d *Document, def *ModelDefinition) (*Set, *Model, error) {
	var m *Model
	plain := &Document{Name: d.Name, Defaults: d.Defaults, Features: d.Features, Lists: d.Lists}
	set, err := compile(plain, func(c *compiler) {
		fail := func(key string, err error) { c.problem(def.at, "model "+def.Name, key, err) }
		if m = c.checkInputs(def, fail); len(c.problems) > 0 {
			return
		}
		const name = "inputs"
		m.Name, c.models[name] = name, m
		c.rule(&Definition{ID: name, When: fmt.Sprintf("known(%s(%q))", modelScoreName, name)})
	})
	return set, m, err
}
