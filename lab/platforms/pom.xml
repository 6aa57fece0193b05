<?xml version="1.0" encoding="UTF-8"?>
<!-- A program as a user would write it: it has the versions of a platform, and no parent of ours. See run. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.claviger.platforms</groupId>
  <artifactId>one-lock</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <maven.compiler.parameters>true</maven.compiler.parameters>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <sources>src</sources>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>${platform.group}</groupId>
        <artifactId>${platform.artifact}</artifactId>
        <version>${platform.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-client</artifactId>
      <version>${claviger.version}</version>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>${sources}</sourceDirectory>
    <directory>../target/platforms/${platform.name}</directory>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.14.1</version>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.9.0</version>
        <executions>
          <execution>
            <phase>compile</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <outputFile>${project.build.directory}/classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- An application with the starter, and with the libraries that the starter adapts. -->
      <id>starter</id>
      <activation>
        <property>
          <name>platform.program</name>
          <value>Application</value>
        </property>
      </activation>
      <properties>
        <sources>starter</sources>
      </properties>
      <dependencies>
        <dependency>
          <groupId>io.claviger</groupId>
          <artifactId>claviger-spring-boot-starter</artifactId>
          <version>${claviger.version}</version>
        </dependency>
        <dependency>
          <groupId>io.claviger</groupId>
          <artifactId>claviger-shedlock</artifactId>
          <version>${claviger.version}</version>
        </dependency>
        <dependency>
          <groupId>net.javacrumbs.shedlock</groupId>
          <artifactId>shedlock-spring</artifactId>
          <version>${platform.shedlock}</version>
        </dependency>
        <dependency>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-starter-actuator</artifactId>
        </dependency>
        <dependency>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-starter-jdbc</artifactId>
        </dependency>
        <dependency>
          <groupId>org.springframework.integration</groupId>
          <artifactId>spring-integration-core</artifactId>
        </dependency>
        <dependency>
          <groupId>com.h2database</groupId>
          <artifactId>h2</artifactId>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
