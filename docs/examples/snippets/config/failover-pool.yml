sm:
  cache:
    pools:
      default:
        failover-pool: spare
        failover-ttl: 10s       # maximum TTL there
        repair:
          directory: /var/lib/orders/missed
        nodes:
          n1: { url: "redis://10.0.0.1:6379" }
          n2: { url: "redis://10.0.0.2:6379" }
      spare:
        nodes:
          g1: { url: "redis://10.0.0.9:6379" }
