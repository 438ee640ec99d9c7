# The console, three named nodes in memory, and endpoints that can be written to.
sm:
  console:
    enabled: true
    read-only: false
  cache:
    pools:
      default:
        nodes:
          n1: { url: "memory:n1", weight: 100 }
          n2: { url: "memory:n2", weight: 150 }
          n3: { url: "memory:n3", weight: 200 }
management:
  endpoint:
    shards:
      access: unrestricted
    migration:
      access: unrestricted
