spring:
  application:
    name: visits
management:
  endpoints:
    web:
      exposure:
        include: health,shards
