import type { Admin } from './admin';
import type { Connection } from './connection';
import { GoQueueError, ignoring } from './errors';
import { type GroupDeclaration, groupDefinition } from './groups';
import { checkNumbers } from './options';

export interface QueueOptions {
  /** The name of the shared group. Default: the name of the queue. */
  group?: string;
  partitions?: number;
  /** How long the outcome and result of an ended job are kept, in ms. Default 7 days. */
  history?: number;
}

interface ExistingTopic {
  topic: { settings: { jobHistoryMs?: string; keepUnsettled?: boolean } };
}

interface ExistingGroup {
  type: string;
  order: string;
  settings: { topics: string[] } | null;
  partitions: { topic: string }[];
}

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const retrySchedule = [10_000, minute, 5 * minute, 30 * minute, 2 * hour, 6 * hour, 12 * hour, day, day];
const repeatable = { isRepeatable: true };

export async function createQueue(connection: Connection, admin: Admin, name: string, options: QueueOptions): Promise<void> {
  const { group = name, partitions = 0, history = 7 * day } = options;
  checkNumbers({ history }, { history: [1, Number.MAX_SAFE_INTEGER] });
  const request = { name, partitions, settings: { keepUnsettled: true, jobHistoryMs: history } };
  const getTopic = () => connection.call<ExistingTopic>('GoQueue', 'GetTopic', { name }, repeatable);
  const createTopic = () => ignoring('TOPIC_ALREADY_EXISTS', connection.call('GoQueue', 'CreateTopic', request, repeatable)).then(getTopic);
  // The lookup comes first, so that an existing queue needs no create permission.
  const existing = await ignoring('UNKNOWN_TOPIC', getTopic());
  const { topic } = existing ?? (await createTopic());
  if (!Number(topic.settings.jobHistoryMs)) {
    throw new GoQueueError('PRECONDITION_FAILED', `topic ${name} exists without a job history; set its jobHistoryMs, or choose another name`);
  }

  const declaration = { topics: name, durableLeases: true, retrySchedule };
  try {
    await ensureGroup(connection, admin, group, { ...declaration, jobQueue: true });
  } catch (error) {
    if (!(error instanceof GoQueueError)) throw error;
    // An application that only enqueues has no permission on the group. The topic keeps its jobs in any case.
    const isKept = existing?.topic.settings.keepUnsettled && group === name;
    if (error.code === 'PERMISSION_DENIED' && isKept && !(await mayDescribe(connection, group))) return;
    // A cluster below format level 5 rejects the mark. Any other invalid argument fails again.
    if (error.code !== 'INVALID_ARGUMENT') throw error;
    await ensureGroup(connection, admin, group, declaration);
  }
}

async function mayDescribe(connection: Connection, group: string): Promise<boolean> {
  const described = ignoring('UNKNOWN_GROUP', connection.call('Groups', 'Describe', { group }, repeatable)).then(() => true);
  return (await ignoring('PERMISSION_DENIED', described)) ?? false;
}

async function ensureGroup(connection: Connection, admin: Admin, group: string, declaration: GroupDeclaration & { topics: string }): Promise<void> {
  const name = declaration.topics;
  const definition = groupDefinition(group, declaration);
  if (await ignoring('GROUP_ALREADY_EXISTS', connection.call('Groups', 'Create', { definition }, repeatable))) return;

  const existing = await connection.call<ExistingGroup>('Groups', 'Describe', { group }, repeatable);
  if (existing.type !== 'GROUP_TYPE_SHARED') {
    throw new GoQueueError('PRECONDITION_FAILED', `group ${group} exists and is not a shared group; choose another group`);
  }

  if (!existing.settings && existing.partitions.every((one) => one.topic === name)) {
    // The poll of a worker that was waiting for the topic has created the group first.
    await admin.declareGroup(group, { ...declaration, keepKeyOrder: existing.order === 'GROUP_ORDER_KEY' });
  } else if (!existing.settings?.topics.some((pattern) => matches(pattern, name))) {
    throw new GoQueueError('PRECONDITION_FAILED', `group ${group} exists without topic ${name}; add the topic to the group's topics, or choose another group`);
  }
}

function matches(pattern: string, topic: string): boolean {
  return new RegExp(`^${pattern.replaceAll('.', '\\.').replace(/\*+/g, '.*')}$`).test(topic);
}
