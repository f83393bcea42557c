import { expect, it } from 'vitest';
import { sentence } from '../../src/console/text/words.js';
import { catalog } from '../../src/core/model/messages/catalog.js';

it("advises no flag in any of the state machine's errors, except as part of a whole command", () => {
  const messages = Object.values(catalog).map((format) =>
    String(Reflect.apply(format, undefined, Array(format.length).fill(1))),
  );
  messages.push(catalog.releaseRequired('prod/*', 'prod/a', false, 'delete'));
  const withFlags = (texts: string[]) => texts.filter((text) => / \(?--\w/.test(text.replace(/"quorate [^"]*"/g, '')));
  expect(withFlags(messages).length).toBeGreaterThan(10);
  expect(withFlags(messages.map(sentence))).toEqual([]);
});
