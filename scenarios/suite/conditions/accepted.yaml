# The losses against the last release that were chosen on purpose (docs/conditions.md). Empty the list after each release.
losses:
  - files: [lossy-severe-leader-*, flapping-mild-leader-*]
    measures: [read_latency]
    reason: >
      A default read waits for a confirmation, which a leader's bad link delays; the lease returned overwritten values
      after a pause of a virtual machine. A follower also waits longer for the leader's index, for the sake of distant ones.
