sm:
  cache:
    pools:
      default:
        nodes:
          n1: { url: "redis://localhost:6371" }
          n2: { url: "redis://localhost:6372" }
