// Commands that describe one node, asked of several through RING NODE.

import { command } from './api.js';

const parallel = 4;

// obstacle returns why RING NODE cannot reach a node of the overview, or null.
function obstacle({ name, reachable, version }) {
  if (!reachable) return `${name} does not answer.`;
  if (/^0\.[0-3]\./.test(version)) return `${name} runs release ${version}, and is missing here until its upgrade.`;
  return null;
}

export const onNode = (name, args, options) => command(['RING', 'NODE', name, ...args], options);

// askNodes returns {answers, gaps}: {name, reply} for each node that has answered, and a sentence for each other.
export async function askNodes(nodes, args) {
  const answers = [], gaps = [];
  async function ask(node) {
    if (obstacle(node)) return gaps.push(obstacle(node));
    try {
      return answers.push({ name: node.name, reply: await onNode(node.name, args) });
    } catch (failure) {
      if (failure.kind !== 'error' && failure.kind !== 'large') throw failure;
      return gaps.push(`${node.name} is missing: ${failure.message}.`);
    }
  }
  for (let i = 0; i < nodes.length; i += parallel) await Promise.all(nodes.slice(i, i + parallel).map(ask));
  answers.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  return { answers, gaps: gaps.sort() };
}

// stateOf is a dependency that changes when askNodes would treat a node differently.
export const stateOf = (nodes) => JSON.stringify(nodes.map((node) => [node.name, obstacle(node)]));

// fieldsOf parses pairs such as those of INFO or CLIENT LIST.
export const fieldsOf = (pairs, separator) => Object.fromEntries(pairs.filter((pair) => pair.includes(separator))
  .map((pair) => [pair.slice(0, pair.indexOf(separator)), pair.slice(pair.indexOf(separator) + 1)]));
