/** The client's reference leaves nothing out that callers can use. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import * as client from '../../src/client/index.js';
import { Page, root } from './page.js';

const reference = ['docs/guides/typescript.md', 'docs/guides/typescript.md', 'docs/guides/canary-releases.md']
  .map((file) => new Page(file).text)
  .join('\n');
/** Every word that stands in code. */
const named = new Set([...reference.matchAll(/```[\s\S]*?```|`[^`]+`/g)].flatMap(([code]) => code.match(/\w+/g) ?? []));

const declared = path.join(root, 'dist/client');
const declarations = readdirSync(declared, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.d.ts'))
  .map((file) => readFileSync(path.join(declared, file), 'utf8'))
  .join('\n');
const exported = new Set(readFileSync(path.join(declared, 'index.d.ts'), 'utf8').match(/\w+/g));

/** What the client, or the language, calls by itself. */
const ownCalls = new Set(['constructor', 'closeRegistrations', 'next', 'return']);

/** Public members of what is exported: of classes, and of what callers fill in. */
function membersOf(kind: string, name: string, body: string): string[] {
  if (!exported.has(name)) return [];
  if (kind === 'interface' && !/(?:Options|Settings|Selector|Data)$/.test(name)) return [];
  const bare = body.replace(/ *\/\*\*[\s\S]*?\*\/\n/g, (comment) => (comment.includes('@internal') ? '@internal' : ''));
  const members = [...bare.matchAll(/^ {4}(?:readonly |get )?(\w+)\??[(:<;]/gm)].flatMap(([, member]) => member ?? []);
  return members.filter((member) => !ownCalls.has(member));
}

it('names every function, class, method and option', () => {
  const members = [...declarations.matchAll(/^export (?:declare )?(class|interface) (\w+)([\s\S]*?)^\}$/gm)].flatMap(
    ([, kind = '', name = '', body = '']) => membersOf(kind, name, body).map((member) => `${name}.${member}`),
  );
  expect(members).toEqual(expect.arrayContaining(['ConfigClient.publish', 'LiveView.ready', 'PutOptions.secret']));
  const all = [...Object.keys(client).filter((name) => name !== 'QuorateClient'), 'register', 'useClient', ...members];
  expect(all.filter((name) => !named.has(name.replace(/^.*\./, '')))).toEqual([]);
});
