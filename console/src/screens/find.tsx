import { useState } from 'preact/hooks';
import { address, call, part } from '../api';
import { duration, visible } from '../format';
import { type Live, useLive } from '../live';
import type { Browsed, MessageState, Trace, TraceEvent, Traces } from '../model';
import { go, link, type Route } from '../route';
import { Empty, Field, Icon, Loaded, type Mood, Notice, Said, Time } from '../ui/basics';
import { Table } from '../ui/table';
import { verdictOf } from '../verdict';

/** What somebody may know of a message: its place, its trace, or its key and topic. */
export function placeIn(text: string): { place?: [string, string, string]; trace?: string } {
  const place = /^\s*([A-Za-z0-9._-]+)\/(\d+)\/(\d+)\s*$/.exec(text);
  if (place) return { place: [place[1] ?? '', place[2] ?? '', place[3] ?? ''] };
  const trace = /^\s*(?:[0-9a-f]{2}-)?([0-9a-f]{32})(?:-[0-9a-f]{16}-[0-9a-f]{2})?\s*$/.exec(text);
  return trace ? { trace: trace[1] } : {};
}

export function FindScreen({ route }: { route: Route }) {
  const [what, topic, header, from] = ['what', 'topic', 'header', 'from'].map((name) => route.query.get(name) ?? '') as [string, string, string, string];
  const [typed, setTyped] = useState(what);
  const [typedTopic, setTopic] = useState(topic);
  const [typedHeader, setHeader] = useState(header);
  const [typedFrom, setFrom] = useState(from);
  const { place, trace } = placeIn(what);
  const search = (event: Event) => {
    event.preventDefault();
    go(link(['find'], { what: typed.trim(), topic: typedTopic.trim(), header: typedHeader.trim(), from: typedFrom }));
  };
  return (
    <>
      <h1 tabIndex={-1}>Find a message</h1>
      <form class="tools ask" onSubmit={search}>
        <Field label="Location, trace ID or key" hint="topic/partition/offset, a 32-digit trace ID, or a message key">
          <input value={typed} spellcheck={false} autocomplete="off" onInput={(event) => setTyped(event.currentTarget.value)} />
        </Field>
        <Field label="Topic" hint="Required for key, header or time">
          <input value={typedTopic} spellcheck={false} autocomplete="off" onInput={(event) => setTopic(event.currentTarget.value)} />
        </Field>
        <Field label="Header" hint="name or name=value">
          <input value={typedHeader} spellcheck={false} autocomplete="off" onInput={(event) => setHeader(event.currentTarget.value)} />
        </Field>
        <Field label="Published since (local time)" hint="Shows the oldest matches first">
          <input type="datetime-local" step="1" value={typedFrom} onInput={(event) => setFrom(event.currentTarget.value)} />
        </Field>
        <button class="main">Find</button>
      </form>
      {place ? <OnePlace topic={place[0]} partition={place[1]} offset={place[2]} key={what} />
        : trace ? <OneTrace id={trace} key={trace} />
        : topic && (what || header || from) ? <Among topic={topic} filter={{ key: what, header }} from={from} key={route.query.toString()} />
        : what || header || from ? <Empty title="Enter a topic.">
          <p>A search by key, header or time requires a topic. You can also enter topic/partition/offset.</p>
        </Empty>
        : <Empty title="Look up a message."><p>The result shows the current state of the message and its trace events.</p></Empty>}
    </>
  );
}

function OnePlace({ topic, partition, offset }: { topic: string; partition: string; offset: string }) {
  const live = useLive(`${topic}/${partition}/${offset}`, async (signal) => {
    const [state, traces] = await Promise.all([
      call<MessageState>(`v1/topics/${part(topic)}/partitions/${partition}/messages/${offset}/state`, { signal }),
      call<Traces>(address('v1/traces/search', { topic, partition, offset }), { signal }).catch((): Traces => ({ messages: [], silentNodes: [] })),
    ]);
    return { state, traces };
  });
  return (
    <Loaded live={live}>
      {({ state, traces }) => {
        const sentence = verdictOf(state, traces.messages[0], Number(offset));
        return (
          <>
            <section class={`verdict ${moodOf(sentence)}`} aria-label="Message state">
              <Icon of="find" />
              <p role="status">{visible(sentence)}</p>
            </section>
            {state.state === 'readable' && <p class="after">
              <a href={link(['topics', topic], { start: 'offset', partition, from: offset, message: `${partition}.${offset}` })}>
                View message
              </a>
            </p>}
            <Life traces={traces} />
          </>
        );
      }}
    </Loaded>
  );
}

const moodOf = (sentence: string): Mood =>
  (/^(Dead-lettered|Discarded|Expired unread|Failed)/.test(sentence)
    ? 'bad'
    : /^(Skipped|Transaction aborted)/.test(sentence) ? 'warn' : /^(Acknowledged|Redriven)/.test(sentence) ? 'good' : 'calm');

function OneTrace({ id }: { id: string }) {
  const live = useLive(`trace ${id}`, (signal) => call<Traces>(`v1/traces/${id}`, { signal }));
  return <Loaded live={live}>{(traces) => <Life traces={traces} hasPlaces />}</Loaded>;
}

/** The newest that fit, or the first ones from a time on. */
function Among({ topic, filter, from }: { topic: string; filter: { key: string; header: string }; from: string }) {
  const where = address(`v1/topics/${part(topic)}/messages`, { ...filter, ...(from && { order: 'oldest', fromTime: new Date(from).toISOString() }), valueLimit: 100, budgetMs: 5000 });
  const live: Live<Browsed> = useLive(where, (signal) => call<Browsed>(where, { signal }), 0);
  return (
    <Loaded live={live}>
      {(found) => (
        <>
          {found.messages.length === 0 ? <Empty title={found.left > 0 ? 'No matches so far.' : 'No matching messages.'} /> : (
            <Table
              label="Messages found"
              rows={found.messages}
              rowKey={(message) => `${message.partition}.${message.offset}`}
              columns={[
                { name: 'Time', cell: (message) => <a href={link(['find'], { what: `${topic}/${message.partition}/${message.offset}` })}><Time at={message.timestamp} hasMillis /></a> },
                { name: 'Topic/partition/offset', cell: (message) => `${topic}/${message.partition}/${message.offset}`, isExtra: true },
                { name: 'Key', cell: (message) => <Said text={message.keyBase64 ?? message.key} />, class: 'key', isExtra: true },
                { name: 'Value', cell: (message) => <Said text={message.valueBase64 ? 'binary' : message.value} />, class: 'preview' },
              ]}
            />
          )}
          {found.left > 0 && <p class="pages">
            Searched {found.searched} offsets. <a href={link(['topics', topic], { ...filter, ...(from && { start: 'time', from }) })}>
              Continue searching in {topic}
            </a>
          </p>}
        </>
      )}
    </Loaded>
  );
}

/** Everything that was recorded, in order of time. */
function Life({ traces, hasPlaces }: { traces: Traces; hasPlaces?: boolean }) {
  return (
    <>
      {traces.silentNodes.length > 0 && <Notice
        mood="warn"
        title={`No response from ${traces.silentNodes.join(', ')}: some trace events may be missing.`}
      />}
      {traces.messages.length === 0 && <Empty title="No trace events were found.">
        <p>
          Failed messages are always traced. Other messages are sampled according to the topic's tracing setting. The oldest events are
          deleted when the trace store is full.
        </p>
      </Empty>}
      {traces.messages.map((trace) => (
        <section key={trace.traceId + trace.offset}>
          <h2>
            {hasPlaces
              ? <a href={link(['find'], { what: `${trace.topic}/${trace.partition}/${trace.offset}` })}>
                {trace.topic}/{trace.partition}/{trace.offset}
              </a>
              : 'Message trace'}
          </h2>
          <ol class="timeline">{trace.events.map((event, i) => <Step trace={trace} event={event} key={i} />)}</ol>
          <p class="small muted">Trace ID <code>{trace.traceId}</code></p>
        </section>
      ))}
    </>
  );
}

const bad = new Set(['nacked', 'rejected', 'timed-out', 'expired', 'dead-lettered', 'discarded']);

const Step = ({ trace, event }: { trace: Trace; event: TraceEvent }) => (
  <li class={bad.has(event.step) ? 'bad' : event.step === 'acked' ? 'good' : 'calm'}>
    <Time at={event.timeMs} hasMillis />
    <span class="muted">+{duration(event.timeMs - trace.startedMs)}</span>
    <strong>{event.step}</strong>
    <span>
      {event.group && <>group <Said text={event.group} /> </>}
      {event.consumer && <>consumer <Said text={event.consumer} /> </>}
      {event.attempt !== null && <>attempt {event.attempt} </>}
      {event.untilMs !== null && <>until <Time at={event.untilMs} /> </>}
      {event.reason && <>{event.step !== 'moved' && event.step !== 'cancelled' && 'reason: '}<Said text={event.reason} /> </>}
      {(event.topic !== trace.topic || event.offset !== trace.offset) && <>as <a href={link(['topics', event.topic], { start: 'offset', partition: event.partition, from: event.offset, message: `${event.partition}.${event.offset}` })}>{event.topic}/{event.partition}/{event.offset}</a> </>}
      {event.node && <span class="muted">on {event.node}</span>}
    </span>
  </li>
);

