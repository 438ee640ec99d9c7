# Coordination through a Consul agent on this machine.
# Add the profile redis to keep the counts of a shard that moves to another instance.
sm:
  coordination:
    type: consul
    session-ttl: 5s
spring:
  cloud:
    consul:
      enabled: true
      host: localhost
      port: 8500
