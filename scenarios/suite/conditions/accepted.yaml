# The losses against the last release that were chosen on purpose (docs/internals/testing.md). Empty the list after each release.
losses: []
