"""Requests, failover and retries, without I/O.

An operation is a generator. It yields an HTTP request and receives the response or the transport error, or it yields a number of
seconds to sleep. The synchronous and the asyncio client run the same operations.
"""

import json
import logging
import random
import re
import ssl
import time
from collections.abc import Callable, Generator, Sequence
from typing import Any, TypeVar
from urllib.parse import quote

import httpx

from ._connection_string import parse_connection_string
from ._errors import GoQueueError, parse_error
from ._features import NEWEST_LEVEL, Feature, feature_of, feature_of_unknown_route, level_of_version
from ._result_waits import RESULT_WAIT
from ._time import Duration, seconds

T = TypeVar("T")
Operation = Generator[httpx.Request | float, Any, T]
ApiKey = str | Callable[[], str] | None

log = logging.getLogger("goqueue")

_CONNECT_SECONDS = 3.0
# A frozen node accepts connections and never responds. The limit doubles after each timeout, so that a slow request still succeeds.
FIRST_ATTEMPT_SECONDS = 4.0
_AVOID_SECONDS = 30.0
_PROBE_SECONDS = 0.7
_MAX_PROBES = 4
_MAX_BACKOFF_SECONDS = 2.0
_LEVEL_LOOKUP_SECONDS = 1.0
_NEVER_SENT = (httpx.ConnectError, httpx.ConnectTimeout, httpx.PoolTimeout)


def path(*segments: str | int) -> str:
    for segment in segments:
        if segment in ("", ".", ".."):
            raise ValueError(f"{segment!r} is not a valid name")
    return "/v1/" + "/".join(quote(str(segment), safe="") for segment in segments)


def fields(**values: object) -> dict[str, Any]:
    """Converts the names to camel case and omits None."""
    return {re.sub("_(.)", lambda match: match[1].upper(), name): value for name, value in values.items() if value is not None}


def ignoring(code: str, operation: Operation[T]) -> Operation[T | None]:
    """Returns None if the operation fails with this error code."""
    try:
        return (yield from operation)
    except GoQueueError as error:
        if error.code != code:
            raise
        return None


class Session:
    """The addresses, credentials and timeout of one client."""

    def __init__(self, url: str | Sequence[str], api_key: ApiKey, tls: ssl.SSLContext | None, timeout: Duration) -> None:
        self._client_id = "goqueue-python"
        if isinstance(url, str) and "=" in url:
            parsed = parse_connection_string(url)
            url, api_key, tls = parsed.url, parsed.api_key if api_key is None else api_key, tls or parsed.tls
            self._client_id = parsed.client_id or self._client_id
        urls = url.split(",") if isinstance(url, str) else url
        self._urls = [_parse_url(one.strip(), tls is not None) for one in urls if one.strip()]
        if not self._urls:
            raise ValueError("url is empty; expected an address such as http://localhost:8080")
        self._api_key = _parse_key(api_key) if isinstance(api_key, str) else api_key
        self.tls = tls
        self.timeout = seconds("timeout", timeout)
        if self.timeout == 0:
            raise ValueError("timeout must be greater than 0")
        self._current = 0
        self._silent_until = [0.0] * len(self._urls)
        self._outage: str | None = None
        self._level = 0
        self._level_valid_until = 0.0

    def call(
        self,
        method: str,
        route: str,
        body: object = None,
        *,
        query: dict[str, Any] | None = None,
        idempotent: bool = True,
        wait: float = 0,
        retry: bool = True,
        is_result_wait: bool = False,
        attempt_seconds: float = FIRST_ATTEMPT_SECONDS,
        on_headers: Callable[[httpx.Headers], None] | None = None,
        on_failure: Callable[[GoQueueError], bool] | None = None,
    ) -> Operation[Any]:
        """Returns the parsed response. `wait` is the time for which the broker may hold a long poll.

        `on_failure` may change the body after a transient error, and returns True to retry immediately.
        """
        if self._level < NEWEST_LEVEL and (feature := feature_of(route, body or query)):
            yield from self._require(feature, retry, is_result_wait)
        deadline = time.monotonic() + self.timeout + wait
        backoff = 0.05
        outcome_unknown = False
        while True:
            content = None if body is None else json.dumps(body, ensure_ascii=False).encode()
            node = self._current
            remaining = max(0.1, deadline - time.monotonic())
            limit = min(remaining, attempt_seconds + wait) if idempotent else remaining
            request = self._request(method, self._urls[node] + route, query, content, limit)
            request.extensions = {**request.extensions, RESULT_WAIT: is_result_wait}
            response = yield request
            if on_headers is not None and isinstance(response, httpx.Response):
                on_headers(response.headers)
            try:
                result = _parse_response(self._urls[node], response)
            except GoQueueError as error:
                error.outcome_unknown = outcome_unknown = outcome_unknown or error.outcome_unknown
                if "no endpoint exists" in error.detail and (missing := feature_of_unknown_route(route)):
                    raise GoQueueError(error.code, f"{error.detail}; {missing.unsupported().detail}") from error
                if not error.retriable:
                    raise
                if on_failure is not None and on_failure(error) and time.monotonic() < deadline:
                    continue
                if isinstance(response, httpx.TimeoutException):
                    attempt_seconds *= 2
                    self._silent_until[node] = time.monotonic() + _AVOID_SECONDS
                self._report_failure(node, error)
                if isinstance(response, httpx.TimeoutException) and len(self._urls) == 1:
                    yield from self._find_live_connection(deadline)
                if not retry or (outcome_unknown and not idempotent) or time.monotonic() + backoff >= deadline:
                    raise
                yield backoff * random.uniform(0.5, 1)
                backoff = min(backoff * 2, _MAX_BACKOFF_SECONDS)
                continue
            if self._outage is not None:
                self._outage = None
                log.info("The broker at %s accepts requests again", self._urls[node])
            return result

    def _require(self, feature: Feature, retry: bool, is_result_wait: bool) -> Operation[None]:
        """The cluster's format level never falls, so only an insufficient one is looked up again."""
        if self._level < feature.level and time.monotonic() >= self._level_valid_until:
            try:
                node = yield from self.call("GET", path("session"), retry=retry, is_result_wait=is_result_wait)
                if "formatLevel" not in node and "describe" in node["cluster"]:  # release 0.3.0 or earlier
                    node |= yield from self.call("GET", path("admin", "cluster"), retry=retry)
            except GoQueueError as error:
                error.outcome_unknown = False  # The request itself was not sent.
                raise
            self._level = max(self._level, node.get("formatLevel", level_of_version(node["version"])))
            self._level_valid_until = time.monotonic() + _LEVEL_LOOKUP_SECONDS
        if self._level < feature.level:
            raise feature.unsupported()

    def _find_live_connection(self, deadline: float) -> Operation[None]:
        """A load balancer can route further connections to a frozen node. Short requests discard those until one gets a response."""
        for _ in range(_MAX_PROBES):
            if time.monotonic() + _PROBE_SECONDS >= deadline:
                return
            if not isinstance((yield self._request("GET", self._urls[0] + "/health", None, None, _PROBE_SECONDS)), httpx.TimeoutException):
                return

    def _report_failure(self, node: int, error: GoQueueError) -> None:
        log.log(logging.DEBUG if self._outage == error.code else logging.WARNING, "A request failed with a transient error: %s", error)
        self._outage = error.code
        if self._current == node:  # Concurrent requests that failed on one node must not rotate back to it.
            now, count = time.monotonic(), len(self._urls)
            self._current = min(((node + step) % count for step in range(1, count + 1)), key=lambda one: max(now, self._silent_until[one]))

    def _request(self, method: str, url: str, query: dict[str, Any] | None, content: bytes | None, limit: float) -> httpx.Request:
        headers = {"user-agent": self._client_id}
        if content is not None:
            headers["content-type"] = "application/json"
        if self._api_key is not None:
            headers["authorization"] = "Bearer " + (self._api_key if isinstance(self._api_key, str) else _parse_key(self._api_key()))
        timeout = httpx.Timeout(limit, connect=min(limit, _CONNECT_SECONDS))
        return httpx.Request(method, url, params=query, content=content, headers=headers, extensions={"timeout": timeout.as_dict()})


def _parse_url(text: str, has_tls: bool) -> str:
    if "@" in text or "gqk_" in text:
        raise ValueError("url must not contain credentials; use api_key")
    # The errors do not quote the address, because a mistyped one can contain a credential.
    invalid = "url is invalid; expected an address such as http://localhost:8080"
    try:
        url = httpx.URL(text if "://" in text else f"{'https' if has_tls else 'http'}://{text}")
    except (httpx.InvalidURL, ValueError):
        raise ValueError(invalid) from None
    if url.scheme not in ("http", "https") or not url.host or url.query or url.fragment or re.search(r"[;=\s]", text):
        raise ValueError(invalid)
    if has_tls and url.scheme == "http":
        raise ValueError("tls is set, but url does not use https")
    return str(url).rstrip("/")


def _parse_key(text: str) -> str:
    key = text.lstrip("\ufeff").strip()
    if not re.fullmatch("[!-~]+", key):
        raise ValueError("api_key is empty or contains invalid characters")
    return key


def _parse_response(url: str, response: httpx.Response | httpx.TransportError) -> Any:
    if isinstance(response, httpx.TransportError):
        detail = f"no response from {url}: {str(response) or type(response).__name__}"
        retriable = "CERTIFICATE_VERIFY_FAILED" not in detail
        raise GoQueueError("UNREACHABLE", detail, retriable, not isinstance(response, _NEVER_SENT)) from response
    try:
        body = response.json() if response.content else None
    except ValueError:
        pass
    else:
        if response.is_success:
            return body
        # The JSON errors of gateways can also have a code.
        if isinstance(body, dict) and isinstance(body.get("code"), str) and "retriable" in body:
            raise parse_error(body)
    detail = f"{url} returned HTTP {response.status_code} without a broker response; check the proxy, or that it is the REST address"
    raise GoQueueError("UNREACHABLE", detail, retriable=True, outcome_unknown=not response.is_client_error)
