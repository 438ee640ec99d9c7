#!/usr/bin/env bash
# Does what README says under "Add it to your application" in an empty project: quickstart.sh [FOLDER].
# Needs a JDK, Maven, and sm in the local Maven repository.
set -euo pipefail
readme=$(cd "$(dirname "$0")/.." && pwd)/README.md
folder=${1:-$(mktemp -d)}
cd "$folder"

# block LANGUAGE: the first block of code in that language
block() { awk -v mark='^```'"$1"'$' 'done { next } on && /^```$/ { done = 1; next } on { print } $0 ~ mark { on = 1 }' "$readme"; }

boot=$(sed -nE 's/.*<spring-boot.version>(.*)<.*/\1/p' "$(dirname "$readme")/pom.xml")
mkdir -p src/main/java/com/example
{ echo 'package com.example;'; block java; } >src/main/java/com/example/DeviceApplication.java
cat >pom.xml <<POM
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>$boot</version>
  </parent>
  <groupId>com.example</groupId>
  <artifactId>devices</artifactId>
  <version>1</version>
  <dependencies>
$(block xml)
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
POM
mvn -B -ntp -q package
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -jar target/devices-1.jar >log &
pid=$!
trap 'kill "$pid" 2>/dev/null || true' EXIT
for _ in $(seq 60); do
  if grep -q "Polling the boiler" log && grep -q "Polling the oven" log; then
    echo "the application of the README polls its devices"
    exit 0
  fi
  sleep 1
done
cat log
echo "FAILED: no device was polled within a minute" >&2
exit 1
