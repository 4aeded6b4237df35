package pipeline

import (
	"path/filepath"

	"weir/configs"
	"weir/views/assessments"
)

// newAssessments wires the record of answers.
func newAssessments(cfg *configs.Config, deps Deps, hooks assessments.Hooks) (*assessments.Service, error) {
	topic := cfg.AssessmentsTopic()
	service, err := assessments.New(assessments.Config{Hooks: hooks, Kafka: cfg.Kafka, Topic: topic,
		Dir: filepath.Join(cfg.ViewsDir(), topic.Name), Remember: cfg.Decide.Remember, Logger: deps.Logger})
	if err == nil && deps.Registry != nil {
		deps.Registry.MustRegister(service)
	}
	return service, err
}
