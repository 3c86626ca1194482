import { describeLimit } from './limits';
import { duration, several, time } from './format';
import type { MessageInGroup, MessageState, Trace, TraceEvent } from './model';

/** Where a message is, in one sentence; what matters most comes first. */
export function verdictOf(state: MessageState, trace: Trace | undefined, offset: number): string {
  const last = trace?.events.at(-1);
  switch (state.state) {
    case 'scheduled':
      return `Delayed: due at ${time(state.deliverAt ?? 0)}.`;
    case 'beyond':
      return `No message exists at offset ${offset} yet: the partition ends at ${state.highWatermark}.`;
    case 'undecided':
      return 'Stored but not yet visible: an open transaction in this partition must end first.';
    case 'aborted':
      return 'Transaction aborted: consumer groups and read-committed consumers do not receive this message.';
    case 'removed':
      return `Removed by retention or compaction: the partition now starts at offset ${state.logStartOffset}.${endOf(trace)}`;
    case 'expired': {
      const done = state.groups.filter(hasFinished);
      return done.length === 0
        ? `Expired unread at ${time(state.expiredAt ?? 0)}.`
        : `Expired at ${time(state.expiredAt ?? 0)}. Processed earlier or dropped by ${names(done)}.`;
    }
    case 'missing':
      if (last?.step === 'cancelled') return `Cancelled at ${time(last.timeMs)}${last.reason ? ` ${last.reason}` : ''}, before it was due.`;
      if (last && (last.offset !== offset || last.topic !== trace?.topic))
        return `Delivered at ${time(trace?.events.find((event) => event.step === 'due')?.timeMs ?? last.timeMs)} as ${last.topic}/${last.partition}/${last.offset}.`;
      return 'No message at this offset: it holds an internal record, or compaction removed the message.';
    default:
      return [...state.groups.filter((group) => group.skippedAt !== undefined).map(skip), ...selected(state.groups, trace)].filter(Boolean).join(' ');
  }
}

const hasFinished = (group: MessageInGroup): boolean => group.state === 'done' && group.skippedAt === undefined;

const skip = (group: MessageInGroup): string =>
  `Skipped by ${group.skippedBy ? `${group.skippedBy}’s` : 'an'} offset reset of ${group.group} at ${time(group.skippedAt ?? 0)}.`;

/** Names the groups whose filter or limit withholds the message, and then describes its state in the other groups. */
function selected(groups: MessageInGroup[], trace: Trace | undefined): string[] {
  const filtered = groups.filter((group) => group.filtered);
  const others = groups.filter((group) => !group.filtered && !group.throttledBy);
  return [
    filtered.length > 0 ? `Filtered: it does not match the filter of ${names(filtered)}.` : '',
    ...groups.map((group) => (group.throttledBy ? `Throttled by ${describeLimit(group.throttledBy)} of ${group.group}.` : '')),
    others.length > 0 || groups.length === 0 ? readable(others, trace) : '',
  ];
}

/** For the groups that did not skip it; empty when there are only those. */
function readable(groups: MessageInGroup[], trace: Trace | undefined): string {
  const working = groups.find((group) => group.state === 'in-work');
  if (working) return `Leased to ${working.consumer} of ${working.group}${working.leaseMsLeft === undefined ? '' : `, ${duration(working.leaseMsLeft)} left`}, attempt ${working.attempt}.`;
  const letter = lastOf(trace, ['dead-lettered', 'discarded', 'redriven']);
  if (letter && letter.step !== 'redriven')
    return `${letter.step === 'discarded' ? 'Discarded' : 'Dead-lettered'}${letter.group ? ` by ${letter.group}` : ''}. Reason: ${letter.reason ?? 'none given'}.`;
  const retrying = groups.find((group) => group.state === 'retrying');
  if (retrying)
    return `Failed ${several(retrying.attempt ?? 1, 'time')} for ${retrying.group}; redelivery ${retrying.retryAt && retrying.retryAt > Date.now() ? `at ${time(retrying.retryAt)}` : 'on the next poll'}.`;
  const delayed = groups.find((group) => group.state === 'delayed');
  if (delayed) return `Snoozed by ${delayed.group} until ${time(delayed.retryAt ?? 0)}.`;
  const waiting = groups.filter((group) => group.state === 'waiting');
  if (waiting.length > 0)
    return `Waiting for delivery to ${names(waiting)}${waiting.every((group) => group.paused) ? `, which ${waiting.length === 1 ? 'is' : 'are'} paused` : ''}.`;
  const done = groups.filter(hasFinished);
  if (done.length === 0) return groups.some((group) => group.state === 'done') ? '' : 'Readable. No group has consumed this partition yet.';
  const acked = lastOf(trace, ['acked']);
  const refiltered = done.filter((group) => group.filterChanged);
  if (!letter && !acked && refiltered.length > 0) return `Delivered or skipped: the filter of ${names(refiltered)} has changed since.`;
  if (!letter && !acked)
    return `${names(done)} ${done.length === 1 ? 'has' : 'have'} passed it. Without a trace, the broker does not know whether it was processed.`; // only a trace has the outcome
  return `${letter ? 'Redriven and acknowledged' : 'Acknowledged'} by ${names(done)}${acked ? ` at ${time(acked.timeMs)}` : ''}.`;
}

/** What else is known of a message that is no more. */
function endOf(trace: Trace | undefined): string {
  const last = lastOf(trace, ['acked', 'dead-lettered', 'discarded']);
  return last ? ` Before that: ${last.step} at ${time(last.timeMs)}${last.group ? ` by ${last.group}` : ''}.` : '';
}

const lastOf = (trace: Trace | undefined, steps: string[]): TraceEvent | undefined => trace?.events.filter((event) => steps.includes(event.step)).at(-1);

const names = (groups: MessageInGroup[]): string => groups.map((group) => group.group).join(', ');
