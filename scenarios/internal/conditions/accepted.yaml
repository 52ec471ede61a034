# The losses against the last release that were chosen on purpose (docs/conditions.md). Empty the list after each release.
losses:
  - files: [far-*-leader-*]
    measures: [read_latency]
    reason: >
      A default read at a leader whose lease has ended waits for a confirmation, which costs a distant leader a round trip.
      Without it, a leader that was paused returned overwritten values.
