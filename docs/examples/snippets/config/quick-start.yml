spring.application.name: orders
server.address: 127.0.0.1 # the endpoints have no login
management:
  endpoints.web.exposure.include: shards,continuum,migration
  endpoint.migration.access: unrestricted
sm:
  console.enabled: true
  cache.pools.default:
    key-prefix: "orders:"
    nodes:
      n1: { url: "memory:" }
      n2: { url: "memory:", weight: 0 } # no keys yet
