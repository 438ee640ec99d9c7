# Three instances on this machine as a Raft group: start them with the profiles raft, raft,second and raft,third.
# Add the profile redis to keep the counts of a shard that moves to another instance.
sm:
  coordination:
    type: raft
    session-ttl: 5s
    raft:
      address: "localhost:${sample.raft-port}"
      peers: ["localhost:7400", "localhost:7401", "localhost:7402"]
sample:
  raft-port: 7400
