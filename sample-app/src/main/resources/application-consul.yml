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
      # Consul checks the sample's health at this host. At the machine's other addresses, the sample does not listen.
      discovery.hostname: localhost
