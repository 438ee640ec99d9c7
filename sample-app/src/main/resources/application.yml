spring:
  application:
    name: sample
  cloud:
    # the gateway's form filter hides form fields from other controllers
    gateway.server.webmvc.form-filter.enabled: false
    # the sample has the libraries of all profiles; the profile consul enables this one
    consul.enabled: false
server:
  port: 8080
  # the sample has no login, so other machines must not reach it
  address: 127.0.0.1
  shutdown: graceful
management:
  # only pools use Redis, and smCache shows their nodes
  health.redis.enabled: false
  endpoints:
    web:
      exposure:
        include: health,prometheus,metrics,continuum,shards,migration
  endpoint:
    health:
      show-details: always
      probes:
        enabled: true
logging:
  level:
    # the handler, CountShards, logs each add and drop itself
    dev.sm.internal.ownership.runtime.ShardingRuntime: warn
    # without a profile, the sample is a single instance, whose cache is meant to be in memory
    dev.sm.autoconfigure.PoolsFactory: error
---
# The profile raft also starts without Redis, to show ownership with only a JDK. Each instance then counts in its own
# memory, and a shard that moves leaves its counts behind. So nothing is imported: the totals would soon be wrong.
spring.config.activate.on-profile: "raft & !redis"
sample:
  import: none
sm:
  cache:
    pools:
      default:
        nodes:
          n1: { url: "memory:" }
        allow-private-nodes: true
