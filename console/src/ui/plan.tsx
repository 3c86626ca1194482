import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { address, call, Failure } from '../api';
import { useLive } from '../live';
import type { Proto } from '../model';
import { Field, Loaded, Said } from './basics';
import { Act, Dialog } from './dialog';
import { Table } from './table';

/** A call that the node can show before it does it. */
export interface Plannable {
  path: string;
  /** POST unless it says something else. */
  method?: string;
  query?: Record<string, string | number | boolean | undefined>;
  body?: unknown;
}

type Plan = Proto<'Plan'>;

interface PlannedProps<T> {
  act: Plannable;
  /** Of the button that does it. */
  name: string;
  isDangerous?: boolean;
  /** Has to be written by hand, where data is lost. */
  written?: string;
  close: () => void;
  /** Gets what the node answers when it is done. */
  done?: (answer: T) => void;
}

/** Shows what the node would change, and has it do exactly that. When somebody else was quicker it says so, and the new plan is there. */
export function Planned<T>({ act, name, isDangerous, written, close, done = close }: PlannedProps<T>) {
  const [typed, setTyped] = useState('');
  const method = act.method ?? 'POST';
  const ask = <A,>(query: Record<string, string | boolean>, signal?: AbortSignal) =>
    call<A>(address(act.path, { ...act.query, ...query }), { method, body: method === 'DELETE' ? undefined : (act.body ?? {}), signal, timeoutMs: 60_000 });
  const plan = useLive(JSON.stringify(act), (signal) => ask<Plan>({ dryRun: true }, signal), 0);
  const run = async () => {
    try {
      return await ask<T>({ plan: plan.data?.id ?? '' });
    } catch (mistake) {
      if (mistake instanceof Failure && mistake.problem.status === 412) plan.retry();
      throw mistake;
    }
  };
  const changes = plan.data?.changes ?? [];
  return (
    <>
      <Loaded live={plan}>
        {() => changes.length === 0 ? <p role="status">Nothing would change.</p> : (
          <div class="plan" role="status">
            <Table label="Plan" rows={changes} rowKey={(change) => change.what} columns={[
              { name: 'Change', cell: (change) => <Said text={change.what} /> },
              {
                name: 'Current',
                cell: (change) => (change.from === null ? <span class="muted">none</span> : <del><Said text={change.from} /></del>),
              },
              {
                name: 'Planned',
                cell: (change) => (change.to === null ? <span class="muted">removed</span> : <ins><Said text={change.to} /></ins>),
              },
            ]} />
          </div>
        )}
      </Loaded>
      {written && changes.length > 0 && <Field label={`Type ${written} to confirm`}>
        <input value={typed} spellcheck={false} autocomplete="off" onInput={(event) => setTyped(event.currentTarget.value)} />
      </Field>}
      <div class="actions">
        <button type="button" onClick={close}>Cancel</button>
        <Act name={name} isDangerous={isDangerous} isReady={changes.length > 0 && (!written || typed === written)} act={run} done={done} />
      </div>
    </>
  );
}

export const PlanDialog = <T,>({ title, children, ...planned }: PlannedProps<T> & { title: string; children?: ComponentChildren }) => (
  <Dialog title={title} close={planned.close}>
    {children}
    <Planned {...planned} />
  </Dialog>
);
