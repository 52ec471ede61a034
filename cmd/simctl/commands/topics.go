package commands

import (
	"flag"
	"fmt"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/text"
	"tribune/scenarios/spec"
)

// topicVar defines the option -topic, which may be repeated.
func topicVar(f *flag.FlagSet) *[]string {
	var topics []string
	known := strings.Join(spec.Topics(), ", ")
	f.Func("topic", "`NAME,...`: select the scenarios with one of these topics: "+known, func(list string) error {
		for name := range strings.SplitSeq(list, ",") {
			name = strings.ToLower(strings.TrimSpace(name))
			if !slices.Contains(spec.Topics(), name) {
				return fmt.Errorf("%q is not one of %s%s", name, known, text.DidYouMean(name, spec.Topics()))
			}
			topics = append(topics, name)
		}
		return nil
	})
	return &topics
}

// selectTopics returns those scenario files that have one of the topics. Without files, it selects among the
// cmdline.NamedScenarios. Without topics, it returns files.
func selectTopics(files, topics []string) (selected []string, err error) {
	if len(topics) == 0 {
		return files, nil
	}
	if len(files) == 0 {
		files = cmdline.NamedScenarios()
	}
	all, err := cmdline.Load(files, 0)
	if err != nil {
		return nil, err
	}
	for i, s := range all {
		if slices.ContainsFunc(topics, func(topic string) bool { return slices.Contains(s.Topics, topic) }) {
			selected = append(selected, files[i])
		}
	}
	if len(selected) == 0 {
		return nil, fmt.Errorf("%w: none of these scenarios has %s among its topics", cmdline.ErrInput,
			strings.Join(topics, " or "))
	}
	return selected, nil
}
