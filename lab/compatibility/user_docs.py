"""Tells which names the user docs of a release show."""
import functools
import re
from pathlib import Path

from place import require

BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.S | re.M)
SPAN = re.compile(r"`([^`]+)`")
# For each language, the tags of its code blocks, and the words in the paths of the pages that are only about it.
LANGUAGES = {"java": ({"java", "kotlin", "xml", "properties", "yaml"}, {"java", "spring"}),
             "python": ({"python"}, {"python", "django"}),
             "node": ({"js", "ts"}, {"node"})}


class UserDocs:
    def __init__(self, pages: dict[str, str]) -> None:
        """`pages` has the text of each page by its path."""
        self.pages, self.text = pages, "\n".join(pages.values())

    def has(self, name: str) -> bool:
        """Returns whether a flag, a key, a route or the like occurs as a whole word."""
        return bool(re.search(rf"(?<![\w-]){re.escape(name)}(?![\w-])", self.text))

    def code(self, language: str) -> str:
        """Returns the code blocks of a language, and a line for each code span outside the pages of other languages."""
        tags, own = LANGUAGES[language]
        others = {word for _, words in LANGUAGES.values() for word in words} - own
        pieces = [block for tag, block in BLOCK.findall(self.text) if tag in tags]
        for path, text in self.pages.items():
            if others.isdisjoint(re.findall(r"\w+", path)):
                pieces += SPAN.findall(BLOCK.sub("", text))
        return "\n".join(pieces)

    def words(self, language: str) -> set[str]:
        return set(re.findall(r"\w+", self.code(language)))


@functools.cache
def of(checkout: Path) -> UserDocs:
    """Returns the READMEs for users and `docs`, without the pages that its table of contents lists for contributors."""
    docs = checkout / "docs"
    section = re.search(r"^## Contribute\n(.*?)(?=^## |\Z)", (docs / "README.md").read_text("utf-8"), re.S | re.M)
    left_out = {docs / link for link in re.findall(r"]\(([^)#]+)", section[1] if section else "")}
    require(left_out, f"{docs}/README.md must list the pages for contributors under '## Contribute'")
    left_out.add(docs / "compatibility.md")  # It lists classes to say what is promised, and shows no use of them.
    pages = [checkout / "README.md", *sorted(checkout.glob("clients/*/README.md")), *sorted(docs.rglob("*.md"))]
    return UserDocs({str(page.relative_to(checkout)): page.read_text("utf-8") for page in pages if page not in left_out})
