// Package config is the agent's configuration: the struct Config, its defaults, and a table with the
// file key, flag and description of each setting. Most names and defaults are Consul's (Consul
// documentation: Agent Configuration). So is the precedence: files override defaults, in the given order,
// then flags override files, and -hcl fragments override both. Lists are concatenated instead, with the
// items of flags first.
//
//   - config.go has the struct and the defaults; settings.go has the table; keys.go lists
//     Consul's keys that Tribune does not implement.
//   - load.go reads flags and files; merge.go applies a file's settings; assign.go parses
//     their values, and zero.go says which count as unset; lines.go finds the line numbers of keys.
//   - parts.go is for tools that read a configuration piece by piece.
//   - validate.go checks settings; expand.go expands address templates and resolves host names.
//   - Files such as acl.go, security.go and wan.go hold the settings of one feature each.
//
// Package discover, below it, runs the programs that find agents to join.
//
// This part may import the parts of impl from httpapi to base, in the order of ARCHITECTURE.md.
package config
