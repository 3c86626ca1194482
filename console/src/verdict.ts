import { duration, several, time } from './format';
import type { MessageInGroup, MessageState, Trace, TraceEvent } from './model';

/** Where a message is, in one sentence; what matters most comes first. */
export function verdictOf(state: MessageState, trace: Trace | undefined, offset: number): string {
  const last = trace?.events.at(-1);
  switch (state.state) {
    case 'scheduled':
      return `Waits for its time: due ${time(state.deliverAt ?? 0)}.`;
    case 'beyond':
      return `Nothing is published at offset ${offset} yet: the partition ends at ${state.highWatermark}.`;
    case 'undecided':
      return 'Stored, and not shown yet: an open transaction in its partition has to end first.';
    case 'aborted':
      return 'Its transaction was aborted: no group gets it, and no reader of committed messages.';
    case 'removed':
      return `Removed by retention or compaction: the partition begins at offset ${state.logStartOffset} now.${endOf(trace)}`;
    case 'expired': {
      const done = state.groups.filter(hasFinished);
      return done.length === 0 ? `Expired unread ${time(state.expiredAt ?? 0)}.` : `Expired ${time(state.expiredAt ?? 0)}. Before that, ${names(done)} had finished with it.`;
    }
    case 'missing':
      if (last?.step === 'cancelled') return `Cancelled ${time(last.timeMs)}${last.reason ? ` ${last.reason}` : ''}, before it was due.`;
      if (last && (last.offset !== offset || last.topic !== trace?.topic)) return `Delivered ${time(trace?.events.find((event) => event.step === 'due')?.timeMs ?? last.timeMs)} as ${last.topic}/${last.partition}/${last.offset}.`;
      return 'No message is here: a record of the broker’s own, or one that compaction removed.';
    default:
      return [...state.groups.filter((group) => group.skippedAt !== undefined).map(skip), readable(state.groups, trace)].filter(Boolean).join(' ');
  }
}

const hasFinished = (group: MessageInGroup): boolean => group.state === 'done' && group.skippedAt === undefined;

const skip = (group: MessageInGroup): string => `Skipped by ${group.skippedBy ? `${group.skippedBy}’s` : 'an'} offset reset of ${group.group} ${time(group.skippedAt ?? 0)}.`;

/** For the groups that did not skip it; empty when there are only those. */
function readable(groups: MessageInGroup[], trace: Trace | undefined): string {
  const working = groups.find((group) => group.state === 'in-work');
  if (working) return `Leased to ${working.consumer} of ${working.group}${working.leaseMsLeft === undefined ? '' : `, ${duration(working.leaseMsLeft)} left`}, attempt ${working.attempt}.`;
  const letter = lastOf(trace, ['dead-lettered', 'discarded', 'redriven']);
  if (letter && letter.step !== 'redriven') return `${letter.step === 'discarded' ? 'Given up and kept nowhere' : 'Dead letter'}${letter.group ? ` of ${letter.group}` : ''}, because: ${letter.reason ?? 'no reason was given'}.`;
  const retrying = groups.find((group) => group.state === 'retrying');
  if (retrying) return `Failed ${several(retrying.attempt ?? 1, 'time')} for ${retrying.group}; comes again ${retrying.retryAt && retrying.retryAt > Date.now() ? time(retrying.retryAt) : 'with the next request for messages'}.`;
  const waiting = groups.filter((group) => group.state === 'waiting');
  if (waiting.length > 0) return `Waits for ${names(waiting)}${waiting.every((group) => group.paused) ? `, which ${waiting.length === 1 ? 'is' : 'are'} paused` : ''}.`;
  const done = groups.filter(hasFinished);
  if (done.length === 0) return groups.some((group) => group.state === 'done') ? '' : 'Readable. No group has read here yet.';
  const acked = lastOf(trace, ['acked']);
  if (!letter && !acked) return `${names(done)} ${done.length === 1 ? 'is' : 'are'} done with it: acknowledged, or left out by a reset.`; // which only its recorded life would tell
  return `${letter ? 'Sent again from the dead letters, and done' : 'Acknowledged'} by ${names(done)}${acked ? ` ${time(acked.timeMs)}` : ''}.`;
}

/** What else is known of a message that is no more. */
function endOf(trace: Trace | undefined): string {
  const last = lastOf(trace, ['acked', 'dead-lettered', 'discarded']);
  return last ? ` Before that: ${last.step} ${time(last.timeMs)}${last.group ? ` by ${last.group}` : ''}.` : '';
}

const lastOf = (trace: Trace | undefined, steps: string[]): TraceEvent | undefined => trace?.events.filter((event) => steps.includes(event.step)).at(-1);

const names = (groups: MessageInGroup[]): string => groups.map((group) => group.group).join(', ');
