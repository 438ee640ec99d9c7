sm:
  service: page-views           # spring.application.name by default
  participant:
    zone: eu-1a                 # shards spread over zones
  shards:
    count: 128                  # fixed shards, found by key
    handler-timeout: 10s
  cache:
    pools:
      default:
        default-ttl: 1h
        nodes:                  # order means nothing
          n1: { url: "redis://10.0.0.1:6379", weight: 100 }
          n2: { url: "redis://10.0.0.2:6379", weight: 150 }
