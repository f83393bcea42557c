/**
 * The texts that the state machine stores must stay byte for byte, or members of different versions diverge. A replay
 * reaches only some of them, so this compares the sources with a list.
 */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { evacuationReason } from '../../../src/base/registry/evacuation-override.js';
import { faultOfChecks } from '../../../src/core/machine/registry/reported-health.js';
import { lostHostCheck } from '../../../src/core/model/agent-record.js';
import { grantText, parseGrant } from '../../../src/core/model/grant-text.js';
import { catalog } from '../../../src/core/model/messages/catalog.js';
import { quotaOwnerText } from '../../../src/core/model/quota.js';
import { sourceFiles, withoutComments } from '../../support/source-files.js';

const advice =
  'Restore a text that a release has stored, and reword it where it is shown (as in base/registry/health-reason.ts). ' +
  'Add a new one to the list, and store it only from an unreleased feature level.';

/** The texts in these files go only to logs, responses and indexes in memory. */
const notStored = [
  'changes/change-log.ts',
  'changes/declarations.ts',
  'changes/related-entries.ts',
  'changes/undo-rules.ts',
  'gate.ts',
  'kv/range.ts',
  'quotas/consumers.ts',
  'znodes/discovery/discovery.ts',
  'znodes/discovery/registration.ts',
].map((file) => `src/core/machine/${file}`);
/** The texts of an assertion, an exemption or an undo rule are not stored either. */
const notStoredFrom = /\b(?:assert|present|exempt)\($|\bundo: \{$/;

/** Returns the string literals of the code. A template has `…` in place of each expression. */
function literalsOf(code: string): string[] {
  const found: string[] = [];
  const tokens = /'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|[`(){}]/g;
  const piece = /((?:[^`\\$]|\\.|\$(?!\{))*)(`|\$\{)/sy;
  /** Reads up to the bracket that closes the current one, and returns the position after it. */
  const readCode = (from: number, isSkipped: boolean): number => {
    for (let at = from; ; ) {
      tokens.lastIndex = at;
      const [token] = tokens.exec(code) ?? [];
      if (token === undefined) return code.length;
      at = tokens.lastIndex;
      if (token === ')' || token === '}') return at;
      if (token === '`') at = readTemplate(at, isSkipped);
      else if (token.length === 1)
        at = readCode(at, isSkipped || notStoredFrom.test(code.slice(Math.max(0, at - 12), at)));
      else if (!isSkipped) found.push(token.slice(1, -1));
    }
  };
  const readTemplate = (from: number, isSkipped: boolean): number => {
    const pieces: string[] = [];
    for (let at = from; ; at = readCode(piece.lastIndex, isSkipped)) {
      piece.lastIndex = at;
      const [, text = '', end] = piece.exec(code) ?? [];
      pieces.push(text);
      if (end === '${') continue;
      if (!isSkipped) found.push(pieces.join('…'));
      return end ? piece.lastIndex : code.length;
    }
  };
  for (let at = 0; at < code.length; ) at = readCode(at, false);
  return found;
}

function listed(file: string): string[] {
  const lines = readFileSync(new URL(file, import.meta.url), 'utf8').split(/\r?\n/);
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}

it('finds the literals in nested templates, but not those of assertions', () => {
  const code = "assert(f('a b'), 'c d'); g(`e #{h && `: #{'i'}`} j`, 'k\\'');".replaceAll('#', '$');
  expect(literalsOf(code)).toEqual(['i', ': …', 'e … j', "k\\'"]);
});

it("the state machine's texts are the listed ones", () => {
  const pinned = listed('stored-texts.txt').map((line): string => JSON.parse(line));
  const literals = sourceFiles('src/core/machine')
    .filter(({ path }) => !notStored.includes(path))
    .flatMap(({ text }) => literalsOf(withoutComments(text)));
  // Single words are mostly the values of unions, which the stored formats list.
  const texts = literals.filter((text) => /[a-z:,] | [a-z]/i.test(text));
  // A text that is stored in two places is listed twice.
  expect(texts.sort(), advice).toEqual(pinned.sort());
});

it('the texts that it takes from other modules are unchanged', () => {
  const scopes = ['namespace', 'user', 'prefix', 'anonymous', 'default-namespace', 'default-user'] as const;
  const grants = ['admin', 'config write prod/web/*', 'service register prod/web', 'key readwrite *', 'node write n1'];
  expect(
    [
      evacuationReason('eu'),
      faultOfChecks([lostHostCheck]),
      faultOfChecks([{ name: 'disk' }]),
      ...scopes.map((scope) => quotaOwnerText({ scope, name: 'a' })),
      ...grants.map((text) => grantText(parseGrant(text))),
    ],
    advice,
  ).toEqual([
    'evacuated to region eu',
    'Serf Health Status: Agent not live or unreachable',
    'disk: critical',
    ...['namespace "a"', 'user "a"', 'key prefix "a"', 'anonymous callers', 'each namespace', 'each user'],
    ...grants,
  ]);
});

it('the IDs of the stored messages, and their numbers of parameters, are the listed ones', () => {
  const ids = Object.entries(catalog).map(([id, template]) => `${id} ${template.length}`);
  expect(ids.sort(), advice).toEqual(listed('message-ids.txt').sort());
});
