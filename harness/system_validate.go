package harness

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/casefile"
	"tribune/sim/nemesis"
)

// validate returns an error for missing fields, and for values that are invalid or would be ignored. It is
// called before anything runs.
func (s System) validate() error {
	var missing []string
	for _, m := range []struct {
		name string
		set  bool
	}{{"Nodes", len(s.Nodes) > 0}, {"Main", s.Program != nil || s.Main != nil}, {"Generate", s.Generate != nil},
		{"Do", s.Do != nil}} {
		if !m.set {
			missing = append(missing, m.name)
		}
	}
	if s.Generate == nil && s.Do == nil && s.cluster.exists() {
		return fmt.Errorf("it has no %s; for a program without clients, also remove Keys, Agree, Anomalies and Check",
			strings.Join(missing, ", no "))
	}
	if s.Generate == nil && s.Do == nil {
		return fmt.Errorf("it has no %s; for a key/value store, a Workload provides the last two", strings.Join(missing, ", no "))
	}
	if len(missing) > 0 {
		return fmt.Errorf("it has no %s", strings.Join(missing, ", no "))
	}
	for i, name := range s.Nodes {
		switch {
		case name == "":
			return errors.New("a node has no name")
		case isClient(name):
			return fmt.Errorf("a node cannot be called %s: that name is reserved for clients", name)
		case slices.Contains(s.Nodes[:i], name):
			return fmt.Errorf("two nodes are called %s", name)
		}
	}
	if err := s.validateSidecars(); err != nil {
		return err
	}
	if s.Network != "" {
		if _, err := netmodel.Named(s.Network); err != nil {
			return err
		}
	}
	if s.Program != nil && s.Main != nil {
		return errors.New("it has both a Main and a Program: leave one out")
	}
	if s.Check != nil && s.Anomalies != nil {
		return errors.New("it has both a Check and Anomalies: leave one out")
	}
	if len(s.Agree) > 0 && len(s.serving()) == 1 && s.Consistency != Durable {
		return errors.New("the field Agree needs at least two nodes that serve clients, since it compares their responses")
	}
	for role, holder := range s.Roles {
		if role == "" || holder == nil && !s.hasStates() {
			return fmt.Errorf("role %q needs a name and a function; the function may be nil if State or AskState is set", role)
		}
	}
	if err := sim.CheckStart(s.Start); err != nil {
		return fmt.Errorf("field Start: %w", err)
	}
	return errors.Join(
		s.validateOrder(),
		s.validateAccept(),
		s.validateGoals(),
		s.validateActions(),
		s.validateStates(),
		s.validateExclusive(),
		s.validateAgentNames(),
		s.validateServing(),
		validateNames("Allow.Down", s.Allow.Down, s.processes()),
		inRange("len(Nodes)", len(s.Nodes), 1, maxMachines),
		inRange("Clients", s.Clients, 0, maxMachines),
		notNegative("Every", s.Every),
		notNegative("Timeout", s.Timeout),
		notNegative("Duration", s.Duration),
		notNegative("Settle", s.Settle),
		inRange("Faults.Percent", s.Faults.Percent, 0, 100),
		inRange("Faults.Triggered", s.Faults.Triggered, 0, 100),
		inRange("Faults.Together", s.Faults.Together, 0, 100),
		inRange("Faults.Links", s.Faults.Links, 0, 100),
		s.topology().CheckTriggers(),
		s.validateMix(),
		s.validateTriggers(),
	)
}

// maxMachines limits the number of nodes, and of clients: their addresses differ in the
// last byte.
const maxMachines = 254

func inRange(field string, value, lo, hi int) error {
	if value < lo || value > hi {
		return fmt.Errorf("%s is %d, and must be between %d and %d", field, value, lo, hi)
	}
	return nil
}

func notNegative(field string, d time.Duration) error {
	if d < 0 {
		return fmt.Errorf("%s is %v, and must not be negative", field, d)
	}
	return nil
}

// validateServing returns an error for an unknown or repeated node in s.Serving.
func (s System) validateServing() error {
	for i, node := range s.Serving {
		if slices.Contains(s.Serving[:i], node) {
			return fmt.Errorf("System.Serving names %s twice", node)
		}
	}
	return validateNames("System.Serving", s.Serving, s.Nodes)
}

// validateNames returns an error if a field names a node that is not known.
func validateNames(field string, nodes, known []string) error {
	for _, node := range nodes {
		if !slices.Contains(known, node) {
			return fmt.Errorf("%s: there is no node %q; there are %s", field, node, strings.Join(known, ", "))
		}
	}
	return nil
}

// validateMix checks the kinds, partition shapes and targets in s.Faults.
func (s System) validateMix() error {
	known := s.topology().KindNames()
	for _, kind := range s.Faults.Kinds {
		if !slices.Contains(known, kind) {
			return fmt.Errorf("Faults.Kinds: no fault is called %q; there are %s%s", kind, strings.Join(known, ", "),
				casefile.DidYouMean(kind, known))
		}
	}
	for _, shape := range s.Faults.Shapes {
		if !slices.Contains(nemesis.Shapes(), shape) {
			return fmt.Errorf("Faults.Shapes: no partition shape is called %q; there are %s", shape,
				strings.Join(nemesis.Shapes(), ", "))
		}
	}
	if len(s.Faults.Shapes) > 0 && s.Faults.Kinds != nil && !slices.Contains(s.Faults.Kinds, "partition") {
		return errors.New("Faults.Shapes applies to partitions, but Faults.Kinds has no partition: add it, or remove " +
			"the shapes")
	}
	if err := s.validateDiskOperations(); err != nil {
		return err
	}
	for _, target := range s.Faults.Targets {
		if err := checkFault(s.topology(), nemesis.Fault{Kind: "kill", Target: target}); err != nil {
			return fmt.Errorf("Faults.Targets: %w", err)
		}
	}
	return nil
}

// validateDiskOperations returns an error if s.Faults.DiskOperations is invalid or would be ignored.
func (s System) validateDiskOperations() error {
	operations, known := s.Faults.DiskOperations, nemesis.DiskOperations()
	for _, operation := range operations {
		if !slices.Contains(known, operation) {
			return fmt.Errorf("Faults.DiskOperations: no operation is called %q; there are %s%s", operation,
				strings.Join(known, ", "), casefile.DidYouMean(operation, known))
		}
	}
	if len(operations) > 0 && s.Faults.Kinds != nil && !slices.Contains(s.Faults.Kinds, nemesis.DiskError) {
		return errors.New("Faults.DiskOperations applies to disk-error, but Faults.Kinds has no disk-error: add it, or " +
			"remove the operations")
	}
	return nil
}

// validateTriggers returns an error if s.Faults has an unknown trigger, or asks for triggers but has no usable one.
func (s System) validateTriggers() error {
	triggers := s.Faults.Triggers
	if triggers == nil {
		return nil
	}
	if len(triggers) == 0 {
		if s.Faults.Triggered > 0 {
			return fmt.Errorf("Faults.Triggered is %d, but Faults.Triggers is empty: leave it nil to use all triggers",
				s.Faults.Triggered)
		}
		return nil
	}
	var known []string
	for _, t := range s.topology().AllTriggers() {
		known = append(known, t.Name)
	}
	for _, t := range triggers {
		if !slices.Contains(known, t.Name) {
			return fmt.Errorf("Faults.Triggers: no trigger is called %q; there are %s%s", t.Name,
				strings.Join(known, ", "), casefile.DidYouMean(t.Name, known))
		}
	}
	allTriggered := nemesis.Mix{Kinds: []string{"kill"}, Percent: 100, Triggered: 100, Triggers: triggers,
		Shapes: nemesis.Shapes(), Targets: []string{"random"}}
	f := nemesis.Random(sim.Stream(0, "points"), time.Minute, allTriggered)
	if f[0].On == "" && !slices.ContainsFunc(triggers, hazard.IsFileTrigger) {
		return errors.New("Faults.Triggers: no fault can be generated for these triggers: each takes a " +
			"line, is the arrival or loss of a packet, or belongs to no node")
	}
	return nil
}

// validate returns an error for values that are invalid or would be ignored.
func (o Search) validate() error {
	if o.Last != 0 && o.Last < o.First {
		return fmt.Errorf("there is no case from %d to %d: Search.Last must not be less than Search.First", o.First, o.Last)
	}
	if o.Time < 0 {
		return fmt.Errorf("Search.Time or -%s is %v, and must not be negative", timeFlag, o.Time)
	}
	if o.Parallel < 0 {
		return fmt.Errorf("Search.Parallel is %d, and must not be negative", o.Parallel)
	}
	if o.Unguided && (o.Branch || len(o.Cover) > 0) {
		return errors.New("Search.Branch and Search.Cover guide a search, but Search.Unguided is set: leave one out")
	}
	if err := o.Bounds.validate(); err != nil {
		return err
	}
	if info, err := os.Stat(o.Folder); err == nil && !info.IsDir() {
		return fmt.Errorf("Search.Folder: %s is a file, and not a directory", o.Folder)
	}
	return nil
}

// validateCase returns an error for a case that does not fit the system, for example a fault
// of an unknown kind. A fault after the end of the run is allowed: shrinking produces such
// cases as intermediate steps.
func (s System) validateCase(c Case) error {
	if err := errors.Join(withPath("clients", inRange("clients", c.Clients, 1, maxMachines)),
		withPath("duration", notNegative("duration", c.Duration.Duration)), c.Surroundings.validate(), s.validateLoad(c)); err != nil {
		return err
	}
	if _, err := sim.ParseStart(c.Start); err != nil {
		return withPath("start", fmt.Errorf("start: %w", err))
	}
	if err := validateNames("allow.down", c.Allow.Down, s.processes()); err != nil {
		return withPath("allow.down", err)
	}
	if p, ok := errors.AsType[*nemesis.Problem](nemesis.CheckBranches(c.Branches, c.Duration.Duration)); ok {
		return withPath(p.Field, p)
	}
	for i, b := range c.Branches {
		if err := s.validateFaults(fmt.Sprintf("branches[%d].faults", i), b.Faults); err != nil {
			return fmt.Errorf("branch %d: %w", i+1, err)
		}
	}
	return s.validateFaults("faults", c.Faults)
}

// validateFaults returns an error for the first fault of a list that does not fit the system.
func (s System) validateFaults(list string, faults []nemesis.Fault) error {
	topology := s.topology()
	for i, f := range faults {
		if err := checkFault(topology, f); err != nil {
			path := fmt.Sprintf("%s[%d]", list, i)
			if p := (*nemesis.Problem)(nil); errors.As(err, &p) && p.Field != "" {
				path += "." + p.Field
			}
			return withPath(path, fmt.Errorf("fault %d: %w", i+1, err))
		}
	}
	return nil
}

// applicableFaults returns the faults that fit the system.
func (s System) applicableFaults(faults []nemesis.Fault) []nemesis.Fault {
	topology := s.topology()
	return slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool { return checkFault(topology, f) != nil })
}
