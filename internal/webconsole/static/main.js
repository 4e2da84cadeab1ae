// The entry point: it shows the login form or, with a session, the console.

import { logOut, onSessionEnd, resume } from './lib/api.js';
import { html, render, useEffect, useState } from './lib/preact.js';
import { useLoad } from './lib/requests.js';
import { Login } from './pages/login.js';
import { Shell } from './shell.js';
import { Loaded } from './ui/status.js';

function Console({ resumed }) {
  const [{ session, expired }, setState] = useState({ session: resumed });
  useEffect(() => onSessionEnd(() => setState({ expired: true })), []);
  if (!session) return html`<${Login} expired=${expired} onLogin=${(started) => setState({ session: started })} />`;
  return html`<${Shell} session=${session} onLogOut=${() => logOut().then(() => setState({}))} />`;
}

function App() {
  return html`<${Loaded} result=${useLoad(resume, [])}>${(resumed) => html`<${Console} resumed=${resumed} />`}<//>`;
}

render(html`<${App} />`, document.getElementById('app'));
