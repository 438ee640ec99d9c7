# Coordination through etcd on this machine.
sm:
  coordination:
    type: etcd
    session-ttl: 5s
    etcd:
      endpoints: ["http://localhost:2379"]
