# Coordination through etcd on this machine.
# Add the profile redis, because the instances must share their counts.
sm:
  coordination:
    type: etcd
    session-ttl: 5s
    etcd:
      endpoints: ["http://localhost:2379"]
