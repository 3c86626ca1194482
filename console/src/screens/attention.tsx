import { call } from '../api';
import { count, several } from '../format';
import type { GroupStatsPage, Json } from '../model';
import { link } from '../route';
import { Notice } from '../ui/basics';
import { GroupStatsTable } from './consumers';

/** The problems of queues, as opposed to those of nodes and replicas. */
export interface QueueProblems extends GroupStatsPage {
  deadLetters: Json<'LetterListAnswer'>['topics'];
}

const maxRows = 8;

export async function loadQueueProblems(signal: AbortSignal): Promise<QueueProblems> {
  const [page, { topics }] = await Promise.all([
    call<GroupStatsPage>('v1/group/stats?needsAttention=true', { signal }),
    call<Json<'LetterListAnswer'>>('v1/dead-letters', { signal }),
  ]);
  page.groups.sort((a, b) => Number(b.activity === 'stalled') - Number(a.activity === 'stalled') || b.lag - a.lag);
  return { ...page, deadLetters: topics.filter((topic) => topic.letters > 0).sort((a, b) => b.letters - a.letters) };
}

/** Returns one sentence, or undefined if there are no problems. */
export function summarize({ groups, total, deadLetters }: QueueProblems): string | undefined {
  const stalled = groups.filter((group) => group.activity === 'stalled').length;
  const behind = groups.filter((group) => group.activity !== 'stalled' && (group.fallingBehind || group.deadLetterRate === 0)).length;
  const failing = groups.length - stalled - behind;
  const letters = deadLetters.reduce((sum, topic) => sum + topic.letters, 0);
  const parts = [
    stalled > 0 && several(stalled, 'stalled group'),
    behind > 0 && `${several(behind, 'group')} falling behind`,
    failing > 0 && `${several(failing, 'group')} dead-lettering`,
    total > groups.length && several(total - groups.length, 'more group'),
    letters > 0 && several(letters, 'dead letter'),
  ].filter(Boolean);
  return parts.length > 0 ? `Needs attention: ${parts.join(', ')}.` : undefined;
}

export const QueueProblemList = ({ groups, total, deadLetters }: QueueProblems) => (
  <>
    {total > 0 && <GroupStatsTable label="Groups that need attention" groups={groups.slice(0, maxRows)} />}
    {total > maxRows && <p class="pages"><a href={link(['groups'], { attention: 'true' })}>Show all {count(total)} groups</a></p>}
    {deadLetters.length > 0 && (
      <Notice mood="warn" title="Dead letters to redrive or discard">
        <p class="chips">
          {deadLetters.slice(0, maxRows).map(({ topic, letters, sqsQueue }) => (
            <a href={link(sqsQueue ? ['groups', `${topic}.sqs`] : ['letters', topic])} key={topic}>
              {topic.replace(/\.dlq$/, '')}: {count(letters)}
            </a>
          ))}
          {deadLetters.length > maxRows && <a href={link(['letters'])}>and {count(deadLetters.length - maxRows)} more</a>}
        </p>
      </Notice>
    )}
  </>
);
