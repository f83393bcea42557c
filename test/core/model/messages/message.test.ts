import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { storedAt } from '../../../../src/core/machine/failure.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { displayText } from '../../../../src/core/model/messages/display.js';
import { message, nested, quoting, verbatim, withoutQuote } from '../../../../src/core/model/messages/message.js';

/** Each line has a message, a tab, and the text that versions up to feature level 16 store for it. Never edit it. */
const frozen = readFileSync(new URL('legacy-wording.tsv', import.meta.url), 'utf8')
  .trim()
  .split(/\r?\n/)
  .map((line) => line.split('\t') as [string, string]);

it('stores the wording of earlier versions below feature level 17, and the ID from then on', () => {
  expect(frozen.map(([stored]) => [stored, storedAt(replaySince.messageIds - 1, stored)])).toEqual(frozen);
  for (const [stored] of frozen) expect(storedAt(replaySince.messageIds, stored)).toBe(stored);
});

it('never changes user text, whatever it looks like', () => {
  for (const text of frozen.flat()) {
    const withdrawn = message('withdrawn', text, text);
    expect(displayText(message('proposalClosed', 3, 'WITHDRAWN', nested(withdrawn)))).toBe(
      `proposal 3 is closed: it is WITHDRAWN (withdrawn by ${text}: ${text})`,
    );
    expect(displayText(quoting(verbatim(text), text))).toBe(`${text} (${text})`);
  }
});

it('rewords only the part of a message that comes from an older record', () => {
  expect(displayText(message('proposalClosed', 3, 'EXPIRED', nested('its time is up')))).toBe(
    'proposal 3 is closed: it is EXPIRED (the temporary change expired)',
  );
});

it.each([
  [quoting(message('canariesRejected', 1, 2), 'password=1'), '1 of 2 canaries rejected the release'],
  [
    message('inconclusive', nested(verbatim('no data (password=1)'))),
    'canary analysis is inconclusive: no data; try again with "quorate config resume", or end the release with "quorate config abort"',
  ],
  [quoting(message('finding', 'web (eu) has no data'), 'password=1'), 'web (eu) has no data'],
  ['1 of 2 that had it refused it (password=1)', '1 of 2 canaries rejected the release'],
])('removes the quote from %s', (stored, shown) => {
  expect(withoutQuote(stored)).not.toContain('password');
  expect(displayText(withoutQuote(stored))).toBe(shown);
});

it.each([
  ['["fromTheFuture",7]', 'fromTheFuture 7'],
  ['["constructor"]', 'constructor'],
  ['["cut off', '["cut off'],
  ['["legacy",7]', '7'],
])('shows the damaged record %s without failing', (stored, shown) => {
  expect(displayText(stored)).toBe(shown);
});
