"""Checks the oldest and the current AWS SDK, one that is too old, and that an application keeps its own HTTP clients."""

import os
import re

from support import ROOT
from versions import coordinates, library, write_applications
from workspace import JAVA, Workspace, check, pom_value

TOO_OLD = "2.25.70"


def application(sdk: str) -> str:
    """The application gets the SDK only through Claviger, so any exclusion there would apply to its own client."""
    bom = f"<dependency>{coordinates(f'software.amazon.awssdk:bom:{sdk}')}<type>pom</type><scope>import</scope></dependency>"
    dependencies = library("dynamodb")
    return f"<dependencyManagement><dependencies>{bom}</dependencies></dependencyManagement><dependencies>{dependencies}</dependencies>"


def aws_sdk(work: Workspace) -> str:
    manual = (ROOT / "docs/compatibility.md").read_text()
    oldest = re.findall(r"AWS SDK for Java (2\.\d+) and newer", manual)[0]
    supported = [f"{oldest}.0", pom_value("aws-sdk.version")]
    root = work.folder / "aws"
    write_applications(root, {sdk: application(sdk) for sdk in (TOO_OLD, *supported)})
    work.maven(root.name, "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath", "-Dmdep.outputFile=classpath")

    def class_path(sdk: str) -> str:
        return f"{root}{os.pathsep}{(root / sdk / 'classpath').read_text()}"

    def run(sdk: str, status: int) -> str:
        command = [*JAVA, "-cp", class_path(sdk), "OnAwsSdk"]
        return work.run(command, None, status, AWS_REGION="eu-west-1", AWS_ENDPOINT_URL=work.dynamodb)

    work.run(["javac", "-proc:none", "-cp", class_path(supported[0]), root / "OnAwsSdk.java"])
    for sdk in supported:
        check(f"sdk-core-{sdk}.jar" in class_path(sdk), f"the application has the SDK {sdk}", class_path(sdk))
        run(sdk, 0)
    refusal = run(TOO_OLD, 1)
    check(f"needs the AWS SDK for Java {oldest} or newer" in refusal, "the refusal of an older SDK names the version", refusal)
    return f"locks, records and the application's own client work with {' and '.join(supported)}; {TOO_OLD} is refused"
