from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from .._errors import GoQueueError
from .._messages import LeasedMessage
from .._session import Operation, Session, fields, log, path
from .._time import Duration, millis


@dataclass
class OpenTransaction:
    session: Session
    identity: dict[str, Any]
    acknowledged: list[LeasedMessage] = field(default_factory=list)
    failure: GoQueueError | None = None
    ended: bool = False

    def call(self, action: str, body: dict[str, Any], on_failure: Callable[[GoQueueError], bool] | None = None) -> Operation[Any]:
        body |= self.identity
        try:
            return (yield from self.session.call("POST", path("transactions", action), body, on_failure=on_failure))
        except GoQueueError as error:
            self.failure = self.failure or error
            raise


def begin(session: Session, transactional_id: str, timeout: Duration) -> Operation[OpenTransaction]:
    body = fields(transactional_id=transactional_id, timeout_ms=millis("timeout", timeout))
    response = yield from session.call("POST", path("transactions", "begin"), body)
    return OpenTransaction(session, {name: response[name] for name in ("transactionalId", "producerId", "epoch")})


def ack(transaction: OpenTransaction, message: LeasedMessage) -> Operation[None]:
    """Acknowledges a worker's message if the transaction commits."""
    if transaction.ended:
        raise GoQueueError("TRANSACTION_ENDED", "the transaction has already ended")
    transaction.acknowledged.append(message)
    yield from ()


def commit(transaction: OpenTransaction) -> Operation[None]:
    """Aborts instead if a request of the transaction has failed, so that a caught error cannot commit part of the work."""
    transaction.ended = True
    try:
        if transaction.failure is not None:
            raise transaction.failure
        # Acknowledgements go last, so that a failing handler still holds its lease and can report the failed attempt.
        for message in transaction.acknowledged:
            message.in_transaction = True
            yield from transaction.call("ack", fields(group=message.group, receipts=[message.receipt], result=message.result_json))
    except GoQueueError:
        yield from abort(transaction)
        raise
    yield from transaction.call("commit", {})
    for message in transaction.acknowledged:
        message.settled = True


def abort(transaction: OpenTransaction) -> Operation[None]:
    transaction.ended = True
    try:
        yield from transaction.call("abort", {})
    except GoQueueError as error:
        log.warning("Cannot abort transaction %s; the broker aborts it at its timeout: %s", transaction.identity["transactionalId"], error)
