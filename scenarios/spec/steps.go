package spec

// A Step is one step of a stepwise run, or of an audit. Exactly one of its first six fields is set.
// docs/reference/scenario-keys.md#steps describes them.
//
// A reference to a missing field of a saved response fails the step. With Stepwise.Models, a field of a refusal stands for an
// unknown ID instead, and a written step needs no Status. The recursors of package dnsmodel then run during a DNS step, in which
// +recursor=slow, servfail, refused, silent or down makes the first one misbehave.
type Step struct {
	HTTP  string   `yaml:"http" json:",omitzero" example:"GET /v1/kv/a"`
	DNS   string   `yaml:"dns" json:",omitzero"`
	Watch string   `yaml:"watch" json:",omitzero"`
	Do    string   `yaml:"do" takes:"word" json:",omitzero"`
	Serve string   `yaml:"serve" takes:"word" json:",omitzero"`
	Wait  Duration `yaml:"wait" takes:"positive" json:",omitzero" hint:"sleep"`

	At        string   `yaml:"at" takes:"word" json:",omitzero" hint:"target,agent,node"`
	Cut       string   `yaml:"cut" takes:"word" json:",omitzero"`
	Interrupt string   `yaml:"interrupt" takes:"word" json:",omitzero"`
	By        Duration `yaml:"by" json:",omitzero"`
	Answer    string   `yaml:"answer" takes:"word" json:",omitzero"`
	Token     string   `yaml:"token" json:",omitzero"`
	Header    string   `yaml:"header" json:",omitzero"`
	File      string   `yaml:"file" json:",omitzero"`
	Body      string   `yaml:"body" json:",omitzero" with:"File" accepts:"a text (put JSON in single quotes)"`

	Status int      `yaml:"status" json:",omitzero" example:"404"`
	Want   string   `yaml:"want" json:",omitzero" accepts:"a text (put JSON in single quotes)" hint:"expect"`
	Within Duration `yaml:"within" takes:"positive" json:",omitzero"`
	Save   string   `yaml:"save" json:",omitzero"`
}

// Stepwise holds the settings of a stepwise run.
//
// The models know only the names and forms that are generated. They own the names that contain "model", or begin with "own-"
// or "ext-dns". The kind drift writes to the catalog what anti-entropy must undo.
type Stepwise struct {
	Generate int      `yaml:"generate" example:"500"`                        // the number of random steps after Scenario.Steps
	Kinds    []string `yaml:"kinds" takes:"word" example:"[keys, restarts]"` // of those steps; empty: all
	Models   bool     `yaml:"models"`                                        // the reference models check each step; implied by Generate
	ACLs     bool     `yaml:"acls"`
}

// IsStepwise reports whether a run takes steps, in place of a workload and faults.
func (s Scenario) IsStepwise() bool { return s.StepCount() > 0 }

// StepCount returns the number of written and generated steps.
func (s Scenario) StepCount() int { return len(s.Steps) + s.Stepwise.Generate }
