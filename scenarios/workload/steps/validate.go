package steps

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/model/dnsmodel"
	"tribune/scenarios/model/outside"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
)

var (
	requestLine = regexp.MustCompile(`^[A-Z]+ /`)
	fileName    = regexp.MustCompile(`^[\w.-]+\.(json|hcl)$`)
	saveName    = regexp.MustCompile(`^[a-z]\w*$`)
)

// maxWait limits wait and within, since the agents work while they wait.
const maxWait = 24 * time.Hour

// Validate returns the first error in a scenario's steps, and the index of that step.
func Validate(scenario spec.Scenario) (int, error) {
	saved := map[string]bool{}
	for i, s := range scenario.Steps {
		if err := cmp.Or(validateKeys(s), validateValues(s), validateIn(&scenario, s)); err != nil {
			return i, err
		}
		for _, name := range Uses(s) {
			if !saved[name] {
				return i, fmt.Errorf("{{%s}} needs an earlier step with save: %[1]s", name)
			}
		}
		if text := malformed(s, saved); text != "" {
			return i, fmt.Errorf("%s is no variable; write one without spaces, such as {{name.0.ID}} or {{name.ID|upper}}", text)
		}
		saved[s.Save] = true
	}
	return 0, nil
}

func oneOf(key, value string, known []string) error {
	if slices.Contains(known, value) {
		return nil
	}
	return fmt.Errorf("%s: %q is not one of %s%s", key, value, strings.Join(known, ", "), casefile.DidYouMean(value, known))
}

func validateKeys(s spec.Step) error {
	var keys []string
	for field, value := range reflect.ValueOf(s).Fields() {
		if !value.IsZero() {
			keys = append(keys, field.Tag.Get("yaml"))
		}
	}
	kind, takes := cmp.Or(keys...), []string(nil)
	switch kind {
	case "http":
		takes = []string{"at", "cut", "token", "header", "body", "status", "want", "within", "save"}
	case "dns":
		takes = []string{"at", "want", "within"}
	case "watch":
		takes = []string{"at", "token"}
	case "serve":
		takes = []string{"answer"}
	case "wait":
		takes = []string{"cut"}
	case "do":
		if err := oneOf(kind, s.Do, slices.Sorted(maps.Keys(acts()))); err != nil {
			return err
		}
		kind, takes = s.Do, acts()[s.Do].takes
	default:
		return errors.New("a step needs one of the keys http, dns, watch, do, serve and wait")
	}
	for _, key := range keys[1:] {
		if !slices.Contains(takes, key) {
			return fmt.Errorf("a step with %s cannot have %s; it takes %s", kind, key, cmp.Or(strings.Join(takes, ", "), "no other key"))
		}
	}
	return nil
}

func validateValues(s spec.Step) (err error) {
	switch {
	case s.HTTP != "" && !requestLine.MatchString(s.HTTP):
		return fmt.Errorf("http takes a method and a path, such as GET /v1/kv/a, not %q", s.HTTP)
	case s.Watch != "" && s.Watch[0] != '/':
		return fmt.Errorf("watch takes a path, such as /v1/kv/a, not %q", s.Watch)
	case s.Header != "" && !strings.Contains(s.Header, ":"):
		return fmt.Errorf("header takes a name and a value, such as 'Accept: text/plain', not %q", s.Header)
	case s.Do != "" && s.Do != DNSToken && s.File+s.Body != "" && !fileName.MatchString(s.File):
		return fmt.Errorf("file takes a name such as web.hcl or web.json, not %q", s.File)
	case s.Save != "" && !saveName.MatchString(s.Save):
		return fmt.Errorf("save takes letters and digits that begin with a lower-case letter, not %q", s.Save)
	case s.Do == Jump && s.By.Duration == 0:
		return errors.New("jump needs by, such as by: -10m")
	case max(s.Wait.Duration, s.Within.Duration) > maxWait:
		return fmt.Errorf("a step may wait for %v at most", maxWait)
	case s.Serve != "":
		return cmp.Or(oneOf("serve", s.Serve, outside.Kinds()), oneOf("answer", s.Answer, outside.Answers(s.Serve)))
	case s.DNS != "":
		_, err = dnsmodel.ParseQuestion(s.DNS, dnsmodel.Settings{})
	case s.HTTP != "":
		_, err = newRequest(s, "agent", "")
	}
	return err
}

// validateIn checks that a scenario has what a step needs.
func validateIn(scenario *spec.Scenario, s spec.Step) error {
	clients := scenario.AgentNames()
	agents := slices.Concat([]string{Leader, Follower}, scenario.ServersOf(0), clients)
	for dc := 1; dc < len(scenario.Datacenters); dc++ {
		agents = append(agents, scenario.ServersOf(dc)...)
	}
	targets, hasModels := slices.Clone(agents), scenario.Stepwise.Models || scenario.Stepwise.Generate > 0
	if s.Do != "" {
		targets = append(targets, Servers)
	} else if LineOf(s).IsRead() {
		targets = append(targets, All)
	}
	needsFollower := s.Do == Transfer || s.Cut == Follower || LosesResponse(s) && s.At == Follower
	forwards := s.At == Follower || slices.Contains(clients, s.At) || spec.DatacenterOf(s.At) > 0
	switch {
	case needsFollower && scenario.Topology.Servers < 3:
		return errors.New("this step needs three servers or more")
	case (s.Do == RotateToken || s.Do == DNSToken) && !scenario.HasACLs():
		return fmt.Errorf("%s needs stepwise: {acls: true}", s.Do)
	case s.Do == Upgrade && !scenario.Upgrades():
		return errors.New("upgrade needs an earlier release, such as upgrade: {from: v0.2.0}")
	case LosesResponse(s) && !forwards:
		return fmt.Errorf("cut: %s needs a request at a client agent, at follower or in another datacenter, such as at: a1", s.Cut)
	case hasModels && slices.Contains([]string{Stop, Cut, BlockRPC, FillDisk}, s.Do):
		return fmt.Errorf("the models need all agents after each step, so they cannot be combined with do: %s", s.Do)
	case hasModels && s.Do == Jump && s.At != Servers && !slices.Contains(clients, s.At):
		return errors.New("the models need equal clocks on all servers: write at: servers")
	}
	return cmp.Or(oneOf("at", cmp.Or(s.At, Leader), targets),
		oneOf("cut", cmp.Or(s.Cut, Lost), append(agents, Lost, LostAtLeader)),
		oneOf("interrupt", cmp.Or(s.Interrupt, Leader), append(agents, Servers)))
}

// MustRead returns the steps of a file that is part of the program.
func MustRead(name string, text []byte) []spec.Step {
	var file struct {
		Steps []spec.Step `yaml:"steps"`
	}
	if _, err := casefile.Read(name, text, &file); err != nil {
		panic(err)
	}
	return file.Steps
}
