"""Follows each guide on a broker without topics and groups: the commands before the example, the program, and the commands after it."""

import os
import subprocess

import pytest
from nodes import BIN, Node, free_port, wait
from pages import COMPILERS, DOCS, blocks

PORTS = {"grpc": free_port(), "http": free_port()}


def read(page):
    text = page.read_text(encoding="utf-8")
    return text.replace("localhost:9000", f"127.0.0.1:{PORTS['grpc']}").replace("localhost:8080", f"127.0.0.1:{PORTS['http']}")


GUIDES = {page.stem.replace("-", "_"): read(page) for page in [*sorted(DOCS.glob("build/*.md")), DOCS / "clients/workers.md"]}


def run_commands(text, folder):
    variables = {"PATH": f"{BIN}:{os.environ['PATH']}", "GOQUEUE_SERVER": f"127.0.0.1:{PORTS['grpc']}", "GOQUEUE_CLI_CONFIG": "none.yaml"}
    script = "".join(blocks(text, "sh"))
    subprocess.run(["bash", "-exo", "pipefail", "-c", script], cwd=folder, env=os.environ | variables, timeout=300, check=True)


@pytest.fixture(scope="module", params=COMPILERS)
def language(request):
    return request.param


@pytest.fixture(scope="module")
def programs(language, tmp_path_factory):
    return COMPILERS[language](tmp_path_factory.mktemp(language), {name: "".join(blocks(text, language)) for name, text in GUIDES.items()})


@pytest.fixture(scope="module")
def broker(language, tmp_path_factory):
    node = Node("n1", tmp_path_factory.mktemp(language))
    node.ports.update(PORTS)
    node.start()
    try:
        node.wait_ready()
        yield node
    finally:
        node.kill()


@pytest.fixture(autouse=True)
def empty_broker(broker):
    for topic in broker.ok("GET", "/v1/topics")["topics"]:
        broker.ok("DELETE", f"/v1/topics/{topic['name']}?now=true")
    for group in broker.ok("GET", "/v1/groups")["groups"]:
        broker.ok("DELETE", f"/v1/groups/{group['group']}")


@pytest.mark.parametrize("guide", GUIDES)
def test_example_prints_the_output_of_the_guide(guide, language, programs, tmp_path):
    before, after = GUIDES[guide].split("### C#")
    expected, output = blocks(after, "text")[0], tmp_path / "output"
    run_commands(before, tmp_path)

    with output.open("w") as file, subprocess.Popen(programs[guide], cwd=tmp_path, stdout=file) as program:
        try:
            wait("the program's output", lambda: program.poll() is not None or output.read_text().count("\n") >= expected.count("\n"))
            assert output.read_text() == expected
            if language == "python":  # the commands do not depend on the language
                run_commands(after, tmp_path)
            assert program.poll() in (None, 0)  # a worker keeps running
        finally:
            program.kill()
