// Package platforms tests the agent's builds for other platforms on Linux: that for Windows under Wine, and that for
// arm64 under QEMU. The tests take real time and have the build tag platforms; `make platforms` runs them.
//
// They run in their own network, mount and PID namespaces. So all ports are free, a test can mount a small disk, and no
// process of Wine outlives them. That needs root, or permission to create user namespaces.
package platforms
