spring:
  application.name: orders # instances with the same name share their work
  datasource.url: jdbc:postgresql://localhost/orders
sm:
  coordination.type: jdbc # or redis, etcd, consul, raft
  jdbc.initialize-schema: always
  cache.pools.default: # optional
    key-prefix: "orders:"
    nodes:
      n1: { url: "redis://10.0.0.1:6379" }
      n2: { url: "redis://10.0.0.2:6379" }
      n3: { url: "redis://10.0.0.3:6379" }
