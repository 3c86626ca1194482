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
        <Field label="Place, trace id or key" hint="orders/2/4711, 32 digits of a traceparent, or the key of the message">
          <input value={typed} spellcheck={false} autocomplete="off" onInput={(event) => setTyped(event.currentTarget.value)} />
        </Field>
        <Field label="Topic" hint="For a key, a header or a time"><input value={typedTopic} spellcheck={false} autocomplete="off" onInput={(event) => setTopic(event.currentTarget.value)} /></Field>
        <Field label="Header" hint="name=value, or its name"><input value={typedHeader} spellcheck={false} autocomplete="off" onInput={(event) => setHeader(event.currentTarget.value)} /></Field>
        <Field label="Published from (local)" hint="The first ones from then on"><input type="datetime-local" step="1" value={typedFrom} onInput={(event) => setFrom(event.currentTarget.value)} /></Field>
        <button class="main">Find</button>
      </form>
      {place ? <OnePlace topic={place[0]} partition={place[1]} offset={place[2]} key={what} />
        : trace ? <OneTrace id={trace} key={trace} />
        : topic && (what || header || from) ? <Among topic={topic} filter={{ key: what, header }} from={from} key={route.query.toString()} />
        : what || header || from ? <Empty title="In which topic?"><p>A key, a header or a time alone could be anywhere. Name the topic, or write topic/partition/offset.</p></Empty>
        : <Empty title="Where did it go?"><p>You get one sentence, and everything that was recorded of the message.</p></Empty>}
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
            <section class={`verdict ${moodOf(sentence)}`} aria-label="Verdict"><Icon of="find" /><p role="status">{visible(sentence)}</p></section>
            {state.state === 'readable' && <p class="after"><a href={link(['topics', topic], { start: 'offset', partition, from: offset, message: `${partition}.${offset}` })}>Show the message</a></p>}
            <Life traces={traces} />
          </>
        );
      }}
    </Loaded>
  );
}

const moodOf = (sentence: string): Mood => (/^(Dead letter|Given up|Expired unread|Failed)/.test(sentence) ? 'bad' : /^(Skipped|Its transaction)/.test(sentence) ? 'warn' : /^(Acknowledged|Sent again)/.test(sentence) ? 'good' : 'calm');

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
          {found.messages.length === 0 ? <Empty title={found.left > 0 ? 'Not found so far.' : 'No message fits.'} /> : (
            <Table
              label="Messages found"
              rows={found.messages}
              rowKey={(message) => `${message.partition}.${message.offset}`}
              columns={[
                { name: 'Time', cell: (message) => <a href={link(['find'], { what: `${topic}/${message.partition}/${message.offset}` })}><Time at={message.timestamp} hasMillis /></a> },
                { name: 'Place', cell: (message) => `${topic}/${message.partition}/${message.offset}`, isExtra: true },
                { name: 'Key', cell: (message) => <Said text={message.keyBase64 ?? message.key} />, class: 'key', isExtra: true },
                { name: 'Value', cell: (message) => <Said text={message.valueBase64 ? 'binary' : message.value} />, class: 'preview' },
              ]}
            />
          )}
          {found.left > 0 && <p class="pages">{found.searched} offsets were searched. <a href={link(['topics', topic], { ...filter, ...(from && { start: 'time', from }) })}>Search on among the messages of {topic}</a></p>}
        </>
      )}
    </Loaded>
  );
}

/** Everything that was recorded, in order of time. */
function Life({ traces, hasPlaces }: { traces: Traces; hasPlaces?: boolean }) {
  return (
    <>
      {traces.silentNodes.length > 0 && <Notice mood="warn" title={`What ${traces.silentNodes.join(', ')} recorded is missing: no answer.`} />}
      {traces.messages.length === 0 && <Empty title="Nothing was recorded of it."><p>A topic records the lives of messages that fail, and of others as its setting tracing says. Old records go when there is no more room.</p></Empty>}
      {traces.messages.map((trace) => (
        <section key={trace.traceId + trace.offset}>
          <h2>{hasPlaces ? <a href={link(['find'], { what: `${trace.topic}/${trace.partition}/${trace.offset}` })}>{trace.topic}/{trace.partition}/{trace.offset}</a> : 'What happened'}</h2>
          <ol class="timeline">{trace.events.map((event, i) => <Step trace={trace} event={event} key={i} />)}</ol>
          <p class="small muted">Trace id <code>{trace.traceId}</code></p>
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
      {event.reason && <>{event.step !== 'moved' && event.step !== 'cancelled' && 'because '}<Said text={event.reason} /> </>}
      {(event.topic !== trace.topic || event.offset !== trace.offset) && <>as <a href={link(['topics', event.topic], { start: 'offset', partition: event.partition, from: event.offset, message: `${event.partition}.${event.offset}` })}>{event.topic}/{event.partition}/{event.offset}</a> </>}
      {event.node && <span class="muted">on {event.node}</span>}
    </span>
  </li>
);

