package cli

import (
	"errors"
	"flag"
	"fmt"
	"slices"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/local"
)

func validateCommand() command {
	return command{
		usage:    "[options] FILE-OR-DIRECTORY...",
		synopsis: "Validates configuration files and directories",
		about: "Reads configuration files and directories as an agent would and reports their\n" +
			"errors, including those in definitions of services and checks. The exit status\n" +
			"is 0 if it finds none.",
		local: true,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			format := f.String("config-format", "", "`FORMAT` of all files, json or hcl, regardless of their names")
			quiet := f.Bool("quiet", false, "print nothing if the configuration is valid")
			return func(args []string) error { return c.validate(args, *format, *quiet) }
		},
	}
}

func (c *call) validate(names []string, format string, quiet bool) error {
	if len(names) == 0 {
		return fmt.Errorf("must specify at least one config file or directory")
	}
	var args []string
	if format != "" {
		args = append(args, "-config-format", format)
	}
	for _, name := range names {
		args = append(args, "-config-file", name)
	}
	settings, err := config.Load(args)
	if err == nil {
		err = settings.Expand()
	}
	var definitions local.Definitions
	if err == nil {
		definitions = local.Definitions{Services: settings.Services, Checks: settings.Checks}
		err = errors.Join(agent.Validate(settings), local.ValidateServiceIDs(settings.DataDir, definitions))
	}
	if err != nil {
		return fmt.Errorf("config validation failed: %w", err)
	}
	if quiet {
		return nil
	}
	for _, w := range slices.Concat(settings.Warnings, definitions.Warnings()) {
		fmt.Fprintf(c.Stdout, "Warning: %s\n", w)
	}
	for _, w := range agent.TLSWarnings(settings) {
		fmt.Fprintf(c.Stdout, "Warning: skipped: %v\n", w)
	}
	_, err = fmt.Fprintln(c.Stdout, "Configuration is valid!")
	return err
}
