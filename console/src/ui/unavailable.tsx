import { several } from '../format';
import { Notice } from './basics';

export interface UnavailablePartition {
  topic: string;
  partition: number;
}

const maxShown = 10;

/** Names the partitions that a list or count omits. Shows nothing if it is complete. */
export function Unavailable({ partitions }: { partitions: readonly UnavailablePartition[] | null | undefined }) {
  const names = [...new Set(partitions?.map((one) => `${one.topic}/${one.partition}`))];
  if (names.length === 0) return null;
  return (
    <Notice mood="warn" title={`This view omits ${several(names.length, 'unavailable partition')}.`}>
      {names.slice(0, maxShown).join(', ')}{names.length > maxShown && ', …'}
    </Notice>
  );
}
