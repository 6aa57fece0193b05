# The settings of the manual's site, in the format of MkDocs. deploy/site builds it with Zensical.
site_name: Claviger
theme:
  font: false # Readers load nothing from other hosts.
  features: [content.code.copy, navigation.footer, navigation.sections, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
extra_css: [site.css]
markdown_extensions:
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight: {line_spans: __span} # site.css indents the rest of a wrapped line.
  - pymdownx.superfences
nav:
  - Start:
      - Overview: index.md
      - Contents: contents.md
      - Concepts: concepts.md
      - Install: install.md
      - Troubleshooting: troubleshooting.md
  - Use:
      - Jobs: jobs.md
      - Alerts: alerts.md
      - On call: on-call.md
      - Pipelines: pipelines.md
      - Java: java.md
      - Spring Boot: spring.md
      - Quarkus and Micronaut: quarkus-micronaut.md
      - Python: python.md
      - Django: django.md
      - Node: node.md
      - HTTP: http.md
      - Exactly once: exactly-once.md
      - Fencing: fencing.md
      - Records and watches: records.md
      - PostgreSQL: postgresql.md
      - MySQL and MariaDB: mysql.md
      - DynamoDB: dynamodb.md
  - Operate:
      - Server: server.md
      - Security: security.md
      - Cluster: cluster.md
      - Kubernetes: kubernetes.md
      - Monitoring: monitoring.md
      - Backup and recovery: recovery.md
      - Upgrade: upgrading.md
  - Reference:
      - Commands: reference/commands.md
      - Rules of jobs: reference/jobs.md
      - Output and exit statuses: reference/output.md
      - Configuration: reference/configuration.md
      - Java builds: reference/java-builds.md
      - HTTP routes: reference/routes.md
      - Performance: reference/performance.md
      - Changelog: changelog.md
  - Migrate:
      - ShedLock: migration/shedlock.md
      - Redisson: migration/redisson.md
      - tcpnetlock: migration/tcpnetlock.md
      - LDLM: migration/ldlm.md
      - lynk: migration/lynk.md
      - dynalock: migration/dynalock.md
  - Contribute:
      - Contributing: contributing.md
      - Architecture: ARCHITECTURE.md
      - Specification: SPEC.md
      - Native protocol: protocol.md
      - How a job starts: internals/jobs.md
      - Memory of a server: internals/memory.md
      - Changes to JRaft: internals/jraft.md
      - Stored formats: internals/stored-formats.md
      - Decisions: decisions.md
