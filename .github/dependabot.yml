version: 2
updates:
  - package-ecosystem: maven
    # these examples are projects of their own, with Spring Boot's parent
    directories: [/, /docs/examples/rooms, /docs/examples/tutorial, /docs/examples/webhooks]
    schedule:
      interval: weekly
    groups:
      # a release of Spring Cloud starts only on the versions of Spring Boot that it knows
      spring:
        patterns: ["org.springframework.*"]
      libraries:
        patterns: ["*"]
        update-types: [minor, patch]
  - package-ecosystem: npm
    directory: /docs
    schedule:
      interval: monthly
    ignore:
      # vitepress-plugin-mermaid accepts no later one
      - dependency-name: mermaid
        versions: [">=12"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
