import type { Handler } from './consumer';
import type { LeasedMessage } from './leases';
import type { Message, OutgoingMessage } from './messages';

/** A message value could not be decoded. `Consumer.run` dead-letters the message without further attempts. */
export class InvalidPayloadError extends Error {
  override readonly name = 'InvalidPayloadError';
}

/** Encodes and decodes the JSON messages of one type. */
export interface JsonType<T> {
  /** Creates a message for a producer, a transaction or a schedule. */
  message(value: T, options?: Omit<OutgoingMessage, 'value'>): OutgoingMessage;
  /** Parses and validates a message. Throws InvalidPayloadError. */
  decode(message: Message): T;
  /** Creates a handler for `Consumer.run` that receives the decoded value. */
  handler(handle: (value: T, message: LeasedMessage) => unknown): Handler;
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

/** @param validate Checks a received value and throws if it has the wrong shape, such as the `parse` method of a Zod schema. */
export function jsonType<T>(validate: (value: unknown) => T = (value) => value as T): JsonType<T> {
  const decode = (message: Message): T => {
    try {
      if (message.value === null) throw new TypeError('the message is a tombstone');
      return validate(JSON.parse(utf8.decode(message.value)));
    } catch (cause) {
      throw new InvalidPayloadError(`the value is not valid JSON of the expected type: ${String(cause)}`, { cause });
    }
  };
  return {
    message: (value, options) => ({ ...options, value: JSON.stringify(value) }),
    decode,
    handler: (handle) => (message) => handle(decode(message), message),
  };
}
