sm:
  participant:
    zone: a   # of this instance
  cache:
    pools:
      default:
        type: replicated
        write: majority
        read:
          hedge-budget: 5%
        repair:
          directory: /var/lib/orders/missed
        nodes:
          a: { url: "redis://10.0.0.1:6379", zone: a }
          b: { url: "redis://10.0.0.2:6379", zone: b }
          c: { url: "redis://10.0.0.3:6379", zone: c }
