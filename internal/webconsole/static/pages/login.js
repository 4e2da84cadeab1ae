// The login form. Its users and passwords are those of AUTH.

import { logIn } from '../lib/api.js';
import { html, useEffect, useState } from '../lib/preact.js';
import { useAction } from '../lib/requests.js';
import { Button, Form, Input } from '../ui/forms.js';
import { Failed, Notice } from '../ui/status.js';

export function Login({ expired, onLogin }) {
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const { run, busy, failure } = useAction();
  useEffect(() => { document.title = 'Log in · shoal'; }, []);
  return html`
    <main class="login">
      <div class="brand"><img src="icon.svg" alt="" width="36" height="36" />shoal</div>
      <${Form} class="card stack" onSubmit=${() => run(async () => onLogin(await logIn(user, password)))}>
        <div>
          <h1>Log in</h1>
          <p class="muted">Use the name and password that you give to AUTH. The console can do what that user can.</p>
        </div>
        ${expired && !failure && html`<${Notice} tone="info">Your session has ended. Log in again.<//>`}
        <${Input} label="User" name="user" placeholder="default" autocomplete="username" autofocus
          value=${user} onChange=${setUser} />
        <${Input} label="Password" name="password" type="password" autocomplete="current-password"
          value=${password} onChange=${setPassword} />
        <${Failed} failure=${failure} />
        <${Button} type="submit" class="primary" busy=${busy}>Log in<//>
      <//>
    </main>`;
}
