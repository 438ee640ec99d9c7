sm.coordination.type: redis
spring.data.redis.url: "redis://10.0.1.1:6379"
