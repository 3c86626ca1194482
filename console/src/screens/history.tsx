import { call } from '../api';
import { bytes } from '../format';
import { useLive } from '../live';
import type { HistoryPoint, Proto } from '../model';
import { Chart, type Line } from '../ui/chart';
import { latency } from '../units';

interface ChartDefinition {
  title: string;
  format?: (value: number) => string;
  lines: [name: string, colour: Line['colour'], read: (point: HistoryPoint) => number | null | undefined][];
}

const messageCharts: ChartDefinition[] = [
  {
    title: 'Messages per second',
    lines: [['Published', 'accent', (point) => point.publishRate], ['Acknowledged', 'good', (point) => point.ackRate]],
  },
  { title: 'Consumer lag', lines: [['Unacknowledged', 'warn', (point) => point.lag]] },
  {
    title: 'Failures per second',
    lines: [['Failed', 'warn', (point) => point.failureRate], ['Dead-lettered', 'bad', (point) => point.deadLetterRate]],
  },
];

export const clusterCharts: ChartDefinition[] = [
  ...messageCharts,
  {
    title: 'Bytes per second',
    format: bytes,
    lines: [['Written', 'accent', (point) => point.io?.bytesInRate], ['Read', 'good', (point) => point.io?.bytesOutRate]],
  },
  {
    title: 'Publish latency',
    format: latency,
    lines: [['p50', 'accent', (point) => point.io?.publishP50Ms], ['p99', 'warn', (point) => point.io?.publishP99Ms]],
  },
  { title: 'Disk latency (fsync)', format: latency, lines: [['p99', 'warn', (point) => point.io?.fsyncP99Ms]] },
];

/** Charts of the last hour of the cluster, topic or group at an API path. */
export function HistoryCharts({ path, charts = messageCharts }: { path: string; charts?: ChartDefinition[] }) {
  const live = useLive(path, (signal) => call<Proto<'GetClusterHistoryResponse'>>(`${path}/history`, { signal }), 10_000);
  if (live.failure && !live.data) return <p class="muted below">The charts are unavailable: {live.failure.message}</p>;
  const points = live.data?.points ?? [];
  return (
    <section class={live.failure ? 'charts stale' : 'charts'} aria-label="Last hour" tabIndex={0}>
      {charts.map(({ title, format, lines }) => (
        <Chart
          key={title}
          title={title}
          format={format}
          times={points.map((point) => point.timeMs)}
          lines={lines.map(([name, colour, read]) => ({ name, colour, values: points.map((point) => read(point) ?? null) }))}
        />
      ))}
    </section>
  );
}
