spring:
  datasource:
    url: "jdbc:h2:tcp://127.0.0.1/./target/auction"
sm:
  jdbc:
    initialize-schema: always
  participant:
    id: "auction-${instance}"
server:
  port: "808${instance}"
