sm:
  cache:
    pools:
      sessions:
        key-prefix: "session:"
        default-ttl: 30m
        timeout: 500ms
        load: { deadline: 5s, negative-ttl: 10s }
        nodes:
          a: { url: "redis://10.0.0.1:6379/0", weight: 1 }
          b: { url: "redis://10.0.0.2:6379/0", weight: 1 }
      default:
        nodes:
          c: { url: "rediss://10.0.0.3:6380", username: pages, password: "${PAGES_PASSWORD:}" }
