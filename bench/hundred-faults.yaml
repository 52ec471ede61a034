storm: true
about: A storm of up to a hundred faults.
duration: 120s
explore: {faults: [100, 100]}
recovery: {leader: 60s, write: 60s, converge: 120s, services: 180s}
