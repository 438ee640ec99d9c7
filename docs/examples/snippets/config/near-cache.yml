sm:
  cache:
    pools:
      default:
        nodes:
          n1: { url: "redis://10.0.0.1:6379" }
          n2: { url: "redis://10.0.0.2:6379" }
        near-cache:
          enabled: true
          max-entries: 10000        # of all nodes together
          max-staleness: 1s
