# one of three instances on this machine, which share a database
spring:
  datasource:
    url: "jdbc:h2:tcp://127.0.0.1/./shared"
sm:
  coordination:
    jdbc:
      initialize-schema: always
  participant:
    id: "visits-${instance}"
server:
  port: "808${instance}"
