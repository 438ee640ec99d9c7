# Coordination through etcd on this machine.
# Add the profile redis to keep the counts of a shard that moves to another instance.
sm:
  coordination:
    type: etcd
    session-ttl: 5s
    etcd:
      endpoints: ["http://localhost:2379"]
