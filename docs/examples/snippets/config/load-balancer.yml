sm:
  load-balancer:
    services:
      carts:                     # http://carts/... of a @LoadBalanced client
        key: path:2              # /carts/42/items: the second segment, 42
      search:
        key: header:X-Tenant
        continuum: weighted
        retries: 2
        keep-instances: 5m
