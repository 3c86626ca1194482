"""Connection strings in the format of the .NET client. Errors never quote a value, because it can be a credential."""

import re
import ssl
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from ._credential_files import read_api_key, tls_context

_PAIR = re.compile(r"""\s*([^=;]+?)\s*=\s*(?:"((?:[^"]|"")*)"|'((?:[^']|'')*)'|([^;"'\s][^;]*?)?)\s*(?:;[;\s]*|$)""")
_USED = ["Http", "ApiKey", "ApiKeyFile", "TlsCa", "TlsCertificate", "TlsKey", "TlsPasswordFile", "ClientId"]
_GRPC_ONLY = ["Address", "DirectConnection", "ConnectTimeout", "RequestTimeout", "RetryBackoff", "RetryBackoffMax"]
_KEYS = {key.lower(): key for key in _USED + _GRPC_ONLY}


@dataclass(frozen=True)
class ConnectionString:
    url: str
    api_key: str | Callable[[], str] | None
    tls: ssl.SSLContext | None
    client_id: str | None


def parse_connection_string(text: str) -> ConnectionString:
    values = _pairs(text.lstrip("\ufeff").strip())
    if "Http" not in values:
        raise ValueError("url: the connection string needs the key Http with the REST address, such as Http=http://localhost:8080")
    for key in ("ApiKeyFile", "TlsCa", "TlsCertificate", "TlsKey", "TlsPasswordFile"):
        if key in values and not Path(values[key]).is_file():
            raise ValueError(f"url: the file of {key} in the connection string does not exist")
    if not re.fullmatch("[!-~]*", values.get("ClientId", "")) or "gqk_" in values.get("ClientId", ""):
        raise ValueError("url: ClientId in the connection string must be printable ASCII without spaces, and not an API key")
    return ConnectionString(values["Http"], _api_key(values), _tls(values), values.get("ClientId"))


def _pairs(text: str) -> dict[str, str]:
    if "=" not in text.split(";")[0]:
        text = "Address=" + text
    values: dict[str, str] = {}
    position = 0
    while position < len(text):
        pair = _PAIR.match(text, position)
        if pair is None:
            raise ValueError("url is invalid; expected an address, or key=value pairs separated by semicolons")
        key = _KEYS.get(pair[1].replace(" ", "").lower())
        if key is None:
            raise ValueError(f"url is not an address, or a connection string with the keys {', '.join(_KEYS.values())}")
        if value := (pair[2] or "").replace('""', '"') or (pair[3] or "").replace("''", "'") or pair[4]:
            values[key] = value
        else:
            values.pop(key, None)
        position = pair.end()
    return values


def _api_key(values: dict[str, str]) -> str | Callable[[], str] | None:
    """The later of the two keys wins."""
    if [key for key in values if key.startswith("ApiKey")][-1:] == ["ApiKeyFile"]:
        return lambda: read_api_key(values["ApiKeyFile"])
    return values.get("ApiKey")


def _tls(values: dict[str, str]) -> ssl.SSLContext | None:
    if not any(key.startswith("Tls") for key in values):
        return None
    return tls_context(values.get("TlsCa"), values.get("TlsCertificate"), values.get("TlsKey"), values.get("TlsPasswordFile"))
