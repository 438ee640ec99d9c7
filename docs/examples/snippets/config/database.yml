sm:
  coordination:
    jdbc:
      initialize-schema: always
