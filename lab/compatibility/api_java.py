"""Compares the Java API with japicmp, and reports the changes of what the user docs show."""
import re
import zipfile
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

import maven
from place import ROOT, SHORT_RUN, Place, jdk, require, version
from releases import Release
from shown_java import CONSTRUCTOR, ShownJava, parse_member
from user_docs import UserDocs

# japicmp calls this a break, but compiled implementations and callers of the method still link.
HARMLESS = {"METHOD_ABSTRACT_NOW_DEFAULT"}
# These changes break only a class that implements or extends the type.
OF_HEIRS = re.compile(r"method (added to interface|now abstract|abstract added.*|now final)|class now (final|not extendable)")


def jar(module: Path) -> Path:
    file = module / f"target/{module.name}-{version(module.parent)}.jar"
    require(file.exists(), f"{file} is missing. Run: mvn -B verify")
    return file


def jars(checkout: Path) -> list[Path]:
    return [jar(module) for module in sorted(checkout.glob("claviger-*")) if (module / "src/main/java").exists()]


def libraries(release: Path) -> list[str]:
    """Returns the jars of other projects, with the supertypes of ours. build-release has listed them."""
    lists = [file.read_text().strip() for file in sorted(release.glob("claviger-*/target/libraries"))]
    return [path for path in dict.fromkeys(":".join(lists).split(":")) if path and not Path(path).name.startswith("claviger-")]


def in_javadoc(checkout: Path, element: str) -> list[str]:
    """Returns patterns for the classes whose files the configuration of the Javadoc lists."""
    listed = ElementTree.parse(checkout / "claviger-bom/pom.xml").findall(f".//{{*}}{element}/*")
    return [str(each.text).removesuffix(".java").replace("/", r"\.").replace("*", r"\w+") + r"(\$.+)?" for each in listed]


def for_users(release: Path) -> re.Pattern[str]:
    """Returns a pattern for the classes in a release's Javadoc. Others can have the same simple names."""
    public = in_javadoc(release, "sourceFileIncludes")
    internal = in_javadoc(release, "sourceFileExcludes")
    return re.compile(rf"(?!({'|'.join(internal)})$)({'|'.join(public)})")


def classes(files: list[Path]) -> Iterator[str]:
    for file in files:
        with zipfile.ZipFile(file) as archive:
            yield from (name.removesuffix(".class").replace("/", ".") for name in archive.namelist() if name.endswith(".class"))


def incompatible(element: ElementTree.Element) -> list[str]:
    """Returns the changes of a class or a member that break a program, in its source or in its compiled form."""
    return [str(change.get("type")).lower().replace("_", " ") for change in element.findall("compatibilityChanges/*")
            if "false" in (change.get("binaryCompatible"), change.get("sourceCompatible")) and change.get("type") not in HARMLESS]


def describe(member: ElementTree.Element) -> str:
    parameters = ", ".join(str(each.get("type")).rpartition(".")[2] for each in member.findall("parameters/*"))
    name = member.get("name") or member.get("fullyQualifiedName") or member.tag
    return f"{name}({parameters})" if member.tag in ("method", "constructor") else name


def javap(place: Place, files: list[Path], *words: str) -> str:
    return place.attempt(jdk("javap"), *(f"-J{option}" for option in SHORT_RUN), "-cp", ":".join(map(str, files)), *words).out


def has_default(place: Place, files: list[Path], annotation: str, element: str) -> bool:
    """Returns whether an element of an annotation is optional. For japicmp, it is a new abstract method."""
    return bool(re.search(rf" {element}\(\);\n(?:    .*\n)*?    AnnotationDefault", javap(place, files, "-v", annotation)))


def declarations(place: Place, files: list[Path], names: list[str]) -> dict[tuple[str, str, str], str]:
    """Returns the declarations of members with their type arguments, which japicmp does not compare."""
    found = {}
    text = javap(place, files, "-protected", "-s", *names)
    for name, body in re.findall(r"^(?:\w+ )*(?:class|interface) ([\w.$]+).* \{\n((?:.*\n)*?)\}$", text, re.M):
        for member, descriptor in re.findall(r"^  (\S.*?)(?: throws .*)?;\n    descriptor: (.*)$", body, re.M):
            plain = re.sub(r"\b(public|protected|abstract|default|static|final|synchronized|volatile) ", "", member)
            found[name, plain.split("(")[0].split()[-1], descriptor] = plain
    return found


def reachable(place: Place, files: list[Path], names: list[str]) -> list[str]:
    """Leaves out the classes inside a class that no program can name or inherit from, which japicmp takes for public."""
    headers = re.findall(r"^((?:\w+ )*)(?:class|interface) ([\w.$]+)(.*) \{$", javap(place, files, "-public", *names), re.M)
    hidden = {name for modifiers, name, _ in headers if "public" not in modifiers and "$" not in name}
    while inherited := hidden & {supertype for _, name, rest in headers if name.partition("$")[0] not in hidden
                                 for supertype in re.findall(r"[\w.$]+", rest)}:
        hidden -= inherited
    return [name for name in names if "$" not in name or name.partition("$")[0] not in hidden]


def noticed(shown: ShownJava, owner: str, element: ElementTree.Element) -> list[str]:
    """Returns the changes of a shown class, or of a part of it, that break a program which follows the docs."""
    if element.tag in ("method", "constructor", "field"):
        name = CONSTRUCTOR if element.tag == "constructor" else element.get("name", "")
        is_used = shown.has_member(owner, name, [str(each.get("type")).rstrip("[].") for each in element.findall("parameters/*")])
    else:
        is_used = not shown.is_internal(element.get("fullyQualifiedName") or element.get("superclassOld", ""))
    return [change for change in incompatible(element) if (shown.is_implemented(owner) if OF_HEIRS.fullmatch(change) else is_used)]


def compare(place: Place, old: list[Path], new: list[Path], classpath: list[str], pattern: re.Pattern[str], docs: UserDocs) -> Iterator[str]:
    report, others = place.folder / "japicmp.xml", ":".join(classpath) or "."
    # The other classes matter only as supertypes, which are on the class paths.
    api = reachable(place, old, [name for name in classes(old) if pattern.fullmatch(name) or name in docs.text])
    shown = ShownJava(docs, javap(place, old, "-protected", *api))
    wanted = sorted(shown.types)
    # A class is missing only if the new jars use a library that the release did not.
    place.run(jdk("java"), *SHORT_RUN, "-cp", maven.class_path(place, "japicmp"), "japicmp.JApiCmp",
              "--xml-file", report, "-a", "protected", "--include", ";".join(wanted),
              "--old", ";".join(map(str, old)), "--old-classpath", ":".join([*map(str, old), others]),
              "--new", ";".join(map(str, new)), "--new-classpath", ":".join([*map(str, new), others]),
              "--ignore-missing-classes", "--no-annotations")
    types = [each for each in ElementTree.parse(report).findall("classes/class")
             if each.get("changeStatus") != "NEW" and each.get("fullyQualifiedName") in wanted]
    require(types, "japicmp has found no class of the API")
    for each in types:
        name = each.get("fullyQualifiedName", "")
        if changes := noticed(shown, name, each):
            yield f"{name}: {', '.join(changes)}"
        if each.get("changeStatus") != "REMOVED":
            for member in [*each.findall("superclass"), *each.findall("*/*")]:
                changes = noticed(shown, name, member)
                optional = changes == ["method abstract added to class"] and has_default(place, new, name, member.get("name", ""))
                if changes and not optional:
                    yield f"{name}: {describe(member)}: {', '.join(changes)}"
    names = [each.get("fullyQualifiedName", "") for each in types]
    before, after = declarations(place, old, names), declarations(place, new, names)
    require(before, "javap has found no member of the API")
    for key, was in before.items():
        declared = parse_member(key[0], was)
        if after.get(key, was) != was and shown.has_member(key[0], declared.name, declared.parameters):
            yield f"{key[0]}: {was} is now {after[key]}"
    print(f"      compared {len(types)} types")


def breaks(place: Place, release: Release) -> Iterator[str]:
    old = release.checkout
    return compare(place, jars(old), jars(ROOT), libraries(old), for_users(old), release.docs)
