<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd" child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.sm</groupId>
  <artifactId>sm-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <name>sm</name>
  <description>Turns a Spring Boot application into a sharded one</description>
  <url>${sm.project.url}</url>
  <licenses>
    <license>
      <name>Apache License, Version 2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
      <distribution>repo</distribution>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The authors of sm</name>
      <organization>sm</organization>
      <organizationUrl>${sm.project.url}</organizationUrl>
    </developer>
  </developers>
  <scm child.scm.connection.inherit.append.path="false" child.scm.developerConnection.inherit.append.path="false" child.scm.url.inherit.append.path="false">
    <connection>scm:git:${sm.project.url}.git</connection>
    <developerConnection>scm:git:${sm.project.url}.git</developerConnection>
    <url>${sm.project.url}</url>
  </scm>

  <modules>
    <module>modules/sm-bom</module>
    <module>modules/sm-test-support</module>
    <module>modules/sm-core</module>
    <module>modules/sm-keyed</module>
    <module>modules/sm-cache</module>
    <module>modules/sm-backplane</module>
    <module>modules/sm-spring-boot-starter-test</module>
    <module>modules/sm-etcd</module>
    <module>modules/sm-raft</module>
    <module>modules/sm-spring-cloud</module>
    <module>sm-spring-boot-autoconfigure</module>
    <module>sm-spring-boot-starter</module>
    <module>docs/examples/secured</module>
    <module>sample-app</module>
  </modules>

  <properties>
    <!-- a placeholder: whoever publishes sets it once, here (RELEASING.md) -->
    <sm.project.url>https://example.org/sm</sm.project.url>
    <!-- A module's tests run in so many processes. Maven builds two modules in parallel (.mvn/maven.config), and each
         process warms up anew, so only a module that all others wait for sets more. -->
    <test.forks>1</test.forks>
    <!-- the short tests spend much of their time on loading classes; the profile 'full' verifies their bytecode -->
    <test.verification>-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</test.verification>
    <!-- two lines for each test class would be most of the output; failed tests are listed anyway -->
    <surefire.printSummary>false</surefire.printSummary>
    <!-- tests with these JUnit tags run only in the profile 'full', and only in .ci/nightly -->
    <excludedGroups>full,nightly</excludedGroups>
    <!-- the profile 'full' checks the format -->
    <spring-javaformat.validate.skip>true</spring-javaformat.validate.skip>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-cloud.version>2026.0.1</spring-cloud.version>
    <hash4j.version>0.32.0</hash4j.version>
    <!-- 0.8.8 depends on vertx-grpc 4.5.32, which cannot be resolved -->
    <jetcd.version>0.8.7</jetcd.version>
    <guava.version>33.8.0-jre</guava.version>
    <!-- ratis-metrics-default 3.3.1 cannot be resolved -->
    <ratis.version>3.3.0</ratis.version>
    <checker-qual.version>4.5.0</checker-qual.version>
    <archunit.version>1.5.1</archunit.version>
    <lincheck.version>3.7</lincheck.version>
    <embedded-redis.version>1.4.4</embedded-redis.version>
    <kubernetes-client.version>28.0.0</kubernetes-client.version>
    <error-prone.version>2.54.0</error-prone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <spring-javaformat.version>0.0.48</spring-javaformat.version>
    <!-- set to false by the one module that can run, so that the run command works from the root -->
    <spring-boot.run.skip>true</spring-boot.run.skip>
    <!-- set to false by the one module that has all libraries -->
    <license.skipAddThirdParty>true</license.skipAddThirdParty>
    <!-- set to true by the modules that are not published, which also skips their Javadoc and signatures -->
    <maven.deploy.skip>false</maven.deploy.skip>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- after Spring Boot's, whose versions win -->
      <dependency>
        <groupId>org.springframework.cloud</groupId>
        <artifactId>spring-cloud-dependencies</artifactId>
        <version>${spring-cloud.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.dynatrace.hash4j</groupId>
        <artifactId>hash4j</artifactId>
        <version>${hash4j.version}</version>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
      </dependency>
      <!-- jetcd brings three versions of it -->
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-grpc</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-metrics-default</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jetbrains.lincheck</groupId>
        <artifactId>lincheck</artifactId>
        <version>${lincheck.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.codemonstur</groupId>
        <artifactId>embedded-redis</artifactId>
        <version>${embedded-redis.version}</version>
        <exclusions>
          <exclusion>
            <groupId>redis.clients</groupId>
            <artifactId>jedis</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.kubernetes</groupId>
        <artifactId>client-java-api</artifactId>
        <version>${kubernetes-client.version}</version>
        <exclusions>
          <!-- only the models are used, which need Gson -->
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.checkerframework</groupId>
        <artifactId>checker-qual</artifactId>
        <version>${checker-qual.version}</version>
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
      <dependency>
        <groupId>dev.sm</groupId>
        <artifactId>sm-test-support</artifactId>
        <version>${project.version}</version>
      </dependency>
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
    </dependencies>
  </dependencyManagement>

  <profiles>
    <!-- also the tests with servers, more seeds, and all checks; .ci/run builds with it -->
    <profile>
      <id>full</id>
      <properties>
        <excludedGroups>nightly</excludedGroups>
        <test.forks>2</test.forks>
        <test.verification>-Xverify:remote</test.verification>
        <!-- a long build shows its progress -->
        <surefire.printSummary>true</surefire.printSummary>
        <!-- Three default checks are off. Keys and values are byte arrays in records, which nothing compares.
             Callbacks on futures end a chain, and the future that they return has no further use.
             An SQL statement has a name and a comment, even if it is formatted in one place. -->
        <error-prone.checks>-Xep:ArrayRecordComponent:OFF -Xep:FutureReturnValueIgnored:OFF -Xep:InlineFormatString:OFF -Xep:NullAway:ERROR</error-prone.checks>
        <spring-javaformat.validate.skip>false</spring-javaformat.validate.skip>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <!-- Error Prone uses the compiler's internals, so it breaks on a JDK that is newer than itself, even with
                 all checks off. Only this profile loads it, so that the default build works on each JDK. -->
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <executions>
                <execution>
                  <id>default-compile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>-XDcompilePolicy=simple</arg>
                      <arg>--should-stop=ifError=FLOW</arg>
                      <arg>-Xplugin:ErrorProne -XepExcludedPaths:.*/generated-sources/.* -XepOpt:NullAway:OnlyNullMarked=true ${error-prone.checks}</arg>
                    </compilerArgs>
                    <annotationProcessorPaths combine.children="append">
                      <path>
                        <groupId>com.google.errorprone</groupId>
                        <artifactId>error_prone_core</artifactId>
                        <version>${error-prone.version}</version>
                      </path>
                      <path>
                        <groupId>com.uber.nullaway</groupId>
                        <artifactId>nullaway</artifactId>
                        <version>${nullaway.version}</version>
                      </path>
                    </annotationProcessorPaths>
                  </configuration>
                </execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-surefire-plugin</artifactId>
              <configuration>
                <systemPropertyVariables>
                  <test.simulation.seeds>400</test.simulation.seeds>
                  <test.migration.seeds>60</test.migration.seeds>
                  <test.replicas.seeds>100</test.replicas.seeds>
                  <test.loads.seeds>60</test.loads.seeds>
                  <test.planner.seeds>1000</test.planner.seeds>
                </systemPropertyVariables>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <!-- PIT breaks the classes that hold the safety checks in many small ways, and the fast tests must notice.
         A module that takes part lists its classes and tests in a profile of the same name. -->
    <profile>
      <id>mutation</id>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.pitest</groupId>
              <artifactId>pitest-maven</artifactId>
              <version>1.30.2</version>
              <dependencies>
                <dependency>
                  <groupId>org.pitest</groupId>
                  <artifactId>pitest-junit5-plugin</artifactId>
                  <version>1.2.3</version>
                </dependency>
              </dependencies>
              <configuration>
                <mutationThreshold>85</mutationThreshold>
                <!-- logging and meters -->
                <avoidCallsTo>
                  <prefix>org.slf4j</prefix>
                  <prefix>io.micrometer.observation</prefix>
                  <prefix>java.util.concurrent.atomic.LongAdder</prefix>
                </avoidCallsTo>
                <excludedMethods>toString</excludedMethods>
                <!-- In milliseconds. A timeout counts as a kill, so it must outlast the first test in a new JVM. -->
                <timeoutConstant>8000</timeoutConstant>
                <threads>3</threads>
                <verbosity>NO_SPINNER</verbosity>
                <outputFormats>HTML,XML</outputFormats>
              </configuration>
              <executions>
                <execution>
                  <id>mutants</id>
                  <phase>process-test-classes</phase>
                  <goals>
                    <goal>mutationCoverage</goal>
                  </goals>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <id>system-tests</id>
      <modules>
        <module>sm-system-tests</module>
      </modules>
    </profile>
    <!-- the benchmarks start their servers and instances with the launchers of the system tests -->
    <profile>
      <id>benchmarks</id>
      <modules>
        <module>sm-system-tests</module>
        <module>sm-benchmarks</module>
      </modules>
    </profile>
    <!-- 'deploy' writes all that Maven Central asks for to target/staging, and uploads nothing (RELEASING.md) -->
    <profile>
      <id>release</id>
      <properties>
        <altDeploymentRepository>staging::file:${maven.multiModuleProjectDirectory}/target/staging</altDeploymentRepository>
        <maven.source.skip>${maven.deploy.skip}</maven.source.skip>
        <maven.javadoc.skip>${maven.deploy.skip}</maven.javadoc.skip>
        <gpg.skip>${maven.deploy.skip}</gpg.skip>
        <japicmp.skip>${maven.deploy.skip}</japicmp.skip>
      </properties>
      <build>
        <plugins>
          <!-- Compares each jar with its latest release in the repositories, and reports in target/japicmp.
               Before the first release, it only warns that there is none. -->
          <plugin>
            <groupId>com.github.siom79.japicmp</groupId>
            <artifactId>japicmp-maven-plugin</artifactId>
            <version>1.1.0</version>
            <configuration>
              <parameter>
                <onlyModified>true</onlyModified>
                <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
                <!-- what docs/api.md does not promise -->
                <excludes>
                  <exclude>dev.sm.internal</exclude>
                  <exclude>dev.sm.autoconfigure.properties</exclude>
                  <exclude>dev.sm.backplane</exclude>
                  <exclude>dev.sm.coordination</exclude>
                  <exclude>dev.sm.event.MigrationPhase</exclude>
                  <exclude>dev.sm.event.OperatorLog</exclude>
                  <exclude>dev.sm.storage</exclude>
                  <exclude>dev.sm.testkit.CoordinationStoreContractTests</exclude>
                  <exclude>dev.sm.testkit.NodeMigrationContractTests</exclude>
                  <exclude>dev.sm.testkit.NodeStorageContractTests</exclude>
                  <exclude>dev.sm.testkit.StoreMirror</exclude>
                </excludes>
              </parameter>
            </configuration>
            <executions>
              <execution>
                <id>api</id>
                <goals>
                  <goal>cmp</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <executions>
              <execution>
                <id>sources</id>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>published-sbom</id>
                <phase>package</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution>
                <id>signatures</id>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <!-- this parent is not published, because no flattened POM names it -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-deploy-plugin</artifactId>
            <inherited>false</inherited>
            <configuration>
              <skip>true</skip>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <!-- sm-core and sm-cache cannot depend on the test kit, so each lists the kit's sources that its tests need.
             This plugin copies them, and the next one has them compiled with the module's tests. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
          <executions>
            <execution>
              <id>test-kit-sources</id>
              <goals>
                <goal>copy-resources</goal>
              </goals>
              <configuration>
                <outputDirectory>${project.build.directory}/generated-test-sources/test-kit</outputDirectory>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>build-helper-maven-plugin</artifactId>
          <version>3.9.1</version>
          <executions>
            <execution>
              <id>test-kit-sources</id>
              <goals>
                <goal>add-test-source</goal>
              </goals>
              <configuration>
                <sources>
                  <source>${project.build.directory}/generated-test-sources/test-kit</source>
                </sources>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <arg>-Xlint:cast,deprecation,divzero,empty,fallthrough,finally,overrides,rawtypes,removal,static,try,unchecked,varargs</arg>
              <arg>-Werror</arg>
            </compilerArgs>
          </configuration>
          <executions>
            <execution>
              <id>default-compile</id>
              <configuration>
                <compilerArgs combine.children="append">
                  <!-- as Spring does: concatenation by invokedynamic spins classes at each start -->
                  <arg>-XDstringConcat=inline</arg>
                </compilerArgs>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <includes>
              <include>**/*Tests.java</include>
            </includes>
            <forkCount>${test.forks}</forkCount>
            <!-- the same order on each machine -->
            <runOrder>alphabetical</runOrder>
            <argLine>${test.verification} -Xshare:auto -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m -XX:+UseSerialGC -XX:MetaspaceSize=256m -Xms512m -Xmx1g</argLine>
            <trimStackTrace>false</trimStackTrace>
            <!-- many tests provoke errors; their logs go to target/surefire-reports/*-output.txt -->
            <redirectTestOutputToFile>true</redirectTestOutputToFile>
            <systemPropertyVariables>
              <!-- after a wrong password, H2 would delay the next login of any other test by up to 4 s -->
              <h2.delayWrongPasswordMin>0</h2.delayWrongPasswordMin>
              <!-- Lettuce would initialize the flight recorder in each process -->
              <io.lettuce.core.jfr>false</io.lettuce.core.jfr>
              <!-- each response of the JDK's HTTP server would wait 40 ms for an acknowledgement -->
              <sun.net.httpserver.nodelay>true</sun.net.httpserver.nodelay>
              <!-- Reactor Netty would wait for two seconds whenever an application closes -->
              <reactor.netty.ioShutdownQuietPeriod>0</reactor.netty.ioShutdownQuietPeriod>
            </systemPropertyVariables>
          </configuration>
        </plugin>
        <!-- Surefire knows only its own module, so the last module counts the reports of the whole build -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>3.2.0</version>
          <executions>
            <execution>
              <id>count-tests</id>
              <phase>verify</phase>
              <goals>
                <goal>run</goal>
              </goals>
              <configuration>
                <target>
                  <fileset id="reports" dir="${maven.multiModuleProjectDirectory}" includes="**/surefire-reports/TEST-*.xml">
                    <date when="after" datetime="${maven.build.timestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
                  </fileset>
                  <resourcecount property="tests.run">
                    <tokens>
                      <concat>
                        <fileset refid="reports"/>
                        <filterchain>
                          <containsregex pattern="^ *&lt;testcase "/>
                        </filterchain>
                      </concat>
                    </tokens>
                  </resourcecount>
                  <resourcecount property="tests.skipped">
                    <tokens>
                      <concat>
                        <fileset refid="reports"/>
                        <filterchain>
                          <containsregex pattern="^ *&lt;skipped"/>
                        </filterchain>
                      </concat>
                    </tokens>
                  </resourcecount>
                  <echo level="info" message="Tests run in this build: ${tests.run}, Skipped: ${tests.skipped}"/>
                </target>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <manifest>
                <!-- an instance reads its release from there -->
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.5.0</version>
          <configuration>
            <!-- the starter has none, and is asked for them all the same -->
            <forceCreation>true</forceCreation>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <doclint>all,-missing</doclint>
            <failOnWarnings>true</failOnWarnings>
            <show>public</show>
            <!-- a jar with a module name would make Javadoc use the module path, where some libraries share packages -->
            <legacyMode>true</legacyMode>
            <excludePackageNames>dev.sm.internal:dev.sm.internal.*</excludePackageNames>
            <!-- links to the other modules would lead to a Maven site that does not exist -->
            <detectOfflineLinks>false</detectOfflineLinks>
            <quiet>true</quiet>
            <notimestamp>true</notimestamp>
            <bottom></bottom>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>2.9.3</version>
          <configuration>
            <outputFormat>json</outputFormat>
          </configuration>
        </plugin>
        <!-- Published modules install and deploy a POM without this parent. Otherwise each application would have to
             resolve the BOMs that the parent imports. -->
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>flatten-maven-plugin</artifactId>
          <version>1.10.2</version>
          <configuration>
            <flattenMode>ossrh</flattenMode>
            <outputDirectory>${project.build.directory}</outputDirectory>
          </configuration>
          <executions>
            <execution>
              <id>flatten</id>
              <phase>prepare-package</phase>
              <goals>
                <goal>flatten</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>3.22.0</version>
        </plugin>
        <plugin>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-maven-plugin</artifactId>
          <version>${spring-boot.version}</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <!-- current tools; each library in one version, and none older than what another one asks for -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>dependencies</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[${maven.compiler.release},)</version>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                </requireMavenVersion>
                <requireUpperBoundDeps/>
                <dependencyConvergence/>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- lists the licences of what an application may get by sm in target/licences, and fails with others -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>license-maven-plugin</artifactId>
        <version>2.11.1</version>
        <executions>
          <execution>
            <id>licences</id>
            <phase>verify</phase>
            <goals>
              <goal>add-third-party</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}/licences</outputDirectory>
              <excludedScopes>test</excludedScopes>
              <excludedGroups>dev\.sm</excludedGroups>
              <failOnMissing>true</failOnMissing>
              <failOnBlacklist>true</failOnBlacklist>
              <licenseMerges>
                <licenseMerge>Apache-2.0|Apache License, Version 2.0|The Apache Software License, Version 2.0|The Apache License, Version 2.0|Apache License 2.0|Apache License Version 2.0|Apache 2.0|The Apache Software License, version 2.0</licenseMerge>
                <licenseMerge>EPL-2.0|EPL 2.0|Eclipse Public License v. 2.0</licenseMerge>
                <licenseMerge>EDL-1.0|EDL 1.0|Eclipse Distribution License - v 1.0|Eclipse Distribution License v. 1.0</licenseMerge>
                <licenseMerge>GPL-2.0-with-classpath-exception|GPL2 w/ CPE</licenseMerge>
                <licenseMerge>MIT|MIT License|The MIT License</licenseMerge>
                <licenseMerge>Bouncy-Castle|Bouncy Castle Licence</licenseMerge>
                <licenseMerge>CC0-1.0|Public Domain, per Creative Commons CC0</licenseMerge>
              </licenseMerges>
              <!-- of a library that has several, one is enough; those of copyleft are there for such ones only -->
              <includedLicenses>
                <includedLicense>Apache-2.0</includedLicense>
                <includedLicense>BSD-2-Clause</includedLicense>
                <includedLicense>BSD-3-Clause</includedLicense>
                <includedLicense>Bouncy-Castle</includedLicense>
                <includedLicense>CC0-1.0</includedLicense>
                <includedLicense>CDDL + GPLv2 with classpath exception</includedLicense>
                <includedLicense>EDL-1.0</includedLicense>
                <includedLicense>EPL-2.0</includedLicense>
                <includedLicense>MIT</includedLicense>
                <includedLicense>MIT-0</includedLicense>
              </includedLicenses>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>io.spring.javaformat</groupId>
        <artifactId>spring-javaformat-maven-plugin</artifactId>
        <version>${spring-javaformat.version}</version>
        <executions>
          <execution>
            <phase>validate</phase>
            <goals>
              <goal>validate</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
