# SPDX-License-Identifier: Apache-2.0
"""Arranges the manual for mdBook: stage.py DIRECTORY MODULE...

The pages keep their paths in the repository, so that their links work unchanged. docs/README.md gives the navigation.
"""

import os
import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

BOOK = Path(__file__).resolve().parent
HOME = BOOK.parents[2]
VERSION = re.findall(r"<version>(.+)</version>", (HOME / "pom.xml").read_text())[0]
INDEX = "docs/README.md"
CODE_OR_LINK = re.compile(r"(?s:```.*?```)|`[^`\n]*`|\]\((?!\w+:|#)([^)#\s]+)")


def resolve(page: str, link: str) -> str:
    return os.path.normpath(os.path.join(os.path.dirname(page), link))


class Sources:
    """The pages that can be reached from the README, and the files that they link to."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.pages: set[str] = set()

    def write(self, page: str, text: str) -> None:
        (self.root / page).parent.mkdir(parents=True, exist_ok=True)
        (self.root / page).write_text(text)

    def add(self, name: str) -> str:
        """Adds a file or a directory, and returns the name of the page or the image that shows it."""
        path = HOME / name
        if path.suffix in (".png", ".svg"):
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, self.root / name)
            return name
        page = f"{name}/README.md" if path.is_dir() else name if path.suffix == ".md" else f"{name}.md"
        if page not in self.pages:
            self.pages.add(page)
            self.write(page, self.with_links(page, markdown_of(name, page)))
        return page

    def with_links(self, page: str, text: str) -> str:
        def relink(found: re.Match[str]) -> str:
            if not found[1]:
                return found[0]
            return "](" + os.path.relpath(self.add(resolve(page, found[1])), os.path.dirname(page) or ".")

        return CODE_OR_LINK.sub(relink, text)


def markdown_of(name: str, page: str) -> str:
    """A source file becomes a page with one block of code, and a directory without a README a list of its files."""
    if (HOME / page).exists():
        return (HOME / page).read_text()
    if (HOME / name).is_dir():
        files = subprocess.check_output(["git", "ls-files"], cwd=HOME / name, text=True).splitlines()
        return f"# {name}\n\n" + "".join(f"- [{file}]({file})\n" for file in files)
    return f"# {name}\n\n```{Path(name).suffix[1:] or 'text'}\n{(HOME / name).read_text()}```\n"


def add_javadoc(sources: Sources, modules: list[str]) -> None:
    for module in modules:
        with zipfile.ZipFile(HOME / module / f"target/varve-{module}-{VERSION}-javadoc.jar") as jar:
            jar.extractall(sources.root / "javadoc" / module)
    links = "".join(f"- [varve-{module}]({module}/index.html)\n" for module in modules)
    sources.write("javadoc/README.md", f"# Javadoc\n\nThese artifacts have the group id `io.varve`.\n\n{links}")


def summary(sources: Sources) -> str:
    """The index's sections are parts, and its subsections are groups of pages."""
    lines, indent = ["[Varve](README.md)", f"[Contents]({INDEX})", "[Javadoc](javadoc/README.md)"], ""
    listed = {"README.md", INDEX}
    for line in (HOME / INDEX).read_text().splitlines():
        if line.startswith("## "):
            lines.append(f"\n# {line[3:]}\n")
            indent = ""
        elif line.startswith("### "):
            lines.append(f"- [{line[4:]}]()")
            indent = "  "
        elif entry := re.match(r"(?:-|\d+\.) \[(.+?)\]\((.+?)\)", line):
            listed.add(page := resolve(INDEX, entry[2]))
            lines.append(f"{indent}- [{entry[1]}]({page})")
    # mdBook renders only the pages in its navigation.
    lines.append("- [Other pages and files]()")
    for page in sorted(sources.pages - listed):
        title = re.findall(r"(?m)^# (.+)", (sources.root / page).read_text())[0]
        lines.append(f"  - [{title}]({page})")
    return "\n".join(lines) + "\n"


def main() -> None:
    work, modules = Path(sys.argv[1]), sys.argv[2:]
    sources = Sources(work / "src")
    sources.add("README.md")
    add_javadoc(sources, modules)
    sources.write("SUMMARY.md", summary(sources))
    shutil.copy(BOOK / "site.css", work)
    (work / "book.toml").write_text((BOOK / "book.toml").read_text().replace("VERSION", VERSION))


if __name__ == "__main__":
    main()
