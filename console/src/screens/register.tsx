import { useState } from 'preact/hooks';
import { call, part } from '../api';
import { visible } from '../format';
import { go, link } from '../route';
import { Field, Notice } from '../ui/basics';
import { Act, Dialog } from '../ui/dialog';
import { PlanDialog } from '../ui/plan';

export interface Version {
  version: number;
  id: number;
  schemaType?: string;
  schema: string;
}

/** Says whether the schema fits the versions before, and registers it. */
export function NewVersion({ subject, based, close }: { subject?: string; based?: Version; close: () => void }) {
  const [name, setName] = useState(subject ?? '');
  const [type, setType] = useState(based?.schemaType ?? 'AVRO');
  const [schema, setSchema] = useState(based?.schema ?? '');
  const [check, setCheck] = useState<{ is_compatible: boolean; messages?: string[] }>();
  const body = { schema, schemaType: type };
  const edit = (change: () => void) => {
    change();
    setCheck(undefined);
  };
  return (
    <Dialog title={subject ? `New version of ${subject}` : 'Register a schema'} close={close}>
      {!subject && <Field label="Subject" hint="For example, orders-value for the values of topic orders">
        <input
          value={name}
          spellcheck={false}
          autocomplete="off"
          onInput={(event) => edit(() => setName(event.currentTarget.value.trim()))}
        />
      </Field>}
      {!subject && <Field label="Schema type">
        <select value={type} onChange={(event) => edit(() => setType(event.currentTarget.value))}>
          {['AVRO', 'JSON', 'PROTOBUF'].map((one) => <option key={one}>{one}</option>)}
        </select>
      </Field>}
      <Field label="Schema"><textarea rows={12} value={schema} spellcheck={false} onInput={(event) => edit(() => setSchema(event.currentTarget.value))} /></Field>
      {check && <Notice
        mood={check.is_compatible ? 'good' : 'bad'}
        title={check.is_compatible
          ? 'The schema is compatible with earlier versions.'
          : 'The schema is not compatible with earlier versions.'}
      >
        {check.messages?.length ? <ul>{check.messages.map((text) => <li key={text}>{visible(text)}</li>)}</ul> : undefined}
      </Notice>}
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        {subject && <Act
          name="Check compatibility"
          isPlain
          isReady={schema.trim() !== ''}
          act={async () =>
            setCheck(await call(`schemas/compatibility/subjects/${part(name)}/versions?verbose=true`, { method: 'POST', body }))}
        />}
        <Act name="Register" isReady={name !== '' && schema.trim() !== '' && check?.is_compatible !== false} act={() => call(`schemas/subjects/${part(name)}/versions`, { method: 'POST', body })} done={() => { close(); go(link(['schemas', name])); }} />
      </div>
    </Dialog>
  );
}

const levels = ['BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE', 'NONE'];

export function Compatibility({ subject, now, close }: { subject: string; now?: string; close: () => void }) {
  const [level, setLevel] = useState(now ?? 'BACKWARD');
  return (
    <PlanDialog title={`Compatibility of ${subject}`} name={`Change to ${level}`} act={{ path: `schemas/config/${part(subject)}`, method: 'PUT', body: { compatibility: level } }} close={close}>
      <Field label="Compatibility level">
        <select value={level} onChange={(event) => setLevel(event.currentTarget.value)}>
          {levels.map((one) => <option key={one}>{one}</option>)}
        </select>
      </Field>
    </PlanDialog>
  );
}
