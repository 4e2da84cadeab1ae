// The address of a page is in the URL's fragment, such as #/keys/largest or #/conflicts?db=0&key=cart.

import { databases } from './api.js';
import { fromHex, hexOf } from './bytes.js';
import { useEffect, useMemo, useState } from './preact.js';

// parse returns {page, tab, db, key, match, type, node}. The key and the node are null if the address names none.
function parse(fragment) {
  const [path, query] = fragment.replace(/^#\/?/, '').split('?', 2);
  const [page, tab = ''] = path.split('/');
  const params = new URLSearchParams(query);
  const db = Number(params.get('db'));
  return {
    page,
    tab,
    db: Number.isInteger(db) && db > 0 && db < databases ? db : 0,
    key: params.has('hex') ? fromHex(params.get('hex')) : params.get('key'),
    match: params.get('match') ?? '',
    type: params.get('type') ?? '',
    node: params.get('node'),
  };
}

// keyLink returns the address of a key, or of none if it is null. The filter has the match and type of a list of keys.
export function keyLink(page, db, key, filter = {}) {
  const params = new URLSearchParams({ db });
  for (const [name, value] of Object.entries(filter)) if (value) params.set(name, value);
  if (typeof key === 'string') params.set('key', key);
  else if (key !== null) params.set('hex', hexOf(key));
  return `#/${page}?${params}`;
}

export const nodeLink = (node) => `#/nodes?${new URLSearchParams({ node })}`;

export function useRoute() {
  const [fragment, setFragment] = useState(location.hash);
  useEffect(() => {
    const changed = () => setFragment(location.hash);
    addEventListener('hashchange', changed);
    changed();
    return () => removeEventListener('hashchange', changed);
  }, []);
  return useMemo(() => parse(fragment), [fragment]);
}
