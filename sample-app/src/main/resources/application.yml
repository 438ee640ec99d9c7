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
    # hide one line for each of the 64 shards
    dev.sm.internal.ownership.runtime.ShardingRuntime: warn
---
# Without the profile redis, instances that share a store each keep their counts in memory.
# A shard that moves to another instance then leaves its counts behind.
spring.config.activate.on-profile: "(raft | etcd | consul) & !redis"
sm:
  cache:
    pools:
      default:
        nodes:
          n1: { url: "memory:" }
        allow-private-nodes: true
