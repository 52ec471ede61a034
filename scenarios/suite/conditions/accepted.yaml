# The losses against the last release that were chosen on purpose (docs/internals/testing.md). Empty the list after each release.
losses:
  - files: [site]
    measures: [traffic]
    reason: Each follower probes its leader, which takes about 3 kB/s each way.
  - files: ["leader-link-*kbit *", "follower-link-*kbit *"]
    measures: [write_latency, read_latency]
    reason: A request waits behind a probe, which takes 47 ms at 256 kbit/s.
  - files: ["leader-link-32kbit *", "follower-link-32kbit *"]
    measures: [write_outage, requests_failed, dns_failed]
    reason: The probes take most of a link of 32 kbit/s.
  - files: ["leader-slow-link *", "leader-closed-port *"]
    measures: [write_outage, requests_failed]
    reason: The writes that wait at a deposed leader fail, and those of its own machine wait for its successor.
  - files: ["leader-lossy-link *"]
    measures: [requests_failed]
    reason: The writes that wait at a deposed leader fail.
  - files: ["leader-closed-port *"]
    measures: [dns_missing]
    reason: The catalog now learns that the service is down, so its return takes the usual second too.
  - files: ["leader-slow-disk *"]
    measures: [read_latency]
    reason: Reads need no disk, but wait for the election that lets writes resume.
  - files: ["leader-stalled-disk *"]
    measures: [sessions_ended, sessions_lost, lock_outage]
    reason: >
      A program on the stalled leader's machine cannot renew its session in either release. The successor comes earlier, and so
      does the session's end.
