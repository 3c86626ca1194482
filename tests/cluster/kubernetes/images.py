"""Writes the image archives of the test without a registry or a container engine.

The broker image has the user, paths, variables and entry point of deploy/Dockerfile, and no shell. Its libraries are this machine's.
usage: images.py OUT CHECKOUT PYTHON_ENVIRONMENT
"""

import hashlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

ENVIRONMENT = """PATH=/opt/goqueue:/usr/local/bin:/usr/bin:/bin GOQUEUE_IMAGE_DATA=/var/lib/goqueue GOQUEUE_IMAGE_BIND=0.0.0.0
    GOQUEUE_IMAGE_INSECURE_PUBLIC=true GOQUEUE_IMAGE_LOG_FORMAT=json DOTNET_EnableDiagnostics=0 DOTNET_RUNNING_IN_CONTAINER=true
    ASPNETCORE_HTTP_PORTS=8080""".split()


def copy(source, root, target=None, **options):
    destination = root / str(target or source).lstrip("/")
    destination.parent.mkdir(parents=True, exist_ok=True)
    if Path(source).is_dir():
        shutil.copytree(source, destination, dirs_exist_ok=True, **options)
    else:
        shutil.copy(source, destination)


def copy_libraries(root, *programs):
    needed = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=False).stdout
    for library in set(re.findall(r"\s(/(?:usr/)?lib\S+) \(", needed)):
        copy(library, root)


def layer(root):
    subprocess.run(["tar", "--numeric-owner", "-C", root, "-cf", f"{root}.tar", "."], check=True)
    return Path(f"{root}.tar")


def write(out, name, layers, **config):
    digests = []
    for path in layers:
        with path.open("rb") as file:
            digests.append("sha256:" + hashlib.file_digest(file, "sha256").hexdigest())
    documents = {
        "config.json": {"architecture": "amd64", "os": "linux", "config": config, "rootfs": {"type": "layers", "diff_ids": digests}},
        "manifest.json": [{"Config": "config.json", "RepoTags": [f"localhost/{name}:1"], "Layers": [path.name for path in layers]}],
    }
    with tarfile.open(out / f"{name}.tar", "w") as archive:
        for path in layers:
            archive.add(path, path.name)
        for path, document in documents.items():
            raw = json.dumps(document).encode()
            entry = tarfile.TarInfo(path)
            entry.size = len(raw)
            archive.addfile(entry, io.BytesIO(raw))


def pause_layer(root):
    copy("/bin/sleep", root)
    copy_libraries(root, "/bin/sleep")
    return layer(root)


def broker_layer(root, programs):
    dotnet = Path(shutil.which("dotnet")).resolve().parent
    copy(programs, root, "/opt/goqueue", ignore=shutil.ignore_patterns("goqueue-chaos*", "alpine-*"))
    for part in ("host", "shared"):
        copy(dotnet / part, root, f"/usr/share/dotnet/{part}")
    copy("/usr/share/zoneinfo", root, symlinks=True)
    ssl = "/lib/x86_64-linux-gnu/libssl.so.3"
    copy(ssl, root)
    copy_libraries(root, programs / "goqueue", ssl, *dotnet.glob("shared/*/*/*.so"))
    for folder in ("etc", "tmp", "var/lib/goqueue"):
        (root / folder).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    (root / "etc/passwd").write_text("root:x:0:0::/root:/bin/false\n")
    if os.getuid() == 0:
        os.chown(root / "var/lib/goqueue", 10001, 10001)
    return layer(root)


def python_layer(root, checkout, environment):
    copy(environment, root, "/opt/python", symlinks=True, ignore=shutil.ignore_patterns("include", "share", "*.a"))
    copy(checkout / "clients/python/src", root, "/traffic")
    copy(Path(__file__).with_name("traffic.py"), root, "/traffic/traffic.py")
    copy_libraries(root, environment / "bin/python3", *environment.glob("lib/*.so"))
    return layer(root)


def main():
    out, checkout, python = map(Path, sys.argv[1:])
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=out) as directory:
        work = Path(directory)
        write(out, "pause", [pause_layer(work / "pause")], Entrypoint=["/bin/sleep", "infinity"], User="65535:65535")
        broker = broker_layer(work / "broker", checkout / "bin")
        common = {"User": "10001:10001", "Env": ENVIRONMENT}
        write(out, "goqueue", [broker], Entrypoint=["/opt/goqueue/goqueue-server"], Volumes={"/var/lib/goqueue": {}}, **common)
        clients = python_layer(work / "python", checkout, python)
        write(out, "traffic", [broker, clients], Entrypoint=["/opt/python/bin/python3", "-u", "/traffic/traffic.py"], **common)


main()
