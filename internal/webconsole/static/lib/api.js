// Requests to the node that served the page. The token lasts as long as the browser tab.

const tokenKey = 'shoal-token';
const requestTimeoutMs = 35_000; // longer than the node's own limit, so that its reason arrives first

export const databases = 16;
export const valueLimit = 64 * 1024;

// Failure is a request that did not succeed. Its kind is "offline", "login", "denied" or "error".
export class Failure extends Error {
  constructor(kind, message) {
    super(message);
    this.kind = kind;
  }
}

let sessionEnded = () => {};

// onSessionEnd sets the function that is called when the node no longer accepts the token.
export function onSessionEnd(listener) {
  sessionEnded = listener;
}

async function post(name, body, timeoutMs = requestTimeoutMs) {
  const token = sessionStorage.getItem(tokenKey);
  let response, text;
  try {
    response = await fetch(`api/${name}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(timeoutMs),
    });
    text = await response.text();
  } catch {
    throw new Failure('offline', 'The node that serves this console does not answer.');
  }
  if (response.ok) return JSON.parse(text);
  if (response.status === 401 && token && token === sessionStorage.getItem(tokenKey)) {
    sessionStorage.removeItem(tokenKey);
    sessionEnded();
  }
  throw new Failure({ 401: 'login', 403: 'denied' }[response.status] ?? 'error', reasonOf(response, text));
}

function reasonOf(response, text) {
  try {
    return JSON.parse(text).error;
  } catch {
    return `The request failed with status ${response.status}.`; // a proxy's own page, for example
  }
}

export async function logIn(user, password) {
  const { token, ...session } = await post('login', { user, password });
  sessionStorage.setItem(tokenKey, token);
  return session;
}

// resume returns the session of this tab, or a new one if no password is needed, or else null.
export async function resume() {
  try {
    return await (sessionStorage.getItem(tokenKey) ? post('session', {}) : logIn('', ''));
  } catch (failure) {
    if (failure.kind === 'login') return null;
    throw failure;
  }
}

export async function logOut() {
  await post('logout', {}).catch(() => {}); // a token that the node still knows expires by itself
  sessionStorage.removeItem(tokenKey);
}

// command runs a command as the logged-in user and returns its reply. An error reply is thrown.
// The options are db, cut (the most bytes of each string), node (in the playground) and timeoutMs.
export async function command(args, { timeoutMs, ...options } = {}) {
  const words = args.map((arg) => (typeof arg === 'number' ? String(arg) : arg));
  const { reply } = await post('command', { args: words, ...options }, timeoutMs);
  if (reply?.error !== undefined) throw new Failure(reply.error.startsWith('NOPERM') ? 'denied' : 'error', reply.error);
  return reply;
}

// refusal returns why the user may not run a command, or null if the user may.
export async function refusal(args) {
  const { allowed, reason } = await post('allowed', { args });
  return allowed ? null : reason;
}

export const playground = (action, a, b) => post('playground', { action, a, b });
