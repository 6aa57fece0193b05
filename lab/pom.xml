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

  <artifactId>claviger-lab</artifactId>
  <name>Claviger laboratory</name>
  <description>Unpublished: benchmarks against peers and interoperability with the original clients.</description>

  <properties>
    <module.name>io.claviger.lab</module.name>
  </properties>

  <dependencies>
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
      <artifactId>claviger-ldlm</artifactId>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-dynamodb</artifactId>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-postgresql</artifactId>
    </dependency>
    <dependency>
      <groupId>io.claviger</groupId>
      <artifactId>claviger-testkit</artifactId>
    </dependency>
    <dependency>
      <groupId>com.amazonaws</groupId>
      <artifactId>dynamodb-lock-client</artifactId>
      <version>${dynamodb-lock-client.version}</version>
      <exclusions>
        <exclusion>
          <!-- It gets the small client over HTTP that is named below. -->
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>url-connection-client</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
      <version>${hdrhistogram.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jmh</groupId>
      <artifactId>jmh-core</artifactId>
    </dependency>
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
      <version>${jedis.version}</version>
      <exclusions>
        <exclusion>
          <!-- Grpc brings a newer one. -->
          <groupId>com.google.code.gson</groupId>
          <artifactId>gson</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>org.openjdk.jmh</groupId>
              <artifactId>jmh-generator-annprocess</artifactId>
              <version>${jmh.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- The scripts below lab/bench start java themselves: they want no Maven around a measurement. -->
            <id>classpath-for-scripts</id>
            <phase>process-classes</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <outputFile>${project.build.directory}/classpath</outputFile>
              <includeScope>runtime</includeScope>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
