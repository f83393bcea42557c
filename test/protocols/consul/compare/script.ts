/** Calls as text; calls/one-host/keys.txt describes the syntax. */
import { type Caller, callers, type Host, hosts } from './deployment.js';

export interface Call {
  /** As it stands in the script. */
  readonly text: string;
  readonly host: Host;
  readonly caller: Caller;
  readonly method: string;
  /** With its query, sent as it is. */
  readonly path: string;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Only in the whole comparison. */
  readonly slow: boolean;
  /** The value of this field of the answer is remembered under the name. */
  readonly captures?: { readonly name: string; readonly field: string };
  readonly mode: Mode;
}
export type Mode =
  | { readonly kind: 'once' }
  /** Again until the body of the answer contains the text, for what takes its time. */
  | { readonly kind: 'until'; readonly text: string }
  /** Again as long as it does. */
  | { readonly kind: 'while'; readonly text: string }
  /** Begun, and answered while the next calls run. */
  | { readonly kind: 'open'; readonly name: string }
  /** The answer of an open one. */
  | { readonly kind: 'answer'; readonly name: string };

const prefixes =
  /^(?:(slow): |on (\w+): |as (\w+): |(until|while) "([^"]*)": |open (\w+): |(\w+) = (\w+) of |\(([\w-]+): ([^)]*)\) )/;

/** @throws when a line means nothing */
export function parseScript(text: string): Call[] {
  return text
    .split('\n')
    .filter((line) => line.trim() !== '' && !line.startsWith('#'))
    .map(parseCall);
}

export function parseCall(text: string): Call {
  let call: Call = { ...nothing, text };
  let rest = text;
  for (let found = prefixes.exec(rest); found; found = prefixes.exec(rest)) {
    const [all, slow, host, caller, repeat, awaited = '', open, name, field, header, value] = found;
    if (slow !== undefined) call = { ...call, slow: true };
    else if (host !== undefined) call = { ...call, host: oneOf(hosts, host) };
    else if (caller !== undefined) call = { ...call, caller: oneOf(callers, caller) };
    else if (repeat === 'until' || repeat === 'while') call = { ...call, mode: { kind: repeat, text: awaited } };
    else if (open !== undefined) call = { ...call, mode: { kind: 'open', name: open } };
    else if (name !== undefined && field !== undefined) call = { ...call, captures: { name, field } };
    else if (header !== undefined) call = { ...call, headers: { ...call.headers, [header]: value ?? '' } };
    rest = rest.slice(all.length);
  }
  const [, answered] = /^answer (\w+)$/.exec(rest) ?? [];
  if (answered !== undefined) return { ...call, mode: { kind: 'answer', name: answered } };
  const [, method, path, body] = /^([A-Z]+) (\/\S*)(?: (.*))?$/.exec(rest) ?? [];
  if (method === undefined || path === undefined) throw new Error(`no call: ${text}`);
  return { ...call, method, path, body: body ?? '' };
}

function oneOf<T extends string>(names: readonly T[], name: string): T {
  const found = names.find((known) => known === name);
  if (found === undefined) throw new Error(`"${name}" is not one of ${names.join(', ')}`);
  return found;
}

const nothing: Call = {
  text: '',
  host: 'a',
  caller: 'admin',
  method: '',
  path: '',
  body: '',
  headers: {},
  slow: false,
  mode: { kind: 'once' },
};
