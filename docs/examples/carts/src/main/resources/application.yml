spring:
  application:
    name: carts
  servlet:
    multipart:
      max-file-size: 10MB
      max-request-size: 10MB
  session:
    jdbc:
      initialize-schema: always
management:
  endpoints:
    web:
      exposure:
        include: health,shards
sm:
  coordination:
    type: jdbc
    jdbc:
      initialize-schema: always
  shards:
    count: 12
  routing:
    forward:
      routes:
        chat:
          path: /carts/{cart}/chat
          key: path:cart
