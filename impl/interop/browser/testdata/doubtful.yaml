about: Passes with two warnings. No election comes after 15 s, and the pause ends before it is detected.
topology: {servers: 3, clients: 2}
workload: {rate: 10}
duration: 20s
faults:
  - {kind: kill, target: here, on: elected, at: 15s, for: 1s}
  - {kind: pause, target: follower, at: 8s, for: 1s}
limits: {detection: 30s}
recovery: {brief: true}
