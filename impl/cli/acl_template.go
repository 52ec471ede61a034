package cli

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/base/hclfile"
)

// templateFlags selects templated policies: one by its name, and any number in a file.
type templateFlags struct {
	name, file string
	variables  *capi.ACLTemplatedPolicyVariables
}

const (
	templateNameUsage = "`NAME` of a templated policy, such as builtin/dns"
	templateExample   = `TemplatedPolicy "builtin/service" { Name = "web" }`
	templateFileUsage = "`FILE` with blocks such as " + templateExample
)

func variableFlag(f *flag.FlagSet) *capi.ACLTemplatedPolicyVariables {
	variables := new(capi.ACLTemplatedPolicyVariables)
	f.Func("var", "variable of the templated policy, as `name:VALUE`", func(text string) error {
		key, value, _ := strings.Cut(text, ":")
		if !strings.EqualFold(key, "name") || value == "" || variables.Name != "" {
			return errors.New("expected a single name:VALUE")
		}
		variables.Name = value
		return nil
	})
	return variables
}

func defineTemplateFlags(f *flag.FlagSet, prefix string, variables *capi.ACLTemplatedPolicyVariables) *templateFlags {
	t := &templateFlags{variables: variables}
	f.Func(prefix+"templated-policy", templateNameUsage, func(name string) error {
		if t.name != "" {
			return fmt.Errorf("for more than one templated policy, use -%stemplated-policy-file", prefix)
		}
		t.name = name
		return nil
	})
	f.StringVar(&t.file, prefix+"templated-policy-file", "", templateFileUsage)
	return t
}

func (t *templateFlags) load(c *call) (all []*capi.ACLTemplatedPolicy, err error) {
	if t.file != "" {
		src, err := c.textInput("@" + t.file)
		if err != nil {
			return nil, err
		}
		if all, err = parseTemplates(src); err != nil {
			return nil, fmt.Errorf("parsing %s: %w", t.file, err)
		}
	}
	if t.name != "" {
		all = append(all, templatedPolicy(t.name, t.variables.Name))
	}
	return all, nil
}

func templatedPolicy(template, argument string) *capi.ACLTemplatedPolicy {
	p := &capi.ACLTemplatedPolicy{TemplateName: template}
	if argument != "" {
		p.TemplateVariables = &capi.ACLTemplatedPolicyVariables{Name: argument}
	}
	return p
}

// parseTemplates parses a file of templated policies, in HCL or JSON.
func parseTemplates(src []byte) (all []*capi.ACLTemplatedPolicy, err error) {
	file, _, err := hclfile.Decode(src)
	if err != nil {
		return nil, err
	}
	malformed := errors.New("expected only blocks such as " + templateExample)
	blocks, ok := file["TemplatedPolicy"].([]map[string]any)
	if !ok || len(file) != 1 {
		return nil, malformed
	}
	for _, block := range blocks {
		for _, template := range slices.Sorted(maps.Keys(block)) {
			instances, ok := block[template].([]map[string]any)
			if !ok {
				return nil, malformed
			}
			for _, variables := range instances {
				argument := ""
				for key, value := range variables {
					if argument, ok = value.(string); !ok || !strings.EqualFold(key, "name") || len(variables) > 1 {
						return nil, malformed
					}
				}
				all = append(all, templatedPolicy(template, argument))
			}
		}
	}
	return all, nil
}

func templateListCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Lists the templated policies",
		about:    "Lists the names that -templated-policy accepts.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out := aclOutputFlags(f, c)
			return withoutArguments(func() error {
				var all map[string]capi.ACLTemplatedPolicyResponse
				if err := c.get("/v1/acl/templated-policies", c.query(), &all); err != nil {
					return c.failf("Failed to retrieve the templated policies list: %v", err)
				}
				return printACL(out, all, aclText.templateList)
			})
		},
	}
}

func templateReadCommand() command {
	return command{
		usage:    "-name NAME [options]",
		synopsis: "Shows a templated policy",
		about:    "Shows the purpose, variables and rules of a templated policy.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out := aclOutputFlags(f, c)
			name := f.String("name", "", templateNameUsage)
			return withoutArguments(func() error {
				if *name == "" {
					return c.failf("Must specify the -name parameter")
				}
				var template capi.ACLTemplatedPolicyResponse
				if err := c.get("/v1/acl/templated-policy/name/"+*name, c.query(), &template); err != nil {
					return c.failf("Error reading templated policy %q: %v", *name, err)
				}
				return printACL(out, template, aclText.template)
			})
		},
	}
}

func templatePreviewCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Shows the policy that a template produces",
		about:    "Renders a templated policy, for example:\n\n  -name builtin/service -var name:web",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			out := aclOutputFlags(f, c)
			selection := templateFlags{variables: variableFlag(f)}
			f.StringVar(&selection.name, "name", "", templateNameUsage)
			f.StringVar(&selection.file, "file", "", templateFileUsage)
			return withoutArguments(func() error {
				templates, err := selection.load(c)
				if err != nil {
					return err
				}
				if len(templates) != 1 {
					return errors.New("give exactly one templated policy, with -name or -file")
				}
				client, err := c.client()
				if err != nil {
					return err
				}
				policy, _, err := client.ACL().TemplatedPolicyPreview(templates[0], nil)
				if err != nil {
					return c.failf("Failed to generate the templated policy preview: %v", err)
				}
				return printACL(out, policy, aclText.policy)
			})
		},
	}
}
