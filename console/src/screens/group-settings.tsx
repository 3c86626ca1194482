import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { useLive } from '../live';
import type { Group, Proto, Topic } from '../model';
import { go, link } from '../route';
import { Facts, Notice, Time } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { listOf, useForm } from '../ui/form';
import { exactDuration, parseDuration } from '../units';

const labels = {
  topics: 'Topics',
  visibilityMs: 'Visibility timeout',
  maxAttempts: 'Maximum attempts',
  retryScheduleMs: 'Retry schedule',
  deadLetter: 'Dead-lettering',
  deadLetterTopic: 'Dead-letter topic',
  durableLeases: 'Durable leases',
  filter: 'Filter',
  rate: 'Rate limit',
  burst: 'Burst',
  concurrency: 'Concurrency limit',
  keyRate: 'Key rate limit',
  keyBurst: 'Key burst',
  keyConcurrency: 'Key concurrency limit',
  jobQueue: 'Job queue',
  observer: 'Observer',
};

type Name = keyof typeof labels;

const names = Object.keys(labels) as Name[];
const wholeNumbers: Name[] = ['maxAttempts', 'burst', 'concurrency', 'keyBurst', 'keyConcurrency'];
const withoutDefault: Name[] = ['topics', 'filter', 'rate', 'burst', 'concurrency', 'keyRate', 'keyBurst', 'keyConcurrency'];
const unsetText = (name: Name) => (withoutDefault.includes(name) ? 'none' : 'default');
const mostTopics = 8;
const switchOptions = ['default', 'on', 'off'];
const switchText = (value?: boolean | null) => (value === true ? 'on' : value === false ? 'off' : 'default');

const toText = (settings?: Proto<'GroupSettings'> | null): Record<Name, string> => ({
  topics: settings?.topics.join(', ') ?? '',
  visibilityMs: settings?.visibilityMs ? exactDuration(settings.visibilityMs) : '',
  maxAttempts: String(settings?.maxAttempts ?? ''),
  retryScheduleMs: settings?.retryScheduleMs.map(exactDuration).join(', ') ?? '',
  deadLetter: switchText(settings?.deadLetter),
  deadLetterTopic: settings?.deadLetterTopic ?? '',
  durableLeases: switchText(settings?.durableLeases),
  filter: settings?.filter?.trim() ?? '',
  rate: settings?.rate ?? '',
  burst: String(settings?.burst ?? ''),
  concurrency: String(settings?.concurrency ?? ''),
  keyRate: settings?.keyRate ?? '',
  keyBurst: String(settings?.keyBurst ?? ''),
  keyConcurrency: String(settings?.keyConcurrency ?? ''),
  jobQueue: switchText(settings?.jobQueue),
  observer: switchText(settings?.observer),
});

/** Returns null for a setting to unset, and undefined for invalid text. */
function parse(name: Name, text: string): unknown {
  if (listOf(text).length === 0) return null;
  switch (name) {
    case 'topics':
      return listOf(text);
    case 'visibilityMs':
      return parseDuration(text);
    case 'maxAttempts':
    case 'burst':
    case 'keyBurst':
    case 'concurrency':
    case 'keyConcurrency':
      return /^\d+$/.test(text) ? Number(text) : undefined;
    case 'retryScheduleMs': {
      const delays = listOf(text).map(parseDuration);
      return delays.includes(undefined) ? undefined : delays;
    }
    case 'deadLetterTopic':
    case 'filter':
    case 'rate':
    case 'keyRate':
      return text;
    default:
      return text === 'default' ? null : text === 'on';
  }
}

/** Returns what applies in one topic where the group has no setting of its own. */
function inherited(own: Group['settings'], { name, settings }: Topic): Partial<Record<Name, string>> {
  const delays = own?.retryScheduleMs.length ?? 0;
  const ofTopic = (value: string) => `${value} (from the topic)`;
  const attempts = delays > 0 ? `${delays + 1} (from the retry schedule)` : ofTopic(String(settings['maxAttempts']));
  const backoff = ofTopic(`${String(settings['retryBackoffType'])} from ${exactDuration(Number(settings['retryBackoffMs']))}`);
  const deadLetters = own?.deadLetter ?? (Boolean(own?.deadLetterTopic) || settings['deadLetter'] !== false);
  return {
    visibilityMs: ofTopic(exactDuration(Number(settings['visibilityMs']))),
    maxAttempts: own?.sqsQueue ? 'unlimited' : attempts,
    retryScheduleMs: own?.sqsQueue ? `none for SQS clients; after a nack, ${backoff}` : backoff,
    deadLetter: own?.deadLetterTopic ? 'on' : ofTopic(deadLetters ? 'on' : 'off'),
    deadLetterTopic: deadLetters ? `${name}.dlq` : 'none',
    durableLeases: 'off',
  };
}

/** The settings that are in effect. Each topic's own value is shown where the topics differ. */
export function GroupSettings({ group }: { group: Group }) {
  const all = [...new Set(group.partitions.map((partition) => partition.topic))];
  const shown = all.slice(0, mostTopics);
  const load = (topic: string, signal: AbortSignal) => call<Topic>(`v1/topics/${part(topic)}`, { signal }).catch(() => []);
  const live = useLive(shown.join(), async (signal) => (await Promise.all(shown.map((topic) => load(topic, signal)))).flat(), 30_000);
  const topics = live.data ?? [];
  const text = toText(group.settings);
  const effective = (name: Name): string => {
    if (text[name] && text[name] !== 'default') return text[name];
    if (name === 'jobQueue' || name === 'observer') return 'off';
    if (name === 'topics') return all.join(', ') || 'none';
    const values = topics.map((topic) => inherited(group.settings, topic)[name]);
    if (values[0] === undefined) return withoutDefault.includes(name) ? 'none' : 'from each topic';
    const others = all.length > topics.length ? ', and more topics' : '';
    return (new Set(values).size === 1 ? values[0] : topics.map((topic, at) => `${topic.name}: ${values[at]}`).join(', ')) + others;
  };
  const facts = names.map((name): [string, string] => [labels[name], effective(name)]);
  return (
    <>
      <h2>Effective settings</h2>
      <Facts facts={[...facts, ['Start position', group.startTimeMs === null ? group.start : <Time at={group.startTimeMs} />]]} />
    </>
  );
}

/** Creates a group, or changes the given one. Only edited settings are sent. */
export function GroupDialog({ group, close }: { group?: Group; close: () => void }) {
  const [initial] = useState(toText(group?.settings));
  const { values, input, select } = useForm({ ...initial, name: '', type: 'shared', start: 'earliest', order: 'none' });
  const changes = names
    .map((name) => ({ name, text: values[name].trim(), value: parse(name, values[name].trim()) }))
    .filter(({ name, text }) => text !== initial[name]);
  const invalid = changes.find(({ value }) => value === undefined);
  const settings = Object.fromEntries(changes.filter(({ value }) => value !== null).map(({ name, value }) => [name, value]));
  const unset = changes.filter(({ value }) => value === null).map(({ name }) => name);
  const name = group?.group ?? values.name.trim();
  const { type, start, order } = values;
  const isSqsQueue = group?.settings?.sqsQueue;
  const alter = () => call(`v1/groups/${part(name)}`, { method: 'PATCH', body: { settings, unset } });
  const create = () => call('v1/groups', { method: 'POST', body: { group: name, type, start, order, settings } });
  return (
    <Dialog title={group ? `Settings of ${name}` : 'New consumer group'} close={close}>
      <p class="muted after">For an empty delivery setting, the setting of each topic applies.</p>
      <div class="form">
        {!group && input('name', 'Name')}
        {input('topics', labels.topics, 'Such as orders, eu-*')}
        {!group && select('type', 'Type', ['shared', 'exclusive'])}
        {!group && select('start', 'Start position', ['earliest', 'latest'])}
        {input('visibilityMs', labels.visibilityMs, 'Such as 30s or 5m')}
        {input('retryScheduleMs', labels.retryScheduleMs, 'Such as 5s, 5m, 2h')}
        {input('maxAttempts', labels.maxAttempts, isSqsQueue ? '1 to 1000; empty means unlimited' : '1 to 1000')}
        {input('deadLetterTopic', labels.deadLetterTopic, isSqsQueue ? 'The name of another queue' : 'Must end with .dlq')}
        {select('deadLetter', labels.deadLetter, switchOptions, 'Off discards failed messages')}
        {select('durableLeases', labels.durableLeases, switchOptions, 'Leases survive a leader failover')}
        {!group && select('order', 'Ordering', ['none', 'key'])}
        {input('filter', labels.filter, 'Such as headers.region in ["de", "fr"]')}
        {input('rate', labels.rate, 'Across all consumers, such as 100/s')}
        {input('burst', labels.burst, 'Deliveries that the rate can save up')}
        {input('concurrency', labels.concurrency, 'In-flight messages across all consumers')}
        {input('keyRate', labels.keyRate, 'For each message key, such as 2/s')}
        {input('keyBurst', labels.keyBurst, 'The same for each key')}
        {input('keyConcurrency', labels.keyConcurrency, 'In-flight messages for each key')}
        {select('jobQueue', labels.jobQueue, switchOptions, 'Defaults to a long retry schedule and durable leases')}
        {select('observer', labels.observer, switchOptions, 'Never counts for the uniqueness of a job')}
      </div>
      {group && (
        <ul class="changes" aria-label="Changes">
          {changes.map(({ name, text }) => (
            <li key={name}>{labels[name]}: from <del>{initial[name] || unsetText(name)}</del> to <ins>{text || unsetText(name)}</ins></li>
          ))}
        </ul>
      )}
      {invalid && (
        <Notice mood="warn" title={`${labels[invalid.name]} is not valid.`}>
          {wholeNumbers.includes(invalid.name) ? 'Enter a whole number.' : 'A duration is a number with the unit ms, s, m, h or d.'}
        </Notice>
      )}
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        {group
          ? <Act name="Save settings" isReady={!invalid && changes.length > 0} act={alter} done={close} />
          : <Act name="Create group" isReady={!invalid && name !== ''} act={create} done={() => go(link(['groups', name]))} />}
      </div>
    </Dialog>
  );
}
