import { useState } from 'preact/hooks';
import { call, credential, Failure } from '../api';
import type { Session } from '../model';
import { FailureNotice, Field } from '../ui/basics';

export function SignIn({ done }: { done: () => void }) {
  const [failure, setFailure] = useState<Failure>();
  const [key, setKey] = useState('');
  const enter = async (event: Event) => {
    event.preventDefault();
    credential.set(key.trim());
    try {
      await call<Session>('v1/session');
      done();
    } catch (mistake) {
      credential.set(null);
      setFailure(mistake as Failure);
    }
  };
  return (
    <main class="alone">
      <form class="card" onSubmit={(event) => void enter(event)}>
        <h1><img src="./icon.svg" alt="" width="28" height="28" /> Sign in to GoQueue</h1>
        <Field label="API key or token" hint="Stored until you close this tab. Create a key with goqueue key create.">
          <input type="password" name="key" value={key} autocomplete="off" required onInput={(event) => setKey(event.currentTarget.value)} />
        </Field>
        {failure && <FailureNotice failure={failure} />}
        <button class="main">Sign in</button>
      </form>
    </main>
  );
}
