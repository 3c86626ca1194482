import { useState } from 'preact/hooks';
import { call, part } from '../api';
import type { Json, Message } from '../model';
import { go, link } from '../route';
import { Field } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';

/** A new message, or a copy of another one to be edited. The one it is copied from stays as it is. */
export function PublishDialog({ topic, original, close }: { topic: string; original?: Message; close: () => void }) {
  const [key, setKey] = useState(original?.key ?? '');
  const [value, setValue] = useState(original?.value ?? '');
  const [headers, setHeaders] = useState(() => Object.entries(original?.headers ?? {}).flatMap(([name, said]) => (typeof said === 'string' && !name.startsWith('goqueue-') ? [`${name}: ${said}`] : [])).join('\n'));
  const [delay, setDelay] = useState('');
  const send = async () => {
    const named = headers.split('\n').filter((line) => line.trim()).map((line) => [line.split(':', 1)[0]?.trim() ?? '', line.slice(line.indexOf(':') + 1).trim()]);
    const stored = await call<Json<'PublishAnswer'>>(`v1/topics/${part(topic)}/publish`, { method: 'POST', body: { key: key || undefined, value, headers: Object.fromEntries(named), delay: delay || undefined } });
    go(link(['find'], { what: `${topic}/${stored.partition}/${stored.offset}` }));
  };
  return (
    <Dialog title={original ? `Publish a copy to ${topic}` : `Publish to ${topic}`} close={close}>
      <Field label="Key" hint="Optional. Messages with the same key are stored in order.">
        <input value={key} spellcheck={false} onInput={(event) => setKey(event.currentTarget.value)} />
      </Field>
      <Field label="Value"><textarea rows={8} value={value} spellcheck={false} onInput={(event) => setValue(event.currentTarget.value)} /></Field>
      <Field label="Headers" hint="One name: value pair per line">
        <textarea rows={2} value={headers} spellcheck={false} onInput={(event) => setHeaders(event.currentTarget.value)} />
      </Field>
      <Field label="Delay" hint="For example 10m or 2h. Leave empty to deliver immediately.">
        <input value={delay} spellcheck={false} onInput={(event) => setDelay(event.currentTarget.value)} />
      </Field>
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <Act name={`Publish to ${topic}`} act={send} done={close} />
      </div>
    </Dialog>
  );
}
