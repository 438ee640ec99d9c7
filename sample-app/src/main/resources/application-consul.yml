# Coordination through a Consul agent on this machine.
# Add the profile redis, because the instances must share their counts.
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
