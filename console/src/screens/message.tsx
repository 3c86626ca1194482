import { useState } from 'preact/hooks';
import { address, call, download, part } from '../api';
import { bytes, visible, visibleLines } from '../format';
import { type Live, useLive } from '../live';
import type { HeaderValue, Json, Message } from '../model';
import { fromBase64, hexLines, indentJson, type Token } from '../payload';
import { link } from '../route';
import { Copy, Empty, Facts, Loaded, Said, Time } from '../ui/basics';
import { Act } from '../ui/dialog';
import { PublishDialog } from './publish';
import { Table } from '../ui/table';

const previewBytes = 64 << 10;
const colouredLines = 400;
const hexRows = 256;

type View = 'schema' | 'json' | 'text' | 'hex';

const titles: Record<View, string> = { schema: 'Decoded', json: 'JSON', text: 'Text', hex: 'Hex' };

interface Decoded extends Json<'DecodedAnswer'> {
  /** The version of a subject that it is; null for none that may be seen. */
  version: { subject: string; version: number } | null;
}

export function MessageDetail({ topic, id, mayPublish, back }: { topic: string; id: string; mayPublish: boolean; back: string }) {
  const [partition = '0', offset = '0'] = id.split('.');
  const place = `v1/topics/${part(topic)}/partitions/${part(partition)}/messages`;
  const live = useLive(`${place} ${offset}`, (signal) => call<{ messages: Message[] }>(address(place, { offset, limit: 1, valueLimit: previewBytes }), { signal }), 0);
  return (
    <section class="detail" aria-label={`Message ${offset} of partition ${partition}`}>
      <p class="up"><a href={back} data-back>Close</a></p>
      <Loaded live={live}>
        {({ messages: [message] }) =>
          message?.offset === Number(offset)
            ? <Content topic={topic} message={message} place={place} mayPublish={mayPublish} />
            : <Empty title="There is no message at this offset.">
              <p>The message has expired or was removed by retention or compaction, or the offset holds an internal record.</p>
            </Empty>
        }
      </Loaded>
    </section>
  );
}

function Content({ topic, message, place, mayPublish }: { topic: string; message: Message; place: string; mayPublish: boolean }) {
  const [isCopying, setCopying] = useState(false);
  const decoded = useDecoded(message, `${place}/${message.offset}/decoded`);
  const [suited, why] = viewOf(message, decoded);
  const [own, choose] = useState<View>();
  const chosen = own ?? suited;
  const headers = Object.entries(message.headers);
  const name = `${topic}-${message.partition}-${message.offset}.bin`;
  const raw = `${place}/${message.offset}/raw`;
  return (
    <>
      <Facts
        facts={[
          ['Time', <Time at={message.timestamp} hasMillis />],
          ['Partition', message.partition],
          ['Offset', message.offset],
          ['Key', message.keyBase64 ? <><Said text={message.keyBase64} /> <small>(base64)</small></> : <Said text={message.key} />],
          ['Size', bytes(message.valueSize)],
          ['Priority', message.priority],
        ]}
      />
      <div class="title">
        <h2>Value</h2>
        <div class="choice" role="group" aria-label="Display format">
          {([...(decoded?.data ? ['schema' as const] : []), 'json', 'text', 'hex'] as const).map((view) => <button type="button" aria-pressed={chosen === view} onClick={() => choose(view)} key={view}>{titles[view]}</button>)}
        </div>
      </div>
      <p class="small muted">
        {chosen === suited ? visible(why) : 'Shown in the selected format.'}
        {message.truncated && ` Showing the first ${bytes(previewBytes)} of ${bytes(message.valueSize)}. Download the value to see all of it.`}
      </p>
      {chosen === 'schema' && decoded?.data ? <Coloured lines={indentJson(decoded.data.json) ?? [[{ kind: 'text', text: decoded.data.json }]]} /> : <Value message={message} view={chosen} />}
      <div class="actions left">
        <Act name="Download value" isPlain act={() => download(raw, name)} />
        {message.value && !message.truncated && <Copy text={message.value} label="Copy value" />}
        {mayPublish && message.valueBase64 === undefined && !message.truncated && <button type="button" onClick={() => setCopying(true)}>Publish an edited copy</button>}
        {isCopying && <PublishDialog topic={topic} original={message} close={() => setCopying(false)} />}
        <a class="button" href={link(['find'], { what: `${topic}/${message.partition}/${message.offset}` })}>View state and trace</a>
        <Copy text={() => `curl '${new URL(address(place, { offset: message.offset, limit: 1 }), document.baseURI)}'`} label="Copy as curl" />
      </div>
      <h2>Headers</h2>
      {headers.length === 0 ? <p class="muted">none</p> : (
        <Table label="Headers" rows={headers} rowKey={([header]) => header} columns={[{ name: 'Name', cell: ([header]) => <Said text={header} /> }, { name: 'Value', cell: ([, value]) => (Array.isArray(value) ? value : [value]).map((one, i) => <div key={i}><Header value={one} /></div>), class: 'preview' }]} />
      )}
    </>
  );
}

const Header = ({ value }: { value: HeaderValue }) => (value !== null && typeof value === 'object' ? <><code>{value.$base64}</code> <small>(base64)</small></> : <Said text={value} />);

/** What the schema makes of the value; undefined when the message names none. */
function useDecoded(message: Message, where: string): Live<Decoded> | undefined {
  const isCoded = 'schema-id' in message.headers || message.value?.startsWith('\0') || message.valueBase64?.startsWith('AA');
  const live = useLive(isCoded ? where : 'nothing', async (signal): Promise<Decoded> => {
    if (!isCoded) throw new Error('not asked');
    const decoded = await call<Omit<Decoded, 'version'>>(address(where, { valueLimit: previewBytes }), { signal });
    const versions = await call<{ subject: string; version: number }[]>(`schemas/schemas/ids/${decoded.schemaId}/versions`, { signal }).catch(() => []);
    return { ...decoded, version: versions[0] ?? null };
  }, 0);
  return isCoded ? live : undefined;
}

function viewOf(message: Message, decoded: Live<Decoded> | undefined): [View, string] {
  if (decoded?.data)
    return [
      'schema',
      `Decoded with ${decoded.data.version ? `${decoded.data.version.subject} version ${decoded.data.version.version}` : `schema ${decoded.data.schemaId}`} (${decoded.data.schemaType}).`,
    ];
  if (message.valueBase64 !== undefined || decoded)
    return [
      'hex',
      decoded?.failure
        ? `Shown as hex because schema decoding failed: ${decoded.failure.problem.detail}`
        : 'Shown as hex because the value is not text.',
    ];
  return message.value && indentJson(message.value)
    ? ['json', 'Shown as JSON. Numbers keep their original precision.']
    : ['text', 'Shown as text.'];
}

function Value({ message, view }: { message: Message; view: View }) {
  if (message.value === null) return <p class="muted">Null value (tombstone). In a compacted topic, it deletes the key.</p>;
  if (view === 'hex') {
    const content = message.valueBase64 !== undefined ? fromBase64(message.valueBase64) : new TextEncoder().encode(message.value);
    return <pre class="value" tabIndex={0}>
      {hexLines(content, hexRows).join('\n')}
      {content.length > hexRows * 16 && `\n… showing the first ${hexRows * 16} bytes`}
    </pre>;
  }
  const text = message.value ?? new TextDecoder().decode(fromBase64(message.valueBase64 ?? ''));
  const lines = view === 'json' ? indentJson(text) : null;
  if (view === 'json' && !lines) return <><p class="small">The value is not valid JSON.</p><Plain text={text} /></>;
  return lines ? <Coloured lines={lines} /> : <Plain text={text} />;
}

export const Plain = ({ text }: { text: string }) => <pre class="value" tabIndex={0}>{visibleLines(text)}</pre>;

/** Only the first lines have colours: thousands of coloured words make a browser slow. */
export const Coloured = ({ lines }: { lines: Token[][] }) => (
  <pre class="value" tabIndex={0}>
    {lines.slice(0, colouredLines).map((line, i) => <span key={i}>{line.map((token, j) => (token.kind === 'mark' ? token.text : <span class={token.kind} key={j}>{visible(token.text)}</span>))}{'\n'}</span>)}
    {lines.slice(colouredLines).map((line) => line.map((token) => visible(token.text)).join('')).join('\n')}
  </pre>
);
