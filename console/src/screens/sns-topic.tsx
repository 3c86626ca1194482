import type { Proto } from '../model';
import { link } from '../route';
import { Empty, Said } from '../ui/basics';
import { Table } from '../ui/table';

const Queue = ({ name }: { name: string }) => <a href={link(['groups', `${name}.sqs`])}>{name}</a>;

/** The overview of a group that is an SNS topic. */
export const SnsTopic = ({ name, subscriptions }: { name: string; subscriptions: Proto<'SnsSubscription'>[] }) => (
  <>
    <p class="muted">
      This group is the SNS topic {name.replace(/\.sns$/, '')}. To change the topic, use the SNS API.
      To delete it, you can also run <code>goqueue group delete {name}</code>.
    </p>
    <h2>Subscriptions</h2>
    {subscriptions.length === 0 ? <Empty title="No queue subscribes to the topic, so its messages are not stored." /> : (
      <Table
        label="Subscriptions"
        rows={subscriptions}
        rowKey={(one) => one.id}
        columns={[
          { name: 'Queue', cell: (one) => <Queue name={one.topic} />, class: 'name' },
          { name: 'Delivery', cell: (one) => (one.raw ? 'Raw' : 'Envelope') },
          {
            name: 'Filter policy',
            cell: (one) => (one.filterPolicy ? <>{one.filtersBody ? 'Body' : 'Attributes'}: <Said text={one.filterPolicy} /></> : 'none'),
          },
          { name: 'Dead-letter queue', cell: (one) => (one.deadLetterTopic ? <Queue name={one.deadLetterTopic} /> : 'none') },
        ]}
      />
    )}
  </>
);
