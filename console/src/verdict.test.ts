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
    [state({ state: 'scheduled', deliverAt: at }), undefined, 'Waits for its time: due 2026-01-31 12:00:00.'],
    [state({ state: 'beyond' }), undefined, 'Nothing is published at offset 7 yet: the partition ends at 42.'],
    [state({ state: 'removed' }), undefined, 'Removed by retention or compaction: the partition begins at offset 5 now.'],
    [state({ state: 'expired', expiredAt: at }), undefined, 'Expired unread 2026-01-31 12:00:00.'],
    [state({}), undefined, 'Readable. No group has read here yet.'],
    [state({ groups: [group({ state: 'in-work', consumer: 'c7', attempt: 3, leaseMsLeft: 12_000 })] }), undefined, 'Leased to c7 of billing, 12 s left, attempt 3.'],
    [state({ groups: [group({ state: 'done' })] }), trace(event('acked')), 'Acknowledged by billing 2026-01-31 12:00:00.'],
    [state({ groups: [group({ state: 'done' })] }), undefined, 'billing is done with it: acknowledged, or left out by a reset.'],
    [state({ groups: [group({ state: 'done' })] }), trace(event('nacked'), event('dead-lettered', { group: 'billing', reason: 'no stock' })), 'Dead letter of billing, because: no stock.'],
    [state({ groups: [group({ state: 'done', skippedAt: at, skippedBy: 'ann' })] }), undefined, 'Skipped by ann’s offset reset of billing 2026-01-31 12:00:00.'],
    [state({ groups: [group({ state: 'done', skippedAt: at }), group({ group: 'stock' })] }), undefined, 'Skipped by an offset reset of billing 2026-01-31 12:00:00. Waits for stock.'],
    [state({ state: 'expired', expiredAt: at, groups: [group({ state: 'done', skippedAt: at })] }), undefined, 'Expired unread 2026-01-31 12:00:00.'],
    [state({ state: 'aborted' }), undefined, 'Its transaction was aborted: no group gets it, and no reader of committed messages.'],
    [state({ groups: [group({ paused: true })] }), undefined, 'Waits for billing, which is paused.'],
    [state({ state: 'missing' }), trace(event('scheduled'), event('due', { offset: 9 }), event('acked', { offset: 9 })), 'Delivered 2026-01-31 12:00:00 as t/0/9.'],
  ];
  for (const [now, life, sentence] of cases) assert.equal(verdictOf(now, life, 7), sentence);
});
