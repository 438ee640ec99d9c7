sm.coordination.type: consul
spring.cloud.consul:
  host: localhost # the agent on this machine
  port: 8500
