---
spring.datasource:
  url: jdbc:postgresql://localhost:5432/orders
  username: orders
  password: secret
sm:
  jdbc.initialize-schema: always # coordinate through this database
  cache.pools.default.nodes:
    n1.url: redis://localhost:6379
    n2.url: redis://localhost:6380
