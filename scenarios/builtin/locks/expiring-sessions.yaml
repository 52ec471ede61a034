about: >
  A hundred sessions expire together while each commit takes long. The leader must end them all within seconds.
topics: [locks]
topology: {servers: 3, clients: 1}
workload: {rate: 2}
duration: 10s
recovery: {brief: true, tour: true, chores: [slow-disks]}
