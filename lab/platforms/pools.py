"""Checks locks, the fence and receipts on MariaDB through the pools other than HikariCP."""

from urllib.parse import urlsplit

from versions import dependency, library, resolve_class_paths
from workspace import JAVA, Workspace, check, pom_value

POOLS = ("org.apache.tomcat:tomcat-jdbc", "org.apache.commons:commons-dbcp2", "com.alibaba:druid")
VERSIONS = {"older": ("10.1.34", "2.9.0", "1.2.20"), "newest": ("11.0.29", "2.14.0", "1.2.28")}
DRIVERS = ("mariadb", "mysql")


def pools(work: Workspace) -> str:
    common = [
        f"org.mariadb.jdbc:mariadb-java-client:{pom_value('mariadb.version')}",
        f"com.mysql:mysql-connector-j:{pom_value('mysql.version')}",
        "org.slf4j:slf4j-simple:2.0.20",
    ]
    poms = {}
    for name, versions in VERSIONS.items():
        others = common + [f"{pool}:{version}" for pool, version in zip(POOLS, versions, strict=True)]
        poms[name] = f"<dependencies>{library('mysql')}{library('fence')}{''.join(map(dependency, others))}</dependencies>"
    root = work.folder / "pools"
    class_paths = resolve_class_paths(work, root, poms)
    for name, class_path in class_paths.items():
        work.run(["javac", "-proc:none", "-cp", class_path, root / "Pools.java"])
        for driver in DRIVERS:
            url = f"jdbc:{driver}://127.0.0.1:{urlsplit(work.mariadb).port}/"
            output = work.run([*JAVA, "-cp", class_path, "Pools", url, f"{name}_{driver}"])
            check(output.count("works: ") == len(POOLS), "the program tries each pool", output)
            # Claviger overcomes some refusals, but they would fill the application's log.
            complaints = [line for line in output.splitlines() if "injection violation" in line or "merge sql error" in line]
            check(not complaints, "Druid's filters understand each statement", "\n".join(complaints))
    return f"{len(POOLS)} pools work in {len(VERSIONS)} versions, with both drivers"
