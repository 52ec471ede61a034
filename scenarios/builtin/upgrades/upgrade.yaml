about: >
  Storms of rolling upgrades from an earlier revision, which -from selects. The seed chooses the cluster, the order, the
  faults, and whether the upgrade is completed, stopped half-way or rolled back.
topics: [upgrades]
storm: true
focus: upgrade
upgrade: {from: 25b77c1e}
recovery: {leader: 60s, write: 60s, converge: 120s, services: 180s}
seeds: 6
