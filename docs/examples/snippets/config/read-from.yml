sm:
  cache:
    pools:
      default:
        nodes:
          n1:
            url: "redis://10.0.0.1:6379"
            read-from: ["redis://10.0.1.1:6379", "redis://10.0.2.1:6379"]
