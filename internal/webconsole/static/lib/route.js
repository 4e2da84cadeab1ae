// The address of a page is in the URL's fragment, such as #/keys/largest or #/conflicts?db=0&key=cart.

import { databases } from './api.js';
import { fromHex, hexOf } from './bytes.js';
import { useEffect, useMemo, useState } from './preact.js';

// parse returns {page, tab, db, key}. The key is null if the address names none.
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
  };
}

export function keyLink(page, db, key) {
  return `#/${page}?${new URLSearchParams(typeof key === 'string' ? { db, key } : { db, hex: hexOf(key) })}`;
}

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
