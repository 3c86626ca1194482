"""The connection strings that all clients must interpret alike."""

import json
import socket
import ssl
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from goqueue._connection_string import parse_connection_string

DATA = Path(__file__).parents[2] / "testdata"
CASES = json.loads((DATA / "connection-strings.json").read_text())


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    folder = tmp_path_factory.mktemp("credentials")
    subprocess.run(["sh", DATA / "create-credentials.sh"], cwd=folder, check=True)
    return folder


@pytest.fixture
def parse(files, monkeypatch):
    monkeypatch.chdir(files)
    return lambda settings: parse_connection_string(f"Http=unused;{settings}")


@pytest.mark.parametrize(("settings", "expected"), CASES["apiKeys"].items())
def test_the_later_api_key_wins(parse, settings, expected):
    key = parse(settings).api_key
    assert (key() if callable(key) else key) == expected


@pytest.mark.parametrize("settings", CASES["accepted"])
def test_certificate_formats_complete_a_mutual_handshake(parse, settings):
    tls = parse(settings).tls
    server = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile="ca.pem")
    server.load_cert_chain("own.pem", "own.key")
    server.verify_mode = ssl.CERT_REQUIRED
    near, far = socket.socketpair()
    with ThreadPoolExecutor(1) as pool:
        accepting = pool.submit(server.wrap_socket, far, server_side=True)
        with tls.wrap_socket(near, server_hostname="localhost"), accepting.result(60) as accepted:
            assert accepted.getpeercert()["subject"] == ((("commonName", "own"),),)


@pytest.mark.parametrize("settings", CASES["rejected"])
def test_an_unusable_file_names_its_setting(parse, settings):
    with pytest.raises(ValueError, match="Tls"):
        parse(settings)
