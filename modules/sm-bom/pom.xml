<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.sm</groupId>
    <artifactId>sm-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>sm-bom</artifactId>
  <packaging>pom</packaging>
  <name>sm BOM</name>
  <description>The versions of sm's modules, and of Guava for the client of etcd</description>

  <properties>
    <cyclonedx.skip>true</cyclonedx.skip>
  </properties>

  <!-- Add nothing that Spring Boot or Spring Cloud manages: this BOM would override the application's version. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-spring-boot-autoconfigure</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-spring-boot-starter-test</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-keyed</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-cache</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-backplane</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-etcd</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-raft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-spring-cloud</artifactId>
        <version>${project.version}</version>
      </dependency>
      <!-- jetcd and gRPC ask for different versions of it, and gRPC for the one for Android -->
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <updatePomFile>true</updatePomFile>
          <pomElements>
            <!-- keeps only the entries above, with the parent's properties filled in, and none of the parent's entries -->
            <dependencyManagement>extended_interpolate</dependencyManagement>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
