sm:
  cache:
    pools:
      default:
        continuum: twemproxy-ketama
        hash: fnv1a_64
        hash-tag: "{}"
        nodes:
          a: { url: "redis://10.0.0.1:6379", weight: 1, label: alpha }
          b: { url: "redis://10.0.0.2:6379", weight: 2, label: beta }
          c: { url: "redis://10.0.0.3:6379", weight: 4, label: gamma }
