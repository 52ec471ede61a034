# The losses against the last release that were chosen on purpose (docs/conditions.md). Empty the list after each release.
losses: []
