// Requests to the node that served the page. The token lasts as long as the browser tab.

const tokenKey = 'shoal-token';
const requestTimeoutMs = 35_000; // longer than the node's own limit, so that its reason arrives first

export const databases = 16;
export const valueLimit = 64 * 1024;

// Failure is a request that did not succeed. Its kind is "offline", "login", "denied", "large" (of the reply),
// "changed" (by another client) or "error".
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

// The tab's storage holds only what belongs to the session, such as the history of the command line.
const forgetSession = () => sessionStorage.clear();

async function post(name, body, { timeoutMs = requestTimeoutMs, signal } = {}) {
  const token = sessionStorage.getItem(tokenKey);
  let response, text;
  try {
    response = await fetch(`api/${name}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) },
      body: JSON.stringify(body),
      signal: AbortSignal.any([AbortSignal.timeout(timeoutMs), ...(signal ? [signal] : [])]),
    });
    text = await response.text();
  } catch {
    if (signal?.aborted) throw new Failure('error', 'Stopped waiting. The command may or may not take effect.');
    throw new Failure('offline', 'The node that serves this console does not answer.');
  }
  if (response.ok) return JSON.parse(text);
  if (response.status === 401 && token && token === sessionStorage.getItem(tokenKey)) {
    forgetSession();
    sessionEnded();
  }
  const kind = { 401: 'login', 403: 'denied', 422: 'large' }[response.status] ?? 'error';
  throw new Failure(kind, reasonOf(response, text));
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
  forgetSession();
}

const wordsOf = (args) => args.map((arg) => (typeof arg === 'number' ? String(arg) : arg));

function unlessError(reply) {
  if (reply?.error !== undefined) throw new Failure(reply.error.startsWith('NOPERM') ? 'denied' : 'error', reply.error);
  return reply;
}

// send runs a command as the logged-in user and returns {reply, digest}. The options are db, cut (the most bytes of
// each string), digest, statuses, node (in the playground), timeoutMs and signal.
export const send = (args, { timeoutMs, signal, ...options } = {}) => (
  post('command', { args: wordsOf(args), ...options }, { timeoutMs, signal }));

// command is send for only the reply. An error reply is thrown.
export const command = async (args, options) => unlessError((await send(args, options)).reply);

// pipeline returns the replies of up to 256 commands, each of which may be {error}.
export async function pipeline(commands, options) {
  return (await post('pipeline', { commands: commands.map(wordsOf), ...options })).replies;
}

// observe is command for a read that a transaction will depend on. It returns {reply, check}.
export async function observe(args, options) {
  const { reply, digest } = await send(args, { ...options, digest: true });
  return { reply: unlessError(reply), check: { args: wordsOf(args), digest } };
}

export const changedMeanwhile = () => new Failure('changed',
  'Nothing was saved, because another client has changed this since you opened it. Reload it, and try again.');

// transaction runs commands on a key atomically, unless it has a conflict, or one of the observed reads would now get
// another reply.
export async function transaction(db, key, observed, commands) {
  const { outcome, reply } = await post('transaction', {
    db, key, checks: observed.map(({ check }) => check), commands: commands.map(wordsOf),
  });
  if (outcome === 'changed') throw changedMeanwhile();
  if (outcome === 'conflict') throw new Failure('error', 'Nothing was saved: resolve the conflict of this key first.');
  if (outcome === 'contended') {
    throw new Failure('error', 'Nothing was saved, because other clients keep writing this key. Try again.');
  }
  return unlessError(reply).map(unlessError);
}

// shrinking calls read with a number of elements, and again with fewer while the reply is too large.
export async function shrinking(count, read) {
  try {
    return await read(count);
  } catch (failure) {
    if (failure.kind !== 'large' || count === 1) throw failure;
    return shrinking(Math.ceil(count / 10), read);
  }
}

// inspect returns {allowed, reason, secret} without running a command. A secret command may hold a password.
export const inspect = (args, options) => post('allowed', { args: wordsOf(args), ...options });

// refusal returns why the user may not run a command, or null if the user may.
export async function refusal(args, options) {
  const { allowed, reason } = await inspect(args, options);
  return allowed ? null : reason;
}

// selectRefusal is refusal for the databases other than 0.
export const selectRefusal = () => refusal(['SELECT', '1'], { only_acl: true });

// numberOf returns an integer reply as a number, which is rounded if it is very large.
export const numberOf = (reply) => Number(reply.integer ?? reply);

export const playground = (action, a, b) => post('playground', { action, a, b });
