// Hooks that tie requests to the life of a component.

import { refusal } from './api.js';
import { useEffect, useMemo, useRef, useState } from './preact.js';

// useLoad calls load when the dependencies change, on reload(), and everyMs after each answer while the tab is visible.
// It returns {data, failure, reload}. The data is undefined until the first answer, and outlives a later failure.
// Calls never overlap, so a slow node gets no more requests than it answers.
export function useLoad(load, dependencies, everyMs = 0) {
  const [result, setResult] = useState({});
  const loader = useMemo(() => newLoader(load, everyMs, setResult), dependencies);
  useEffect(() => {
    loader.reload();
    return loader.stop;
  }, [loader]);
  return { ...(result.loader === loader && result), reload: loader.reload };
}

function newLoader(load, everyMs, report) {
  let data, timer, running = false, again = false, stopped = false;
  const loader = { reload, stop };

  async function reload() {
    again = running;
    if (running || stopped) return;
    clearTimeout(timer);
    running = true;
    let failure;
    try {
      data = await load(data);
    } catch (thrown) {
      failure = thrown;
    }
    running = false;
    if (stopped) return;
    report({ loader, data, failure });
    if (again) reload();
    else if (everyMs && failure?.kind !== 'denied') schedule(); // each denial is an entry in ACL LOG
  }

  function schedule() {
    timer = setTimeout(() => (document.hidden ? schedule() : reload()), everyMs);
  }

  function stop() {
    stopped = true;
    clearTimeout(timer);
  }

  return loader;
}

// useChange calls a function whenever a known value changes to another.
export function useChange(value, changed) {
  const last = useRef(value);
  useEffect(() => {
    if (last.current !== undefined && last.current !== value) changed();
    last.current = value;
  }, [value]);
}

// useAction runs what the user asks for, one action at a time. It returns {run, busy, failure}.
// The action gets a function that tells whether the component is still there.
export function useAction() {
  const [state, setState] = useState({ busy: false });
  const life = useRef({ busy: false, mounted: true }).current;
  useEffect(() => () => { life.mounted = false; }, []);

  async function run(action) {
    if (life.busy) return;
    life.busy = true;
    setState({ busy: true });
    let failure;
    try {
      await action(() => life.mounted);
    } catch (thrown) {
      failure = thrown;
    }
    life.busy = false;
    if (life.mounted) setState({ busy: false, failure });
  }

  return { ...state, run };
}

// useRefusal returns why the user may not run a command, if that is known. The node checks again when it runs.
export const useRefusal = (args) => useLoad(() => refusal(args), [JSON.stringify(args)]).data;

// useTransactionRefusal is useRefusal for the transaction that every edit of a value is.
export const useTransactionRefusal = () => useLoad(() => refusal(['MULTI'], { only_acl: true }), []).data;
