"""Runs the commands of docs/operate/standby.md as they are printed, with the addresses of two local regions."""

import os
import re
from pathlib import Path

from regions import Region

TEXT = Path(os.environ["GOQUEUE_ROOT"], "docs/operate/standby.md").read_text(encoding="utf-8")


class Guide:
    def __init__(self, east: Region, west: Region) -> None:
        self.shell = east
        self.replacements: dict[str, str] = {}
        for name, region in (("east", east), ("west", west)):
            self.replacements[f"s3://queues-{name}/prod"] = region.url
            self.replacements[f"{name}.example.com:9000"] = ",".join(f"127.0.0.1:{node.ports['grpc']}" for node in region.nodes)
            self.replacements[f"/etc/goqueue/{name}.key"] = str(region.key)

    def lines(self, heading: str, block: int = 0) -> list[str]:
        section = re.split(r"^##+ ", TEXT.split(f"# {heading}\n")[1], flags=re.M)[0]
        commands: str = re.findall(r"^```text\n(.*?)^```", section, re.M | re.S)[block]
        for printed, actual in self.replacements.items():
            commands = commands.replace(printed, actual)
        return commands.splitlines()

    def run_line(self, line: str) -> str:
        print(f"$ {line}", flush=True)
        return self.shell.shell(self.shell.nodes[0], f"unset GOQUEUE_SERVER; {line}")

    def run(self, heading: str, block: int = 0) -> str:
        return "".join(self.run_line(line) for line in self.lines(heading, block))
