"""Checks that Claviger does not change the HTTP clients that Spring Boot and the AWS SDK choose for an application."""

import re
from typing import NamedTuple

from versions import bom, dependency, library, resolve_class_paths
from workspace import JAVA, OLDEST, Workspace, check, pom_value

SDK = "software.amazon.awssdk"
GRADLE_APPLICATIONS = ["allOnBootOldest", "allOnBootNewest", "ownAwsSdk"]
# Spring prefers each of these to the client of the JDK.
PREFERRED = ("org.apache.httpcomponents.client5:httpclient5:", "org.eclipse.jetty:jetty-client:", "io.projectreactor.netty:")


class Application(NamedTuple):
    boot: str
    sdk: str
    # Its own dependencies on the SDK.
    modules: str = ""

    def pom(self, before: str = "", after: str = "") -> str:
        boot = "spring-boot" if self.boot.startswith("3.") else "spring-boot-http-client"
        spring = dependency(f"org.springframework.boot:{boot}") + dependency("org.springframework:spring-webflux")
        boms = bom(f"org.springframework.boot:spring-boot-dependencies:{self.boot}", f"{SDK}:bom:{self.sdk}")
        return f"{boms}<dependencies>{spring}{before}{self.modules}{after}</dependencies>"


def applications() -> dict[str, Application]:
    boot = "3.5.0"  # The first version with the builders that Choices.java asks.
    sdk, old_sdk = pom_value("aws-sdk.version"), OLDEST["aws"]
    without_apache = dependency(f"{SDK}:sts", f"{SDK}:apache5-client") + dependency(f"{SDK}:url-connection-client")
    indirect = dependency(f"com.amazonaws:dynamodb-lock-client:{pom_value('dynamodb-lock-client.version')}")
    # That library excludes these two, which the SDK's asynchronous client needs.
    indirect += dependency("io.netty:netty-handler") + dependency("io.netty:netty-codec-http")
    return {
        "boot-oldest": Application(boot, sdk),
        "boot-newest": Application(pom_value("spring-boot.version"), sdk),
        "old-bom": Application(boot, old_sdk),
        "dynamodb": Application(boot, sdk, dependency(f"{SDK}:dynamodb")),
        "another-service": Application(boot, sdk, dependency(f"{SDK}:sts")),
        "without-apache": Application(boot, sdk, without_apache),
        "indirect": Application(boot, sdk, indirect),
        "old-indirect": Application(boot, old_sdk, indirect),
    }


def in_maven(work: Workspace) -> str:
    claviger = library("dynamodb")
    poms: dict[str, str] = {}
    for name, application in applications().items():
        poms |= {name: application.pom(), f"{name}-first": application.pom(before=claviger)}
        if application.modules:
            poms[f"{name}-last"] = application.pom(after=claviger)
    # Of two equally near paths to the module dynamodb, Maven follows only the first. The manual has this remedy.
    poms["indirect-unrepaired"] = poms["indirect-first"]
    poms["indirect-first"] = applications()["indirect"].pom(before=claviger, after=dependency(f"{SDK}:dynamodb"))
    root = work.folder / "http-clients"
    class_paths = resolve_class_paths(work, root, poms)
    work.run(["javac", "-proc:none", "-cp", class_paths["dynamodb"], root / "Choices.java"])

    def choices(pom: str, has_sdk: bool) -> dict[str, str]:
        output = work.run([*JAVA, "-cp", class_paths[pom], "Choices", *(["sdk"] if has_sdk else [])])
        return dict(re.findall(r"^chosen for (.*): (.*)$", output, re.MULTILINE))

    changes = []
    for name, application in applications().items():
        has_sdk = bool(application.modules)
        alone = choices(name, has_sdk)
        check(len(alone) == (4 if has_sdk else 2), f"{name} has its clients", alone)
        for pom in (f"{name}-first", f"{name}-last"):
            if pom in poms and (chosen := choices(pom, has_sdk)) != alone:
                changes.append(f"{pom} has {chosen} instead of {alone}")
    check(not changes, "Claviger changes no HTTP client", "\n".join(changes))
    chosen = choices("indirect-unrepaired", True)
    check(chosen["SDK"] == "UrlConnection", "without that remedy, the application's own clients still start", chosen)
    return f"{len(applications())} applications keep the clients of Spring and of the SDK"


def in_gradle(work: Workspace) -> str:
    for application in GRADLE_APPLICATIONS:
        alone, chosen = (
            {client for client in (*PREFERRED, f"{SDK}:apache5-client:") if client in work.built(application, file)}
            for file in ("without", "with")
        )
        check(bool(alone) == (application == "ownAwsSdk"), "only the application with the SDK has Apache's client", alone)
        check(chosen == alone, f"Claviger's libraries change no HTTP client of {application}", f"{chosen} instead of {alone}")
    return f"{len(GRADLE_APPLICATIONS)} applications keep their clients"
