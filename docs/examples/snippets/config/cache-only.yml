sm:
  cache:
    pools:
      default:
        nodes:
          n1: { url: "redis://10.0.0.1:6379" }
          n2: { url: "redis://10.0.0.2:6379" }
  shards:
    count: 0   # nothing to own
