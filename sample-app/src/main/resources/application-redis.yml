# Three Redis servers on this machine, and a fourth one that holds nothing until a migration
# gives it a share; it need not run before.
sm:
  cache:
    pools:
      default:
        owns-all-keys: true
        nodes:
          n1: { url: "redis://localhost:6379" }
          n2: { url: "redis://localhost:6380" }
          n3: { url: "redis://localhost:6381" }
          n4: { url: "redis://localhost:6382", weight: 0 }
# Whoever reaches the port can start a migration without a login. That is why application.yml binds it to 127.0.0.1.
management.endpoint.migration.access: unrestricted
