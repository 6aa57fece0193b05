<?xml version="1.0" encoding="UTF-8"?>
<!-- Makes the distribution: the jars, the launcher and the CDS archives. Maven calls it, with its properties. -->
<project default="distribution">
  <union id="jars">
    <restrict>
      <path refid="maven.runtime.classpath"/>
      <type type="file"/>
    </restrict>
    <file file="${project.build.directory}/${project.artifactId}-${project.version}.jar"/>
  </union>

  <!-- On no class path, see MariaDbDriverLoader.java. Its licence is in src/dist/lib/mariadb. -->
  <property name="mariadb.jar" value="${org.mariadb.jdbc:mariadb-java-client:jar}"/>

  <fileset id="sources" dir="src" includes="dist/**,build/**"/>
  <fileset id="monitoring" dir="${rootFolder}/deploy" includes="helm/files/prometheus-alerts.yaml,monitoring/grafana-dashboard.json"/>
  <fileset id="outputs" dir="${distribution}" excludes=".built,lib/commit,lib/*.jsa*,lib/*.aot*/**"
           erroronmissingdir="false"/>

  <!-- Of the outputs, the build writes this file last. -->
  <property name="completion" value="${distribution}/share/claviger-completion.bash"/>
  <property name="archives.for" value="${distribution}/lib/claviger.jsa.for"/>

  <!-- The CDS archives take half a minute, so a distribution stays while its inputs and its files are the same. -->
  <target name="compare">
    <!-- Waits for archives that the launcher is making in the background. -->
    <exec executable="sh">
      <arg value="-c"/>
      <arg value='[ ! -f "$0" ] || ! command -v flock >/dev/null || flock "$0" true'/>
      <arg value="${distribution}/lib/make-archive"/>
    </exec>
    <!-- A checksum, because another jar with an older time would go unnoticed.
         One file, because Ant would write a checksum beside each of several. -->
    <concat destfile="${project.build.directory}/inputs" binary="true">
      <resources refid="jars"/>
      <file file="${mariadb.jar}"/>
      <fileset refid="sources"/>
      <fileset refid="monitoring"/>
      <file file="${rootFolder}/LICENSE"/>
    </concat>
    <checksum file="${project.build.directory}/inputs" algorithm="SHA-256" property="checksum"/>
    <delete file="${project.build.directory}/inputs"/>
    <property name="inputs"
              value="${checksum} ${toString:sources} ${java.runtime.version} ${java.home} ${distribution}"/>
    <condition property="unchanged">
      <and>
        <available file="${distribution}/.built"/>
        <resourcecontains resource="${distribution}/.built" substring="${inputs} [${toString:outputs}]"/>
        <uptodate targetfile="${completion}">
          <srcresources>
            <fileset refid="outputs"/>
          </srcresources>
        </uptodate>
      </and>
    </condition>
  </target>

  <target name="files" unless="unchanged">
    <!-- Copying would overwrite jars that a running server has open. Removing them is harmless. -->
    <delete dir="${distribution}"/>
    <copy todir="${distribution}/lib" flatten="true">
      <resources refid="jars"/>
    </copy>
    <copy file="${mariadb.jar}" tofile="${distribution}/lib/mariadb/mariadb-java-client.jar"/>
    <!-- The same classes with a short class path, see TableLibraryLoader.java. CliArchitectureTest keeps the everyday commands within it.
         The declarations of the other commands name classes of the server and of DynamoDB. They are read to judge a variable. -->
    <property name="commands.jar" value="${distribution}/lib/claviger-commands.jar"/>
    <manifestclasspath property="commands.path" jarfile="${commands.jar}">
      <classpath>
        <sort>
          <fileset dir="${distribution}/lib">
            <include name="claviger-core-*"/>
            <include name="claviger-client-*"/>
            <include name="claviger-dynamodb-*"/>
            <include name="claviger-mysql-*"/>
            <include name="claviger-postgresql-*"/>
            <include name="claviger-server-*"/>
            <include name="cron-utils-*"/>
            <include name="gson-*"/>
            <include name="picocli-*"/>
            <include name="postgresql-*"/>
            <include name="slf4j-api-*"/>
            <include name="snakeyaml-engine-*"/>
          </fileset>
        </sort>
      </classpath>
    </manifestclasspath>
    <!-- A time without a zone gives the same bytes everywhere. -->
    <jar destfile="${commands.jar}" modificationtime="2000-01-01T00:00:00">
      <zipfileset src="${project.build.directory}/${project.artifactId}-${project.version}.jar" excludes="META-INF/**"/>
      <fileset dir="src/main/resources" includes="META-INF/services/io.claviger.*"/>
      <manifest>
        <attribute name="Class-Path" value="${commands.path}"/>
      </manifest>
    </jar>
    <copy todir="${distribution}">
      <fileset dir="src/dist"/>
      <filterset>
        <filter token="VERSION" value="${project.version}"/>
        <filter token="MARIADB_VERSION" value="${mariadb.version}"/>
      </filterset>
    </copy>
    <copy file="${rootFolder}/LICENSE" todir="${distribution}"/>
    <chmod file="${distribution}/bin/claviger" perm="755"/>
    <chmod file="${distribution}/bin/claviger-sh" perm="755"/>
    <symlink link="${distribution}/bin/claviger-bash" resource="claviger-sh"/>
    <chmod file="${distribution}/lib/make-archive" perm="755"/>
    <symlink link="${distribution}/bin/tcpnetlock_server" resource="claviger"/>
    <symlink link="${distribution}/bin/tcpnetlock_do" resource="claviger"/>
    <symlink link="${distribution}/bin/tcpnetlock_client" resource="claviger"/>
    <symlink link="${distribution}/bin/lynk" resource="claviger"/>
    <symlink link="${distribution}/bin/ldlm-server" resource="claviger"/>
    <symlink link="${distribution}/bin/ldlm-lock" resource="claviger"/>
    <copy todir="${distribution}/share/claviger" flatten="true">
      <fileset refid="monitoring"/>
    </copy>
    <exec executable="${distribution}/bin/claviger" output="${completion}" logError="true" failonerror="true">
      <env key="JAVA_HOME" value="${java.home}"/>
      <arg value="completion"/>
    </exec>
    <!-- As in a new package: the first start makes the archives in the background, unless this build does. -->
    <echo file="${archives.for}" message="nothing${line.separator}"/>
    <!-- Older builds have the version in their name. A pattern in somebody's PATH would find them too. -->
    <exec executable="sh" dir="${distribution}/..">
      <arg value="-c"/>
      <arg value="rm -rf claviger-[0-9]*/"/>
    </exec>
  </target>

  <target name="archives" unless="quick">
    <exec executable="${distribution}/lib/make-archive" failonerror="true">
      <env key="JAVA_HOME" value="${java.home}"/>
      <arg value="--if-missing"/>
    </exec>
  </target>

  <!-- Empty without Git, and for sources that were unpacked within the checkout of another project. -->
  <target name="commit">
    <exec executable="git" dir="${rootFolder}" outputproperty="commit" errorproperty="git.error" failifexecutionfails="false">
      <arg line="--git-dir=.git describe --always --dirty --abbrev=8 --exclude=*"/>
    </exec>
    <property name="commit" value=""/>
    <echo file="${distribution}/lib/commit" message="${commit}${line.separator}"/>
  </target>

  <target name="distribution" depends="compare,files,commit,archives">
    <echo file="${distribution}/.built" message="${inputs} [${toString:outputs}]"/>
    <!-- ./claviger compares the sources with this time. -->
    <touch file="${distribution}/.built" datetime="${buildStarted}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
  </target>
</project>
