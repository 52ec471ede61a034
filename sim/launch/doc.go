// Package launch builds programs with the runtime overlay of sim/detrt, and starts runs in
// identical conditions.
//
// A program that needs the deterministic runtime calls ChildMain and then Ensure. If it was built
// without the overlay, Ensure rebuilds it with the overlay into the user's cache directory, and
// replaces the process with that binary (exec). Build builds any package that way, also with mutants
// (deliberate bugs as patches), and GoTest tests many packages with one overlay. Binaries that have not
// been used for two hours may be evicted from the cache.
//
// Each run has its own process, since addresses, hash seeds and garbage collections are equal only
// in processes that start identically. Spawn starts such a child, with fixed arguments; of the parent's
// environment it inherits only the variables of instrumented builds, such as GOCOVERDIR.
// The child reads its input from file descriptor 3 and writes its output to file descriptor 4, both by
// blocking system calls, since the runtime's network poller depends on real time. The parent handles
// the terminal, signals and files. In the child, ChildMain calls the function that Spec.Main names.
//
// A child can Pause. The parent then starts further children as copies of it, which continue from that moment.
//
// Below it are libraries, the patches of serf and memberlist, and revision, which adds an earlier revision to a build.
//
// This part may import only detrt of the parts of sim.
package launch
