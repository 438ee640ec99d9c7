sm:
  cache:
    pools:
      default:
        continuum: modulo          # Math.floorMod(key.hashCode(), 3)
        nodes:
          first: { url: "redis://10.0.0.1:6379", weight: 1, index: 0 }
          second: { url: "redis://10.0.0.2:6379", weight: 1, index: 1 }
          third: { url: "redis://10.0.0.3:6379", weight: 1, index: 2 }
