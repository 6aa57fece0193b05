"""Checks the oldest and the current AWS SDK, one that is too old, mixed versions, and that an application's own clients start."""

from versions import bom, dependency, library, resolve_class_paths
from workspace import JAVA, OLDEST, Workspace, check, pom_value

TOO_OLD = "2.25.70"


def application(sdk: str) -> str:
    """The application gets the SDK only through Claviger, so any exclusion there applies to its own client."""
    return f"{bom(f'software.amazon.awssdk:bom:{sdk}')}<dependencies>{library('dynamodb')}</dependencies>"


def aws_sdk(work: Workspace) -> str:
    oldest = OLDEST["aws"]
    supported = [oldest, pom_value("aws-sdk.version")]
    root = work.folder / "aws"
    applications = {sdk: application(sdk) for sdk in (TOO_OLD, *supported)}
    applications["mixed"] = f"<dependencies>{dependency(f'software.amazon.awssdk:sts:{oldest}')}{library('dynamodb')}</dependencies>"
    class_paths = resolve_class_paths(work, root, applications)

    def run(sdk: str, status: int) -> str:
        command = [*JAVA, "-cp", class_paths[sdk], "OnAwsSdk"]
        return work.run(command, None, status, AWS_REGION="eu-west-1", AWS_ENDPOINT_URL=work.dynamodb)

    work.run(["javac", "-proc:none", "-cp", class_paths[supported[0]], root / "OnAwsSdk.java"])
    for sdk in supported:
        check(f"sdk-core-{sdk}.jar" in class_paths[sdk], f"the application has the SDK {sdk}", class_paths[sdk])
        run(sdk, 0)
    refusal = run(TOO_OLD, 1)
    check(f"needs the AWS SDK for Java {oldest.removesuffix('.0')} or newer" in refusal, "the refusal of an older SDK names the version", refusal)
    mixed = run("mixed", 1)
    check("Import the BOM software.amazon.awssdk:bom" in mixed, "the error of mixed versions names the BOM", mixed)
    return f"locks, records and the application's own client work with {' and '.join(supported)}; {TOO_OLD} is refused"
