import type { Message } from '../model';
import { Said } from '../ui/basics';
import type { Column } from '../ui/table';

const typeOf = (message: Message): string | undefined =>
  [message.headers['message-type']].flat().filter((value) => typeof value === 'string').at(-1);

/** The column with the header `message-type`, if one of the messages has that header. */
export const typeColumn = (messages: readonly Message[]): Column<Message>[] =>
  messages.some(typeOf) ? [{ name: 'Type', cell: (message) => <Said text={typeOf(message)} />, class: 'key', isExtra: true }] : [];
