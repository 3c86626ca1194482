import asyncio
from typing import Any
from unittest.mock import Mock

from goqueue._settler import Settler


def test_the_acknowledgements_of_an_unavailable_partition_are_retried_in_one_request() -> None:
    requests: list[list[str]] = []
    unavailable, expired = {"code": "NOT_LEADER", "retriable": True}, {"code": "LEASE_EXPIRED", "retriable": False}
    errors = {"b": unavailable, "c": unavailable, "d": expired}

    class ScriptedSettler(Settler):
        async def send(self, action: str, receipts: list[str], **values: object) -> Any:
            requests.append(receipts)
            return {"results": [{"receipt": one, "error": errors.pop(one, None)} for one in receipts]}

    async def acknowledge() -> list[BaseException | None]:
        return await asyncio.gather(*map(ScriptedSettler(Mock(), Mock(), "g").ack, "abcd"), return_exceptions=True)

    assert [error is None for error in asyncio.run(acknowledge())] == [True, True, True, False]
    assert requests == [list("abcd"), list("bc")]
