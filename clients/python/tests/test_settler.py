import asyncio
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest

from goqueue import LeasedMessage, Reject
from goqueue._delivery import Delivery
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


@pytest.mark.parametrize("outcome", ["ack", "result", "nack", "reject"])
def test_a_settlement_that_the_partition_cannot_store_frees_its_slot_and_continues(outcome, monkeypatch):
    monkeypatch.setattr("goqueue._delivery.MAX_SETTLE_WAIT_SECONDS", 0.01)
    stored = []

    async def handle(message):
        if outcome == "result":
            message.set_result(1)
        elif outcome != "ack":
            raise Reject("no") if outcome == "reject" else ValueError("no")

    async def process():
        repaired = asyncio.Event()

        class StalledSettler(Settler):
            async def send(self, action, receipts, **values):
                await repaired.wait()
                stored.append(action)

        settler = StalledSettler(Mock(), Mock(), "g")
        message = LeasedMessage("t", 0, 0, Mock(), None, b"", [], "normal", group="g", attempt=1, receipt="r")
        processing = Delivery(settler, Mock(), message, 30).process(handle, 60, asyncio.Future(), AsyncMock(), is_last=True)
        assert not await asyncio.wait_for(processing, 10)
        repaired.set()
        await asyncio.gather(*settler.tasks)

    asyncio.run(process())
    assert stored == ["ack" if outcome == "result" else outcome]
