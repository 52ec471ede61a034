about: >
  The storms of the scenario upgrade, but from release 0.1.0, whose data have an older format. Until the last server is
  upgraded, the others must write only log entries and snapshots that it knows.
topics: [upgrades]
storm: true
focus: upgrade
upgrade: {from: 2b44eed}
recovery: {leader: 60s, write: 60s, converge: 120s, services: 180s}
seeds: 1
