"""Prepares users' programs for the libraries of a checkout."""
import sys
from pathlib import Path

import api_java
import api_node
import maven
from place import ROOT, SHORT_RUN, Place, jdk

MODULES = "core", "client", "micrometer", "spring-boot-starter"
SPRING, WITH_JDBC, WITH_JPA = "spring", "jdbc", "spring,jpa"
# Standard output belongs to the program.
SPRING_OPTIONS = ("-Dspring.main.banner-mode=off", "-Dlogging.console.enabled=false", "-Dlogging.file.name=log",
                  "-Dspring.backgroundpreinitializer.ignore=true")
ERROR_PRONE = ("-Werror", "-XDcompilePolicy=simple", "--should-stop=ifError=FLOW", "-XDaddTypeAnnotationsToSymbol=true",
               "-Xplugin:ErrorProne -Xep:FutureReturnValueIgnored:OFF -Xep:ReferenceEquality:OFF -Xep:UnnamedVariable:OFF -Xep:IfChainToSwitch:OFF -Xep:InlineFormatString:OFF")


def mentions(source: Path, *words: str) -> bool:
    return any(word in source.read_text("utf-8") for word in words)


def class_path(place: Place, checkout: Path, profiles: str, sources: list[Path]) -> str:
    modules = [*MODULES, *(["fence"] if any(mentions(each, "io.claviger.fence", "claviger_receipt") for each in sources) else [])]
    return ":".join([*(str(api_java.jar(checkout / f"claviger-{each}")) for each in modules), maven.class_path(place, profiles)])


def starter_class_path(place: Place, checkout: Path, boot: str) -> str:
    """Returns the jars of an application with receipts, on version 3 or 4 of Spring Boot."""
    ours = [str(api_java.jar(checkout / f"claviger-{each}")) for each in ("core", "client", "fence", "spring-boot-starter")]
    return ":".join([*ours, maven.class_path(place, f"boot{boot}", ROOT / "lab/traffic/pom.xml")])


def javac(place: Place, libraries: str, classes: Path, sources: list[Path]) -> None:
    """Compiles with Error Prone."""
    exports = [line.replace(" ", "=") for line in (ROOT / ".mvn/jvm.config").read_text().splitlines() if line.startswith("--add-")]
    place.run(jdk("javac"), *(f"-J{option}" for option in (*SHORT_RUN, *exports)), "-proc:none", "-parameters",
              *ERROR_PRONE, "-processorpath", maven.class_path(place, "error-prone"), "-cp", libraries, "-d", classes, *sources)


def compile_java(place: Place, checkout: Path, sources: list[Path]) -> None:
    javac(place, class_path(place, checkout, WITH_JPA, sources), place.folder / "programs/classes", sources)


def install_node_package(place: Place, checkout: Path) -> None:
    api_node.build(place, checkout, place.folder / "node_modules/claviger")


def command(place: Place, checkout: Path, source: Path) -> list[str]:
    """Returns the command for a program whose directory is programs/NAME in the place."""
    if source.suffix != ".java":
        return [*{".py": [sys.executable, "-Bu"], ".mjs": ["node"], ".sh": ["sh"]}[source.suffix], source.name]
    profiles = WITH_JPA if mentions(source, "jakarta.persistence") else WITH_JDBC if mentions(source, "jdbc:h2:") else SPRING
    libraries = class_path(place, checkout, profiles, [source])
    return [str(jdk("java")), *SHORT_RUN, *SPRING_OPTIONS, "-cp", f"../classes:{libraries}", f"{source.stem.lower()}.{source.stem}"]
