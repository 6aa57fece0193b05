<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.claviger</groupId>
    <artifactId>claviger-parent</artifactId>
    <version>0.1.0</version>
  </parent>

  <artifactId>claviger-cli</artifactId>
  <name>Claviger command line</name>
  <description>The claviger command, and the programs of tcpnetlock, LDLM and lynk by their own names.</description>

  <dependencies>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-dynamodb</artifactId>
    </dependency>
    <!-- What the SDK's chain of credentials finds by name: roles, web identities, single sign-on, and how it asks for them. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sso</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>ssooidc</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>url-connection-client</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-server</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-common</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-pkitesting</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <properties>
    <module.name>io.claviger.cli</module.name>
    <distribution>${project.build.directory}/claviger-${project.version}</distribution>
    <buildStarted>${maven.build.timestamp}</buildStarted>
    <!-- This module is the last to end, so it has the machine to itself. -->
    <test.jvms>3</test.jvms>
  </properties>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <!-- The launcher names only this jar, which names the others. -->
              <mainClass>io.claviger.cli.Main</mainClass>
              <addClasspath>true</addClasspath>
            </manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <dependencies>
          <dependency>
            <groupId>org.ow2.asm</groupId>
            <artifactId>asm</artifactId>
            <version>${asm.version}</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <!-- First, since copying would overwrite jars that a running server has open; removing them is harmless. -->
            <id>remove-distribution</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${distribution}"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy todir="${distribution}">
                  <fileset dir="src/dist"/>
                  <filterset>
                    <filter token="VERSION" value="${project.version}"/>
                  </filterset>
                </copy>
                <copy todir="${distribution}">
                  <fileset dir="${rootFolder}" includes="LICENSE"/>
                </copy>
                <copy file="${project.build.directory}/${project.build.finalName}.jar" todir="${distribution}/lib"/>
                <java sourcefile="src/build/UpgradeClasses.java" fork="true" failonerror="true">
                  <jvmarg value="-XX:TieredStopAtLevel=1"/>
                  <classpath>
                    <path refid="maven.plugin.classpath"/>
                    <pathelement location="${info.picocli:picocli:jar}"/>
                  </classpath>
                  <arg value="${info.picocli:picocli:jar}"/>
                  <arg value="${distribution}/lib/picocli-${picocli.version}.jar"/>
                </java>
                <chmod file="${distribution}/bin/claviger" perm="755"/>
                <chmod file="${distribution}/lib/make-archive" perm="755"/>
                <symlink link="${distribution}/bin/tcpnetlock_server" resource="claviger"/>
                <symlink link="${distribution}/bin/tcpnetlock_do" resource="claviger"/>
                <symlink link="${distribution}/bin/tcpnetlock_client" resource="claviger"/>
                <symlink link="${distribution}/bin/lynk" resource="claviger"/>
                <symlink link="${distribution}/bin/ldlm-server" resource="claviger"/>
                <symlink link="${distribution}/bin/ldlm-lock" resource="claviger"/>
                <exec executable="${distribution}/lib/make-archive" failonerror="true">
                  <env key="JAVA_HOME" value="${java.home}"/>
                </exec>
                <mkdir dir="${distribution}/share"/>
                <exec executable="${distribution}/bin/claviger" output="${distribution}/share/claviger-completion.bash"
                      logError="true" failonerror="true">
                  <env key="JAVA_HOME" value="${java.home}"/>
                  <arg value="completion"/>
                </exec>
                <!-- ./claviger compares the sources with this time. -->
                <touch file="${distribution}/.built" datetime="${buildStarted}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${distribution}/lib</outputDirectory>
              <includeScope>runtime</includeScope>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <excludes>
                <exclude>**/*E2eTest.java</exclude>
              </excludes>
            </configuration>
          </execution>
          <execution>
            <!-- They start programs from the distribution, which the package phase makes. -->
            <id>distribution-test</id>
            <phase>integration-test</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <includes>
                <include>**/*E2eTest.java</include>
              </includes>
              <systemPropertyVariables>
                <claviger.distribution>${distribution}</claviger.distribution>
              </systemPropertyVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Lists the components of the distribution, for deploy/package. Maven must be online for it. -->
      <id>sbom</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.1</version>
            <executions>
              <execution>
                <phase>process-classes</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <configuration>
                  <projectType>application</projectType>
                  <outputFormat>json</outputFormat>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

</project>
