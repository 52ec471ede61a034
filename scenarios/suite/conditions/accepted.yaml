# The losses against the last release that were chosen on purpose (docs/internals/testing.md). Empty the list after each release.
losses:
  - files: [site]
    measures: [traffic]
    reason: Each follower probes its leader, which takes about 3 kB/s each way.
