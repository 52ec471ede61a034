// Package launch builds programs with the runtime overlay of sim/detrt, and starts runs in
// identical conditions.
//
// A program that needs the deterministic runtime calls ChildMain and then Ensure. If it was built
// without the overlay, Ensure rebuilds it with the overlay into the user's cache directory, and
// replaces the process with that binary (exec). Build builds any package that way, also with mutants
// (deliberate bugs as patches). The least recently used binaries are evicted when the unused
// part of the cache exceeds 4 GiB.
//
// Each run has its own process, since addresses, hash seeds and garbage collections are equal only
// in processes that start identically. Spawn starts such a child with a fixed environment and arguments.
// Its input arrives on file descriptor 3 and its output leaves on file descriptor 4, both by
// blocking system calls, since the runtime's network poller depends on real time. The parent owns
// the terminal, the signals and the files. In the child, ChildMain calls the function that Spawn
// named.
package launch
