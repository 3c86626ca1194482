import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { time } from '../format';
import { useSettings } from '../settings';
import { compact } from '../units';

export interface Line {
  name: string;
  colour: 'accent' | 'good' | 'warn' | 'bad';
  /** Null leaves a gap. */
  values: (number | null)[];
}

interface ChartProps {
  title: string;
  /** Milliseconds since 1970, one for each value of a line. */
  times: number[];
  lines: Line[];
  format?: (value: number) => string;
}

const height = 110;

/** A time series chart. Its legend shows the latest values as text, or the values under the pointer. */
export function Chart({ title, times, lines, format = compact }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const [hovered, setHovered] = useState<number>();
  const { theme, clock } = useSettings();
  const data: uPlot.AlignedData = [times.map((at) => at / 1000), ...lines.map((line) => line.values)];
  useEffect(() => {
    const element = container.current;
    if (!element) return;
    const chart = new uPlot(optionsOf(element, lines, format, setHovered), data, element);
    plot.current = chart;
    const resizes = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height }));
    resizes.observe(element);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    scheme.onchange = () => chart.redraw();
    return () => {
      scheme.onchange = null;
      resizes.disconnect();
      chart.destroy();
    };
  }, [theme, clock]);
  useEffect(() => plot.current?.setData(data), [times.at(-1)]);
  return (
    <figure class="chart">
      <figcaption>
        <strong>{title}</strong>
        {hovered !== undefined && <span class="muted small">{time(times[hovered] ?? 0).slice(11)}</span>}
        <dl>
          {lines.map((line) => {
            const value = line.values.at(hovered ?? -1) ?? null;
            return (
              <div key={line.name}>
                <dt class={`line ${line.colour}`}>{line.name}</dt>
                <dd>{value === null ? '–' : format(value)}</dd>
              </div>
            );
          })}
        </dl>
      </figcaption>
      <div ref={container} aria-hidden="true" />
    </figure>
  );
}

function optionsOf(element: HTMLElement, lines: Line[], format: (value: number) => string, hover: (index?: number) => void): uPlot.Options {
  // A canvas cannot resolve CSS variables or light-dark(), so the element does.
  const colour = (name: string, opacity = 1) => () => {
    element.style.color = `var(--${name})`;
    return getComputedStyle(element).color.replace(')', `, ${opacity})`);
  };
  const axis: uPlot.Axis = { stroke: colour('soft'), ticks: { show: false }, font: `11px ${getComputedStyle(element).fontFamily}` };
  const timeLabels = (marks: number[], step: number) => marks.map((mark) => time(mark * 1000).slice(11, step < 60 ? 19 : 16));
  return {
    width: element.clientWidth,
    height,
    padding: [8, 18, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false } },
    hooks: { setCursor: [(chart) => hover(chart.cursor.idx ?? undefined)] },
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - 60), max] },
      y: { range: (_, __, max) => [0, Math.max(1, max * 1.1)] },
    },
    axes: [
      { ...axis, size: 22, space: 60, grid: { show: false }, values: (_, marks, __, ___, step) => timeLabels(marks, step) },
      {
        ...axis,
        size: (_, labels: string[] | null) => 10 + 7 * Math.max(1, ...(labels ?? []).map((label) => label.length)),
        space: 24,
        grid: { stroke: colour('line'), width: 1 },
        values: (_, marks) => marks.map(format),
      },
    ],
    series: [{}, ...lines.map((line) => ({
      stroke: colour(line.colour),
      fill: colour(line.colour, 0.08),
      width: 1.6,
      points: { show: false, size: 4, fill: colour(line.colour), filter: isolatedPoints },
    }))],
  };
}

/** A value between two gaps has no line, so it is drawn as a dot. */
function isolatedPoints(chart: uPlot, series: number): number[] {
  const isSet = Array.from(chart.data[series] ?? [], (value) => typeof value === 'number');
  return isSet.flatMap((set, i) => (set && !isSet[i - 1] && !isSet[i + 1] ? [i] : []));
}
