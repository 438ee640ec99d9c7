# Build the jar first. A build inside the image would not find sm, which is not on Maven Central yet.
FROM eclipse-temurin:25-jre
WORKDIR /app
COPY target/auction.jar .
# The user is a number, because Kubernetes cannot tell from a name that it is not root.
USER 10001:10001
# Browsers use 8080. Instances call each other on 7600.
EXPOSE 8080 7600
# The command is a list, so that no shell stands between SIGTERM and the JVM. Without that signal, sm hands nothing over.
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=60", "-XX:+ExitOnOutOfMemoryError", "-jar", "auction.jar"]
