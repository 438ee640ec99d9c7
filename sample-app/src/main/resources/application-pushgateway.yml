# A proxy for Prometheus Pushgateways on this machine. With a Consul agent, add the
# profile consul: it registers the Pushgateways there, and uses Consul for coordination.
sm:
  pushgateway:
    enabled: true
    gateways: ["127.0.0.1:9091", "127.0.0.1:9092", "127.0.0.1:9093", "127.0.0.1:9094"]
    service: pushgateway
    mode: proxy
    on-failure: fail
    continuum: weighted
  shards:
    count: 0
  cache:
    pools:
      # not used by the proxy
      default:
        nodes:
          n1: { url: "memory:" }
        allow-private-nodes: true
spring:
  application:
    name: pushgateway-layer
server:
  port: 9292
management:
  endpoints:
    web:
      exposure:
        include: health,prometheus,metrics,shards,pushgateway
sample:
  import: none
