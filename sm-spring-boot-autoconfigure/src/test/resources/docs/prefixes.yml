sm:
  cache:
    pools:
      default:
        nodes:
          n1: { url: "redis://10.0.0.1:6379" }
          n2: { url: "redis://10.0.0.2:6379" }
      sessions:
        type: replicated
        nodes:
          s1: { url: "redis://10.0.1.1:6379" }
          s2: { url: "redis://10.0.1.2:6379" }
    prefixes:
      default-pool: default   # for keys without a rule
      rules:
        sessions: { prefix: "session:", pool: sessions }
        carts: { prefix: "session:cart:", pool: default }
