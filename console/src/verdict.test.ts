import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MessageInGroup, MessageState, Trace } from './model';
import { change } from './settings';
import { verdictOf } from './verdict';

globalThis.document = { documentElement: { removeAttribute() {} } } as never;
change({ clock: 'utc' });
const at = Date.UTC(2026, 0, 31, 12);
const state = (changes: Partial<MessageState>): MessageState => ({ state: 'readable', logStartOffset: 5, highWatermark: 42, groups: [], ...changes });
const group = (changes: Partial<MessageInGroup>): MessageInGroup => ({ group: 'billing', state: 'waiting', paused: false, ...changes });
const event = (step: string, changes = {}) => ({ timeMs: at, step, node: 'n1', topic: 't', partition: 0, offset: 7, group: null, consumer: null, attempt: null, reason: null, untilMs: null, ...changes });
const trace = (...events: ReturnType<typeof event>[]): Trace => ({ traceId: '', topic: 't', partition: 0, offset: 7, status: '', startedMs: at, durationMs: 0, key: null, events });

test('one sentence for each end', () => {
  const cases: [MessageState, Trace | undefined, string][] = [
    [state({ state: 'scheduled', deliverAt: at }), undefined, 'Delayed: due at 2026-01-31 12:00:00.'],
    [state({ state: 'beyond' }), undefined, 'No message exists at offset 7 yet: the partition ends at 42.'],
    [state({ state: 'removed' }), undefined, 'Removed by retention or compaction: the partition now starts at offset 5.'],
    [state({ state: 'expired', expiredAt: at }), undefined, 'Expired unread at 2026-01-31 12:00:00.'],
    [state({}), undefined, 'Readable. No group has consumed this partition yet.'],
    [state({ groups: [group({ state: 'in-work', consumer: 'c7', attempt: 3, leaseMsLeft: 12_000 })] }), undefined, 'Leased to c7 of billing, 12 s left, attempt 3.'],
    [state({ groups: [group({ state: 'delayed', attempt: 0, retryAt: at })] }), undefined, 'Snoozed by billing until 2026-01-31 12:00:00.'],
    [state({ groups: [group({ state: 'done' })] }), trace(event('acked')), 'Acknowledged by billing at 2026-01-31 12:00:00.'],
    [state({ groups: [group({ state: 'done' })] }), undefined, 'billing has passed it. Without a trace, the broker does not know whether it was processed.'],
    [
      state({ groups: [group({ state: 'done' })] }),
      trace(event('nacked'), event('dead-lettered', { group: 'billing', reason: 'no stock' })),
      'Dead-lettered by billing. Reason: no stock.',
    ],
    [
      state({ groups: [group({ state: 'done', skippedAt: at, skippedBy: 'ann' })] }),
      undefined,
      'Skipped by ann’s offset reset of billing at 2026-01-31 12:00:00.',
    ],
    [
      state({ groups: [group({ state: 'done', skippedAt: at }), group({ group: 'stock' })] }),
      undefined,
      'Skipped by an offset reset of billing at 2026-01-31 12:00:00. Waiting for delivery to stock.',
    ],
    [
      state({ state: 'expired', expiredAt: at, groups: [group({ state: 'done', skippedAt: at })] }),
      undefined,
      'Expired unread at 2026-01-31 12:00:00.',
    ],
    [
      state({ state: 'aborted' }),
      undefined,
      'Transaction aborted: consumer groups and read-committed consumers do not receive this message.',
    ],
    [state({ groups: [group({ paused: true })] }), undefined, 'Waiting for delivery to billing, which is paused.'],
    [
      state({ state: 'missing' }),
      trace(event('scheduled'), event('due', { offset: 9 }), event('acked', { offset: 9 })),
      'Delivered at 2026-01-31 12:00:00 as t/0/9.',
    ],
  ];
  for (const [now, life, sentence] of cases) assert.equal(verdictOf(now, life, 7), sentence);
});
