"""Reads API key and TLS files in the formats that the .NET client accepts."""

import codecs
import re
import secrets
import ssl
import tempfile
from contextlib import suppress
from pathlib import Path

_CERTIFICATE = re.compile(r"-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----.+?-----END \1-----", re.DOTALL)
_PRIVATE_KEY = re.compile(r"-----BEGIN ([A-Z ]*PRIVATE KEY)-----.+?-----END \1-----", re.DOTALL)
# An ASN.1 sequence whose first element is the version 3.
_PFX = re.compile(rb"\x30(?:\x80|\x81.|\x82..|\x83...)\x02\x01\x03", re.DOTALL)


def read_api_key(path: str) -> str:
    """Returns the first line that is not empty."""
    return re.split("[\r\n]", _text(Path(path).read_bytes()).strip())[0].strip()


def tls_context(ca: str | None, certificate: str | None, key: str | None, password_file: str | None) -> ssl.SSLContext:
    if certificate is None and (key or password_file):
        raise ValueError("url: TlsKey and TlsPasswordFile in the connection string require TlsCertificate")
    try:
        context = ssl.create_default_context(cadata="\n".join(_certificates(Path(ca).read_bytes(), "TlsCa")) if ca else None)
    except ssl.SSLError as error:
        raise ValueError("url: the file of TlsCa in the connection string contains a corrupt certificate") from error
    if certificate is not None:
        password = _text(Path(password_file).read_bytes()).split("\n")[0].rstrip("\r") if password_file else ""
        try:
            context.load_cert_chain(certificate, key, password)
        except ssl.SSLError:
            _load_converted(context, Path(certificate).read_bytes(), Path(key or certificate).read_bytes(), password)
    return context


def _text(content: bytes) -> str:
    return content.decode("utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig", errors="replace")


def _certificates(content: bytes, setting: str) -> list[str]:
    if found := [match[0] for match in _CERTIFICATE.finditer(_text(content))]:
        return found
    if content.startswith(b"\x30"):
        return [ssl.DER_cert_to_PEM_cert(content)]
    raise ValueError(f"url: the file of {setting} in the connection string contains no certificate")


def _load_converted(context: ssl.SSLContext, certificate: bytes, key: bytes, password: str) -> None:
    """The ssl module loads only PEM files that start with the client's own certificate."""
    if _PFX.match(certificate):
        certificate, key, password = _convert_pfx(certificate, password)
    chain, private_key = _certificates(certificate, "TlsCertificate"), _PRIVATE_KEY.search(_text(key))
    if private_key is None:
        raise ValueError("url: the connection string names no private key; set TlsKey to a PEM file")
    with tempfile.TemporaryDirectory() as folder:  # Only the owner can read it.
        file = Path(folder, "client.pem")
        for own in chain:
            file.write_text("\n".join([own, *(other for other in chain if other != own), private_key[0], ""]))
            with suppress(ssl.SSLError):
                return context.load_cert_chain(file, password=password)
    raise ValueError("url: the private key does not match TlsCertificate, or TlsPasswordFile does not decrypt the key")


def _convert_pfx(content: bytes, password: str) -> tuple[bytes, bytes, str]:
    """Returns the certificates and the key as PEM, and a random password that protects the key in the temporary file."""
    try:
        from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, PrivateFormat, pkcs12
    except ImportError:
        raise ValueError("url: TlsCertificate is a PFX file, which requires the package cryptography (the extra goqueue[pfx])") from None
    try:
        key, own, others = pkcs12.load_key_and_certificates(content, password.encode() or None)
    except ValueError as error:
        raise ValueError("url: TlsPasswordFile does not decrypt the PFX file of TlsCertificate, or that file is corrupt") from error
    if key is None or own is None:
        raise ValueError("url: the PFX file of TlsCertificate contains no certificate with a private key")
    secret = secrets.token_hex()
    chain = b"".join(one.public_bytes(Encoding.PEM) for one in [own, *others])
    return chain, key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(secret.encode())), secret
