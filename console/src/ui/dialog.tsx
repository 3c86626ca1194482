import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Failure } from '../api';
import { visible } from '../format';
import { FailureNotice } from './basics';

/** A question in front of the page. The browser keeps the focus in it and closes it with Escape. */
export function Dialog({ title, close, children }: { title: string; close: () => void; children: ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    dialog.current?.showModal();
  }, []);
  return (
    <dialog ref={dialog} aria-labelledby={id} onClose={close}>
      <h2 id={id}>{visible(title)}</h2>
      {children}
    </dialog>
  );
}

/** A button that does something and says how it went. */
export function Act<T>({ name, isDangerous, isPlain, isReady = true, act, done }: { name: string; isDangerous?: boolean; isPlain?: boolean; isReady?: boolean; act: () => Promise<T>; done?: (answer: T) => void }) {
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState<Failure>();
  const run = async () => {
    setBusy(true);
    setFailure(undefined);
    try {
      const answer = await act();
      done?.(answer);
    } catch (mistake) {
      setFailure(mistake instanceof Failure
        ? mistake
        : new Failure({ status: 0, code: 'CONSOLE', title: 'Unexpected console error.', detail: String(mistake), retriable: false }));
    }
    setBusy(false);
  };
  return (
    <>
      {failure && <FailureNotice failure={failure} />}
      <button type="button" class={isDangerous ? 'danger' : isPlain ? undefined : 'main'} disabled={!isReady || isBusy} onClick={() => void run()}>
        {isBusy ? 'Working…' : visible(name)}
      </button>
    </>
  );
}
