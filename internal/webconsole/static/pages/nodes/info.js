// A node's INFO, on request.

import { askNodes } from '../../lib/nodes.js';
import { html, useState } from '../../lib/preact.js';
import { useAction } from '../../lib/requests.js';
import { Button } from '../../ui/forms.js';
import { Card } from '../../ui/layout.js';
import { Failed, Gaps } from '../../ui/status.js';
import { Value } from '../../ui/value.js';

export function Info({ node }) {
  const [{ answers, gaps }, setInfo] = useState({ answers: [], gaps: [] });
  const { run, busy, failure } = useAction();
  const load = () => run(async () => setInfo(await askNodes([node], ['INFO'])));
  return html`
    <${Card} title="INFO" note="All counters of this node."
      actions=${html`<${Button} busy=${busy} onClick=${load}>${answers.length > 0 ? 'Reload' : 'Show INFO'}<//>`}>
      <${Failed} failure=${failure} />
      <${Gaps} gaps=${gaps} />
      ${answers.map(({ reply }) => html`<${Value} value=${reply} />`)}
    <//>`;
}
