"""Reads the code blocks of the manual."""

import os
import re
from pathlib import Path

import compilers

DOCS = Path(os.environ["GOQUEUE_ROOT"], "docs")
COMPILERS = {"csharp": compilers.csharp, "ts": compilers.typescript, "python": compilers.python}


def blocks(text, language):
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.M | re.S)
